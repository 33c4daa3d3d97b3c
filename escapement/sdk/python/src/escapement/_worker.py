"""Fetches tasks for a pool of threads, renews their leases, and records their failures."""

import math
import os
import queue
import secrets
import signal
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final

import psycopg

from escapement._attempt import RELEASE, UNCOMMITTED, Attempt, Transaction, log
from escapement._ledger import Session
from escapement._sql import Duration, interval, seconds
from escapement._tasks import Tasks
from escapement._wakeups import Admission, WakeUps

PREFETCH_SECONDS = 0.2  # it fetches ahead what its threads finish in this time
MAX_PREFETCH = 250
MAX_WAIT_SECONDS = 1  # then a fetched task is released for other workers
REPORT_SECONDS = 2  # a busy worker fetches this often too, so that `status` knows it
RETRY_SECONDS = 0.5
QUIET_SECONDS = 10  # between two warnings about the ledger
MIN_POLL_SECONDS = 0.01
MAX_STUCK_FACTOR = 3  # replaced threads, as a multiple of the concurrency

# Without a task, there is still one row for the setting.
SELECT: Final = (
    "select token, kind, source, event_id, tenant, subject, data, attempt, tries_left,"
    " due_at, idempotency_key, traceparent, baggage, lease_seconds, timeout_seconds,"
    " current_setting('escapement.limit_wait', true) as limit_wait from (select) one left join"
)
FETCH: Final = SELECT + " escapement.worker_fetch(%s, %s, %s, %s::text[], %s) on true"
ADMIT: Final = SELECT + " escapement.internal_worker_tasks(%s, %s, %s, %s::text[], %s) on true"


