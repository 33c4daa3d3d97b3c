"""Runs attempts in threads, or on the application's event loop if their handler is asynchronous."""

import asyncio
import contextvars
import functools
import queue
import threading
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import islice
from typing import Any

from escapement._attempt import Attempt, Transaction
from escapement._failure import RELEASE, UNCOMMITTED, Failure
from escapement._ledger import Session
from escapement._styles import complete
from escapement._tasks import Interceptor

MAX_STUCK_FACTOR = 3  # replaced handlers, as a multiple of the concurrency
UNWIND_SECONDS = 1  # for cancelled handlers to roll back, when the worker has stopped


class Handlers:
    """The attempts that a worker holds: waiting, running, or with a failure to report."""

    def __init__(
        self,
        conninfo: str,
        concurrency: int,
        interceptors: Sequence[Interceptor],
        transaction: Transaction | None,
        ended: Callable[[Failure | None], None],
    ) -> None:
        self.concurrency = concurrency
        self.commits = transaction is None  # whether transactions are known to commit
        self.is_open = True  # whether attempts may start
        self._conninfo = conninfo
        self._interceptors = interceptors
        self._transaction = transaction
        self._ended = ended
        self._loop: asyncio.AbstractEventLoop | None = None
        self._context = contextvars.Context()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._inbox: queue.SimpleQueue[tuple[Attempt, Session] | None] = queue.SimpleQueue()
        self._lock = threading.Lock()  # for the following, and the attempts' state
        self._held: set[Attempt] = set()
        self._waiting: deque[Attempt] = deque()
        # Idle ones, by style. The last used is taken first, so that a task rarely needs a new one.
        self._sessions: dict[bool, list[Session]] = {False: [], True: []}
        self._reserved: dict[Attempt, Attempt] = {}  # to follow a committing one in its session
        self._running = self._stuck = self._idle_threads = self._finished = 0

    def use_running_loop(self) -> None:
        self._loop, self._context = asyncio.get_running_loop(), contextvars.copy_context()

    def __len__(self) -> int:
        # An attempt that was given up still takes its place until it returns.
        return max(len(self._held), self._running + len(self._waiting))

    def held(self) -> list[Attempt]:
        with self._lock:
            return list(self._held)

    def free(self) -> int:
        """How many further attempts could start at once."""
        with self._lock:
            return max(0, self.concurrency - self._running - len(self._reserved))

    def take_finished(self) -> int:
        """How many attempts have ended since the last call."""
        with self._lock:
            finished, self._finished = self._finished, 0
        return finished

    def waiting_since(self) -> float | None:
        with self._lock:
            first = (*self._reserved.values(), *islice(self._waiting, 1))
            return min((attempt.arrived_at for attempt in first), default=None)

    def add(self, attempts: list[Attempt]) -> None:
        with self._lock:
            self._held.update(attempts)
            self._waiting.extend(attempts)
            self._start_waiting()

    def forget(self, attempt: Attempt) -> None:
        with self._lock:
            self._held.discard(attempt)

    def release_waiting(self) -> None:
        with self._lock:
            while self._waiting:
                self._waiting.pop().failure = RELEASE
            while self._reserved:
                self._reserved.popitem()[1].failure = RELEASE

    def release_all(self) -> list[Attempt]:
        with self._lock:
            self._waiting.clear()
            for attempt in self._held:
                attempt.failure = attempt.failure or RELEASE
                attempt.stop()
            return list(self._held)

    def lose(self, attempt: Attempt) -> None:
        """Its handler may never return, so another one takes its place."""
        with self._lock:
            may_replace = self._stuck < MAX_STUCK_FACTOR * self.concurrency
            if attempt.running and not attempt.replaced and may_replace:
                attempt.note_timeout()
                if not attempt.failure:
                    self._held.discard(attempt)
                attempt.replaced = True
                self._stuck += 1
                self._running -= 1
                self._start_waiting()
            attempt.stop()

    def close(self) -> None:
        self.is_open = False
        with self._lock:
            for _ in range(self._idle_threads):
                self._inbox.put(None)
            for sessions in self._sessions.values():
                while sessions:
                    sessions.pop().close()

    async def unwind(self) -> None:
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=UNWIND_SECONDS)
        await asyncio.sleep(0.01)  # the loop closes the sockets of the sessions

    def _start_waiting(self, on_loop: bool = False) -> None:
        while self._waiting and self._running < self.concurrency and self.is_open:
            attempt = self._waiting.popleft()
            attempt.running = True
            # Interceptors run before the transaction begins.
            attempt.reserve_next = None if self._interceptors else self._reserve_next
            self._running += 1
            is_async = attempt.kind._is_async
            idle = self._sessions[is_async]
            session = idle.pop() if idle else Session(self._conninfo, is_async)
            if is_async and on_loop:
                self._start_task(attempt, session)
            elif is_async:
                assert self._loop
                with suppress(RuntimeError):  # the loop is closed; see is_orphaned()
                    self._loop.call_soon_threadsafe(self._start_task, attempt, session)
            else:
                if self._idle_threads:
                    self._idle_threads -= 1
                else:
                    threading.Thread(
                        target=self._work, name="escapement-handler", daemon=True
                    ).start()
                self._inbox.put((attempt, session))

    def _reserve_next(self, attempt: Attempt) -> Attempt | None:
        with self._lock:
            if self._waiting and self._waiting[0].kind._is_async == attempt.kind._is_async:
                self._reserved[attempt] = self._waiting.popleft()
            return self._reserved.get(attempt)

    def is_orphaned(self) -> bool:
        """Whether the application has closed the event loop without stopping the worker."""
        return self._loop is not None and self._loop.is_closed()

    def _work(self) -> None:
        while given := self._inbox.get():
            attempt, session = given
            attempt.runner = threading.get_ident()
            failure = complete(attempt.run(self._interceptors, self._transaction or session))
            if not self._finish(attempt, session, failure):
                return

    def _start_task(self, attempt: Attempt, session: Session) -> None:
        steps = attempt.run(self._interceptors, self._transaction or session)
        # The loop's task factory might start it eagerly, while the lock is held.
        attempt.runner = task = asyncio.Task(steps, context=self._context.copy())
        self._tasks.add(task)
        # A task that is cancelled before its first step runs no code at all.
        task.add_done_callback(functools.partial(self._task_ended, attempt, session))

    def _task_ended(self, attempt: Attempt, session: Session, task: "asyncio.Task[Any]") -> None:
        self._tasks.discard(task)
        interrupted = task.cancelled() or task.exception()
        self._finish(attempt, session, RELEASE if interrupted else task.result())

    def _finish(self, attempt: Attempt, session: Session, failure: Failure | None) -> bool:
        """Returns whether its thread is still needed."""
        if not failure and not self.commits:
            failure = UNCOMMITTED
        is_async = attempt.kind._is_async
        with self._lock:
            # It is started first, and with this session.
            if following := self._reserved.pop(attempt, None):
                self._waiting.appendleft(following)
            is_needed = self.is_open and not attempt.replaced
            if keeps_session := is_needed and session.begun_for in (None, following):
                self._sessions[is_async].append(session)
            self._idle_threads += is_needed and not is_async
            attempt.running = False
            attempt.failure = attempt.failure or failure
            self._stuck -= attempt.replaced
            self._running -= not attempt.replaced
            self._finished += 1
            if failure:
                self._held.add(attempt)
            else:
                self._held.discard(attempt)
            self._start_waiting(on_loop=is_async)
        if not keeps_session:
            session.close()
        self._ended(failure)
        return is_needed
