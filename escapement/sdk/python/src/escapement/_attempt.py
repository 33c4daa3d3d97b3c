"""Runs one handler in the transaction that completes its task."""

import logging
import time
import traceback
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any, NamedTuple

from escapement._sql import READ_ONLY, first_row, on_commit, sqlstate, to_json
from escapement._task import PermanentError, Snooze, Task
from escapement._tasks import Handler

log = logging.getLogger("escapement")

Transaction = Callable[[], AbstractContextManager[Any]]


class Failure(NamedTuple):
    """The arguments of worker_fail()."""

    error: str | None = None
    snooze: float | None = None
    retry: bool = True


RELEASE = Failure(snooze=0)


class Attempt:
    """A leased task. Times are those of time.monotonic()."""

    def __init__(self, row: dict[str, Any], fetched_at: float) -> None:
        self.token: str = row.pop("token")
        self.timeout: float = row.pop("timeout_seconds")
        self.fetched_at = fetched_at
        self.renewed(fetched_at, row.pop("lease_seconds"))
        self.task = Task(raw=row.pop("data") or b"", **row)
        self.running = False
        self.replaced = False  # whether another thread has taken the place of its thread
        self.failure: Failure | None = None
        self.report_at = 0.0

    def renewed(self, asked_at: float, lease: float) -> None:
        self.lease_until = asked_at + lease
        self.renew_at = asked_at + max(lease / 3, 0.02)

    def run(self, handler: Handler, transaction: Transaction) -> Failure | None:
        """Returns None if the task is done."""
        if self.task.stopped.is_set() or time.monotonic() >= self.lease_until:
            return RELEASE
        stage = "begin"
        try:
            with transaction() as connection:
                # With this name, another worker ends the session if the attempt ends without it.
                first_row(
                    connection,
                    "select set_config('application_name', %s, true),"
                    " set_config('idle_in_transaction_session_timeout', %s, true)",
                    *(self.token, f"{self.timeout:f}s"),
                )
                stage = "handler"
                with on_commit(connection, _refuse_end):
                    result = handler(self.task, connection)
                if self.task.stopped.is_set():  # it may have returned early
                    raise InterruptedError("the attempt was stopped")
                stage = "finish"
                self._finish(connection, result)
                stage = "commit"
            if stage != "commit":  # the block swallows psycopg.Rollback
                raise InterruptedError("the handler has rolled its transaction back")
            return None
        except Snooze as snooze:
            return Failure(snooze=snooze.seconds)
        except BaseException as error:  # noqa: BLE001 - SystemExit would only end this thread
            return self._failure(error, stage)

    def _finish(self, connection: Any, result: object) -> None:
        try:
            text = None if result is None else to_json(result)
        except (TypeError, ValueError, RecursionError) as error:
            raise PermanentError(f"the result can't be written as JSON: {error}") from None
        if not first_row(
            connection,
            "select escapement.worker_finish(%s, %s)"
            " where current_setting('application_name') = %s",
            *(self.token, text, self.token),
        ):
            # Its writes may be committed, so another attempt could repeat them.
            _refuse_end(connection)

    def _failure(self, error: BaseException, stage: str) -> Failure:
        code = sqlstate(error) if stage == "finish" else None
        text = _describe(error)
        summary = text.partition("\n")[0]
        name = f"attempt {self.task.attempt} of {self.task.source} {self.task.event_id}"
        if stage == "begin" or code == "ES004" or sqlstate(error) == READ_ONLY:
            log.warning("%s is postponed: %s", name, summary)
            return Failure(summary, snooze=1)
        log.warning("%s failed: %s", name, summary, exc_info=None if code else error)
        return Failure(text, retry=not isinstance(error, PermanentError) and code != "54000")


def _refuse_end(_: object) -> None:
    raise PermanentError("a handler must not end its transaction; remove its commit or rollback")


def _describe(error: BaseException) -> str:
    """The message comes first, because lists show only the first line."""
    text = "".join(traceback.format_exception_only(error))[:2000].rstrip() + "\n"
    text += "".join(traceback.format_tb(error.__traceback__, limit=-10))[-4000:]
    return text.replace("\0", "\ufffd").encode(errors="replace").decode()
