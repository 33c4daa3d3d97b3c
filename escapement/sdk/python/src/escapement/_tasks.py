"""An application: its kinds, its interceptors, and the calls that concern several kinds."""

import inspect
import json
import re
from collections.abc import Callable, Iterable
from contextlib import AbstractAsyncContextManager, AbstractContextManager, suppress
from types import UnionType
from typing import Any, Literal, TypeVar, get_args

from escapement._answers import ListedTask, Page, Scheduled, State
from escapement._codec import Codec
from escapement._kind import Kind
from escapement._scheduling import Id, Request, name_of, schedule_all
from escapement._sql import Duration, array, interval, rows
from escapement._styles import call
from escapement._task import Data, Result, Task

Manager = AbstractContextManager[Any] | AbstractAsyncContextManager[Any]
Interceptor = Callable[[Task[Any]], Manager]
AnyInterceptor = TypeVar("AnyInterceptor", bound=Interceptor)
AnyKind = Kind[Any, Any]

MAX_PAGE = 1000


class Tasks:
    """An application. Its name gives it a source and a queue, as in Java."""

    def __init__(self, application: str) -> None:
        name = re.sub("[^A-Za-z0-9_-]+", "-", application).lstrip("_-").rstrip("-").lower()
        if not 0 < len(name) <= 100:
            raise ValueError("an application's name needs 1 to 100 letters from a to z, or digits")
        self.source = "/" + name
        self._queue = name
        self._kinds: dict[str, AnyKind] = {}
        self._interceptors: list[Interceptor] = []

    def kind(
        self,
        name: str,
        *,
        data: type[Data] | Codec[Data] | UnionType | None = None,
        result: type[Result] | Codec[Result] | UnionType | None = None,
        queue: str | None = None,
        max_attempts: int | None = None,
        lease: Duration | None = None,
        timeout: Duration | None = None,
        backoff: Duration | None = None,
        max_backoff: Duration | None = None,
        key: Literal["ORDERED", "REPLACE"] | None = None,
        key_group: str | None = None,
        max_wait: Duration | None = None,
        publish_result: bool = False,
        concurrency: int | None = None,
        rate: tuple[int, Duration] | None = None,
        cron: str | None = None,
        zone: str | None = None,
        every: Duration | None = None,
        overlap: Literal["SKIP", "ALLOW"] | None = None,
        missed: Literal["LATEST", "ALL", "NONE"] | None = None,
    ) -> Kind[Data, Result]:
        """Describes a kind. The worker that has its handler declares it in the ledger."""
        if not name or "/" in name or "*" in name:
            raise ValueError(f"a kind needs a name without / and *, not {name!r}")
        if name in self._kinds:
            raise ValueError(f"the kind {name} is described twice; import the first one")
        if cron is None and every is None and (zone or overlap or missed):
            raise ValueError(f"the kind {name} has options of a schedule; add cron or every")
        options: dict[str, object] = {
            "queue": queue or self._queue,
            "max_attempts": max_attempts,
            "lease": interval(lease),
            "timeout": interval(timeout),
            "backoff": interval(backoff),
            "max_backoff": interval(max_backoff),
            "key": key,
            "key_group": key_group,
            "max_wait": interval(max_wait),
            "publish_result": publish_result,
            "concurrency": concurrency,
            "rate": rate[0] if rate else None,
            "per": interval(rate[1]) if rate else None,
            "cron": cron,
            "zone": zone,
            "every": interval(every),
            "overlap": overlap,
            "missed": missed,
        }
        kind: Kind[Data, Result] = Kind(self.source, name, options, data, result)
        if cron is not None or every is not None:
            try:
                kind._data.read("{}")
            except Exception:  # noqa: BLE001 - a codec may raise anything
                raise ValueError(
                    f"the schedule of {name} has the data {{}}; give all fields a default"
                ) from None
        self._kinds[name] = kind
        return kind

    def interceptor(self, function: AnyInterceptor) -> AnyInterceptor:
        """Registers a context manager that surrounds each attempt and its transaction."""
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("put @contextmanager or @asynccontextmanager below @tasks.interceptor")
        self._interceptors.append(function)
        return function

    @call
    async def schedule_all(
        self, connection: Any, requests: Iterable[Request], *, traceparent: str | None = None
    ) -> list[Scheduled]:
        """Schedules all tasks with one statement, or none. Kind.request() describes each."""
        return await schedule_all(connection, self.source, list(requests), traceparent)

    @call
    async def list(
        self,
        connection: Any,
        *,
        kind: AnyKind | str | None = None,
        states: Iterable[State] | None = None,
        tenant: Id | None = None,
        key: Id | None = None,
        limit: int = 100,
        after: str | None = None,
    ) -> Page:
        """One page of the tasks that match all given filters, by kind and id."""
        wanted = get_args(State) if states is None else [*states]
        if not set(wanted) <= set(get_args(State)):
            raise ValueError(f"states is a list of {', '.join(get_args(State))}, not {states!r}")
        if not 1 <= limit <= MAX_PAGE:
            raise ValueError(f"the limit is from 1 to {MAX_PAGE}, not {limit}")
        filters = (
            None if kind is None else array([kind if isinstance(kind, str) else kind.name]),
            array(wanted),
            None if tenant is None else name_of("a tenant", tenant),
            None if key is None else name_of("a key", key),
        )
        while True:
            found = await rows(
                connection,
                "select next_page, id, kind, data, state, due_at, tenant, subject, attempts,"
                " failure from escapement.internal_list_tasks(%s, %s::text::text[],"
                " %s::text::text[], %s, %s, %s, %s::text::int)",
                *(self.source, *filters, after, str(limit)),
            )
            after = found[-1][0] if found else None
            listed = [self._listed(*row[1:]) for row in found if row[0] is None]
            if listed or after is None:
                return Page(listed, after)

    def _listed(self, event_id: str, kind: str, data: bytes | None, *others: Any) -> ListedTask:
        read = self._kinds[kind]._data.read if kind in self._kinds else json.loads
        state, due_at, tenant, key, attempts, failure = others
        payload = None
        with suppress(Exception):
            payload = read(bytes(data or b""))
        id = event_id.removeprefix(kind + "/")
        return ListedTask(id, kind, state, due_at, tenant, key, attempts, failure, payload)


def handled_kinds(tasks: Tasks, chosen: Iterable[AnyKind | str] | None) -> dict[str, AnyKind]:
    """The chosen kinds by their names; by default, all that have a handler."""
    handled = {name: kind for name, kind in tasks._kinds.items() if kind._handler}
    if not handled:
        raise ValueError("no kind has a handler; import the modules with @kind.handler first")
    names = [k if isinstance(k, str) else k.name for k in (handled if chosen is None else chosen)]
    if isinstance(chosen, str) or not names:
        raise ValueError(f"kinds is a list of one or more kinds or names, not {chosen!r}")
    if unknown := set(names) - set(handled):
        raise ValueError(f"{min(unknown)} has no handler; choose from {', '.join(sorted(handled))}")
    threaded = [name for name in names if not handled[name]._is_async]
    if threaded and any(inspect.isasyncgenfunction(inspect.unwrap(i)) for i in tasks._interceptors):
        raise TypeError(
            f"an interceptor is asynchronous, so {threaded[0]} needs an `async` handler"
        )
    return {name: handled[name] for name in names}
