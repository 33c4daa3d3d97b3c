"""What a worker does beyond WorkerConformance."""

import asyncio
import threading
from contextlib import contextmanager
from datetime import UTC, datetime
from types import SimpleNamespace

import psycopg
import pytest
from conftest import block, until, working

from escapement import PermanentError, Snooze, Tasks, Worker
from escapement._fetcher import Fetcher
from escapement.testing import make_task

TRANSACTIONS = pytest.mark.parametrize("own", [True, False], ids=["own sessions", "given ones"])


def options(own, ledger):
    return {} if own else {"transaction": lambda: psycopg.connect(ledger.url)}


def test_a_failure_has_its_causes_and_a_wrapped_refusal_is_permanent(ledger, db, tasks):
    job = tasks.kind("job", backoff=3600, max_backoff=3600)

    @job.handler
    def run(task, connection):
        cause = {1: OSError("connection reset"), 2: PermanentError("no such customer")}[task.data]
        raise RuntimeError("the call failed") from ExceptionGroup("in a group", [cause])

    with working(tasks, ledger.url):
        job.schedule(db, 1, id=1)
        until(ledger.outcomes)
        job.schedule(db, 2, id=2)
        ledger.await_tasks("QUARANTINED")
    assert ledger.outcomes() == ["FAILED", "POISONED"]
    first, rest = job.find(db, 1).failure.split("\n", 1)
    assert first == "RuntimeError: the call failed (caused by OSError: connection reset)"
    assert "Caused by ExceptionGroup: in a group" in rest


@TRANSACTIONS
def test_a_handler_may_set_a_role(own, ledger, db, tasks):
    ledger.admin.execute("grant pg_read_all_settings to pyshop")
    job = tasks.kind("job", max_attempts=1)

    @job.handler
    def run(task, connection):
        connection.execute("set local role pg_read_all_settings")
        connection.execute("insert into public.note values (current_user)")

    with working(tasks, ledger.url, **options(own, ledger)):
        job.schedule(db, 1, id=1)
        job.wait(db, 1, 120)
    assert ledger.notes() == ["pg_read_all_settings"]


@TRANSACTIONS
def test_interceptors_surround_the_transaction_and_cannot_hide_a_failure(
    own, ledger, db, tasks, caplog
):
    job = tasks.kind("job", backoff=0.01)
    seen = []
    sentry = SimpleNamespace(capture_exception=lambda error, tags: seen.append(type(error)))

    @tasks.interceptor
    @contextmanager
    def swallow(task):
        try:
            yield
        except Exception:  # noqa: BLE001
            return
        seen.append(ledger.notes())
        raise OSError("too late")

    exec(block("python", "sentry_sdk"), {"tasks": tasks, "sentry_sdk": sentry})  # noqa: S102

    @job.handler
    def run(task, connection):
        connection.execute("insert into note values (%s)", [str(task.attempt)])
        if task.attempt == 1:
            raise KeyError
        if task.attempt == 2:
            raise Snooze(0)
        if task.attempt == 3:
            connection.execute("insert into deferred values (1), (1)")

    with working(tasks, ledger.url, **options(own, ledger)):
        job.schedule(db, 1, id=1)
        until(lambda: "is done, but an error followed its commit: OSError" in caplog.text)
    assert seen == [KeyError, psycopg.errors.UniqueViolation, ["4"]]
    assert ledger.outcomes() == ["FAILED", "RELEASED", "FAILED", "COMPLETED"]
    assert "attempt 3 of /shop job/1 failed" in caplog.text
    assert "attempt 4 of /shop job/1 failed" not in caplog.text


def test_it_runs_only_the_chosen_kinds(ledger, db, tasks):
    first, second = tasks.kind("first"), tasks.kind("second")
    for kind in (second, first):
        kind.handler(lambda task, connection: None)
        kind.declare(db)
        kind.schedule(db, 1, id=1)
    with working(tasks, ledger.url, kinds=[first]):
        first.wait(db, 1, 120)
    assert second.find(db, 1).state == "SCHEDULED"
    with pytest.raises(ValueError, match="third has no handler; choose from first, second"):
        Worker(tasks, ledger.url, kinds=["third"]).run()


def test_a_handler_hears_of_a_shutdown_while_it_can_still_complete(ledger, db, tasks, caplog):
    job, started = tasks.kind("job"), threading.Event()

    @job.handler
    def run(task, connection):
        started.set()
        task.stopping.wait()
        until(lambda: "s for 1 running tasks" in caplog.text)
        return [task.stopping.is_set(), task.stopped.is_set()]

    with working(tasks, ledger.url, grace=600) as worker:
        job.schedule(db, 1, id=1)
        assert started.wait(120)
    assert job.find(db, 1).result == [True, False]
    with pytest.raises(RuntimeError, match="runs only once"):
        worker.run()


