"""The pauses between the polls for a result. A notification of the task's end cuts one short."""

import asyncio
import hashlib
import os
import threading
import time
from contextlib import suppress
from typing import Any

import psycopg
from psycopg.conninfo import make_conninfo

from escapement._listener import Listener
from escapement._styles import Event

FIRST_PAUSE_SECONDS = 0.01
LONGEST_PAUSE_SECONDS = 0.25
IDLE_SECONDS = 10.0  # then a listener without waiters ends

Key = tuple[bytes, ...]

_lock = threading.Lock()  # for the following, and their state
_databases: dict[Key, "_Database"] = {}


def _forget_parent() -> None:
    """A child has its parent's sockets, but not the threads that read them."""
    global _lock, _databases
    _lock, _databases = threading.Lock(), {}


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_parent)


class Waiter:
    """Create it before the first poll, so that it misses no notification."""

    def __init__(self, own: Any, source: str, id: str) -> None:
        """`own` is the driver's connection. With another driver than psycopg, nothing listens."""
        self.token = hashlib.sha256(f"{source} {id}".encode()).hexdigest()[:8]
        self.woken = Event()
        self._pause = FIRST_PAUSE_SECONDS
        self._quiet = 0.0
        self._database: _Database | None = None
        if isinstance(own, psycopg.Connection | psycopg.AsyncConnection):
            # The first poll reports a broken connection.
            with suppress(psycopg.Error), _lock:
                key = (own.pgconn.host, own.pgconn.port, own.pgconn.db, own.pgconn.user)
                if key not in _databases:
                    conninfo = make_conninfo(own.info.dsn, password=own.info.password or None)
                    _databases[key] = _Database(key, conninfo)
                self._database = _databases[key]
                self._database.waiters.add(self)

    @property
    def listens(self) -> bool:
        return self._database is not None and self._database.listening

    async def pause(self, longest: float, is_async: bool) -> None:
        if self._database:
            self._database.start_once()
        pause, started_at = min(self._pause, longest), time.monotonic()
        self._pause = min(2 * self._pause, LONGEST_PAUSE_SECONDS)
        if await _wait(self.woken, pause, is_async):
            # Each wake-up that doesn't end the wait delays the next one more, so that a flood of
            # them causes no more polls than none.
            if (left := started_at + min(self._quiet, pause) - time.monotonic()) > 0:
                await _wait(Event(), left, is_async)
            self._quiet = min(2 * self._quiet or 0.01, LONGEST_PAUSE_SECONDS)
        self.woken.clear()

    def close(self) -> None:
        if self._database:
            self._database.remove(self)


async def _wait(event: Event, longest: float, is_async: bool) -> bool:
    if not is_async:
        return event.wait(longest)
    with suppress(TimeoutError):
        async with asyncio.timeout(longest):
            await event
    return event.is_set()


class _Database(Listener):
    """This process's waiters on one database, and the listener that they share."""

    def __init__(self, key: Key, conninfo: str) -> None:
        super().__init__(conninfo, ["escapement_ends"])
        self.waiters: set[Waiter] = set()
        self._key = key
        self._started = False
        self._used_at = 0.0

    def start_once(self) -> None:
        with _lock:
            started, self._started = self._started, True
        if not started:
            self.start()

    def remove(self, waiter: Waiter) -> None:
        with _lock:
            self.waiters.discard(waiter)
            self._used_at = time.monotonic()
            if not self._started and not self.waiters:
                _databases.pop(self._key, None)

    def notified(self, channel: str, words: list[str]) -> None:
        tokens = set(words)
        with _lock:
            woken = [one for one in self.waiters if one.token in tokens or "*" in tokens]
        for waiter in woken:
            waiter.woken.set()

    def connected(self) -> None:
        self.notified("", ["*"])

    def is_needed(self) -> bool:
        with _lock:
            needed = bool(self.waiters) or time.monotonic() < self._used_at + IDLE_SECONDS
            if not needed:
                del _databases[self._key]
        return needed
