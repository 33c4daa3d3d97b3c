"""Asynchronous handlers beside an application's event loop. WorkerConformance has their crashes."""

import asyncio
import contextvars
import importlib
import signal
import socket
import threading
import time
from contextlib import asynccontextmanager

import anyio
import httpx
import psycopg
import pytest
from conftest import block, until
from sqlalchemy import event, text
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

from escapement import Snooze, Worker, _async_connection

DRIVERS = pytest.mark.parametrize("driver", ["psycopg", "asyncpg"])

FAILS_TWICE = """
calls = []
async def send_invoice(id, key):
    calls.append(key)
    if len(calls) < 3:
        raise ConnectionError("the mail server is down")
"""


def beside(tasks, ledger, steps, **options):
    """Runs the steps in a thread, while a worker is on a new event loop."""

    async def main():
        async with Worker(tasks, ledger.url, poll_interval=0.02, **options):
            return await asyncio.to_thread(steps)

    return asyncio.run(main())


def beside_sessions(driver, tasks, ledger, steps):
    async def main():
        engine = create_async_engine(ledger.url.replace(":", f"+{driver}:", 1))
        begin = async_sessionmaker(engine).begin
        async with Worker(tasks, ledger.url, poll_interval=0.02, grace=0, transaction=begin):
            await asyncio.to_thread(steps)
        assert engine.pool.checkedout() == 0
        await engine.dispose()

    asyncio.run(main())


@DRIVERS
def test_the_guides_fastapi_application_leaves_one_row(driver, python, tmp_path, ledger, db):
    (tmp_path / "app.py").write_text(block("python", "FastAPI(lifespan"))
    (tmp_path / "mail.py").write_text(FAILS_TWICE)
    db.execute("create table invoice (id int, amount numeric)")
    url = ledger.url.replace(":", f"+{driver}:", 1)
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    server = python("-m", "uvicorn", "app:app", "--port", str(port), DATABASE_URL=url)
    server.await_output("Uvicorn running")
    order = {"id": 17, "amount": "0.10"}
    answer = httpx.post(f"http://127.0.0.1:{port}/orders", json=order, timeout=120, trust_env=False)
    assert answer.status_code == 200
    ledger.await_tasks("DONE")
    server.terminate()
    assert "Application shutdown complete" in server.finish(-signal.SIGTERM)
    assert ledger.outcomes() == ["FAILED", "FAILED", "COMPLETED"]
    assert db.execute("select id, amount::text from invoice").fetchall() == [(17, "0.10")]
    assert ledger.column("select id from escapement.processes") == []


@DRIVERS
def test_a_session_is_rolled_back_if_it_commits_or_its_task_is_cancelled_or_released(
    driver, ledger, db, tasks
):
    job, waiting = tasks.kind("job", lease=3), []

    @job.handler
    async def run(task, session):
        await session.execute(text("insert into note values (:n)"), {"n": task.data})
        if task.data == "commits":
            await session.commit()
        elif task.data != "works":
            waiting.append(task.data)
            await session.execute(text("select pg_sleep(600)"))

    def steps():
        for id in ("commits", "cancelled", "released"):
            job.schedule(db, id, id=id)
        until(lambda: {"cancelled", "released"} <= set(waiting))
        job.cancel(db, "cancelled")
        ledger.await_tasks("CANCELLED")
        ledger.await_tasks("QUARANTINED")
        job.schedule(db, "works", id="works")
        job.wait(db, "works", 120)

    beside_sessions(driver, tasks, ledger, steps)
    assert ledger.notes() == ["works"]
    assert "must not end its transaction" in job.find(db, "commits").failure
    assert job.find(db, "released").state == "SCHEDULED"


def test_a_lease_is_renewed_while_the_event_loop_is_blocked(ledger, db, tasks):
    job = tasks.kind("job", lease=3)
    outlived = "select 1 from escapement.task where lease_until > claimed_at + interval '4.5 s'"

    @job.handler
    async def run(task, connection):
        await connection.execute("insert into note values (%s)", [str(task.attempt)])
        until(lambda: ledger.column(outlived))  # blocks

    beside(tasks, ledger, lambda: (job.schedule(db, 1, id=1), job.wait(db, 1, 120)))
    assert ledger.outcomes() == ["COMPLETED"]


