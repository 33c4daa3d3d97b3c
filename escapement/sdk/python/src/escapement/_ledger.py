"""A worker's own connections."""

from typing import Any, LiteralString

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import dict_row

from escapement._async_connection import AsyncConnection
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


class _Connection(psycopg.Connection[Any]):
    def commit(self) -> None:
        refuse_end(self)

    def rollback(self) -> None:
        refuse_end(self)


class Session:
    """A connection for one user at a time, which is opened again after it has failed."""

    def __init__(self, conninfo: str, is_async: bool = False) -> None:
        given = {**DEFAULTS, **conninfo_to_dict(conninfo), "client_encoding": "UTF8"}
        self._conninfo = make_conninfo("", **given)
        self._type: Any = AsyncConnection if is_async else _Connection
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
        if isinstance(self._connection, AsyncConnection):
            result = await self._connection.exchange(statements.encode())
        else:
            result = self._connection.pgconn.exec_(statements.encode())
        if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
            raise psycopg.errors.error_from_result(result)
        return result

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
        if isinstance(self._connection, AsyncConnection):
            self._connection.disconnect()
        elif self._connection:
            self._connection.close()


def literal(text: str | None) -> str:
    """In ASCII, because a handler may have changed the session's encoding."""
    return (
        "null" if text is None else f"convert_from(decode('{text.encode().hex()}', 'hex'), 'UTF8')"
    )
