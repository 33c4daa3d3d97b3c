"""Statements on the connections of psycopg, asyncpg, Django and SQLAlchemy."""

import itertools
import re
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, LiteralString

import psycopg
from psycopg.rows import tuple_row

from escapement._styles import awaited, is_async

READ_ONLY = "25006"

Duration = timedelta | float
"""A number means seconds."""


async def rows(connection: Any, sql: LiteralString, *arguments: str | None) -> list[Any]:
    """Runs a query in the connection's transaction.

    The arguments are text, because drivers differ in how they send other types. So a placeholder
    of another type needs two casts, as in %s::text::interval.
    """
    # The connection's own factories may use other placeholders and rows.
    if isinstance(connection, psycopg.Connection):
        cursor = psycopg.Cursor(connection, row_factory=tuple_row).execute(sql, arguments)
        return cursor.fetchall() if cursor.description else []
    if isinstance(connection, psycopg.AsyncConnection):
        other = await psycopg.AsyncCursor(connection, row_factory=tuple_row).execute(sql, arguments)
        return await other.fetchall() if other.description else []
    if alchemy := await of_sqlalchemy(connection):
        text = _numbered(sql) if alchemy.dialect.paramstyle == "numeric_dollar" else sql
        result = await awaited(alchemy.exec_driver_sql(text, arguments))
        return list(result.all()) if result.returns_rows else []
    if hasattr(connection, "fetchrow"):  # asyncpg
        return list(await connection.fetch(_numbered(sql), *arguments))
    if is_async(connection) or not hasattr(connection, "cursor"):
        raise TypeError(
            "expected a connection of psycopg, asyncpg, Django or SQLAlchemy, or a session, not "
            + type(connection).__name__
        )
    with connection.cursor() as cursor:
        cursor.execute(sql, arguments)
        found = cursor.fetchall() if cursor.description else []
    return [tuple(row.values()) if isinstance(row, Mapping) else row for row in found]


async def first_row(connection: Any, sql: LiteralString, *arguments: str | None) -> Any:
    """Returns None if the query has no row."""
    return next(iter(await rows(connection, sql, *arguments)), None)


def _numbered(sql: str) -> str:
    numbers = itertools.count(1)
    return re.sub("%s", lambda _: f"${next(numbers)}", sql)


async def of_sqlalchemy(connection: Any) -> Any:
    """The Connection, if this is one of SQLAlchemy or a session; otherwise None."""
    if hasattr(connection, "get_bind"):
        await awaited(connection.flush())
        connection = await awaited(connection.connection())
    return connection if hasattr(connection, "exec_driver_sql") else None


async def of_driver(connection: Any) -> Any:
    """The driver's connection that is behind this one."""
    if alchemy := await of_sqlalchemy(connection):
        return getattr(alchemy, "sync_connection", alchemy).connection.driver_connection
    if hasattr(connection, "ensure_connection"):  # Django
        connection.ensure_connection()
        return connection.connection
    return connection


class ReadOnlyServerError(Exception):
    """As after a failover, on a server that is not the primary."""


async def require_writable(connection: Any, transaction_read_only: str) -> None:
    """Discards a read-only connection, so that the next one can reach the primary."""
    if transaction_read_only == "on":
        if alchemy := await of_sqlalchemy(connection):
            await awaited(alchemy.invalidate())
        else:
            # Django's close() may only return it to a pool.
            await awaited((await of_driver(connection)).close())
            await awaited(connection.close())
        raise ReadOnlyServerError("the server is read-only")


def sqlstate(error: BaseException) -> str | None:
    """Django and SQLAlchemy wrap the driver's errors."""
    return getattr(error, "sqlstate", None) or getattr(error.__cause__, "sqlstate", None)


def seconds(duration: Duration) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else float(duration)


def interval(duration: Duration | None) -> str | None:
    """In seconds, because a day is not always 24 hours in the session's time zone."""
    return None if duration is None else f"{seconds(duration):f} seconds"


def array(values: Iterable[str | None]) -> str:
    quoted = (
        "null" if one is None else '"' + one.replace("\\", "\\\\").replace('"', '\\"') + '"'
        for one in values
    )
    return "{" + ",".join(quoted) + "}"
