import logging
from argparse import ArgumentParser
from typing import Any

import psycopg
from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError
from django.db import connections

from escapement import Worker
from escapement._tasks import handled_kinds
from escapement.django._project import project


class Command(BaseCommand):  # type: ignore[misc]
    help = "Runs the project's tasks until SIGTERM or Ctrl-C."

    def add_arguments(self, parser: ArgumentParser) -> None:
        add = parser.add_argument
        add("--concurrency", type=int, default=8, help="Handlers at once. Default: 8")
        add("--grace", type=float, default=20, help="Seconds for handlers at a stop. Default: 20")
        add("--kind", action="append", help="Run only this kind. Can be repeated")

    def handle(self, *_: object, **options: Any) -> None:
        log = logging.getLogger("escapement")
        if not log.hasHandlers():
            log.addHandler(logging.StreamHandler())
            log.setLevel(logging.INFO if options["verbosity"] else logging.WARNING)
        own = project()
        own.discover()
        connections.close_all()  # this thread needs none, and a pool may be small
        try:
            for name, kind in handled_kinds(own.tasks, options["kind"]).items():
                if kind._is_async:
                    raise ValueError(
                        f"Django has no asynchronous transactions; remove the `async` of {name}"
                    )
            concurrency = options["concurrency"]
            if pool := getattr(own.connection(), "pool", None):
                concurrency = min(concurrency, pool.max_size)
            Worker(
                own.tasks,
                own.conninfo(),
                kinds=options["kind"],
                concurrency=concurrency,
                grace=options["grace"],
                transaction=own.transaction,
                direct_url=own.direct_url,
            ).run()
        except (TypeError, ValueError, ImproperlyConfigured, psycopg.Error) as error:
            raise CommandError(str(error).partition("\n")[0]) from error
