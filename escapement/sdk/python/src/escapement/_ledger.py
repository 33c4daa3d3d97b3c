"""A worker's own connections."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, LiteralString

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import dict_row

from escapement._sql import READ_ONLY, first_row, require_writable, sqlstate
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
    """A connection for one thread at a time, which is opened again after it has failed."""

    def __init__(self, conninfo: str) -> None:
        given = {**DEFAULTS, **conninfo_to_dict(conninfo), "client_encoding": "UTF8"}
        self._conninfo = make_conninfo("", **given)
        self._connection: psycopg.Connection[Any] | None = None

    def connection(self) -> psycopg.Connection[Any]:
        if self._connection is None or self._connection.closed:
            opened = _Connection.connect(self._conninfo, autocommit=True)
            if first_row(opened, "select pg_backend_pid()")[0] != opened.info.backend_pid:
                opened.prepare_threshold = None  # a pooler may change the session
            self._connection = opened
        return self._connection

    @contextmanager
    def transaction(self, first: str = "") -> Iterator[psycopg.Connection[Any]]:
        """Begins with some statements, in the same message. The block commits with send()."""
        connection = self.connection()
        try:
            self.send("begin isolation level read committed;" + first)
            yield connection
        except BaseException as error:
            try:
                if sqlstate(error) == READ_ONLY:
                    # Asks whether the whole session is read-only. One message keeps a pooler on it.
                    mode = self.send("rollback; show transaction_read_only").get_value(0, 0)
                    require_writable(connection, (mode or b"").decode())
                elif not connection.closed:
                    psycopg.Connection.rollback(connection)
            except psycopg.Error:
                connection.close()
            raise

    def send(self, statements: str) -> psycopg.pq.abc.PGresult:
        """Cheaper than a cursor. A lost connection is an error, and is not opened again."""
        assert self._connection
        result = self._connection.pgconn.exec_(statements.encode())
        if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
            raise psycopg.errors.error_from_result(result)
        return result

    def literal(self, text: str | None) -> str:
        """In ASCII, because a handler may have changed the session's encoding."""
        return (
            "null"
            if text is None
            else f"convert_from(decode('{text.encode().hex()}', 'hex'), 'UTF8')"
        )

    def call(self, sql: LiteralString, *arguments: object) -> list[dict[str, Any]]:
        """A whole transaction in one message, so that a frozen process holds no locks."""
        cursor = psycopg.ClientCursor(self.connection(), row_factory=dict_row)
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
            self._connection.close()
