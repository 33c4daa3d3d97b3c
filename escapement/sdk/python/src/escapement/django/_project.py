"""The project's settings, kinds and connections."""

import functools
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import psycopg
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connections, reset_queries
from django.db.transaction import atomic
from django.utils.module_loading import autodiscover_modules
from psycopg.conninfo import make_conninfo

from escapement import Task, Tasks

SETTINGS = ("APPLICATION", "DATABASE", "DIRECT_URL")


@dataclass(frozen=True)
class Project:
    tasks: Tasks
    alias: str
    direct_url: str | None

    def connection(self) -> Any:
        """That of the current thread."""
        connection = connections[self.alias]
        if connection.vendor != "postgresql":
            raise ImproperlyConfigured(
                f"Escapement needs PostgreSQL, but {self.alias!r} uses {connection.vendor}"
            )
        return connection

    def conninfo(self) -> str:
        known = {option.keyword.decode() for option in psycopg.pq.Conninfo.get_defaults()}
        given = self.connection().get_connection_params()
        return make_conninfo(**{name: given[name] for name in given if name in known})

    def discover(self) -> None:
        """Imports the module `tasks` of each installed application, and creates the backends."""
        autodiscover_modules("tasks")
        for alias, backend in getattr(settings, "TASKS", {}).items():
            if backend.get("BACKEND") == "escapement.django.Backend":
                from django.tasks import task_backends

                task_backends[alias]

    @contextmanager
    def transaction(self) -> Iterator[Any]:
        with atomic(self.alias):
            yield connections[self.alias]

    @contextmanager
    def manage_connections(self, _: Task[Any]) -> Iterator[None]:
        """What Django does around a request. Idle threads must not keep a pool's connections."""
        self._close_old()
        try:
            yield
        finally:
            self._close_old()

    def _close_old(self) -> None:
        for one in connections.all(initialized_only=True):
            if one.in_atomic_block:  # as in a TestCase
                continue
            # By default, Django connects for each request. That would take longer than most tasks.
            is_pooled = one.settings_dict["OPTIONS"].get("pool")
            if one.alias == self.alias and not is_pooled and one.settings_dict["CONN_MAX_AGE"] == 0:
                one.close_at = None
            one.close_if_unusable_or_obsolete()
            if settings.DEBUG:
                reset_queries()


@functools.cache
def project() -> Project:
    given = getattr(settings, "ESCAPEMENT", None)
    if not isinstance(given, dict) or "APPLICATION" not in given:
        raise ImproperlyConfigured('add ESCAPEMENT = {"APPLICATION": "NAME"} to the settings')
    if unknown := set(given) - set(SETTINGS):
        raise ImproperlyConfigured(f"ESCAPEMENT has no {min(unknown)}; use {', '.join(SETTINGS)}")
    alias = given.get("DATABASE", "default")
    if alias not in settings.DATABASES:
        raise ImproperlyConfigured("ESCAPEMENT's DATABASE must be a key of DATABASES")
    made = Project(Tasks(given["APPLICATION"]), alias, given.get("DIRECT_URL"))
    # The first one, so that it also covers the queries of other interceptors.
    made.tasks.interceptor(made.manage_connections)
    return made
