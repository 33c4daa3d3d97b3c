"""Runs one handler in the transaction that completes its task."""

import logging
import sys
import time
import traceback
from collections.abc import Callable
from contextlib import AbstractContextManager
from itertools import chain
from typing import Any, Final, NamedTuple

import psycopg

from escapement._ledger import Session
from escapement._sql import (
    ReadOnlyServerError,
    first_row,
    on_commit,
    require_writable,
    sqlstate,
    to_json,
)
from escapement._task import KEEP_TRANSACTION, PermanentError, Snooze, Task, refuse_end
from escapement._tasks import Handler

log = logging.getLogger("escapement")

Transaction = Callable[[], AbstractContextManager[Any]]


class Failure(NamedTuple):
    """The arguments of worker_fail()."""

    error: str | None = None
    snooze: float | None = None
    retry: bool = True


RELEASE = Failure(snooze=0)
# Reported after a success too, until the ledger has once answered that the task is done.
UNCOMMITTED = Failure(
    "the worker's `transaction` has not committed;"
    " use sessionmaker(engine).begin, or Django's atomic() with AUTOCOMMIT"
)

BEGIN: Final = (
    "select current_setting('transaction_read_only'),"
    " set_config(%s, %s, true), set_config(%s, %s, true)"
)
# If the handler has ended its transaction, the name is no token any more.
FINISH: Final = "select escapement.worker_finish(current_setting('application_name'), %s)"
NO_TOKEN, TOO_LARGE, GAVE_WAY = "22023", "54000", "ES004"


class Attempt:
    """A leased task. Times are those of time.monotonic()."""

    def __init__(self, row: dict[str, Any], fetched_at: float) -> None:
        self.token: str = row.pop("token")
        self.timeout: float = row.pop("timeout_seconds")
        self.fetched_at = self.lease_until = fetched_at
        self.arrived_at = time.monotonic()
        self.renewed(fetched_at, row.pop("lease_seconds"))
        self.task = Task(raw=row.pop("data") or b"", **row)
        self.running = False
        self.thread = 0
        self.replaced = False  # whether another thread has taken the place of its thread
        self.failure: Failure | None = None
        self.report_at = 0.0
        self._stage = "begin"

    def renewed(self, asked_at: float, lease: float) -> None:
        # The estimate is early by the call's duration, and the ledger never shortens a live lease.
        self.lease_until = max(self.lease_until, asked_at + lease)
        self.renew_at = asked_at + max(lease / 3, 0.02)

    def run(
        self, handler: Handler, session: Session, transaction: Transaction | None
    ) -> Failure | None:
        """Returns None if the task is done."""
        if self.task.stopped.is_set() or time.monotonic() >= self.lease_until:
            return RELEASE
        # With this name, another worker ends the session if the attempt ends without it.
        settings = {
            "application_name": self.token,
            "idle_in_transaction_session_timeout": f"{self.timeout:f}s",
        }
        try:
            if transaction:
                with transaction() as connection:
                    row = first_row(connection, BEGIN, *chain(*settings.items()))
                    require_writable(connection, row[0])
                    with on_commit(connection, refuse_end):
                        result = self._call(handler, connection)
                    first_row(connection, FINISH, result)
                    self._stage = "commit"
                if self._stage != "commit":  # a block can swallow errors, such as psycopg.Rollback
                    raise InterruptedError("the handler has rolled its transaction back")
            else:
                first = ";".join(f"set local {name} = '{to}'" for name, to in settings.items())
                with session.transaction(first) as connection:
                    result = self._call(handler, connection)
                    session.send(FINISH % session.literal(result) + "; commit")
            return None
        except Snooze as snooze:
            return Failure(snooze=snooze.seconds)
        except BaseException as error:  # noqa: BLE001 - SystemExit would only end this thread
            return self._failure(error)

    def _call(self, handler: Handler, connection: Any) -> str | None:
        self._stage = "handler"
        try:
            result = handler(self.task, connection)
        finally:
            # An unfinished stream keeps the lock, and even a rollback would wait for it.
            if streams := isinstance(connection, psycopg.Connection) and connection.lock.locked():
                connection.close()
        if streams:
            raise RuntimeError("a query still runs; read its stream() to the end, or close it")
        if self.task.stopped.is_set():  # it may have returned early
            raise InterruptedError("the attempt was stopped")
        self._stage = "finish"
        try:
            return None if result is None else to_json(result)
        except (TypeError, ValueError, RecursionError) as error:
            raise PermanentError(f"the result can't be written as JSON: {error}") from None

    def _failure(self, error: BaseException) -> Failure:
        code = sqlstate(error) if self._stage == "finish" else None
        text = KEEP_TRANSACTION if code == NO_TOKEN else _describe(error)
        summary = text.partition("\n")[0]
        if self._stage == "begin" or code == GAVE_WAY or isinstance(error, ReadOnlyServerError):
            log.warning("%s is postponed: %s", self, summary)
            return Failure(summary, snooze=1)
        if self.task.stopped.is_set():
            log.info("%s was stopped, and its writes are rolled back", self)
        else:
            log.warning("%s failed: %s", self, summary, exc_info=None if code else error)
        permanent = isinstance(error, PermanentError) or code in (NO_TOKEN, TOO_LARGE)
        return Failure(text, retry=not permanent)

    def note_timeout(self) -> None:
        """Says where the handler is, if its lease has ended with the kind's timeout."""
        frame = sys._current_frames().get(self.thread)
        # The worker's own estimate of a lease ends a little early.
        if frame and time.monotonic() >= self.fetched_at + self.timeout - 1:
            stack = "".join(traceback.format_stack(frame, limit=10))[-4000:]
            self.failure = Failure(
                f"the handler has exceeded its timeout of {self.timeout:g} s;"
                f" raise the kind's option timeout\n{stack}"
            )
            log.warning("%s failed: %s", self, self.failure.error)

    def __str__(self) -> str:
        return f"attempt {self.task.attempt} of {self.task.source} {self.task.event_id}"


def _describe(error: BaseException) -> str:
    """The message comes first, because lists show only the first line."""
    text = "".join(traceback.format_exception_only(error))[:2000].rstrip() + "\n"
    text += "".join(traceback.format_tb(error.__traceback__, limit=-10))[-4000:]
    return text.replace("\0", "\ufffd").encode(errors="replace").decode()
