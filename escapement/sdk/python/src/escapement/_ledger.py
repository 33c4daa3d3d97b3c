"""A worker's own connections."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, LiteralString

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import dict_row
from psycopg.sql import Literal

from escapement._sql import first_row
from escapement._task import refuse_end

# So that a lost host is noticed. The caller's connection string takes precedence.
DEFAULTS: dict[str, str | int | None] = {
    "connect_timeout": 10,
    "keepalives_idle": 10,
    "tcp_user_timeout": 30_000,
    "fallback_application_name": "escapement-worker",
    "client_encoding": "UTF8",
}


class _Connection(psycopg.Connection[Any]):
    def commit(self) -> None:
        refuse_end(self)

    def rollback(self) -> None:
        refuse_end(self)


class Session:
    """One thread's connection, which is opened again after it has failed."""

    def __init__(self, conninfo: str) -> None:
        self._conninfo = make_conninfo("", **{**DEFAULTS, **conninfo_to_dict(conninfo)})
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
        with self._leaving_standbys():
            try:
                self.send("begin isolation level read committed;" + first)
                yield connection
            except BaseException:
                try:
                    psycopg.Connection.rollback(connection)
                except psycopg.Error:
                    connection.close()
                raise

    def send(self, statements: str) -> None:
        """Cheaper than a cursor. A lost connection is an error, and is not opened again."""
        assert self._connection
        with self._connection.lock:
            result = self._connection.pgconn.exec_(statements.encode())
        if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
            raise psycopg.errors.error_from_result(result)

    def literal(self, text: str | None) -> str:
        return "null" if text is None else Literal(text).as_string(self._connection)

    def call(self, sql: LiteralString, *arguments: object) -> list[dict[str, Any]]:
        """A whole transaction in one message, so that a frozen process holds no locks."""
        cursor = psycopg.ClientCursor(self.connection(), row_factory=dict_row)
        with self._leaving_standbys(), cursor:
            cursor.execute("set transaction isolation level read committed;" + sql, arguments)
            while cursor.nextset():
                pass
            return cursor.fetchall()

    @contextmanager
    def _leaving_standbys(self) -> Iterator[None]:
        try:
            yield
        except psycopg.errors.ReadOnlySqlTransaction:
            self.close()
            raise

    def close(self) -> None:
        if self._connection:
            self._connection.close()
