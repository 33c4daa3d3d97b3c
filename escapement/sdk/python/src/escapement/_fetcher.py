"""Fetches tasks for the handlers, renews their leases, and records their failures.

It has a thread and a connection of its own, so a blocked event loop costs no lease.
"""

import math
import os
import queue
import secrets
import socket
import time
from contextlib import suppress
from typing import Any, Final

import psycopg

from escapement._attempt import COLUMNS, Attempt, Transaction, log
from escapement._failure import UNCOMMITTED, Failure
from escapement._handlers import Handlers
from escapement._ledger import Session
from escapement._signals import running
from escapement._sql import interval
from escapement._styles import Event, StyleError, complete
from escapement._tasks import AnyKind, Tasks
from escapement._wakeups import Admission, WakeUps

PREFETCH_SECONDS = 0.2  # it fetches ahead what its handlers finish in this time
MAX_PREFETCH = 250
MAX_WAIT_SECONDS = 1  # then a fetched task is released for other workers
REPORT_SECONDS = 2  # a busy worker fetches this often too, so that `status` knows it
SCHEDULES_SECONDS = 10  # between two reports of the schedules in its code
RETRY_SECONDS = 0.5
RELEASE_SECONDS = 3  # for the last reports, after the grace period
QUIET_SECONDS = 10  # between two warnings about the ledger
MIN_POLL_SECONDS = 0.01

# Without a task, there is still one row for the settings.
SELECT: Final = (
    f"select {COLUMNS}, current_setting('escapement.limit_wait', true) as limit_wait,"
    " current_setting('escapement.last_try', true) as last_try from (select) one left join"
)
FETCH: Final = SELECT + " escapement.worker_fetch(%s, %s, %s, %s::text[], %s) on true"
ADMIT: Final = SELECT + " escapement.internal_worker_tasks(%s, %s, %s, %s::text[], %s) on true"
PREFETCH: Final = (
    SELECT + " escapement.internal_worker_prefetch(%s, %s, %s, %s::text[], %s) on true"
)