def test_a_schedule_in_code_runs_with_its_time_and_is_paused_when_it_is_removed(ledger, tasks):
    tick, times = tasks.kind("tick", every=1, backoff=0.01), []

    @tick.handler
    def run(task, connection):
        times.append(task.occurrence_time)
        assert task.attempt > 1

    with working(tasks, ledger.url):
        until(lambda: len(times) >= 2)
    assert times[0] == times[1] <= datetime.now(UTC) and times[0].microsecond == 0
    assert make_task(tick, {}).occurrence_time is None

    def declared_beside(application):
        application.kind("other").handler(lambda task, connection: None)
        with working(application, ledger.url, kinds=["other"]):
            return ledger.column("select declared_until = 'infinity' from escapement.schedule")

    assert declared_beside(tasks) == [True]
    assert declared_beside(Tasks("shop")) == [False]  # and so paused a minute later


@pytest.mark.parametrize("guarded", [True, False], ids=["guarded", "the control"])
def test_no_last_try_is_leased_before_a_handler_is_free(guarded, ledger, db, tasks, monkeypatch):
    monkeypatch.setattr("escapement._fetcher.MAX_WAIT_SECONDS", 600)
    if not guarded:
        monkeypatch.setattr("escapement._handlers.Handlers.free", lambda _: 1000)
    mail, quick = tasks.kind("mail", max_attempts=1), tasks.kind("quick")
    started, gate = threading.Event(), threading.Event()
    mail.handler(lambda task, connection: started.set() or gate.wait())
    fetch, fetched_ahead = Fetcher._fetch, threading.Event()

    def observed_fetch(fetcher, limit, **options):
        found = fetch(fetcher, limit, **options)
        if limit > 20 and not options.get("admission"):
            fetched_ahead.set()
        return found

    monkeypatch.setattr(Fetcher, "_fetch", observed_fetch)

    @quick.handler
    def seem_fast(task, connection):
        mails = [mail.request(n, id=n) for n in range(20)]
        tasks.schedule_all(db, mails)
        until(lambda: ledger.column("select count(*) from escapement.task") == [21])
        worker._fetcher.handlers._finished += 10_000
        until(fetched_ahead.is_set)

    with working(tasks, ledger.url, concurrency=1) as worker:
        quick.schedule(db, 0)
        assert started.wait(120)
        leased = ledger.column("select 1 from escapement.task where kind = 'mail' and attempt > 0")
        gate.set()
        ledger.await_tasks("DONE", 21)
    assert len(leased) == (1 if guarded else 20)
    assert set(ledger.outcomes()) == {"COMPLETED"}


def test_a_ledger_of_an_earlier_version_and_an_engine_as_the_address_are_explained(ledger, tasks):
    tasks.kind("job").handler(lambda task, connection: None)
    ledger.admin.execute("drop function escapement.internal_declare")
    with pytest.raises(ValueError, match="older than this library; run escapement migrate"):
        Worker(tasks, ledger.url).run()
    with pytest.raises(TypeError, match="needs the database's address"):
        Worker(tasks, ledger.admin)


def test_a_task_that_gets_no_connection_keeps_its_try(ledger, db, tasks):
    job, started, gate = tasks.kind("job", max_attempts=1, timeout=3), [], threading.Event()
    job.handler(lambda task, connection: started.append(task.attempt))

    def from_a_small_pool():
        gate.wait()
        return psycopg.connect(ledger.url)

    with working(tasks, ledger.url, concurrency=1, transaction=from_a_small_pool):
        job.schedule(db, 1, id=1)
        until(ledger.outcomes)
        gate.set()
        job.wait(db, 1, 120)
    assert (ledger.outcomes(), started) == (["RELEASED", "COMPLETED"], [2])


def test_an_asynchronous_transaction_ends_a_synchronous_worker(ledger, db, tasks):
    job = tasks.kind("job", max_attempts=1)
    job.handler(lambda task, connection: None)
    job.declare(db), job.schedule(db, 1)
    with pytest.raises(TypeError, match="is asynchronous, so the handler needs `async`"):
        Worker(tasks, ledger.url, transaction=asyncio.Lock).run()
    assert ledger.outcomes() == ["RELEASED"]
