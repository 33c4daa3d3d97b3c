"""An application's kinds, and the calls that join its transactions."""

import inspect
import json
import re
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, LiteralString, TypeVar, cast

from escapement._sql import Duration, first_row, interval, seconds, sqlstate, to_json
from escapement._task import Task
from escapement._waiter import Waiter

Id = str | int | uuid.UUID
State = Literal["SCHEDULED", "RUNNING", "DONE", "CANCELLED", "FAILED", "QUARANTINED", "UNKNOWN"]
Cancellation = Literal["CANCELLED", "TOO_LATE", "ALREADY_FAILED", "REQUESTED", "NOT_FOUND"]
Handler = Callable[[Task, Any], object]
H = TypeVar("H", bound=Handler)


@dataclass(frozen=True)
class Scheduled:
    id: str
    is_new: bool
    """False if the id was known. Then nothing was started, even if that task has ended."""
    state: State


@dataclass(frozen=True)
class Status:
    state: State
    result: Any
    """What the handler has returned; None unless the task is done."""
    failure: str | None
    """The error of the last attempt that failed."""


class TaskConflictError(Exception):
    """The id is known with other data, or another tenant or key. The transaction continues."""


class TaskFailedError(Exception):
    """The awaited task was cancelled, has failed, or is quarantined."""

    def __init__(self, name: str, status: Status) -> None:
        reason = ": " + status.failure.splitlines()[0] if status.failure else ""
        super().__init__(f"the task {name} is {status.state}{reason}")
        self.status = status


class Tasks:
    """An application. Its name gives it a source and a queue, as in Java."""

    def __init__(self, application: str) -> None:
        name = re.sub("[^A-Za-z0-9_-]+", "-", application).lstrip("_-").rstrip("-").lower()
        if not 0 < len(name) <= 100:
            raise ValueError("an application's name needs 1 to 100 letters from a to z, or digits")
        self.source = "/" + name
        self._queue = name
        self._kinds: dict[str, Kind] = {}

    def kind(
        self,
        name: str,
        *,
        queue: str | None = None,
        max_attempts: int | None = None,
        lease: Duration | None = None,
        timeout: Duration | None = None,
        backoff: Duration | None = None,
        max_backoff: Duration | None = None,
        key: Literal["ORDERED", "REPLACE"] | None = None,
        key_group: str | None = None,
        max_wait: Duration | None = None,
        publish_result: bool = False,
        concurrency: int | None = None,
        rate: tuple[int, Duration] | None = None,
    ) -> "Kind":
        """Describes a kind. The worker that has its handler declares it in the ledger."""
        if not name or "/" in name or "*" in name:
            raise ValueError(f"a kind needs a name without / and *, not {name!r}")
        if name in self._kinds:
            raise ValueError(f"the kind {name} is described twice; import the first one")
        times = map(interval, (lease, timeout, backoff, max_backoff))
        keys = (key, key_group, interval(max_wait))
        settings = (queue or self._queue, max_attempts, *times, *keys, publish_result)
        limit = (concurrency, *((rate[0], interval(rate[1])) if rate else (None, None)))
        self._kinds[name] = Kind(self.source, name, settings, limit)
        return self._kinds[name]


