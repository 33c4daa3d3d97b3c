"""A kind of task, and the calls that join an application's transactions."""

import inspect
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from datetime import datetime
from types import GenericAlias
from typing import Any, Generic, LiteralString, TypeVar, cast

from escapement._answers import Cancellation, Rescheduling, Scheduled, Status, TaskFailedError
from escapement._codec import Format, to_json
from escapement._scheduling import Id, Request, due, name_of, schedule
from escapement._sql import Duration, first_row, interval, of_driver, seconds, sqlstate
from escapement._styles import call, is_async
from escapement._task import Data, Result, Task
from escapement._waiter import Waiter

Handler = Callable[[Task[Any], Any], object]
H = TypeVar("H", bound=Handler)


class Kind(Generic[Data, Result]):
    """A kind of task.

    Each call is made in the transaction of the connection that it gets. Await it if that connection
    is asynchronous.
    """

    def __init__(
        self, source: str, name: str, options: dict[str, object], data: Any, result: Any
    ) -> None:
        self.name = name
        self._source = source
        self._options = options
        self._data = Format(name, "data", data)
        self._result = Format(name, "result", result)
        self._has_result = result is not None
        self._handler: Handler | None = None
        self._is_async = False

    def __class_getitem__(cls, types: Any) -> GenericAlias:
        return GenericAlias(cls, types)  # unlike Generic, this allows leaving out the result

    def handler(self, function: H) -> H:
        """Registers the function that runs the tasks. It gets a Task and a connection."""
        try:
            inspect.signature(function).bind("task", "connection")
        except TypeError:
            raise TypeError(f"the handler of {self.name} must take (task, connection)") from None
        if self._handler:
            raise ValueError(f"the kind {self.name} has a handler already")
        self._handler = function
        self._is_async = any(map(inspect.iscoroutinefunction, (function, type(function).__call__)))
        return function

    @call
    async def declare(self, connection: Any) -> list[str]:
        """Creates the kind, and returns the queues in which its tasks can wait.

        It updates an existing kind only if this program has the handler.
        """
        return (await self._declare(connection, self._handler is not None))[0]

    async def _declare(self, connection: Any, handled: bool) -> tuple[list[str], str | None]:
        queues, note = await first_row(
            connection,
            "select queues, note"
            " from escapement.internal_declare(%s, %s, %s::text::json, %s::text::boolean)",
            *(self._source, self.name, to_json(self._options), str(handled)),
        )
        return queues, note

    def request(
        self,
        data: Data,
        *,
        id: Id | None = None,
        delay: Duration | None = None,
        at: datetime | None = None,
        expires_after: Duration | None = None,
        tenant: Id = "default",
        key: Id | None = None,
    ) -> Request:
        """Describes a task for Tasks.schedule_all()."""
        id = name_of("an id", uuid.uuid4() if id is None else id)
        names = name_of("a tenant", tenant), None if key is None else name_of("a key", key)
        columns = (self._data.write(data), *names, *due(delay, at), interval(expires_after))
        return Request(self._source, self.name, self._data, id, columns)

    @call
    async def schedule(
        self,
        connection: Any,
        data: Data,
        *,
        id: Id | None = None,
        delay: Duration | None = None,
        at: datetime | None = None,
        expires_after: Duration | None = None,
        tenant: Id = "default",
        key: Id | None = None,
        traceparent: str | None = None,
    ) -> Scheduled:
        """Schedules a task, unless its id is known. Without an id, it gets a random one."""
        request = self.request(
            data, id=id, delay=delay, at=at, expires_after=expires_after, tenant=tenant, key=key
        )
        return await schedule(connection, request, traceparent)

    @call
    async def replace(
        self,
        connection: Any,
        data: Data,
        *,
        id: Id,
        delay: Duration | None = None,
        at: datetime | None = None,
        expires_after: Duration | None = None,
        tenant: Id = "default",
        key: Id | None = None,
        traceparent: str | None = None,
    ) -> Scheduled:
        """Schedules a task. The id's earlier one is cancelled, unless its handler calls this."""
        id = name_of("an id", id)
        request = self.request(
            data, id=id, delay=delay, at=at, expires_after=expires_after, tenant=tenant, key=key
        )
        return await schedule(connection, request, traceparent, replaces=True)

    @call
    async def reschedule(
        self, connection: Any, id: Id, *, delay: Duration | None = None, at: datetime | None = None
    ) -> Rescheduling:
        """Moves a waiting task to another time."""
        if delay is None and at is None:
            raise ValueError("give either `delay` or `at`")
        row = await first_row(
            connection,
            "select escapement.reschedule_task("
            "%s, %s, %s, %s::text::timestamptz, %s::text::interval)",
            *(*self._key(id), *due(delay, at)),
        )
        return cast(Rescheduling, row[0])

    @call
    async def cancel(self, connection: Any, id: Id) -> Cancellation:
        """With the answer CANCELLED, the task has no effect, even if its handler is running."""
        sql: LiteralString = "select escapement.cancel_task(%s, %s, %s)"
        return cast(Cancellation, (await first_row(connection, sql, *self._key(id)))[0])

    @call
    async def find(self, connection: Any, id: Id) -> Status[Result] | None:
        return await self._status(connection, id, None)

    @call
    async def wait(self, connection: Any, id: Id, timeout: Duration) -> Result:
        """Returns the task's result when it is done. Raises TaskFailedError or TimeoutError."""
        deadline = time.monotonic() + seconds(timeout)
        with closing(Waiter(await of_driver(connection), *self._key(id)[:2])) as waiter:
            status = await self._first_status(connection, id, waiter.listens)
            while not status or status.state != "DONE":
                if status and status.state in ("CANCELLED", "FAILED", "QUARANTINED"):
                    raise TaskFailedError(f"{self.name}/{id}", status)
                left = deadline - time.monotonic()
                if left <= 0:
                    state = status.state if status else "not known"
                    raise TimeoutError(f"the task {self.name}/{id} is still {state}")
                await waiter.pause(left, is_async(connection))
                status = await self._status(connection, id, None, waiter.listens)
        return cast(Result, status.result)

    async def _first_status(self, connection: Any, id: Id, listens: bool) -> Status[Result] | None:
        try:
            return await self._status(connection, id, 0, listens)
        except Exception as refusal:
            if sqlstate(refusal) != "25000":
                raise
            # Waiting can't succeed in a transaction. Outside of one, the next call works.
            try:
                return await self._status(connection, id, None, listens)
            except Exception:  # noqa: BLE001
                raise refusal from None

    async def _status(
        self, connection: Any, id: Id, wait: Duration | None, listens: bool = False
    ) -> Status[Result] | None:
        """If it `listens`, the ledger sends notifications of ended tasks for a while."""
        name: LiteralString = "internal_poll_result" if listens else "task_result"
        row = await first_row(
            connection,
            f"select state, result, failure from escapement.{name}(%s, %s, %s, %s::text::interval)",
            *(*self._key(id), interval(wait)),
        )
        if row is None:
            return None
        return Status(row[0], None if row[1] is None else self._result.read(bytes(row[1])), row[2])

    def _key(self, id: Id) -> tuple[str, str, str]:
        return self._source, f"{self.name}/{name_of('an id', id)}", self.name
