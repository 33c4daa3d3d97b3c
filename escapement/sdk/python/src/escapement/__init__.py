"""Schedule and run Escapement's tasks in your PostgreSQL transactions."""

from escapement._answers import (
    ListedTask,
    Page,
    Scheduled,
    Status,
    TaskConflictError,
    TaskFailedError,
)
from escapement._kind import Kind
from escapement._scheduling import Request
from escapement._task import PermanentError, Snooze, Task
from escapement._tasks import Tasks
from escapement._worker import Worker

__all__ = [
    "Kind",
    "ListedTask",
    "Page",
    "PermanentError",
    "Request",
    "Scheduled",
    "Snooze",
    "Status",
    "Task",
    "TaskConflictError",
    "TaskFailedError",
    "Tasks",
    "Worker",
]
