"""What notifications have told a worker since its last fetch. Any login can forge them."""

import logging
import math
import re
import threading
import time
from collections.abc import Callable, Container
from typing import NamedTuple

from escapement._listener import Listener

EMPTY_FETCH_SECONDS = 0.01  # wake-ups cause one fetch without a task in this time,
EMPTY_BURST = 5  # after this many in a row

XACT = re.compile("[0-9]{1,18}")
ENTRY = re.compile(".*:([0-9]{1,9})")  # TASK:SLOT:DUE_MICROS:WAIT_MS

log = logging.getLogger("escapement")


class Admission(NamedTuple):
    """Requests that a fetch admits first."""

    xact: int
    queue: str


class WakeUps(Listener):
    """Times are those of time.monotonic()."""

    def __init__(
        self, conninfo: str, is_idle: Callable[[], bool], changed: Callable[[], None]
    ) -> None:
        """`changed` is called when fetch_at() has become earlier."""
        super().__init__(conninfo, ["escapement_requests", "escapement_tasks"])
        self.queues: Container[str] = ()
        self._is_idle = is_idle
        self._changed = changed
        self._quiet_until = -math.inf
        self._lock = threading.Lock()  # for the following
        self._are_due = False
        self._next_due_at = math.inf  # tasks that are due after it are left to polls
        self._admission: Admission | None = None
        self._is_new = False

    def fetch_at(self) -> float:
        due_at = 0 if self._are_due or self._admission else self._next_due_at
        return max(due_at, self._quiet_until)

    def take(self) -> tuple[bool, bool, Admission | None]:
        """Forgets what a fetch that begins now will find.

        Returns whether there was any, whether the connection is new, and what to admit. A fetch
        that admits requests finds nothing else, so other wake-ups come first.
        """
        with self._lock:
            reached = self._next_due_at <= time.monotonic()
            if self._admission and not self._are_due and not reached:
                admission, self._admission = self._admission, None
                return True, False, admission
            taken = (self._are_due or reached, self._is_new, None)
            if reached:
                self._next_due_at = math.inf
            self._are_due = self._is_new = False
        return taken

    def due_in(self, seconds: float) -> None:
        with self._lock:
            self._next_due_at = min(self._next_due_at, time.monotonic() + seconds)

    def found_nothing(self) -> None:
        now = time.monotonic()
        earliest = now - (EMPTY_BURST - 1) * EMPTY_FETCH_SECONDS
        self._quiet_until = min(max(self._quiet_until, earliest), now) + EMPTY_FETCH_SECONDS

    def postpone(self, until: float) -> None:
        self._quiet_until = until

    def notified(self, channel: str, words: list[str]) -> None:
        first, *others = words
        with self._lock:
            before = self.fetch_at()
            if channel == "escapement_tasks":
                if first in self.queues:
                    self._scheduled(others)
            # A busy worker leaves requests to ingest, which admits them in larger batches.
            elif XACT.fullmatch(first) and self._is_idle():
                self._enqueued(int(first), others)
            earlier = self.fetch_at() < before
        if earlier:
            self._changed()

    def _enqueued(self, xact: int, queues: list[str]) -> None:
        queue = next((one for one in queues if one in self.queues), None)
        if queue and (not self._admission or xact < self._admission.xact):
            self._admission = Admission(xact, queue)

    def _scheduled(self, entries: list[str]) -> None:
        waits = [int(match[1]) for match in map(ENTRY.fullmatch, entries) if match]
        self._are_due |= not entries or 0 in waits
        later = min((wait for wait in waits if wait > 0), default=math.inf)
        self._next_due_at = min(self._next_due_at, time.monotonic() + later / 1000)

    def connected(self) -> None:
        with self._lock:
            self._are_due = self._is_new = True
        self._changed()

    def failed(self, error: Exception) -> None:
        log.warning("polls until it can listen for wake-ups: %s", error)

    def recovered(self) -> None:
        log.info("listens for wake-ups again")

    def pooled(self) -> None:
        log.info("polls behind a pooler; for wake-ups, set direct_url to PostgreSQL's own address")
