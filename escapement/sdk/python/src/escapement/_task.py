"""What a handler gets, and what it may raise."""

import json
import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, TypeVar, cast

from escapement._sql import Duration, seconds
from escapement._styles import Event

if TYPE_CHECKING:
    import typing_extensions  # for the defaults, which Python has from 3.13 on

    Data = typing_extensions.TypeVar("Data", default=Any)
    Result = typing_extensions.TypeVar("Result", default=Any)
else:
    Data, Result = TypeVar("Data"), TypeVar("Result")

KEEP_TRANSACTION = "a handler must not end its transaction; remove its commit or rollback"
OCCURRENCE = re.compile(r"/(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)(/retry-\d+)?$")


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
class Task(Generic[Data]):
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
    stopped: Event = field(default_factory=Event, repr=False)
    """Set when the attempt can no longer complete, so that a long handler can return early."""
    stopping: Event = field(default_factory=Event, repr=False, compare=False)
    """Set when the worker begins to stop. The handler still has the grace period."""
    _read: Callable[[bytes], Any] = field(default=json.loads, repr=False, compare=False)

    @cached_property
    def data(self) -> Data:
        """The payload, read as JSON or with the kind's type."""
        try:
            return cast(Data, self._read(self.raw))
        except Exception as error:  # noqa: BLE001 - a codec may raise anything
            what = "JSON" if self._read is json.loads else "of the kind's type"
            reason = " ".join(str(error).split())
            raise PermanentError(f"the payload is not {what}: {reason}") from None

    @property
    def occurrence_time(self) -> datetime | None:
        """The time for which a schedule has made this task. It is the same in all attempts."""
        if found := OCCURRENCE.search(self.event_id):
            with suppress(ValueError):
                return datetime.fromisoformat(found[1])
        return None
