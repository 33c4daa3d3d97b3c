"""The connection that a worker lends to asynchronous handlers."""

import asyncio
import socket
from collections.abc import Generator
from contextlib import suppress
from contextvars import ContextVar
from selectors import EVENT_READ, EVENT_WRITE
from typing import Any

import psycopg

from escapement._task import refuse_end

CANCEL_SECONDS = 5
ACTIVE = psycopg.pq.TransactionStatus.ACTIVE

# The asyncio tasks that a handler starts inherit this, and may outlive the handler.
_borrower: ContextVar[object] = ContextVar("escapement_borrower", default=None)


class AsyncConnection(psycopg.AsyncConnection[Any]):
    _lent_to: object = None
    _watch: "_Watch | None" = None

    def lend(self, borrower: object) -> None:
        """Lets only the current context use it. None takes it back."""
        self._lent_to = borrower
        _borrower.set(borrower)

    async def commit(self) -> None:
        refuse_end(self)

    async def rollback(self) -> None:
        refuse_end(self)

    async def close(self) -> None:
        self._require_borrower()
        self._closed = True  # otherwise it counts as broken
        self.disconnect()

    def cancel(self) -> None:
        self._require_borrower()
        super().cancel()

    async def cancel_safe(self, **options: Any) -> None:
        self._require_borrower()
        await self._cancel_query(**options)

    async def _cancel_query(self, **options: Any) -> None:
        if hasattr(super(), "cancel_safe"):  # from psycopg 3.2 on
            await super().cancel_safe(**options)
        else:
            super().cancel()

    def _require_borrower(self) -> None:
        """A later call would reach another task's transaction, or none."""
        if _borrower.get() not in (None, self._lent_to):
            raise psycopg.InterfaceError("the attempt has ended; await each of its queries")

    def disconnect(self) -> None:
        """Any thread may call this. A query that waits for the server then fails."""
        self.pgconn.finish()
        if self._watch:
            self._watch.shut_down()

    async def exchange(self, message: bytes) -> psycopg.pq.abc.PGresult:
        """Like PGconn.exec_()."""
        server = self.pgconn
        results: list[psycopg.pq.abc.PGresult] = []
        try:
            server.send_query(message)
            while server.flush():
                await self._ready(EVENT_WRITE)
                server.consume_input()
            while True:
                while server.is_busy():
                    await self._ready(EVENT_READ)
                    server.consume_input()
                if (result := server.get_result()) is None:
                    return results[-1]
                results.append(result)
        except BaseException:
            self.disconnect()  # its answer would be taken for that of the next message
            raise

    async def wait(self, gen: Generator[Any, Any, Any], *args: Any, **kwargs: Any) -> Any:
        """Each query of psycopg gets here. The generator yields the events that it waits for."""
        self._require_borrower()
        if args or kwargs:  # it needs a timeout
            return await super().wait(gen, *args, **kwargs)
        cancellation = None
        try:
            events = next(gen)
            while True:
                try:
                    ready = await self._ready(events)
                    if self.closed:  # psycopg's generators in C would use the freed connection
                        raise psycopg.OperationalError("the connection is closed")
                    events = gen.send(ready)
                except asyncio.CancelledError as error:
                    # Like psycopg, it cancels the query and reads its answer.
                    if cancellation or self.pgconn.transaction_status != ACTIVE:
                        raise
                    cancellation = error
                    limit = asyncio.get_running_loop().call_later(CANCEL_SECONDS, self.disconnect)
                    await self._cancel_query(timeout=CANCEL_SECONDS)
        except StopIteration as end:
            return end.value
        finally:
            if cancellation:
                limit.cancel()
                raise cancellation

    def _ready(self, events: int) -> "asyncio.Future[int]":
        if self._watch is None or self._watch.is_closed:
            self._watch = _Watch(self.pgconn.socket)
        return self._watch.ready(events)


class _Watch:
    """Keeps a socket registered in the event loop, which is slow to do for each query.

    It has a duplicate, because libpq may close its own at any time, and the next socket of the
    process would get that number.
    """

    def __init__(self, fileno: int) -> None:
        self.is_closed = False
        self._loop = asyncio.get_running_loop()
        self._socket = socket.socket(fileno=socket.dup(fileno))
        self._socket.setblocking(False)
        self._future: asyncio.Future[int] | None = None
        self._loop.add_reader(self._socket.fileno(), self._wake, EVENT_READ)

    def ready(self, events: int) -> "asyncio.Future[int]":
        self._future = self._loop.create_future()
        if events & EVENT_WRITE:
            self._loop.add_writer(self._socket.fileno(), self._wake, EVENT_WRITE)
        return self._future

    def shut_down(self) -> None:
        """The loop then finds the socket readable, and closes it."""
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def _is_readable(self) -> bool:
        """A query may have read the data since the loop has seen it."""
        try:
            self._socket.recv(1, socket.MSG_PEEK)
        except OSError as error:
            return not isinstance(error, BlockingIOError)
        return True

    def _wake(self, event: int) -> None:
        if event == EVENT_WRITE:
            self._loop.remove_writer(self._socket.fileno())
        if self._future and not self._future.done():
            self._future.set_result(event)
            # uvloop reports an error only once, and then drops the registration.
            ends = bool(self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))
        else:
            # Nobody reads, so the loop would call this again and again.
            ends = event == EVENT_READ and self._is_readable()
        if ends:
            self.is_closed = True
            self._loop.remove_reader(self._socket.fileno())
            self._loop.remove_writer(self._socket.fileno())
            self._socket.close()
