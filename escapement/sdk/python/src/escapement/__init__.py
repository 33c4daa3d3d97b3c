"""Schedule and run Escapement's tasks in your PostgreSQL transactions."""

from escapement._task import PermanentError, Snooze, Task
from escapement._tasks import Kind, Scheduled, Status, TaskConflictError, TaskFailedError, Tasks
from escapement._worker import Worker

__all__ = [
    "Kind",
    "PermanentError",
    "Scheduled",
    "Snooze",
    "Status",
    "Task",
    "TaskConflictError",
    "TaskFailedError",
    "Tasks",
    "Worker",
]
