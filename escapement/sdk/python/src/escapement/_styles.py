"""Lets one coroutine serve synchronous and asynchronous connections.

With a synchronous connection it blocks instead of suspending, so it needs no event loop.
"""

import asyncio
import functools
import inspect
import threading
from collections.abc import Callable, Coroutine, Generator
from contextlib import AsyncExitStack, suppress
from typing import Any, Concatenate, ParamSpec, Protocol, Self, TypeVar, cast, overload

P = ParamSpec("P")
T = TypeVar("T")
T_co = TypeVar("T_co", covariant=True)


class AsyncConnection(Protocol):
    async def close(self) -> None: ...


class Connection(Protocol):
    def close(self) -> None: ...


class StyleError(TypeError):
    """A synchronous handler has met an asynchronous context manager."""


def is_async(connection: object) -> bool:
    # The methods of a connection from asyncpg's pool are wrappers that only return coroutines.
    close = getattr(connection, "close", None)
    return inspect.iscoroutinefunction(close) or hasattr(connection, "fetchrow")


def complete(steps: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        steps.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    steps.close()
    raise TypeError("a synchronous call has met an asynchronous object")


def in_style_of(connection: object, steps: Coroutine[Any, Any, T]) -> Any:
    return steps if is_async(connection) else complete(steps)


async def awaited(value: Any) -> Any:
    """The value of a method that is a coroutine only in the asynchronous style."""
    return await value if inspect.isawaitable(value) else value


async def enter(stack: AsyncExitStack, manager: Any, may_suspend: bool) -> Any:
    if may_suspend and hasattr(manager, "__aenter__"):
        return await stack.enter_async_context(manager)
    if hasattr(manager, "__aenter__") and not hasattr(manager, "__enter__"):
        raise StyleError(f"{type(manager).__name__} is asynchronous, so the handler needs `async`")
    return stack.enter_context(manager)


class Call(Protocol[P, T_co]):
    """A method that must be awaited if its connection is asynchronous."""

    @overload
    def __call__(
        self, connection: AsyncConnection, *args: P.args, **kwargs: P.kwargs
    ) -> Coroutine[Any, Any, T_co]: ...
    @overload
    def __call__(self, connection: Connection, *args: P.args, **kwargs: P.kwargs) -> T_co: ...
    def __get__(self, instance: object, owner: object = None) -> Self: ...


def call(method: Callable[Concatenate[Any, Any, P], Coroutine[Any, Any, T]]) -> Call[P, T]:
    @functools.wraps(method)
    def either(self: object, connection: object, *args: P.args, **kwargs: P.kwargs) -> Any:
        return in_style_of(connection, method(self, connection, *args, **kwargs))

    return cast("Call[P, T]", either)


class Event(threading.Event):
    """An event of threads that any event loop can await, too."""

    def __init__(self) -> None:
        super().__init__()
        self._wakers: set[Callable[[], object]] = set()

    def set(self) -> None:
        super().set()
        for wake in self._wakers.copy():
            with suppress(RuntimeError):  # its loop is closed
                wake()

    def __await__(self) -> Generator[Any, None, None]:
        woken = asyncio.Event()
        wake = functools.partial(asyncio.get_running_loop().call_soon_threadsafe, woken.set)
        self._wakers.add(wake)
        try:
            if not self.is_set():
                yield from woken.wait().__await__()
        finally:
            self._wakers.discard(wake)
