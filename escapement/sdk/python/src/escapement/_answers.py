"""What the calls of an application return and raise."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Generic, Literal

from escapement._task import Result

State = Literal["SCHEDULED", "RUNNING", "DONE", "CANCELLED", "FAILED", "QUARANTINED", "UNKNOWN"]
Cancellation = Literal["CANCELLED", "TOO_LATE", "ALREADY_FAILED", "REQUESTED", "NOT_FOUND"]
Rescheduling = Literal["RESCHEDULED", "RUNNING", "NOT_WAITING", "EXPIRES_EARLIER", "NOT_FOUND"]


@dataclass(frozen=True)
class Scheduled:
    id: str
    is_new: bool
    """False if the id was known. Then nothing was started, even if that task has ended."""
    state: State


@dataclass(frozen=True)
class Status(Generic[Result]):
    state: State
    result: Result | None
    """What the handler has returned; None unless the task is done."""
    failure: str | None
    """The error of the last attempt that failed."""


@dataclass(frozen=True)
class ListedTask:
    id: str
    kind: str
    state: State
    due_at: datetime | None
    """None unless the task waits."""
    tenant: str
    key: str | None
    attempts: int
    failure: str | None
    data: Any
    """None if the payload can't be read."""


@dataclass(frozen=True)
class Page:
    tasks: list[ListedTask]
    next: str | None
    """Pass it as `after` for the next page. None on the last one."""


class TaskConflictError(Exception):
    """The id is known with other data, or another tenant or key. The transaction continues."""


class TaskFailedError(Exception):
    """The awaited task was cancelled, has failed, or is quarantined."""

    def __init__(self, name: str, status: Status[Any]) -> None:
        reason = ": " + status.failure.splitlines()[0] if status.failure else ""
        super().__init__(f"the task {name} is {status.state}{reason}")
        self.status = status
