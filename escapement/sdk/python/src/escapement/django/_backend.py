"""The backend for django.tasks.

Each queue is one kind, and the payload names the function. So a worker can run a function whose
module it has not imported yet.
"""

import asyncio
import functools
import inspect
import json
import re
import threading
import traceback
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from datetime import UTC, datetime
from typing import Any

from asgiref.sync import AsyncToSync
from django.core.exceptions import ImproperlyConfigured
from django.db.transaction import on_commit
from django.tasks import Task as DjangoTask
from django.tasks import TaskContext, TaskResult, TaskResultStatus
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TaskError
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from escapement import PermanentError, Snooze, Task
from escapement._attempt import GAVE_WAY
from escapement._failure import decision
from escapement._sql import READ_ONLY, first_row, sqlstate
from escapement._styles import complete
from escapement._tasks import AnyKind
from escapement.django._project import project

STATUSES = {
    "SCHEDULED": TaskResultStatus.READY,
    "RUNNING": TaskResultStatus.RUNNING,
    "DONE": TaskResultStatus.SUCCESSFUL,
}
# Schedules and keys make no sense for all functions of a queue together.
OPTIONS = ("max_attempts", "lease", "timeout", "backoff", "max_backoff", "concurrency", "rate")
NOT_ITS_FAULT = (GAVE_WAY, READ_ONLY)
ERROR_CLASS = re.compile(r"[A-Za-z_][\w.]*(?=: |\n| \(caused)")

_lock = threading.Lock()  # Django creates a backend for each thread
_declared: set[str] = set()
_running: ContextVar[Any] = ContextVar("escapement_task_result")


class Backend(BaseTaskBackend):  # type: ignore[misc]
    supports_defer = True
    supports_async_task = True
    supports_get_result = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        if not self.queues:
            raise ImproperlyConfigured(f"TASKS[{alias!r}] needs the names of its QUEUES")
        if unknown := set(self.options) - set(OPTIONS):
            raise ImproperlyConfigured(
                f"TASKS[{alias!r}] has no option {min(unknown)}; use {', '.join(OPTIONS)}"
            )
        with _lock:
            self._kinds = {queue: self._kind(queue) for queue in sorted(self.queues)}

    def _kind(self, queue: str) -> AnyKind:
        tasks = project().tasks
        backend = "tasks" if self.alias == "default" else "tasks-" + self.alias
        name = f"{tasks._queue}.{backend}.{queue}"
        if name not in tasks._kinds:

            @contextmanager
            def send_signals(task: Task[Any]) -> Iterator[None]:
                if task.kind == name:
                    yield from self._with_signals(queue, task)
                else:
                    yield

            tasks.kind(name, **self.options).handler(_run)
            tasks.interceptor(send_signals)
        return tasks._kinds[name]

    def enqueue(self, task: Any, args: Any, kwargs: Any) -> Any:
        self.validate_task(task)
        # A naive time, without USE_TZ, is local. Django has set the process's zone.
        at = task.run_after and task.run_after.astimezone(UTC)
        data = {
            "task": task.module_path,
            "args": normalize_json(args),
            "kwargs": normalize_json(kwargs),
            "enqueued_at": timezone.now().isoformat(),
            "run_after": task.run_after and task.run_after.isoformat(),
        }
        id = str(uuid.uuid4())
        result = self._result(task.queue_name, id, data, "SCHEDULED", 0, task)
        kind = self._declared_kind(task.queue_name)
        kind.schedule(project().connection(), data, id=id, at=at, key=task.module_path[-255:])
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> Any:
        for queue in self._kinds if re.fullmatch("[0-9a-f-]{36}", str(result_id)) else ():
            key = self._declared_kind(queue)._key(result_id)
            row = complete(
                first_row(
                    project().connection(),
                    "select r.state, r.result, r.failure, t.data, t.attempts from"
                    " escapement.find_task(%s, %s, %s) t, escapement.task_result(%s, %s, %s) r",
                    *(*key, *key),
                )
            )
            if row:
                state, answer, failure, data, attempts = row
                result = self._result(
                    queue, str(result_id), json.loads(bytes(data)), state, attempts
                )
                if failure:
                    result.errors.append(_error(failure))
                if answer:
                    _finish(result, json.loads(bytes(answer)))
                return result
        raise TaskResultDoesNotExist(result_id)

    def _declared_kind(self, queue: str) -> AnyKind:
        """Tasks may be enqueued before a worker has ever run."""
        kind = self._kinds[queue]
        if kind.name not in _declared:
            complete(kind._declare(project().connection(), False))
            on_commit(lambda: _declared.add(kind.name), project().alias)
        return kind

    def _result(
        self, queue: str, id: str, data: Any, state: str, attempts: int, task: Any = None
    ) -> Any:
        if task is None:
            # A missing function is tried again, because a newer version may have enqueued it.
            found = import_string(data["task"])
            if not isinstance(found, DjangoTask):
                raise PermanentError(f"{data['task']} is not a task; decorate it with @task")
            run_after = data["run_after"] and datetime.fromisoformat(data["run_after"])
            task = found.using(queue_name=queue, backend=self.alias, run_after=run_after)
        return TaskResult(
            task=task,
            id=id,
            status=STATUSES.get(state, TaskResultStatus.FAILED),
            enqueued_at=datetime.fromisoformat(data["enqueued_at"]),
            started_at=None,
            last_attempted_at=None,
            finished_at=None,
            args=data["args"],
            kwargs=data["kwargs"],
            backend=self.alias,
            errors=[],
            worker_ids=["escapement"] * attempts,
        )

    def _with_signals(self, queue: str, task: Task[Any]) -> Iterator[None]:
        """Outside of the transaction, so task_finished follows the commit or the last failure."""
        id = task.event_id.removeprefix(task.kind + "/").partition("/")[0]
        result = self._result(queue, id, task.data, "RUNNING", task.attempt)
        _set(result, started_at=timezone.now())
        _running.set(result)
        task_started.send_robust(type(self), task_result=result)
        try:
            yield
        except Exception as error:
            decided = decision(error)
            is_last = not isinstance(decided, Snooze) and (decided or task.tries_left == 0)
            # Otherwise the attempt is postponed or released, or its task is cancelled.
            is_last = is_last and result.last_attempted_at and sqlstate(error) not in NOT_ITS_FAULT
            if result.status == TaskResultStatus.SUCCESSFUL:  # a hook has failed after the commit
                task_finished.send_robust(type(self), task_result=result)
            elif is_last and not task.stopped.is_set():
                path = f"{type(error).__module__}.{type(error).__qualname__}"
                text = "".join(traceback.format_exception(error))
                result.errors.append(TaskError(exception_class_path=path, traceback=text))
                _set(result, status=TaskResultStatus.FAILED, finished_at=timezone.now())
                task_finished.send_robust(type(self), task_result=result)
            raise
        _set(result, status=TaskResultStatus.SUCCESSFUL)
        task_finished.send_robust(type(self), task_result=result)


