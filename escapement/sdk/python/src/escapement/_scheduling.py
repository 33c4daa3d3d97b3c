"""Sends requests to the ledger, and compares them with those that it knows."""

import logging
import time
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Final, LiteralString

from escapement._answers import Scheduled, State, TaskConflictError
from escapement._codec import Format
from escapement._sql import Duration, array, first_row, interval, rows

Id = str | int | uuid.UUID

MAX_REQUESTS = 10_000  # in one call
MAX_CHARACTERS = 64 << 20  # of their payloads
WARN_SECONDS = 3600

KNOWN: Final = "select state, kind, tenant, subject, data from escapement."
ARGUMENTS: Final = (
    "(%s, %s, %s, %s, %s, %s, %s::text::timestamptz, %s::text::interval, null,"
    " %s::text::interval, %s"
)

log = logging.getLogger("escapement")
_warned_at: dict[tuple[str, str], float] = {}


@dataclass(frozen=True, repr=False)
class Request:
    """A task that is not scheduled yet. Kind.request() makes one."""

    _source: str
    _kind: str
    _format: Format
    _id: str
    _columns: tuple[str, str, str | None, str | None, str | None, str | None]
    """The payload, tenant, subject, due time, delay and time to live."""

    def _arguments(self) -> tuple[str | None, ...]:
        return f"{self._kind}/{self._id}", self._kind, *self._columns


def name_of(what: str, value: object) -> str:
    if not isinstance(value, Id) or isinstance(value, bool) or value == "":
        raise ValueError(f"{what} is a string, a whole number or a UUID, not {value!r}")
    return str(value)


def due(delay: Duration | None, at: datetime | None) -> tuple[str | None, str | None]:
    """The ledger's arguments for a due time and a delay."""
    if at is None:
        return None, interval(delay)
    if delay is not None:
        raise ValueError("give either `delay` or `at`")
    if not isinstance(at, datetime) or at.utcoffset() is None:
        raise ValueError(f"`at` must be a datetime with a zone, not {at!r}; add its tzinfo")
    return at.isoformat(), None


async def schedule(
    connection: Any, request: Request, traceparent: str | None, *, replaces: bool = False
) -> Scheduled:
    sql: LiteralString = KNOWN + "schedule_task" + ARGUMENTS + ")"
    arguments = (request._source, *request._arguments(), traceparent)
    if replaces:
        sql = KNOWN + "internal_replace_task" + ARGUMENTS
        sql += ", null, escapement.internal_handled_requests(%s))"
        arguments += (request._source,)
    state, *known = await first_row(connection, sql, *arguments)
    if state != "NEW":
        _require_same(request, *known)
    return await _answer(connection, request, state)


async def schedule_all(
    connection: Any, source: str, requests: Sequence[Request], traceparent: str | None
) -> list[Scheduled]:
    if not all(isinstance(one, Request) and one._source == source for one in requests):
        raise TypeError("schedule_all takes what request() of this application's kinds returns")
    if len(requests) > MAX_REQUESTS or sum(len(r._columns[0]) for r in requests) > MAX_CHARACTERS:
        raise ValueError(f"one call takes {MAX_REQUESTS} tasks with 64 MiB of data; split them")
    columns = [array(one) for one in zip(*(r._arguments() for r in requests), strict=True)]
    same: list[str | None] = [None] * len(requests)
    found: list[Any] = []
    # The ledger schedules nothing while it knows other bytes for an id. They may be the same data.
    while requests and (not found or any(row[1] for row in found)):
        found = await rows(
            connection,
            "select ord, differs, state, kind, tenant, subject, data"
            " from escapement.internal_schedule_tasks(%s, %s::text::text[], %s::text::text[],"
            " %s::text::text[], %s::text::text[], %s::text::text[], %s::text::timestamptz[],"
            " %s::text::interval[], null, %s::text::interval[], %s, null, %s::text::bytea[])"
            " order by ord",
            *(source, *columns, traceparent, array(same)),
        )
        for number, differs, _, *known in found:
            if differs:
                _require_same(requests[number - 1], *known)
                same[number - 1] = "\\x" + bytes(known[-1]).hex()
    return [await _answer(connection, r, row[2]) for r, row in zip(requests, found, strict=True)]


def _require_same(
    request: Request, kind: str, tenant: str, subject: str | None, data: bytes | None
) -> None:
    payload, *own = request._columns[:3]
    if [kind, tenant, subject] != [request._kind, *own] or not request._format.is_same(
        data, str(payload)
    ):
        raise TaskConflictError(
            f"the task {request._kind}/{request._id} is known with other data, or another tenant"
            " or key; use another id, or replace()"
        )


async def _answer(connection: Any, request: Request, state: "State | Any") -> Scheduled:
    if state == "NEW":
        return Scheduled(request._id, True, "SCHEDULED")
    event_id = f"{request._kind}/{request._id}"
    reason = {"DONE": "is done", "FAILED": "has failed", "CANCELLED": "was cancelled"}.get(state)
    if state == "RUNNING":
        (own,) = await first_row(
            connection, "select escapement.internal_handled_requests(%s)", request._source
        )
        if any(one == event_id or one.startswith(event_id + "~") for one in own):
            reason = "is the one that this handler runs"
    now = time.monotonic()
    if reason and now - _warned_at.get((request._kind, reason), -WARN_SECONDS) >= WARN_SECONDS:
        _warned_at[request._kind, reason] = now
        log.warning(
            "schedule started nothing: the task %s %s; to use its id again, call replace"
            " (logged once an hour for this kind)",
            *(event_id, reason),
        )
    return Scheduled(request._id, False, state)
