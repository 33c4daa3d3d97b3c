"""A worker's own connections."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, LiteralString

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import dict_row

from escapement._sql import first_row

# So that a lost host is noticed. The caller's connection string takes precedence.
DEFAULTS: dict[str, str | int | None] = {
    "connect_timeout": 10,
    "keepalives_idle": 10,
    "tcp_user_timeout": 30_000,
    "fallback_application_name": "escapement-worker",
    "client_encoding": "UTF8",
}


class Session:
    """One thread's connection, which is opened again after it has failed."""

    def __init__(self, conninfo: str) -> None:
        self._conninfo = make_conninfo("", **{**DEFAULTS, **conninfo_to_dict(conninfo)})
        self._connection: psycopg.Connection[Any] | None = None

    def connection(self) -> psycopg.Connection[Any]:
        if self._connection is None or self._connection.closed:
            opened = psycopg.connect(self._conninfo, autocommit=True)
            opened.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
            if first_row(opened, "select pg_backend_pid()")[0] != opened.info.backend_pid:
                opened.prepare_threshold = None  # a pooler may change the session
            self._connection = opened
        return self._connection

    @contextmanager
    def transaction(self) -> Iterator[psycopg.Connection[Any]]:
        """In this block, psycopg refuses commit() and rollback()."""
        connection = self.connection()
        with self._leaving_standbys(), connection.transaction():
            yield connection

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