def _run(task: Task[Any], connection: object) -> dict[str, Any]:
    result = _running.get()
    _set(result, last_attempted_at=result.started_at)
    on_commit(lambda: _set(result, status=TaskResultStatus.SUCCESSFUL), project().alias)
    context = [TaskContext(task_result=result)] if result.task.takes_context else []
    call = result.task.call
    if inspect.iscoroutinefunction(result.task.func):
        # Like call(), this runs the function's queries in this thread, and so in the transaction.
        call = AsyncToSync(result.task.func)
        call.main_event_loop = _shared_loop()
    value = call(*context, *result.args, **result.kwargs)
    try:
        value = normalize_json(value)
    except (TypeError, ValueError) as error:
        raise PermanentError(f"the result can't be written as JSON: {error}") from None
    answer = {
        "value": value,
        "started_at": result.started_at.isoformat(),
        "finished_at": timezone.now().isoformat(),
    }
    _finish(result, answer)
    return answer


@functools.cache
def _start_loop() -> asyncio.AbstractEventLoop:
    loop, running = asyncio.new_event_loop(), threading.Event()
    loop.call_soon(running.set)
    threading.Thread(target=loop.run_forever, name="escapement-loop", daemon=True).start()
    running.wait()
    return loop


def _shared_loop() -> asyncio.AbstractEventLoop:
    """Django would make a loop for each call, but clients that tasks share belong to one."""
    with _lock:
        return _start_loop()


def _finish(result: Any, answer: dict[str, Any]) -> None:
    started_at = datetime.fromisoformat(answer["started_at"])
    finished_at = datetime.fromisoformat(answer["finished_at"])
    _set(result, started_at=started_at, last_attempted_at=started_at, finished_at=finished_at)
    _set(result, _return_value=answer["value"])


def _error(failure: str) -> Any:
    """The ledger has the last failure as text, which begins with its class if it has one."""
    name = found[0] if (found := ERROR_CLASS.match(failure)) else "Exception"
    path = name if "." in name else "builtins." + name
    return TaskError(exception_class_path=path, traceback=failure)


def _set(result: object, **values: object) -> None:
    """A TaskResult is frozen for users, but backends fill it in."""
    for name, value in values.items():
        object.__setattr__(result, name, value)