class Worker:
    """Runs the handlers of an application's kinds.

    `transaction` returns a context manager for each attempt, which commits on success and otherwise
    rolls back. The handler gets what it yields. By default, that is a connection of psycopg.

    `direct_url` is the address of PostgreSQL itself, for wake-ups, if `conninfo` is a pooler's.
    """

    def __init__(
        self,
        tasks: Tasks,
        conninfo: str = "",
        *,
        concurrency: int = 8,
        poll_interval: Duration = 0.25,
        grace: Duration = 20,
        transaction: Transaction | None = None,
        direct_url: str | None = None,
    ) -> None:
        if concurrency < 1 or seconds(poll_interval) <= 0 or seconds(grace) < 0:
            raise ValueError("concurrency and poll_interval must be above 0, and grace 0 or more")
        if conninfo.startswith("jdbc:") or (direct_url or "").startswith("jdbc:"):
            raise ValueError("remove jdbc: from the address: postgresql://USER@HOST:PORT/DATABASE")
        if transaction is None and "django.db" in sys.modules:
            log.warning(
                "Django's writes don't commit with their tasks; give Worker a `transaction`"
            )
        self._tasks = tasks
        self._conninfo = conninfo
        self._concurrency = concurrency
        self._poll_interval = seconds(poll_interval)
        self._grace = seconds(grace)
        self._transaction = transaction
        self._commits = transaction is None  # whether transactions are known to commit
        self._ledger = Session(conninfo)
        self._queues: list[tuple[str, list[str]]] = []
        # Unlike an Event, a SimpleQueue may be used in a signal handler. True asks for a turn with
        # a fetch; False says only that the wake-ups have changed.
        self._wake: queue.SimpleQueue[bool] = queue.SimpleQueue()
        self._wake_ups = WakeUps(
            direct_url or conninfo,
            is_idle=lambda: len(self._held) < concurrency,
            changed=lambda: self._wake.put(False),
        )
        self._ready: queue.SimpleQueue[Attempt | None] = queue.SimpleQueue()
        self._stop_at = math.inf
        self._fetched_at = self._measured_at = self._fetch_at = 0.0
        self._pause = MIN_POLL_SECONDS
        self._prefetch = 0
        self._ahead = PREFETCH_SECONDS
        self._quiet_until = 0.0
        self._lock = threading.Lock()  # for the following, and the attempts' state
        self._held: set[Attempt] = set()
        # Idle ones. The last used is taken first, so that a task rarely waits for a new session.
        self._sessions: list[Session] = []
        self._finished = 0
        self._stuck = 0

    def run(self) -> None:
        """Works until stop() is called. In the main thread, SIGTERM and SIGINT call it."""
        self._name = f"{os.getpid()}@{socket.gethostname()}/{secrets.token_hex(4)}"
        try:
            with self._signals():
                self._declare()
                for _ in range(self._concurrency):
                    self._start_thread()
                self._wake_ups.start()
                self._work()
        finally:
            self._wake_ups.stop()
            for _ in range(self._concurrency):
                self._ready.put(None)
            self._ledger.close()

    def stop(self) -> None:
        """Lets run() return when the running handlers have, or after the grace period."""
        self._stop_at = min(self._stop_at, time.monotonic() + self._grace)
        self._wake.put(True)

    @contextmanager
    def _signals(self) -> Iterator[None]:
        def restore() -> None:
            for number, handler in before.items():
                signal.signal(number, handler)

        def stop_once(*_: object) -> None:
            restore()  # a second signal ends the process
            self.stop()

        main = threading.current_thread() is threading.main_thread()
        before = {n: signal.getsignal(n) for n in (signal.SIGTERM, signal.SIGINT) if main}
        for number in before:
            signal.signal(number, stop_once)
        try:
            yield
        finally:
            restore()

    def _declare(self) -> None:
        self._handlers = {k.name: k._handler for k in self._tasks._kinds.values() if k._handler}
        if not self._handlers:
            raise ValueError("no kind has a handler; import the modules with @kind.handler first")
        if not self._ledger.call("select 1 where to_regnamespace('escapement') is not null"):
            raise ValueError(
                "this database has no ledger; check its name, or run escapement migrate"
            )
        if self._ledger.call("select 1 where current_setting('transaction_read_only') = 'on'"):
            raise ValueError("this database is read-only; connect to the primary, not to a standby")
        kinds: dict[str, list[str]] = {}
        for name in self._handlers:
            with self._ledger.transaction() as connection:
                queues, note = self._tasks._kinds[name]._declare(connection)
                self._ledger.send("commit")
            if note:
                log.warning("the kind %s differs from the code: %s", name, note)
            for one in queues:
                kinds.setdefault(one, []).append(name)
        self._queues = list(kinds.items())
        self._wake_ups.queues = set(kinds)
        self._fetch(0)
        log.info("worker %s runs %s", self._name, ", ".join(self._handlers))

    def _work(self) -> None:
        while self._stop_at == math.inf:
            self._sleep_until(self._try_turn())
        log.info("worker %s is stopping", self._name)
        while self._held and time.monotonic() < self._stop_at:
            wake_at = self._try_turn()
            if self._held:
                self._sleep_until(min(wake_at, self._stop_at))

        with self._lock:
            late = list(self._held)
            for attempt in late:
                attempt.failure = attempt.failure or RELEASE
                attempt.task.stopped.set()
        try:
            for attempt in late:
                self._report(attempt)
            self._fetch(0, stop=True)
        except psycopg.Error as error:
            log.warning("stopped without the ledger; the leases will expire: %s", error)

    def _sleep_until(self, wake_at: float) -> None:
        while True:
            wants_tasks = self._has_room() and self._stop_at == math.inf
            until = min(wake_at, self._wake_ups.fetch_at() if wants_tasks else math.inf)
            woken = False
            with suppress(queue.Empty):
                woken = self._wake.get(timeout=max(0, until - time.monotonic()))
                while True:
                    woken |= self._wake.get_nowait()
            if woken:
                self._fetch_at = 0
            if woken or time.monotonic() >= until:
                return

    def _try_turn(self) -> float:
        try:
            return self._turn()
        except psycopg.Error as error:
            self._log_trouble(error)
            self._wake_ups.postpone(time.monotonic() + RETRY_SECONDS)
            return time.monotonic() + RETRY_SECONDS

    def _log_trouble(self, error: psycopg.Error) -> None:
        if time.monotonic() >= self._quiet_until:
            log.warning("a call of the ledger failed, and is repeated: %s", error)
            self._quiet_until = time.monotonic() + QUIET_SECONDS

    def _turn(self) -> float:
        """Does what is due, and returns when to do so again."""
        now = time.monotonic()
        with self._lock:
            held = list(self._held)
        stopping = self._stop_at != math.inf
        waiting = (a.arrived_at for a in held if not a.running and not a.failure)
        waited = now - min(waiting, default=now)
        if stopping or (len(held) > self._concurrency and waited > MAX_WAIT_SECONDS):
            self._prefetch = 0
            with suppress(queue.Empty):
                while attempt := self._ready.get_nowait():
                    attempt.failure = RELEASE
        for attempt in held:
            if attempt.lease_until <= now:
                self._lose(attempt)
        self._renew([a for a in held if a.renew_at <= now and not a.failure])
        for attempt in held:
            # Leases come first: many failures must not delay the next renewal.
            if attempt.failure and attempt.report_at <= now and time.monotonic() < now + 0.1:
                try:
                    self._report(attempt)
                except psycopg.Error as error:
                    self._log_trouble(error)
                if attempt.lease_until <= now:  # then a fetch ends the attempt
                    with self._lock:
                        self._held.discard(attempt)

        if now - self._measured_at >= PREFETCH_SECONDS:
            with self._lock:
                rate, self._finished = self._finished / (now - self._measured_at), 0
            self._prefetch = min(MAX_PREFETCH, int(rate * self._ahead))
            self._measured_at = now
        wanted = 0
        if self._has_room() and not stopping:
            wanted = min(1000, self._concurrency + self._prefetch - len(self._held))
        if wanted and now >= min(self._fetch_at, self._wake_ups.fetch_at()):
            self._fetch_tasks(wanted, now)
        elif now >= self._fetched_at + REPORT_SECONDS:
            self._fetch(0)
        with self._lock:
            due = [a.report_at if a.failure else a.renew_at for a in self._held]
        if self._has_room() and not stopping:
            due.append(self._fetch_at)
        return min([now + RETRY_SECONDS, *due])

    def _has_room(self) -> bool:
        return len(self._held) < self._concurrency + self._prefetch // 4

    def _fetch_tasks(self, wanted: int, now: float) -> None:
        woken, connected, admission = self._wake_ups.take()
        found = self._fetch(wanted, admission=admission)
        if woken and not found:
            self._wake_ups.found_nothing()
        # Slow fetches must be larger, or the threads would mostly wait for them.
        took = time.monotonic() - self._fetched_at
        self._ahead = min(max(PREFETCH_SECONDS, 4 * took), MAX_WAIT_SECONDS / 2)
        # Where tasks come without a wake-up, as under a rate limit, more are likely to follow.
        pause = MIN_POLL_SECONDS if found and not woken else 2 * self._pause
        self._pause = min(math.inf if connected else pause, self._poll_interval)
        if not admission:  # a fetch that admits does not search, so it replaces no poll
            self._fetch_at = now if found == wanted else time.monotonic() + self._pause

    def _fetch(self, limit: int, *, stop: bool = False, admission: Admission | None = None) -> int:
        found = 0
        self._queues.append(self._queues.pop(0))  # they take turns to be first
        xact, admitted = admission or (None, None)
        for name, kinds in sorted(self._queues, key=lambda one: one[0] != admitted):
            self._fetched_at = time.monotonic()
            arguments = (self._name, name, limit - found, kinds)
            for row in (
                self._ledger.call(ADMIT, *arguments, xact)
                if name == admitted
                else self._ledger.call(FETCH, *arguments, stop)
            ):
                if millis := row.pop("limit_wait"):
                    self._wake_ups.due_in(int(millis) / 1000)
                if not row["token"]:
                    continue
                attempt = Attempt(row, self._fetched_at)
                with self._lock:
                    self._held.add(attempt)
                self._ready.put(attempt)
                found += 1
        return found

    def _renew(self, attempts: list[Attempt]) -> None:
        if not attempts:
            return
        asked_at = time.monotonic()
        rows = self._ledger.call(
            "select state, lease_seconds from unnest(%s::text[]) with ordinality t(token, n),"
            " escapement.worker_heartbeat(token) order by n",
            [attempt.token for attempt in attempts],
        )
        for attempt, row in zip(attempts, rows, strict=True):
            attempt.renewed(asked_at, row["lease_seconds"])
            if row["state"] == "LOST":
                self._lose(attempt)
            elif row["state"] == "CANCELLED":
                attempt.task.stopped.set()

    def _lose(self, attempt: Attempt) -> None:
        """A thread can't be interrupted, so another one takes its place."""
        attempt.task.stopped.set()
        attempt.renew_at = math.inf
        with self._lock:
            if not attempt.running or self._stuck >= MAX_STUCK_FACTOR * self._concurrency:
                return
            if not attempt.replaced:
                attempt.note_timeout()
                if not attempt.failure:
                    self._held.discard(attempt)
                attempt.replaced = True
                self._stuck += 1
                self._start_thread()

    def _report(self, attempt: Attempt) -> None:
        assert attempt.failure
        error, snooze, retry = attempt.failure
        attempt.report_at = time.monotonic() + RETRY_SECONDS
        # A transaction that cancels the task can keep it locked.
        with suppress(psycopg.errors.LockNotAvailable):
            (row,) = self._ledger.call(
                "set local lock_timeout = '50ms';"
                " select escapement.worker_fail(%s, %s, %s::interval, %s) as state",
                *(attempt.token, error, interval(snooze), retry),
            )
            if row["state"] == "DONE":
                self._commits = True
            elif attempt.failure is UNCOMMITTED:
                log.error("%s failed: %s", attempt, error)
            with self._lock:
                self._held.discard(attempt)

    def _start_thread(self) -> None:
        threading.Thread(target=self._run_tasks, name="escapement-handler", daemon=True).start()

    def _run_tasks(self) -> None:
        while attempt := self._ready.get():
            attempt.thread, attempt.running = threading.get_ident(), True
            with self._lock:
                session = self._sessions.pop() if self._sessions else Session(self._conninfo)
            failure = attempt.run(self._handlers[attempt.task.kind], session, self._transaction)
            if not failure and not self._commits:
                failure = UNCOMMITTED
            with self._lock:
                if not attempt.replaced:
                    self._sessions.append(session)
                attempt.running = False
                attempt.failure = attempt.failure or failure
                self._stuck -= attempt.replaced
                self._finished += 1
                if failure:
                    self._held.add(attempt)
                else:
                    self._held.discard(attempt)
            if failure or self._has_room():
                self._wake.put(True)
            if attempt.replaced:
                session.close()
                return
        with self._lock:
            while self._sessions:
                self._sessions.pop().close()