class Fetcher:
    def __init__(
        self,
        tasks: Tasks,
        conninfo: str,
        direct_url: str,
        concurrency: int,
        poll_interval: float,
        grace: float,
        transaction: Transaction | None,
    ) -> None:
        self.handlers = Handlers(
            conninfo, concurrency, tasks._interceptors, transaction, self._attempt_ended
        )
        self._tasks = tasks
        self._poll_interval = poll_interval
        self._grace = grace
        self._mistake: StyleError | None = None
        self._ledger = Session(conninfo)
        self._queues: list[tuple[str, list[str]]] = []
        # Unlike an Event, a SimpleQueue may be used in a signal handler. True asks for a turn with
        # a fetch; False says only that the wake-ups have changed.
        self._wake: queue.SimpleQueue[bool] = queue.SimpleQueue()
        self._wake_ups = WakeUps(
            direct_url,
            is_idle=lambda: len(self.handlers) < concurrency,
            changed=lambda: self._wake.put(False),
        )
        self._stopping = Event()
        self._stop_at = math.inf
        self._fetched_at = self._measured_at = self._fetch_at = self._schedules_at = 0.0
        self._pause = MIN_POLL_SECONDS
        self._prefetch = 0
        self._ahead = PREFETCH_SECONDS
        self._quiet_until = 0.0

    def run(self, kinds: dict[str, AnyKind], started: Event) -> None:
        self._name = f"{os.getpid()}@{socket.gethostname()}/{secrets.token_hex(4)}"
        self._kinds = kinds
        try:
            with running(self.stop):
                self._declare()
                self._wake_ups.start()
                started.set()
                self._work()
            if self._mistake:
                raise self._mistake
        finally:
            self._wake_ups.stop()
            self.handlers.close()
            self._ledger.close()

    def stop(self, *, at_once: bool = False) -> None:
        """A signal handler may call this, so it takes no lock."""
        self._stop_at = min(self._stop_at, time.monotonic() + (0 if at_once else self._grace))
        self.handlers.is_open = False
        self._wake.put(True)

    def _declare(self) -> None:
        (found,) = self._ledger.call(
            "select to_regnamespace('escapement') as ledger,"
            " to_regproc('escapement.internal_declare') as current,"
            " current_setting('transaction_read_only') = 'on' as read_only"
        )
        if not found["ledger"]:
            raise ValueError(
                "this database has no ledger; check its name, or run escapement migrate"
            )
        if not found["current"]:
            raise ValueError("the ledger is older than this library; run escapement migrate")
        if found["read_only"]:
            raise ValueError("this database is read-only; connect to the primary, not to a standby")
        kinds: dict[str, list[str]] = {}
        for name, kind in self._kinds.items():
            queues, note = complete(self._declare_kind(kind))
            if note:
                log.warning("the kind %s differs from the code: %s", name, note)
            for one in queues:
                kinds.setdefault(one, []).append(name)
        self._queues = list(kinds.items())
        self._wake_ups.queues = set(kinds)
        self._fetch(0)
        self._report_schedules()
        log.info("worker %s runs %s", self._name, ", ".join(self._kinds))

    async def _declare_kind(self, kind: AnyKind) -> tuple[list[str], str | None]:
        connection = await self._ledger.connection()
        await self._ledger.send("begin isolation level read committed")
        declared = await kind._declare(connection, True)
        await self._ledger.send("commit")
        return declared

    def _report_schedules(self) -> None:
        """The ledger pauses a declared schedule that no running program has in its code."""
        self._schedules_at = time.monotonic() + SCHEDULES_SECONDS
        kinds = list(self._tasks._kinds.values())
        recurring = [k.name for k in kinds if k._options["cron"] or k._options["every"]]
        queues = [name for name, _ in self._queues]
        self._ledger.call(
            "select escapement.internal_report_worker_schedules("
            "%s, %s::text[], %s, %s::text[], %s::text[])",
            *(self._name, queues, self._tasks.source, list(self._kinds), recurring),
        )

    def _work(self) -> None:
        while self._stop_at == math.inf:
            self._sleep_until(self._try_turn())
            if self.handlers.is_orphaned():
                self.stop(at_once=True)
        self._stopping.set()
        log.info("worker %s is stopping", self._name)
        warn_at = time.monotonic() + 1
        while len(self.handlers) and time.monotonic() < self._stop_at:
            if time.monotonic() >= warn_at:  # servers such as uvicorn show only warnings
                left, warn_at = self._stop_at - time.monotonic(), math.inf
                log.warning("waits up to %.0f s for %d running tasks", left, len(self.handlers))
            wake_at = self._try_turn()
            if len(self.handlers):
                self._sleep_until(min(wake_at, self._stop_at))

        try:
            # An attempt keeps its task locked from worker_finish() until it commits or rolls back.
            until = time.monotonic() + RELEASE_SECONDS
            late = self.handlers.release_all()
            while late := [one for one in late if not self._report(one)]:
                if time.monotonic() >= until:
                    log.warning("%d tasks are locked; their leases will expire", len(late))
                    break
            self._fetch(0, stop=True)
        except psycopg.Error as error:
            log.warning("stopped without the ledger; the leases will expire: %s", error)

    def _attempt_ended(self, failure: Failure | None) -> None:
        if failure or self._has_room():
            self._wake.put(True)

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
        stopping = self._stop_at != math.inf
        if stopping or now - (self.handlers.waiting_since() or now) > MAX_WAIT_SECONDS:
            self._prefetch = 0
            self.handlers.release_waiting()
        self._keep_leases(now)

        if now - self._measured_at >= PREFETCH_SECONDS:
            rate = self.handlers.take_finished() / (now - self._measured_at)
            self._prefetch = min(MAX_PREFETCH, int(rate * self._ahead))
            self._measured_at = now
        wanted = 0
        if self._has_room() and not stopping:
            wanted = min(1000, self.handlers.concurrency + self._prefetch - len(self.handlers))
        if wanted > 0 and now >= min(self._fetch_at, self._wake_ups.fetch_at()):
            self._fetch_tasks(wanted, now)
        elif now >= self._fetched_at + REPORT_SECONDS:
            self._fetch(0)
        if now >= self._schedules_at:
            self._report_schedules()
        due = [a.report_at if a.failure else a.renew_at for a in self.handlers.held()]
        if self._has_room() and not stopping:
            due.append(self._fetch_at)
        return min([now + RETRY_SECONDS, *due])

    def _keep_leases(self, now: float) -> None:
        held = self.handlers.held()
        for attempt in held:
            if attempt.lease_until <= now:
                self._lose(attempt)
            elif attempt.running:
                attempt.give_up(now)
        self._renew([a for a in held if a.renew_at <= now and not a.failure])
        for attempt in held:
            # Leases come first: many failures must not delay the next renewal.
            if attempt.failure and attempt.report_at <= now and time.monotonic() < now + 0.1:
                try:
                    self._report(attempt)
                except psycopg.Error as error:
                    self._log_trouble(error)
                if attempt.lease_until <= now:  # then a fetch ends the attempt
                    self.handlers.forget(attempt)

    def _has_room(self) -> bool:
        return len(self.handlers) < self.handlers.concurrency + self._prefetch // 4

    def _fetch_tasks(self, wanted: int, now: float) -> None:
        woken, connected, admission = self._wake_ups.take()
        found = self._fetch(wanted, admission=admission)
        if woken and not found:
            self._wake_ups.found_nothing()
        # Slow fetches must be larger, or the handlers would mostly wait for them.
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
            wanted, free = limit - found, self.handlers.free()
            if name == admitted:  # without fetching ahead, which would delay the first task
                rows = self._ledger.call(ADMIT, self._name, name, min(wanted, free), kinds, xact)
            elif wanted > free:
                rows = self._ledger.call(PREFETCH, self._name, name, wanted, kinds, free)
            else:
                rows = self._ledger.call(FETCH, self._name, name, wanted, kinds, stop)
            found += self._accept(rows)
        return found

    def _accept(self, rows: list[dict[str, Any]]) -> int:
        attempts = []
        for row in rows:
            if millis := row.pop("limit_wait"):
                self._wake_ups.due_in(int(millis) / 1000)
            if row.pop("last_try") or row["tries_left"] == 0:
                # More of them may follow, and the ledger leases none in advance.
                self._prefetch, self._measured_at = 0, time.monotonic()
                self.handlers.take_finished()
            if row["token"]:
                kind = self._kinds[row["kind"]]
                attempts.append(Attempt(row, kind, self._fetched_at, self._stopping))
        self.handlers.add(attempts)
        return len(attempts)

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
                attempt.stop()

    def _lose(self, attempt: Attempt) -> None:
        attempt.renew_at = math.inf
        self.handlers.lose(attempt)

    def _report(self, attempt: Attempt) -> bool:
        """Returns False if the task is locked."""
        if isinstance(attempt.error, StyleError):  # no task could ever run
            self._mistake = attempt.error
            self.stop()
        error, snooze, retry = attempt.to_report()
        attempt.report_at = time.monotonic() + RETRY_SECONDS
        # A transaction that cancels the task can keep it locked.
        with suppress(psycopg.errors.LockNotAvailable):
            (row,) = self._ledger.call(
                "set local lock_timeout = '50ms';"
                " select escapement.worker_fail(%s, %s, %s::interval, %s) as state",
                *(attempt.token, error, interval(snooze), retry),
            )
            attempt.reported(row["state"])
            if row["state"] == "DONE":
                self.handlers.commits = True
            elif attempt.failure is UNCOMMITTED:
                log.error("%s failed: %s", attempt, error)
            self.handlers.forget(attempt)
            return True
        return False
