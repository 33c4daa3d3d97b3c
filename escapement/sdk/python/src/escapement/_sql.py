"""Statements on the connections of psycopg, Django and SQLAlchemy."""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from datetime import timedelta
from typing import Any, LiteralString

import psycopg
from psycopg.rows import tuple_row

READ_ONLY = "25006"

Duration = timedelta | float
"""A number means seconds."""


def first_row(connection: Any, sql: LiteralString, *arguments: object) -> Any:
    """Runs a query in the connection's transaction. Returns None if it has no row."""
    if isinstance(connection, psycopg.Connection):
        # The connection's own factories may use other placeholders and rows.
        return psycopg.Cursor(connection, row_factory=tuple_row).execute(sql, arguments).fetchone()
    if alchemy := _of_sqlalchemy(connection):
        return alchemy.exec_driver_sql(sql, arguments).first()
    if isinstance(connection, psycopg.AsyncConnection) or not hasattr(connection, "cursor"):
        raise TypeError(
            "expected a synchronous connection of psycopg, Django or SQLAlchemy, not "
            + type(connection).__name__
        )
    with connection.cursor() as cursor:
        cursor.execute(sql, arguments)
        row = cursor.fetchone()
    return tuple(row.values()) if isinstance(row, Mapping) else row


@contextmanager
def on_commit(connection: Any, refuse: Callable[[object], None]) -> Iterator[None]:
    """Unlike psycopg and Django, SQLAlchemy allows a commit within a transaction's block."""
    alchemy = _of_sqlalchemy(connection)
    if alchemy is None:
        yield
        return
    from sqlalchemy import event

    def instead(committing: Any) -> None:
        # After an error here, SQLAlchemy puts the connection into its pool without a rollback.
        committing.connection.rollback()
        refuse(committing)

    event.listen(alchemy, "commit", instead)
    try:
        yield
    finally:
        event.remove(alchemy, "commit", instead)


class ReadOnlyServerError(Exception):
    """As after a failover, on a server that is not the primary."""


def require_writable(connection: Any, transaction_read_only: str) -> None:
    """Discards a read-only connection, so that the next one can reach the primary."""
    if transaction_read_only == "on":
        if alchemy := _of_sqlalchemy(connection):
            alchemy.invalidate()
        else:
            connection.connection.close()  # Django's close() may only return it to a pool
            connection.close()
        raise ReadOnlyServerError("the server is read-only")


def of_psycopg(connection: Any) -> psycopg.Connection[Any] | None:
    """The connection of psycopg that is behind this one, if there is one."""
    if alchemy := _of_sqlalchemy(connection):
        connection = alchemy.connection.dbapi_connection
    elif hasattr(connection, "ensure_connection"):  # Django
        connection.ensure_connection()
        connection = connection.connection
    return connection if isinstance(connection, psycopg.Connection) else None


def _of_sqlalchemy(connection: Any) -> Any:
    """The Connection, if this is one of SQLAlchemy or a Session; otherwise None."""
    if hasattr(connection, "get_bind"):
        connection.flush()
        connection = connection.connection()
    return connection if hasattr(connection, "exec_driver_sql") else None


def sqlstate(error: BaseException) -> str | None:
    """Django and SQLAlchemy wrap the driver's errors."""
    return getattr(error, "sqlstate", None) or getattr(error.__cause__, "sqlstate", None)


def seconds(duration: Duration) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else float(duration)


def interval(duration: Duration | None) -> str | None:
    """In seconds, because a day is not always 24 hours in the session's time zone."""
    return None if duration is None else f"{seconds(duration):f} seconds"


def to_json(value: object) -> str:
    text = json.dumps(value, allow_nan=False, ensure_ascii=False, separators=(",", ":"))
    # Writes unpaired surrogates as JSON escapes; UTF-8 has no form for them.
    return text.encode(errors="backslashreplace").decode()
