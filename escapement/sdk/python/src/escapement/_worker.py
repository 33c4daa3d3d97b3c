"""Starts and stops a worker, by itself or beside an application's event loop."""

import asyncio
import sys
import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Self

from escapement._attempt import Transaction, log
from escapement._fetcher import Fetcher
from escapement._signals import stop_on_signals
from escapement._sql import Duration, seconds
from escapement._styles import Event
from escapement._tasks import AnyKind, Tasks, handled_kinds

CANCEL_SECONDS = 5  # how long a cancelled `async with` goes on to release the tasks


class Worker:
    """Runs the handlers of an application's kinds: with run(), or within `async with`.

    `transaction` returns a context manager for each attempt, which commits on success and otherwise
    rolls back. The handler gets what it yields. By default, that is a connection of psycopg.

    `direct_url` is the address of PostgreSQL itself, for wake-ups, if `conninfo` is a pooler's.
    """

    def __init__(
        self,
        tasks: Tasks,
        conninfo: str = "",
        *,
        kinds: Iterable[AnyKind | str] | None = None,
        concurrency: int = 8,
        poll_interval: Duration = 0.25,
        grace: Duration = 20,
        transaction: Transaction | None = None,
        direct_url: str | None = None,
    ) -> None:
        if concurrency < 1 or seconds(poll_interval) <= 0 or seconds(grace) < 0:
            raise ValueError("concurrency and poll_interval must be above 0, and grace 0 or more")
        conninfo = _address(conninfo)
        direct_url = _address(direct_url) if direct_url else conninfo
        if transaction is None and "django.db" in sys.modules:
            log.warning(
                "Django's writes don't commit with their tasks; give Worker a `transaction`,"
                " or run manage.py escapement_worker"
            )
        self._tasks = tasks
        self._chosen = kinds
        self._transaction = transaction
        self._fetcher = Fetcher(
            tasks,
            conninfo,
            direct_url,
            concurrency,
            seconds(poll_interval),
            seconds(grace),
            transaction,
        )
        self._has_run = False
        self._started, self._ended = Event(), Event()
        self._error: BaseException | None = None

    def run(self) -> None:
        """Works until stop() is called. In the main thread, SIGTERM and SIGINT call it."""
        kinds = handled_kinds(self._tasks, self._chosen)
        with stop_on_signals(self.stop):
            if not any(kind._is_async for kind in kinds.values()):
                self._use_once()
                self._fetcher.run(kinds, self._started)
            elif _is_on_loop():
                raise RuntimeError("run() would block the event loop; write `async with worker:`")
            else:
                asyncio.run(self._run_on_loop())

    def stop(self) -> None:
        """Lets run() return when the running handlers have, or after the grace period."""
        self._fetcher.stop()

    async def __aenter__(self) -> Self:
        """Returns when the kinds are declared. Asynchronous handlers run on the caller's loop."""
        kinds = handled_kinds(self._tasks, self._chosen)
        self._require_one_style(kinds)
        self._use_once()
        self._fetcher.handlers.use_running_loop()
        threading.Thread(target=self._fetch, args=[kinds], name="escapement", daemon=True).start()
        try:
            await self._started
        except BaseException:
            self._fetcher.stop(at_once=True)
            raise
        if self._error:
            raise self._error
        return self

    async def __aexit__(self, *_: object) -> None:
        self.stop()
        try:
            await self._ended
        except asyncio.CancelledError:
            # The process may be about to end, and would leave the tasks to their leases. The loop
            # must run meanwhile, so that the handlers can roll back.
            self._fetcher.stop(at_once=True)
            until = time.monotonic() + CANCEL_SECONDS
            while not self._ended.is_set() and time.monotonic() < until:
                with suppress(asyncio.CancelledError):
                    await asyncio.sleep(0.01)
            raise
        await self._fetcher.handlers.unwind()
        if self._error:
            raise self._error

    async def _run_on_loop(self) -> None:
        async with self:
            await self._ended

    def _fetch(self, kinds: dict[str, AnyKind]) -> None:
        try:
            self._fetcher.run(kinds, self._started)
        except BaseException as error:  # noqa: BLE001 - raised again on the loop
            self._error = error
            if self._started.is_set():
                log.exception("the worker has ended")
        self._ended.set()
        self._started.set()

    def _use_once(self) -> None:
        if self._has_run:
            raise RuntimeError("a worker runs only once; create another Worker")
        self._has_run = True

    def _require_one_style(self, kinds: dict[str, AnyKind]) -> None:
        if self._transaction:
            unused = self._transaction()
            for name, kind in kinds.items():
                if not hasattr(unused, "__aenter__" if kind._is_async else "__enter__"):
                    style = "an asynchronous" if kind._is_async else "a synchronous"
                    raise TypeError(
                        f"the handler of {name} needs {style} `transaction`;"
                        " change one of them, or leave it to another worker with `kinds`"
                    )


def _address(conninfo: object) -> str:
    if not isinstance(conninfo, str):
        raise TypeError(f"a worker needs the database's address, not {type(conninfo).__name__}")
    if conninfo.startswith("jdbc:"):
        raise ValueError("remove jdbc: from the address: postgresql://USER@HOST:PORT/DATABASE")
    scheme, separator, rest = conninfo.partition("://")
    # SQLAlchemy's addresses name a driver.
    return "postgresql://" + rest if separator and scheme.startswith("postgresql+") else conninfo


def _is_on_loop() -> bool:
    with suppress(RuntimeError):
        return bool(asyncio.get_running_loop())
    return False
