"""Runs an application's tasks in its tests, with nothing but a PostgreSQL database.

As with all calls, await install() and advance() if the connection is asynchronous.
"""

import base64
import functools
import gzip
import time as clock
from collections.abc import AsyncIterator, Coroutine, Iterable
from contextlib import AsyncExitStack, asynccontextmanager, nullcontext, suppress
from datetime import UTC, datetime
from importlib import resources
from typing import Any, Final, LiteralString, cast, overload

import psycopg

from escapement._attempt import COLUMNS, Attempt
from escapement._kind import Kind
from escapement._sql import Duration, array, first_row, interval, rows
from escapement._styles import AsyncConnection, Event, complete, enter, in_style_of, is_async
from escapement._task import Data, Task
from escapement._tasks import AnyKind, Tasks, handled_kinds

__all__ = ["advance", "install", "make_task"]

BEGIN_ADVANCE: Final = "select escapement_test.begin_advance(%s::text::text[], %s::text::interval)"


@overload
def install(tasks: Tasks, connection: AsyncConnection) -> Coroutine[Any, Any, None]: ...
@overload
def install(tasks: Tasks, connection: object) -> Any: ...
def install(tasks: Tasks, connection: object) -> Any:
    """Gives a test database an empty ledger with the application's kinds. It can be repeated."""
    return in_style_of(connection, _install(tasks, connection))


def advance(
    tasks: Tasks,
    connection: Any,
    time: Duration = 0,
    *,
    kinds: Iterable[AnyKind | str] | None = None,
) -> Any:
    """Runs what comes due within a time, as if it had passed. Handlers get this connection.

    Returns a list with the errors of the attempts that have failed.
    """
    return in_style_of(connection, _advance(tasks, connection, time, kinds))


def make_task(kind: Kind[Data, Any], data: Data, **fields: Any) -> Task[Data]:
    """A first attempt, with which a test can call a handler. `fields` are those of Task."""
    defaults: dict[str, Any] = {
        "kind": kind.name,
        "source": kind._source,
        "event_id": f"{kind.name}/1",
        "tenant": "default",
        "subject": None,
        "raw": kind._data.write(data).encode(),
        "attempt": 1,
        "tries_left": 1,
        "due_at": datetime.now(UTC),
        "idempotency_key": "test",
        "traceparent": None,
        "baggage": None,
    }
    return Task(**defaults | fields, _read=kind._data.read)


@functools.cache
def _script() -> LiteralString:
    """In Base64, so that no driver finds placeholders or several statements in it."""
    script = gzip.decompress((resources.files("escapement") / "ledger.sql.gz").read_bytes())
    return cast(  # type: ignore[redundant-cast]
        LiteralString,
        f"do $$ begin execute convert_from(decode('{base64.b64encode(script).decode()}', 'base64'),"
        " 'UTF8'); exception when others then"  # its context would quote the whole script
        " raise using message = sqlerrm, errcode = sqlstate; end $$",
    )


async def _install(tasks: Tasks, connection: Any) -> None:
    async with _committing(connection):
        await rows(connection, _script())
        await _declare(tasks, connection)


async def _declare(tasks: Tasks, connection: Any) -> None:
    for kind in tasks._kinds.values():
        await kind._declare(connection, kind._handler is not None)


