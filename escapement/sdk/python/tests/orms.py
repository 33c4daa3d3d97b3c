"""Schedules and runs tasks with Django's or SQLAlchemy's connections."""

import sys
import threading
from contextlib import ExitStack, contextmanager, suppress

import psycopg
from psycopg.conninfo import conninfo_to_dict

from escapement import TaskFailedError, Tasks, Worker
from escapement._sql import first_row
from escapement._styles import complete

url, orm, scenario = sys.argv[1:]
tasks = Tasks("Shop App")
job = tasks.kind("job", backoff=0.01, max_attempts=2)

if orm == "django":
    import django
    from django.conf import settings
    from django.db import close_old_connections, connection, models
    from django.db.transaction import atomic

    login = {name.upper(): value for name, value in conninfo_to_dict(url).items()}
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": login.pop("DBNAME"), **login}
    settings.configure(DATABASES={"default": {**database, "CONN_MAX_AGE": None}})
    django.setup()

    class Effect(models.Model):
        n = models.IntegerField(primary_key=True)
        attempt = models.IntegerField()

        class Meta:
            app_label = "shop"
            db_table = "effect"

    @contextmanager
    def transaction():
        close_old_connections()
        with atomic():
            yield connection

    def write(_, n, attempt):
        Effect.objects.create(n=n, attempt=attempt)

else:
    from sqlalchemy import create_engine
    from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, sessionmaker

    class Base(DeclarativeBase):
        pass

    class Effect(Base):
        __tablename__ = "effect"
        n: Mapped[int] = mapped_column(primary_key=True)
        attempt: Mapped[int]

    engine = create_engine(url.replace("postgresql:", "postgresql+psycopg:"))
    transaction = sessionmaker(engine).begin

    def write(session, n, attempt):
        session.add(Effect(n=n, attempt=attempt))


@job.handler
def run(task, connection):
    write(connection, task.data, task.attempt)
    if task.data == 3 and task.attempt == 1:
        raise RuntimeError("no stock")
    if task.data == 4:
        with psycopg.connect(url) as other:
            job.cancel(other, 4)
    if task.data == 5:
        connection.commit()
    return task.data


@contextmanager
def working(begin):
    print("scheduled", flush=True)
    worker = Worker(tasks, url, concurrency=2 if scenario == "five jobs" else 1, transaction=begin)
    thread = threading.Thread(target=worker.run)
    thread.start()
    yield
    worker.stop()
    thread.join()


def five_jobs():
    for n in (1, 2, 3, 4, 5):
        with suppress(InterruptedError), transaction() as own:
            job.schedule(own, n, id=n)
            write(own, n, 0)
            if n == 1:
                raise InterruptedError
    with working(transaction), transaction() as own:
        print("results", [job.wait(own, n, 120) for n in (2, 3)])
        for n in (4, 5):
            with suppress(TaskFailedError):
                job.wait(own, n, 120)
    if orm == "sqlalchemy":
        # Commits on each connection of the pool, in case a handler has left writes there.
        with ExitStack() as together:
            for _ in range(3):
                job.find(together.enter_context(transaction()), 5)


def one_job(begin):
    with psycopg.connect(url, autocommit=True) as own:
        job.schedule(own, 2, id=2)
        with working(begin):
            job.wait(own, 2, 120)


first = threading.Lock()


def first_session_is_read_only():
    if first.acquire(blocking=False):
        with transaction() as own:
            complete(first_row(own, "set default_transaction_read_only = on"))
    return transaction()


with transaction() as declaring:
    job.declare(declaring)
if scenario == "five jobs":
    five_jobs()
elif scenario == "wait":
    print("scheduled", flush=True)
    with transaction() as waiting:
        job.wait(waiting, 1, 120)
else:
    one_job(first_session_is_read_only if scenario == "read-only" else sessionmaker(engine))