def test_handlers_run_on_the_loop_that_enters_the_worker_and_share_no_context(ledger, db, tasks):
    job = tasks.kind("job")
    variable = contextvars.ContextVar("variable")
    loops = []

    @tasks.interceptor
    @asynccontextmanager
    async def note_loop(task):
        loops.append(asyncio.get_running_loop())
        yield

    @job.handler
    async def run(task, connection):
        before = variable.get()
        variable.set("of a handler")
        return before

    worker = Worker(tasks, ledger.url, concurrency=1, poll_interval=0.02)  # before any loop

    async def main():
        variable.set("of the lifespan")
        with pytest.raises(RuntimeError, match="async with worker"):
            worker.run()
        async with worker, await psycopg.AsyncConnection.connect(ledger.url, autocommit=True) as c:
            for id in (1, 2):
                await job.schedule(c, 0, id=id)
                assert await job.wait(c, id, 120) == "of the lifespan"
        assert loops == [asyncio.get_running_loop()] * 2

    asyncio.run(main())
    tasks.kind("plain").handler(lambda task, connection: None)
    with pytest.raises(TypeError, match="so plain needs an `async` handler"):
        Worker(tasks, ledger.url).run()


def test_one_worker_runs_both_styles_within_its_concurrency(ledger, db, tasks):
    on_loop, in_thread = tasks.kind("on-loop"), tasks.kind("in-thread")
    running, most = set(), []

    @on_loop.handler
    async def first(task, connection):
        running.add(task), most.append(len(running))
        await connection.execute("insert into note select %s from pg_sleep(0.005)", [task.event_id])
        running.remove(task)

    @in_thread.handler
    def second(task, connection):
        running.add(task), most.append(len(running))
        connection.execute("insert into note select %s from pg_sleep(0.005)", [task.event_id])
        running.remove(task)

    def steps():
        tasks.schedule_all(db, [k.request(n) for n in range(50) for k in (on_loop, in_thread)])
        ledger.await_tasks("DONE", 100)

    beside(tasks, ledger, steps, concurrency=3)
    assert len(set(ledger.notes())) == len(ledger.notes()) == 100
    assert max(most) <= 3


@pytest.mark.parametrize("everything", [False, True], ids=["the lifespan", "all tasks"])
def test_a_cancellation_at_shutdown_releases_the_tasks(everything, ledger, db, tasks):
    job, started = tasks.kind("job", max_attempts=1, lease=600), []

    @job.handler
    async def run(task, connection):
        await connection.execute("insert into note values ('half done')")
        started.append(task)
        await asyncio.Future()

    async def lifespan():
        async with Worker(tasks, ledger.url, poll_interval=0.02, grace=600):
            job.schedule(db, 1), job.schedule(db, 2)
            await asyncio.Future()

    async def main():
        living = asyncio.create_task(lifespan())
        await asyncio.to_thread(until, lambda: len(started) == 2)
        if not everything:  # otherwise asyncio.run() cancels them
            living.cancel()
            await started[0].stopping
            living.cancel()
            await asyncio.wait([living])

    asyncio.run(main())
    assert (
        ledger.column("select state || ' ' || tries_left from escapement.task")
        == ["SCHEDULED 1"] * 2
    )
    assert ledger.notes() == []


def test_a_worker_whose_loop_is_closed_ends(ledger, tasks):
    tasks.kind("job").handler(lambda task, connection: None)
    worker = asyncio.run(Worker(tasks, ledger.url, poll_interval=0.02).__aenter__())
    assert worker._ended.wait(120)


