"""Keeps a handler from ending the transaction of an ORM."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from escapement._task import refuse_end


@contextmanager
def guard(connection: Any, alchemy: Any) -> Iterator[None]:
    """`alchemy` is the Connection of SQLAlchemy behind it, if there is one."""
    ends: list[None] = []
    with ExitStack() as stack:
        if alchemy is not None:
            stack.enter_context(_refusing_commits(getattr(alchemy, "sync_connection", alchemy)))
            lent = connection() if hasattr(connection, "registry") else connection  # it is scoped
            lent = getattr(lent, "sync_session", None) or getattr(lent, "sync_connection", lent)
            _replace(stack, lent, "commit", lambda: refuse_end(lent))
            # These raise nothing, so that a handler can roll back and raise its own error.
            for name in ("rollback", "close"):
                _replace(stack, lent, name, lambda: ends.append(None))
        elif hasattr(connection, "in_atomic_block"):
            # Within atomic(), Django's close_old_connections() would close this connection.
            _replace(stack, connection, "close_if_unusable_or_obsolete", lambda: None)
        yield
    if ends:
        refuse_end(connection)


def _replace(stack: ExitStack, owner: object, method: str, instead: Callable[[], None]) -> None:
    setattr(owner, method, instead)
    stack.callback(delattr, owner, method)


@contextmanager
def _refusing_commits(alchemy: Any) -> Iterator[None]:
    """For a commit of the Connection behind a session, or of a transaction's own object."""
    from sqlalchemy import event

    def instead(committing: Any) -> None:
        # After an error here, SQLAlchemy puts the connection into its pool without a rollback.
        committing.connection.rollback()
        refuse_end(committing)

    event.listen(alchemy, "commit", instead)
    try:
        yield
    finally:
        event.remove(alchemy, "commit", instead)
