"""Lets SIGTERM and SIGINT stop a worker first, and then do what they would have done."""

import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

SIGNALS = (signal.SIGTERM, signal.SIGINT)
LINGER_SECONDS = 5.0  # for other threads to end after the main thread

_replaced: dict[int, Any] = {}  # the application's handlers, while ours is installed
_workers: set[Callable[[], None]] = set()  # what stops each running worker
_forking = threading.local()


@contextmanager
def stop_on_signals(stop: Callable[[], None]) -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    received: list[int] = []

    def stop_once(number: int, _: object) -> None:
        _restore()  # a second signal ends the process
        received.append(number)
        stop()

    for number in SIGNALS:
        # None is a handler of the program that embeds Python, which could not be restored.
        if (handler := signal.getsignal(number)) not in (signal.SIG_IGN, None):
            _replaced[number] = handler
            signal.signal(number, stop_once)
    try:
        yield
    finally:
        _restore()
    for one in received:
        if signal.getsignal(one) not in (signal.SIG_DFL, signal.default_int_handler):
            signal.raise_signal(one)
        elif one == signal.SIGTERM:
            threading.Thread(target=_end_lingering_process, daemon=True).start()


@contextmanager
def running(stop: Callable[[], None]) -> Iterator[None]:
    _workers.add(stop)
    try:
        yield
    finally:
        _workers.discard(stop)


def _restore() -> None:
    while _replaced:
        signal.signal(*_replaced.popitem())


def _end_lingering_process() -> None:
    """A server in another thread would keep the process alive without its worker."""
    threading.main_thread().join()
    while _workers:  # those in other threads get their grace periods
        for stop in _workers.copy():
            stop()
        time.sleep(0.1)
    time.sleep(LINGER_SECONDS)
    if any(one.is_alive() and not one.daemon for one in threading.enumerate()):
        os.kill(os.getpid(), signal.SIGTERM)
        time.sleep(1)
        os._exit(128 + signal.SIGTERM)  # the first process of a container ignores the signal


def _before_fork() -> None:
    # A child would lose a signal that arrives before it has restored the handlers.
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS) if _replaced else None


def _after_fork() -> None:
    if _forking.mask is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _in_child() -> None:
    """A pool of processes ends its children with SIGTERM."""
    _restore()
    _workers.clear()
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_in_child)