def test_failures_within_asyncio_use_tries_and_late_queries_write_nothing(ledger, db, tasks):
    job, late, gate = tasks.kind("job", backoff=0.01), [], asyncio.Event()

    async def fail():
        await asyncio.sleep(0)
        raise OSError("no stock")

    async def write_later(connection):
        await gate.wait()
        try:
            await connection.execute("insert into note values ('late')")
        except psycopg.InterfaceError as error:
            late.append(str(error))

    @job.handler
    async def run(task, connection):
        if task.attempt == 1:
            await asyncio.gather(write_later(connection), fail())
        elif task.attempt == 2:
            gate.set()
            await asyncio.to_thread(until, lambda: late or ledger.notes())
            await asyncio.gather(connection.execute("select pg_sleep(600)"), fail())
        elif task.attempt == 3:
            async with asyncio.TaskGroup() as group:
                group.create_task(fail())
        elif task.attempt == 4:
            raise asyncio.CancelledError
        elif task.attempt == 5:  # a watchdog of its own
            asyncio.current_task().cancel()
        elif task.attempt == 6:
            raise ExceptionGroup("", [Snooze(0), OSError()])
        await connection.execute("insert into note values ('once')")

    beside(tasks, ledger, lambda: (job.schedule(db, 1, id=1), job.wait(db, 1, 120)), concurrency=1)
    assert ledger.outcomes() == ["FAILED"] * 6 + ["COMPLETED"]
    assert "(caused by OSError: no stock)" in ledger.failures()[2]
    assert late == ["the attempt has ended; await each of its queries"]
    assert ledger.notes() == ["once"]


def test_a_query_that_outlasts_its_handler_fails_on_an_applications_connection(ledger, db, tasks):
    job, queries, ran_at_close = tasks.kind("job", backoff=0.01), [], []
    endless = "select generate_series(1, 100000000)"
    blocked = """select 1 from pg_stat_activity
        where datname = current_database() and wait_event = 'ClientWrite'"""

    async def keep_loop_busy():
        while not ran_at_close:
            time.sleep(0.01)  # noqa: ASYNC251
            await asyncio.sleep(0)

    @asynccontextmanager
    async def transaction():
        async with await psycopg.AsyncConnection.connect(ledger.url) as connection:
            try:
                yield connection
            finally:
                ran_at_close.append(connection.lock.locked())

    @job.handler
    async def run(task, connection):
        await connection.execute("insert into note values (%s)", [str(task.attempt)])
        if task.attempt == 1:
            with socket.socket(fileno=socket.dup(connection.fileno())) as same:
                same.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_000_000)
            queries.append(asyncio.create_task(connection.execute(endless)))
            await asyncio.sleep(0)
            until(lambda: ledger.column(blocked))
            queries.append(asyncio.create_task(keep_loop_busy()))

    def steps():
        job.schedule(db, 1, id=1)
        job.wait(db, 1, 120)
        until(queries[0].done)

    beside(tasks, ledger, steps, transaction=transaction)
    assert isinstance(queries[0].exception(), psycopg.OperationalError)
    assert not any(ran_at_close)
    assert "a query still runs" in ledger.failures()[0]
    assert ledger.notes() == ["2"]


def test_a_start_that_fails_raises_in_the_lifespan(ledger, empty, tasks):
    @tasks.kind("job").handler
    async def run(task, connection): ...

    async def enter(url, **options):
        async with Worker(tasks, url, **options):
            pytest.fail("it has started")

    with pytest.raises(ValueError, match="has no ledger"):
        asyncio.run(enter(empty))
    with pytest.raises(TypeError, match="needs an asynchronous `transaction`"):
        asyncio.run(enter(ledger.url, transaction=threading.Lock))


def test_a_blocked_loop_costs_no_try_of_tasks_that_wait_for_it(ledger, db, tasks):
    blocker, mail = tasks.kind("blocker"), tasks.kind("mail", max_attempts=1, timeout=3)

    @mail.handler
    async def send(task, connection): ...

    @blocker.handler
    async def block_loop(task, connection):
        tasks.schedule_all(db, [mail.request(n) for n in range(5)])
        until(lambda: len(ledger.outcomes()) >= 2)

    def steps():
        blocker.schedule(db, 0)
        ledger.await_tasks("DONE", 6)

    beside(tasks, ledger, steps, concurrency=3)
    assert set(ledger.outcomes()) == {"RELEASED", "COMPLETED"}


