"""What a handler gets, and what it may raise."""

import json
import threading
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Any

from escapement._sql import Duration, seconds

KEEP_TRANSACTION = "a handler must not end its transaction; remove its commit or rollback"


class PermanentError(Exception):
    """Fails the task without another attempt. By default, it is then quarantined."""


def refuse_end(_: object) -> None:
    """Writes that a handler commits would be repeated by the next attempt."""
    raise PermanentError(KEEP_TRANSACTION)


class Snooze(Exception):
    """Runs the task again after a delay, without using a try. Its writes are rolled back."""

    def __init__(self, delay: Duration) -> None:
        self.seconds = seconds(delay)
        if not 0 <= self.seconds <= 7 * 24 * 3600:
            raise ValueError(f"a snooze lasts from 0 to 7 days, not {delay}")
        super().__init__(delay)


@dataclass(frozen=True)
class Task:
    """One attempt of a task."""

    kind: str
    source: str
    event_id: str
    tenant: str
    subject: str | None
    raw: bytes = field(repr=False)
    attempt: int
    tries_left: int
    due_at: datetime
    idempotency_key: str
    """The same in all attempts. Pass it to other systems that the handler calls."""
    traceparent: str | None
    baggage: str | None
    stopped: threading.Event = field(default_factory=threading.Event, repr=False)
    """Set when the attempt can no longer complete, so that a long handler can return early."""

    @cached_property
    def data(self) -> Any:
        """The payload, read as JSON."""
        try:
            return json.loads(self.raw)
        except (ValueError, RecursionError) as error:
            raise PermanentError(f"the payload is not JSON: {error}") from None
