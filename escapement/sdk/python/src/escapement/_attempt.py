"""Runs one handler in the transaction that completes its task."""

import asyncio
import inspect
import logging
import socket
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, suppress
from typing import Any, Final

import psycopg

from escapement._async_connection import AsyncConnection
from escapement._failure import RELEASE, Failure, decision, describe
from escapement._guards import guard
from escapement._ledger import Session, literal
from escapement._sql import (
    ReadOnlyServerError,
    first_row,
    of_sqlalchemy,
    require_writable,
    sqlstate,
)
from escapement._styles import Event, StyleError, awaited, enter, is_async
from escapement._task import KEEP_TRANSACTION, PermanentError, Snooze, Task
from escapement._tasks import AnyKind, Interceptor, Manager

log = logging.getLogger("escapement")

Transaction = Callable[[], Manager]

COLUMNS: Final = (
    "token, kind, source, event_id, tenant, subject, data, attempt, tries_left, due_at,"
    " idempotency_key, traceparent, baggage, lease_seconds, timeout_seconds"
)
PATIENT: Final = ", set_config('idle_in_transaction_session_timeout', %s, true)"
# With the token as its name, another worker ends the session if the attempt ends without it.
BEGIN: Final = (
    "select current_setting('transaction_read_only'), current_setting('role'),"
    " set_config('application_name', %s, true)" + PATIENT
)
# If the handler has ended its transaction, the name is no token any more.
FINISH: Final = "select escapement.worker_finish(current_setting('application_name'), %s)"
NO_TOKEN, TOO_LARGE, GAVE_WAY = "22023", "54000", "ES004"
EXPLANATIONS = {
    NO_TOKEN: KEEP_TRANSACTION,
    "25P02": "the transaction is aborted, because the handler has ignored a failed statement;"
    " put that into a savepoint",
}
POSTPONE_SECONDS = 1
MAX_BEGIN_SECONDS = 10
FRESH_SECONDS = 0.1  # an older transaction begins again, for its now() and to test its connection