@DRIVERS
def test_the_commit_of_a_session_may_wait_for_a_blocked_loop(driver, ledger, db, tasks):
    job, limits = tasks.kind("job", timeout=300), []

    @job.handler
    async def run(task, session):
        @event.listens_for(session.sync_session, "before_commit")
        def note_limit(own):
            limits.append(own.scalar(text("show idle_in_transaction_session_timeout")))

    beside_sessions(
        driver, tasks, ledger, lambda: (job.schedule(db, 1, id=1), job.wait(db, 1, 120))
    )
    assert limits == ["5min"]


def test_a_cancelled_scope_lets_a_commit_end(ledger, db, tasks):
    job = tasks.kind("job", max_attempts=1)
    reports = """select 1 from pg_stat_activity
        where datname = current_database() and query ~ 'r_fail\\(.e'"""

    @job.handler
    async def run(task, connection): ...

    async def main():
        @asynccontextmanager
        async def transaction():
            async with await psycopg.AsyncConnection.connect(ledger.url) as connection:
                yield connection
                scope.cancel()
                await asyncio.to_thread(until, lambda: ledger.column(reports))
                await connection.rollback()

        with anyio.CancelScope() as scope:
            async with Worker(tasks, ledger.url, poll_interval=0.02, transaction=transaction):
                job.schedule(db, 1)
                await asyncio.Future()
        assert ledger.column("select state || ' ' || tries_left from escapement.task") == [
            "SCHEDULED 1"
        ]

    asyncio.run(main())


def test_a_heartbeat_after_the_commit_interrupts_no_interceptor(ledger, db, tasks):
    job, ended = tasks.kind("job", lease=3), []

    @job.handler
    async def run(task, connection): ...

    async def main():
        @tasks.interceptor
        @asynccontextmanager
        async def afterwards(task):
            yield
            await asyncio.to_thread(until, lambda: not worker._fetcher.handlers.held())
            ended.append(task.attempt)

        async with Worker(tasks, ledger.url, poll_interval=0.02) as worker:
            job.schedule(db, 1)
            await asyncio.to_thread(until, lambda: ended)

    asyncio.run(main())
    assert ended == [1]


def test_the_lent_connection_has_each_form_of_call_and_leaves_no_socket(ledger, db, tasks):
    job, large = tasks.kind("job", backoff=0.01), "x" * 8_000_000
    closed = []
    ended = "select pg_terminate_backend(pid, 60000) from pg_stat_activity where pid = "

    @job.handler
    async def run(task, connection):
        if task.data == "close" and not closed:
            running = asyncio.create_task(connection.execute("select pg_sleep(1)"))
            await asyncio.sleep(0)
            await connection.close()
            closed.append(connection.broken)
            await running
        with pytest.raises(TimeoutError):
            async with connection.transaction(), asyncio.timeout(0.05):
                await connection.execute("select pg_sleep(600)")
        cursor = await connection.execute("select %s::text", [large])
        assert await cursor.fetchone() == (large,)
        async with cursor.copy("copy note from stdin") as copy:
            await copy.write_row([task.data])
        async with connection.pipeline():
            await cursor.executemany("select %s", [[n] for n in range(1000)])
        assert len([row async for row in cursor.stream("select generate_series(1, 99)")]) == 99
        assert [one async for one in connection.notifies(timeout=0.01)] == []
        return [connection.info.backend_pid, large[:250_000]]

    def steps():
        job.schedule(db, "first", id=1)
        ledger.column(ended + str(job.wait(db, 1, 120)[0]))
        job.schedule(db, "close", id=2)
        job.wait(db, 2, 120)

    async def main():
        async with Worker(tasks, ledger.url, poll_interval=0.02):
            await asyncio.to_thread(steps)
        return len(asyncio.get_running_loop()._selector.get_map())

    assert asyncio.run(main()) == 1  # the loop's own
    assert ledger.notes() == ["close", "first"]
    assert closed == [False]
    assert ledger.outcomes() == ["COMPLETED", "RELEASED", "FAILED", "COMPLETED"]