async def _advance(
    tasks: Tasks, connection: Any, time: Duration, chosen: Iterable[AnyKind | str] | None
) -> list[BaseException]:
    kinds = handled_kinds(tasks, chosen)
    for name, kind in kinds.items():
        if kind._is_async != is_async(connection):
            style = "an asynchronous" if kind._is_async else "a synchronous"
            raise TypeError(
                f"the handler of {name} needs {style} connection; pass one, or choose other `kinds`"
            )
    async with _committing(connection):
        if not await rows(
            connection, "select 1 from pg_namespace where nspname = 'escapement_test'"
        ):
            raise ValueError("this database has no ledger for tests; call install first")
        await _declare(tasks, connection)
        await rows(connection, BEGIN_ADVANCE, array(kinds), interval(time))

    errors: list[BaseException] = []
    while found := await _call(connection, f"select {COLUMNS} from escapement_test.next_task()"):
        row = dict(zip(COLUMNS.split(", "), found, strict=True))
        attempt = Attempt(row, kinds[row["kind"]], clock.monotonic(), Event())
        failure = await attempt.run(tasks._interceptors, lambda: _Transaction(connection))
        if attempt.error is not None and not isinstance(attempt.error, Exception):
            raise attempt.error  # such as Ctrl-C, or pytest.fail()
        if failure:
            (state,) = await _call(
                connection,
                "select escapement.worker_fail(%s, %s, %s::text::interval, %s::text::boolean)",
                *(attempt.token, failure.error, interval(failure.snooze), str(failure.retry)),
            )
            attempt.reported(state)
            if failure.error and attempt.error is not None:
                errors.append(attempt.error)
            if state == "LOST" or (failure.error and failure.snooze is not None):
                raise attempt.error or RuntimeError(f"{attempt} was lost")
    return errors


async def _call(connection: Any, sql: LiteralString, *arguments: str | None) -> Any:
    async with _committing(connection):
        return await first_row(connection, sql, *arguments)


def _is_in_transaction(connection: Any) -> bool:
    if hasattr(connection, "registry"):  # a scoped session
        connection = connection()
    if hasattr(connection, "in_atomic_block"):
        return bool(connection.in_atomic_block)
    if hasattr(connection, "pgconn"):
        return bool(connection.pgconn.transaction_status != psycopg.pq.TransactionStatus.IDLE)
    ask = getattr(connection, "in_transaction", None) or connection.is_in_transaction
    return bool(ask())


def _block(connection: Any) -> Any:
    """A transaction, or a savepoint if the test has begun one."""
    if hasattr(connection, "begin_nested"):  # SQLAlchemy
        return connection.begin_nested() if _is_in_transaction(connection) else connection.begin()
    if hasattr(connection, "in_atomic_block"):
        from django.db.transaction import atomic

        return atomic(connection.alias)
    if not hasattr(connection, "transaction"):
        raise TypeError(f"expected a connection or a session, not {type(connection).__name__}")
    return connection.transaction()


@asynccontextmanager
async def _committing(connection: Any) -> AsyncIterator[None]:
    """Leaves no transaction open that the test has not begun."""
    async with AsyncExitStack() as stack:
        await enter(stack, _block(connection), is_async(connection))
        yield


@asynccontextmanager
async def _like_a_commit(connection: Any) -> AsyncIterator[Any]:
    """An attempt's transaction. If it is a savepoint, its end does what a commit would."""
    is_nested = _is_in_transaction(connection)
    known = len(getattr(connection, "run_on_commit", ()))  # Django's hooks
    async with _committing(connection):
        yield connection
        if is_nested:
            # Checks the deferred constraints, and leaves them deferred.
            await rows(connection, "savepoint checks")
            await rows(connection, "set constraints all immediate")
            await rows(connection, "rollback to savepoint checks")
    if is_nested and hasattr(connection, "run_on_commit"):
        while len(connection.run_on_commit) > known:
            _, hook, is_robust = connection.run_on_commit.pop(known)
            with suppress(Exception) if is_robust else nullcontext():
                hook()


class _Transaction:
    """_like_a_commit() for handlers of both styles."""

    def __init__(self, connection: Any) -> None:
        self._block = _like_a_commit(connection)

    def __enter__(self) -> Any:
        return complete(self.__aenter__())

    def __exit__(self, *error: object) -> Any:
        return complete(self.__aexit__(*error))

    async def __aenter__(self) -> Any:
        return await self._block.__aenter__()

    async def __aexit__(self, *error: object) -> Any:
        return await self._block.__aexit__(*cast(Any, error))