class Attempt:
    """A leased task. Times are those of time.monotonic()."""

    def __init__(
        self, row: dict[str, Any], kind: AnyKind, fetched_at: float, stopping: Event
    ) -> None:
        """The row has COLUMNS."""
        self.kind = kind
        self.token: str = row.pop("token")
        self.timeout: float = row.pop("timeout_seconds")
        self.fetched_at = self.lease_until = fetched_at
        self.arrived_at = time.monotonic()
        self.renewed(fetched_at, row.pop("lease_seconds"))
        raw = bytes(row.pop("data") or b"")
        self.task: Task[Any] = Task(raw=raw, stopping=stopping, _read=kind._data.read, **row)
        self.running = False
        self.runner: int | asyncio.Task[Any] = 0  # its thread or its task
        self.replaced = False  # whether it no longer counts towards the concurrency
        self.reserve_next: Callable[[Attempt], Attempt | None] | None = None
        self.failure: Failure | None = None
        self.error: BaseException | None = None
        self.report_at = 0.0
        self._stage = "queued"
        self._waits_since = self.arrived_at  # for the event loop, or for a connection
        self._undecided = threading.Lock()  # taken by the handler's start, or by give_up()
        self._was_cancelled = False

    def renewed(self, asked_at: float, lease: float) -> None:
        # The estimate is early by the call's duration, and the ledger never shortens a live lease.
        self.lease_until = max(self.lease_until, asked_at + lease)
        self.renew_at = asked_at + max(lease / 3, 0.02)

    def stop(self) -> None:
        """Tells the handler that it can no longer complete. Any thread may call this."""
        # After the handler, the ledger decides. A cancellation would only interrupt the commit.
        if not self.task.stopped.is_set() and self._stage not in ("finish", "commit"):
            self.task.stopped.set()
            if isinstance(self.runner, asyncio.Task):
                with suppress(RuntimeError):  # the loop is closed
                    self.runner.get_loop().call_soon_threadsafe(self.runner.cancel)

    def give_up(self, now: float) -> None:
        """Postpones the task if its handler can't start, before the wait uses up its timeout."""
        is_late = now > self._waits_since + min(MAX_BEGIN_SECONDS, self.timeout / 3)
        if is_late and self._stage in ("queued", "begin") and self._undecided.acquire(False):
            why = "the event loop is blocked, or the pool has no free connection"
            log.warning("%s is postponed: %s", self, why)
            self.failure = Failure(why, snooze=0)
            self.stop()

    async def run(
        self, interceptors: Sequence[Interceptor], begin: Session | Transaction
    ) -> Failure | None:
        """Returns None if the task is done. It suspends only for an asynchronous handler."""
        if self.task.stopped.is_set() or time.monotonic() >= self.lease_until:
            return RELEASE
        try:
            await (self._intercept(interceptors, begin) if interceptors else self._transact(begin))
        except BaseException as error:  # SystemExit would only end this thread
            self.error = error
            if isinstance(error, KeyboardInterrupt) and isinstance(self.runner, asyncio.Task):
                raise  # Ctrl-C was meant for the event loop
        return None if self.error is None else self._failure(self.error)

    async def _intercept(self, all: Sequence[Interceptor], begin: Session | Transaction) -> None:
        self._stage = "intercept"
        async with AsyncExitStack() as stack:
            for interceptor in all:
                await enter(stack, interceptor(self.task), self.kind._is_async)
            try:
                await self._transact(begin)
            except BaseException as error:
                self.error = error  # an interceptor may swallow it
                raise
        if self._stage == "intercept":
            raise InterruptedError("an interceptor has failed, and another has hidden that")

    def _transact(self, begin: Session | Transaction) -> Awaitable[None]:
        self._waits_since, self._stage = time.monotonic(), "begin"
        return self._in_own(begin) if isinstance(begin, Session) else self._in(begin)

    def _begin(self) -> str:
        return (
            f"begin isolation level read committed; set local application_name = '{self.token}';"
            f" set local idle_in_transaction_session_timeout = '{self.timeout:f}s'"
        )

    async def _in_own(self, session: Session) -> None:
        """The message that commits also begins the next attempt, which saves a round trip."""
        connection = await session.connection()
        try:
            begun_for, session.begun_for = session.begun_for, None
            if begun_for is not self:
                await session.send(self._begin())
            elif time.monotonic() > session.begun_at + FRESH_SECONDS:
                await session.send("rollback; " + self._begin())
            result = await self._call(connection)
            # A pooler must get its session back between two tasks.
            following = self.reserve_next(self) if self.reserve_next and session.is_direct else None
            session.begun_at = time.monotonic()
            await session.send(
                f"set local role to default; {FINISH % literal(result)}; commit"
                + ("; " + following._begin() if following else "")
            )
            session.begun_for = following
            self._stage = "commit"
        except BaseException as error:
            await session.roll_back(error)
            raise

    async def _in(self, transaction: Transaction) -> None:
        async with AsyncExitStack() as stack:
            connection = await enter(stack, transaction(), self.kind._is_async)
            read_only, role, *_ = await first_row(
                connection, BEGIN, self.token, f"{self.timeout:f}s"
            )
            await require_writable(connection, read_only)
            with guard(connection, await of_sqlalchemy(connection)):
                result = await self._call(connection)
            # A role that the handler has set may have no right to use the ledger.
            await first_row(connection, "select set_config('role', %s, true)", role)
            if self.kind._is_async:
                # The ledger allows ten seconds until the commit. The loop may be blocked longer.
                await first_row(connection, FINISH + PATIENT, result, f"{self.timeout:f}s")
            else:
                await first_row(connection, FINISH, result)
            self._stage = "commit"
        if self._stage != "commit":  # a block can swallow errors, such as psycopg.Rollback
            raise InterruptedError("the handler has rolled its transaction back")

    async def _call(self, connection: Any) -> str | None:
        assert self.kind._handler
        if self.task.stopped.is_set() or not self._undecided.acquire(False):
            raise Snooze(0)
        self._stage = "handler"
        if is_lent := isinstance(connection, AsyncConnection):
            connection.lend(self)
        try:
            result: Any = self.kind._handler(self.task, connection)
            if self.kind._is_async:
                result = await result
        finally:
            if is_lent:
                connection.lend(None)
            # An unfinished stream keeps the lock, and even a rollback would wait for it.
            is_own = isinstance(connection, psycopg.BaseConnection)
            if busy := is_own and connection.lock.locked():
                await _disconnect(connection)
        if busy:
            raise RuntimeError("a query still runs; read its stream() to the end, or await it")
        if self.task.stopped.is_set():  # it may have returned early
            raise InterruptedError("the attempt was stopped")
        if inspect.iscoroutine(result):
            result.close()
            raise PermanentError("the handler has returned a coroutine; add `async` or `await`")
        self._stage = "finish"
        try:
            if result is None and not self.kind._has_result:
                return None
            return self.kind._result.write(result)
        except (TypeError, ValueError) as error:
            raise PermanentError(str(error)) from None

    def _failure(self, error: BaseException) -> Failure:
        decided = decision(error)
        if isinstance(decided, Snooze):
            return Failure(snooze=decided.seconds)
        stopped = self.task.stopped.is_set()
        if stopped and self._stage == "begin":
            return RELEASE
        cancelled = isinstance(self.runner, asyncio.Task) and self.runner.cancelling()
        if cancelled and isinstance(error, asyncio.CancelledError) and not stopped:
            # A program that ends cancels all of its asyncio tasks. Soon the worker will know.
            self._was_cancelled = True
            self.report_at = time.monotonic() + POSTPONE_SECONDS
            return Failure(describe(error))
        code = sqlstate(error) if self._stage == "finish" else None
        text = EXPLANATIONS.get(code or "") or describe(error)
        summary = text.partition("\n")[0]
        postpones = self._stage == "begin" or isinstance(error, ReadOnlyServerError | StyleError)
        if (postpones or code == GAVE_WAY) and not decided:
            log.warning("%s is postponed: %s", self, summary)
            return Failure(summary, snooze=POSTPONE_SECONDS)
        if stopped:
            log.info("%s was stopped, and its writes are rolled back", self)
        elif self._stage != "commit":  # otherwise only the ledger knows; see reported()
            log.warning("%s failed: %s", self, summary, exc_info=None if code else error)
        return Failure(text, retry=not decided and code not in (NO_TOKEN, TOO_LARGE))

    def to_report(self) -> Failure:
        assert self.failure
        return RELEASE if self._was_cancelled and self.task.stopping.is_set() else self.failure

    def reported(self, state: str) -> None:
        """After worker_fail(), which says whether a commit has succeeded."""
        is_unlogged = self._was_cancelled or self._stage == "commit"
        if is_unlogged and self.error is not None and not self.task.stopped.is_set():
            summary = describe(self.error).partition("\n")[0]
            if state == "DONE":
                what = "is done, but an error followed its commit"
            elif self._was_cancelled and self.task.stopping.is_set():
                return
            else:
                what = "failed"
            log.warning("%s %s: %s", self, what, summary, exc_info=self.error)

    def note_timeout(self) -> None:
        """Says where the handler is, if its lease has ended with the kind's timeout."""
        # The worker's own estimate of a lease ends a little early.
        if time.monotonic() >= self.fetched_at + self.timeout - 1:
            self.failure = Failure(
                f"the handler has exceeded its timeout of {self.timeout:g} s;"
                f" raise the kind's option timeout\n{_stack(self.runner)[-4000:]}"
            )
            log.warning("%s failed: %s", self, self.failure.error)

    def __str__(self) -> str:
        return f"attempt {self.task.attempt} of {self.task.source} {self.task.event_id}"


async def _disconnect(connection: Any) -> None:
    """Ends the session. A query that runs must fail first, or it would use the freed connection."""
    with suppress(OSError, psycopg.Error):
        duplicate = socket.socket(fileno=socket.dup(connection.fileno()))
        with duplicate:
            duplicate.shutdown(socket.SHUT_RDWR)
            while duplicate.recv(1 << 20):  # the query would first read all of this
                pass
    sleep: Any = asyncio.sleep if is_async(connection) else time.sleep
    for _ in range(20):  # an unfinished stream never releases the lock
        if connection.lock.locked():
            await awaited(sleep(0.01))
    await awaited(connection.close())


def _stack(runner: "int | asyncio.Task[Any]") -> str:
    if isinstance(runner, int):
        frame = sys._current_frames().get(runner)
        return "".join(traceback.format_stack(frame, limit=10)) if frame else ""
    frames = []
    awaiting: Any = runner.get_coro()
    while frame := getattr(awaiting, "cr_frame", None):
        frames.append((frame, frame.f_lineno))
        awaiting = awaiting.cr_await
    return "".join(traceback.StackSummary.extract(iter(frames[-10:])).format())