@pytest.mark.parametrize("loop", ["asyncio", "uvloop"])
def test_a_session_that_ends_between_two_queries_fails_its_attempt(loop, ledger, db, tasks):
    job = tasks.kind("job", backoff=0.01)

    @job.handler
    async def run(task, connection):
        if task.attempt < 3:
            end = f"select pg_terminate_backend({connection.info.backend_pid}, 60000)"
            await asyncio.to_thread(ledger.column, end)
        if task.attempt == 1:
            await connection.execute("select 1")

    async def main():
        async with Worker(tasks, ledger.url, poll_interval=0.02, grace=0):
            job.schedule(db, 1, id=1)
            await asyncio.to_thread(job.wait, db, 1, 120)

    importlib.import_module(loop).run(main())
    assert ledger.outcomes() == ["FAILED", "FAILED", "COMPLETED"]


def test_a_loop_may_start_its_tasks_eagerly(ledger, db, tasks):
    job = tasks.kind("job")

    @job.handler
    async def run(task, connection): ...

    async def main():
        asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
        async with Worker(tasks, ledger.url, poll_interval=0.02, concurrency=1):
            tasks.schedule_all(db, [job.request(n) for n in range(50)])
            await asyncio.to_thread(ledger.await_tasks, "DONE", 50)

    asyncio.run(main())
    assert ledger.outcomes().count("COMPLETED") == 50


def test_a_query_that_ignores_its_cancellation_loses_its_connection(monkeypatch, ledger, db, tasks):
    monkeypatch.setattr(_async_connection, "CANCEL_SECONDS", 0.2)
    job = tasks.kind("job", max_attempts=1)
    deaf = """do $$ begin raise notice ''; perform pg_sleep(600);
        exception when query_canceled then perform pg_sleep(600); end $$"""

    @job.handler
    async def run(task, connection):
        async with asyncio.timeout(None) as timeout:
            connection.add_notice_handler(lambda _: timeout.reschedule(0))
            await connection.execute(deaf)

    beside(tasks, ledger, lambda: (job.schedule(db, 1), ledger.await_tasks("QUARANTINED")), grace=0)
    assert ledger.failures()[0].startswith("TimeoutError")


def test_what_an_attempt_leaves_behind_cannot_interrupt_the_next(ledger, db, tasks):
    job, contexts = tasks.kind("job", max_attempts=1), []

    @job.handler
    async def run(task, connection):
        contexts.append(contextvars.copy_context())
        if task.attempt == 1:
            raise Snooze(0)
        with pytest.raises(psycopg.InterfaceError, match="has ended"):
            contexts[0].run(connection.cancel)
        for late in (connection.cancel_safe, connection.close):
            with pytest.raises(psycopg.InterfaceError, match="has ended"):
                await asyncio.create_task(late(), context=contexts[0])

    beside(tasks, ledger, lambda: (job.schedule(db, 1, id=1), job.wait(db, 1, 120)), concurrency=1)
    assert ledger.outcomes() == ["RELEASED", "COMPLETED"]


def test_a_query_that_obeys_its_cancellation_keeps_its_connection(ledger, db, tasks):
    job = tasks.kind("job", max_attempts=1)

    @job.handler
    async def run(task, connection):
        with pytest.raises(TimeoutError):
            async with connection.transaction(), asyncio.timeout(0.05):
                await connection.execute("select pg_sleep(600)")
        await asyncio.sleep(_async_connection.CANCEL_SECONDS)

    beside(tasks, ledger, lambda: (job.schedule(db, 1, id=1), job.wait(db, 1, 120)))
    assert ledger.outcomes() == ["COMPLETED"]
