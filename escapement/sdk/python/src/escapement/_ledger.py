"""A worker's own connections."""

import asyncio
import socket
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, LiteralString

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import dict_row

from escapement._sql import READ_ONLY, first_row, require_writable, sqlstate
from escapement._styles import awaited, complete
from escapement._task import refuse_end

# So that a lost host is noticed. The caller's connection string takes precedence.
DEFAULTS: dict[str, str | int | None] = {
    "connect_timeout": 10,
    "keepalives_idle": 10,
    "tcp_user_timeout": 30_000,
    "fallback_application_name": "escapement-worker",
}

# The asyncio tasks that a handler starts inherit this, and may outlive the handler.
_borrower: ContextVar[object] = ContextVar("escapement_borrower", default=None)


class _Connection(psycopg.Connection[Any]):
    def commit(self) -> None:
        refuse_end(self)

    def rollback(self) -> None:
        refuse_end(self)


class _AsyncConnection(psycopg.AsyncConnection[Any]):
    _lent_to: object = None

    async def commit(self) -> None:
        refuse_end(self)

    async def rollback(self) -> None:
        refuse_end(self)

    async def wait(self, *args: Any, **kwargs: Any) -> Any:
        """Each query gets here. A late one would run in another task's transaction, or in none."""
        if _borrower.get() not in (None, self._lent_to):
            raise psycopg.InterfaceError("the attempt has ended; await each of its queries")
        return await super().wait(*args, **kwargs)


def lend(connection: object, borrower: object) -> None:
    """Lets only the current context use a worker's connection. None takes it back."""
    if isinstance(connection, _AsyncConnection):
        connection._lent_to = borrower
        _borrower.set(borrower)


async def disconnect(connection: Any) -> None:
    """Ends the session, and lets a query that waits for it fail."""
    if isinstance(connection, psycopg.Connection):
        connection.close()
        return
    # Closing would leave the socket registered in the event loop, whose number the next one gets.
    with (
        suppress(OSError, psycopg.Error),
        socket.socket(fileno=socket.dup(connection.fileno())) as s,
    ):
        s.shutdown(socket.SHUT_RDWR)
    with suppress(TimeoutError):
        async with asyncio.timeout(0.1), connection.lock:
            pass
    connection.pgconn.finish()


class Session:
    """A connection for one user at a time, which is opened again after it has failed."""

    def __init__(self, conninfo: str, is_async: bool = False) -> None:
        given = {**DEFAULTS, **conninfo_to_dict(conninfo), "client_encoding": "UTF8"}
        self._conninfo = make_conninfo("", **given)
        self._type: Any = _AsyncConnection if is_async else _Connection
        self._connection: Any = None
        self.begun_for: object = None  # the attempt whose transaction is open, before its start
        self.begun_at = 0.0

    async def connection(self) -> Any:
        if self._connection is None or self._connection.closed:
            opened = await awaited(self._type.connect(self._conninfo, autocommit=True))
            self._connection, self.begun_for = opened, None
            try:
                (pid,) = await first_row(opened, "select pg_backend_pid()")
                if pid != opened.info.backend_pid:
                    opened.prepare_threshold = None  # a pooler may change the session
            except BaseException:
                self.close()
                raise
        return self._connection

    @property
    def is_direct(self) -> bool:
        """Whether no pooler shares the server's session."""
        return self._connection.prepare_threshold is not None

    async def send(self, statements: str) -> psycopg.pq.abc.PGresult:
        """Returns the last result. A lost connection is an error, and is not opened again."""
        # Cheaper than a cursor.
        server: psycopg.pq.abc.PGconn = self._connection.pgconn
        if self._type is _AsyncConnection:
            result = await self._exchange(server, statements.encode())
        else:
            result = server.exec_(statements.encode())
        if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
            raise psycopg.errors.error_from_result(result)
        return result

    async def _exchange(
        self, server: psycopg.pq.abc.PGconn, message: bytes
    ) -> psycopg.pq.abc.PGresult:
        loop, socket = asyncio.get_running_loop(), server.socket
        results: list[psycopg.pq.abc.PGresult] = []
        try:
            server.send_query(message)
            while server.flush():
                await _ready(socket, loop.add_writer, loop.remove_writer)
            while True:
                while server.is_busy():
                    await _ready(socket, loop.add_reader, loop.remove_reader)
                    server.consume_input()
                if (result := server.get_result()) is None:
                    return results[-1]
                results.append(result)
        except BaseException:
            self.close()  # its answer would be taken for that of the next message
            raise

    async def roll_back(self, error: BaseException) -> None:
        """Raises ReadOnlyServerError if that is the cause of the error."""
        connection = self._connection
        try:
            if sqlstate(error) == READ_ONLY:
                # Asks whether the whole session is read-only. One message keeps a pooler on it.
                mode = (await self.send("rollback; show transaction_read_only")).get_value(0, 0)
                await require_writable(connection, (mode or b"").decode())
            elif not connection.closed:
                await awaited(self._type.__base__.rollback(connection))
        except BaseException as failure:
            self.close()
            if not isinstance(failure, psycopg.Error):
                raise

    def call(self, sql: LiteralString, *arguments: object) -> list[dict[str, Any]]:
        """A whole transaction in one message, so that a frozen process holds no locks."""
        cursor = psycopg.ClientCursor(complete(self.connection()), row_factory=dict_row)
        try:
            cursor.execute("set transaction isolation level read committed;" + sql, arguments)
        except psycopg.errors.ReadOnlySqlTransaction:
            self.close()
            raise
        while cursor.nextset():
            pass
        return cursor.fetchall()

    def close(self) -> None:
        if self._connection:
            self._connection.pgconn.finish()  # unlike close(), the same in both styles


async def _ready(socket: int, add: Callable[..., None], remove: Callable[[int], object]) -> None:
    future = asyncio.get_running_loop().create_future()
    add(socket, lambda: None if future.done() else future.set_result(None))
    try:
        await future
    finally:
        remove(socket)


def literal(text: str | None) -> str:
    """In ASCII, because a handler may have changed the session's encoding."""
    return (
        "null" if text is None else f"convert_from(decode('{text.encode().hex()}', 'hex'), 'UTF8')"
    )