class Kind:
    """A kind of task. Each call is made in the transaction of the connection that it gets."""

    def __init__(
        self, source: str, name: str, settings: tuple[object, ...], limit: tuple[object, ...]
    ) -> None:
        self.name = name
        self._source = source
        self._settings = settings
        self._limit = limit
        self._handler: Handler | None = None

    def handler(self, function: H) -> H:
        """Registers the function that runs the tasks. It gets a Task and a connection."""
        if inspect.iscoroutinefunction(function):
            raise TypeError(f"the handler of {self.name} runs in a thread; remove its `async`")
        try:
            inspect.signature(function).bind("task", "connection")
        except TypeError:
            raise TypeError(f"the handler of {self.name} must take (task, connection)") from None
        if self._handler:
            raise ValueError(f"the kind {self.name} has a handler already")
        self._handler = function
        return function

    def declare(self, connection: Any) -> list[str]:
        """Creates or updates the kind, and returns the queues in which its tasks can wait."""
        return self._declare(connection)[0]

    def _declare(self, connection: Any) -> tuple[list[str], str | None]:
        queues, note = first_row(
            connection,
            "select queues, note from escapement.declare_kind(%s, %s, %s, null, %s::int,"
            " %s::interval, %s::interval, %s::interval, %s::interval, %s, %s, %s::interval,"
            " p_publish_result => %s)",
            *(self._source, self.name, *self._settings),
        )
        first_row(
            connection,
            "select escapement.declare_dispatch_limit(%s, %s, %s::int, %s::int, %s::interval)",
            *(self._source, self.name, *self._limit),
        )
        return queues, note

    def schedule(
        self,
        connection: Any,
        data: object,
        *,
        id: Id | None = None,
        delay: Duration | None = None,
        at: datetime | None = None,
        expires_after: Duration | None = None,
        tenant: str = "default",
        key: Id | None = None,
        traceparent: str | None = None,
    ) -> Scheduled:
        """Schedules a task, unless its id is known. Without an id, it gets a random one."""
        if at is not None and (delay is not None or at.utcoffset() is None):
            raise ValueError("give either a delay, or a time with its zone")
        id = uuid.uuid4() if id is None else id
        subject = None if key is None else _text(key)
        payload = to_json(data)
        state, *known, known_data = first_row(
            connection,
            "select state, kind, tenant, subject, data from escapement.schedule_task(%s, %s, %s,"
            " %s, %s, %s, %s::timestamptz, %s::interval, null, %s::interval, %s)",
            *self._key(id),
            *(payload, tenant, subject, at, interval(delay), interval(expires_after), traceparent),
        )
        if state == "NEW":
            return Scheduled(_text(id), True, "SCHEDULED")
        if known != [self.name, tenant, subject] or not _same_json(known_data, payload):
            raise TaskConflictError(
                f"the task {self.name}/{id} is known with other data, or another tenant or key;"
                " use another id"
            )
        return Scheduled(_text(id), False, state)

    def cancel(self, connection: Any, id: Id) -> Cancellation:
        """With the answer CANCELLED, the task has no effect, even if its handler is running."""
        row = first_row(connection, "select escapement.cancel_task(%s, %s, %s)", *self._key(id))
        return cast(Cancellation, row[0])

    def find(self, connection: Any, id: Id) -> Status | None:
        return self._status(connection, id, None)

    def wait(self, connection: Any, id: Id, timeout: Duration) -> Any:
        """Returns the task's result when it is done. Raises TaskFailedError or TimeoutError."""
        deadline = time.monotonic() + seconds(timeout)
        with closing(Waiter(connection, *self._key(id)[:2])) as waiter:
            return self._wait(connection, id, deadline, waiter)

    def _wait(self, connection: Any, id: Id, deadline: float, waiter: Waiter) -> Any:
        try:
            status = self._status(connection, id, 0, waiter.listens)
        except Exception as refusal:
            if sqlstate(refusal) != "25000":
                raise
            # Waiting can't succeed in a transaction. Outside of one, the next call works.
            try:
                status = self._status(connection, id, None, waiter.listens)
            except Exception:  # noqa: BLE001
                raise refusal from None
        while True:
            if status and status.state == "DONE":
                return status.result
            if status and status.state in ("CANCELLED", "FAILED", "QUARANTINED"):
                raise TaskFailedError(f"{self.name}/{id}", status)
            left = deadline - time.monotonic()
            if left <= 0:
                state = status.state if status else "not known"
                raise TimeoutError(f"the task {self.name}/{id} is still {state}")
            waiter.pause(left)
            status = self._status(connection, id, None, waiter.listens)

    def _status(
        self, connection: Any, id: Id, wait: Duration | None, listens: bool = False
    ) -> Status | None:
        """If it `listens`, the ledger sends notifications of ended tasks for a while."""
        call: LiteralString = "internal_poll_result" if listens else "task_result"
        row = first_row(
            connection,
            f"select state, result, failure from escapement.{call}(%s, %s, %s, %s::interval)",
            *(*self._key(id), interval(wait)),
        )
        if row is None:
            return None
        return Status(row[0], None if row[1] is None else json.loads(bytes(row[1])), row[2])

    def _key(self, id: Id) -> tuple[str, str, str]:
        return self._source, f"{self.name}/{_text(id)}", self.name


def _text(id: object) -> str:
    if not isinstance(id, Id) or isinstance(id, bool) or id == "":
        raise ValueError(f"an id or key is a string, a whole number or a UUID, not {id!r}")
    return str(id)


def _same_json(stored: bytes | None, text: str) -> bool:
    try:
        return stored is not None and bool(json.loads(bytes(stored)) == json.loads(text))
    except ValueError:
        return False
