"""The calls of an application, on each kind of connection."""

import asyncio
import inspect
import uuid
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta

import psycopg
import pytest
import sqlalchemy
from conftest import until, working
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import sessionmaker

from escapement import Scheduled, TaskConflictError, Tasks

ODD = 'a"b\\c,{d} é %s $1 null'
STYLES = [
    "psycopg",
    "async psycopg",
    "Session",
    "AsyncSession+psycopg",
    "AsyncConnection+psycopg",
    "asyncpg",
    "pool of asyncpg",
    "AsyncSession+asyncpg",
    "AsyncConnection+asyncpg",
]


@asynccontextmanager
async def transaction(style, url):
    if style == "psycopg":
        with psycopg.connect(url) as connection:
            yield connection
    elif style == "async psycopg":
        async with await psycopg.AsyncConnection.connect(url) as connection:
            yield connection
    elif style == "Session":
        engine = sqlalchemy.create_engine(url.replace(":", "+psycopg:", 1))
        with sessionmaker(engine).begin() as session:
            yield session
        engine.dispose()
    elif style == "pool of asyncpg":
        import asyncpg

        async with (
            asyncpg.create_pool(url, min_size=1) as pool,
            pool.acquire() as connection,
            connection.transaction(),
        ):
            yield connection
    elif style == "asyncpg":
        import asyncpg

        connection = await asyncpg.connect(url)
        try:
            async with connection.transaction():
                yield connection
        finally:
            await connection.close()
    else:
        what, driver = style.split("+")
        engine = create_async_engine(url.replace(":", f"+{driver}:", 1))
        source = async_sessionmaker(engine) if what == "AsyncSession" else engine
        try:
            async with source.begin() as connection:
                yield connection
        finally:
            await engine.dispose()


@pytest.mark.parametrize("style", STYLES)
def test_each_call_joins_the_transaction_and_has_the_same_answer(style, ledger, tasks):
    job = tasks.kind("job")
    job.handler(lambda task, connection: [task.data, 7])
    later = datetime.now(UTC).replace(microsecond=0) + timedelta(days=2)

    async def done(answer):
        assert inspect.isawaitable(answer) == ("sync" in style)
        return await answer if inspect.isawaitable(answer) else answer

    async def main():
        with pytest.raises(InterruptedError):
            async with transaction(style, ledger.url) as own:
                await done(job.schedule(own, 0, id="undone"))
                raise InterruptedError
        async with transaction(style, ledger.url) as own:
            assert await done(job.find(own, "undone")) is None
            assert await done(job.declare(own)) == ["shop"]
            assert (await done(job.schedule(own, {"a": 1, "b": ODD}, id=1, delay=60))).is_new
            assert not (await done(job.schedule(own, {"b": ODD, "a": 1}, id=1))).is_new
            with pytest.raises(TaskConflictError):
                await done(job.schedule(own, {"a": True, "b": ODD}, id=1))
            assert await done(job.reschedule(own, 1, at=later)) == "RESCHEDULED"
            requests = [
                job.request({"b": ODD, "a": 1}, id=1),
                job.request(ODD, id=ODD, key=ODD, tenant=7, at=later, expires_after=5),
                job.request(None, id=3),
            ]
            answers = await done(tasks.schedule_all(own, requests))
            assert [one.is_new for one in answers] == [False, True, True]
            assert await done(job.cancel(own, 3)) == "CANCELLED"
            assert await done(job.replace(own, "new", id=3)) == Scheduled("3", True, "SCHEDULED")
            (listed,) = (await done(tasks.list(own, kind=job, key=ODD, tenant=7))).tasks
            assert (listed.id, listed.data, listed.due_at) == (ODD, ODD, later)
        async with transaction(style, ledger.url) as own:
            assert await done(job.wait(own, 3, 120)) == ["new", 7]

    with working(tasks, ledger.url):
        asyncio.run(main())


def test_run_sync_of_a_session_works_with_asyncpg(ledger, db, tasks):
    job = tasks.kind("job")
    job.declare(db)

    async def main():
        async with transaction("AsyncSession+asyncpg", ledger.url) as session:
            await session.run_sync(job.schedule, 1, id=1)

    asyncio.run(main())
    assert job.find(db, 1).state == "SCHEDULED"


def test_a_producer_leaves_the_options_of_an_existing_kind_alone(ledger, db, tasks):
    def declared():
        return ledger.column(
            """select concat_ws(' ', queue, max_attempts, key_mode, concurrency,
              (select count(*) from escapement.schedule))
            from escapement.kind left join escapement.dispatch_limit using (name)"""
        )

    assert Tasks("shop").kind("job", max_attempts=5).declare(db) == ["shop"]
    assert declared() == ["shop 5 0"]
    job = tasks.kind("job", queue="own", max_attempts=1, key="ORDERED", concurrency=1, every=3600)
    job.handler(lambda task, connection: None)
    job.declare(db)
    assert Tasks("shop").kind("job").declare(db) == ["own", "shop"]
    assert declared() == ["own 1 ORDERED 1 1"]


def test_a_declaration_says_what_differs_and_keeps_a_schedule_from_sql(ledger, db, tasks, caplog):
    def schedules():
        return ledger.column(
            "select concat_ws(' ', name, overlap, missed, paused_at)"
            " from escapement.schedule order by 1"
        )

    producer = Tasks("shop")
    for name in ("late", "from-sql", "overridden"):
        producer.kind(name).declare(db)
    producer._kinds["late"].schedule(db, 1, key=1, delay=3600)
    ledger.await_tasks("SCHEDULED")
    db.execute("select escapement.declare_schedule('/shop', 'from-sql', p_cron => '0 2 1 1 *')")
    db.execute(
        "select escapement.define_schedule('/shop', 'overridden', 'overridden',"
        " p_cron => '0 2 1 1 *')"
    )
    for kind in (
        tasks.kind("late", key="ORDERED"),
        tasks.kind("from-sql"),
        tasks.kind("overridden", cron="0 3 1 1 *"),
        tasks.kind("own", cron="0 3 1 1 *", overlap="ALLOW", missed="ALL"),
    ):
        kind.handler(lambda task, connection: None)
    with working(tasks, ledger.url):
        assert schedules() == ["from-sql SKIP LATEST", "overridden SKIP LATEST", "own ALLOW ALL"]
    assert "late differs from the code: its waiting tasks keep their earlier" in caplog.text
    assert "overridden differs from the code: define_schedule() has set" in caplog.text

    later = Tasks("shop")
    later.kind("own").handler(lambda task, connection: None)
    later._kinds["own"].declare(db)
    assert ledger.column("select name from escapement.schedule where paused_at is not null") == [
        "own"
    ]


def test_a_conflict_in_a_bulk_call_schedules_nothing(db, tasks):
    job, other = tasks.kind("job"), tasks.kind("other")
    job.declare(db), other.declare(db)
    job.schedule(db, 1, id=1)
    with pytest.raises(TaskConflictError):
        tasks.schedule_all(db, [other.request(2, id=2), job.request(9, id=1)])
    assert other.find(db, 2) is None
    assert tasks.schedule_all(db, []) == []
    with pytest.raises(ValueError, match="split them"):
        tasks.schedule_all(db, [job.request(1)] * 10_001)
    with pytest.raises(TypeError, match="request"):
        tasks.schedule_all(db, [{"data": 1}])


def test_a_list_has_pages_and_filters(ledger, db, tasks):
    job, other = tasks.kind("job"), tasks.kind("other")
    job.declare(db), other.declare(db)
    trace = f"00-{'1' * 32}-{'2' * 16}-01"
    requests = [kind.request(n, id=n) for kind in (job, other) for n in range(3)]
    tasks.schedule_all(db, requests, traceparent=trace)
    ledger.await_tasks("SCHEDULED", 6)
    assert ledger.column("select distinct traceparent from escapement.intent") == [trace]
    other.cancel(db, 1)
    first = tasks.list(db, limit=4)
    last = tasks.list(db, limit=4, after=first.next)
    assert [(one.kind, one.id) for one in first.tasks + last.tasks] == [
        (kind, id) for kind in ("job", "other") for id in "012"
    ]
    assert last.next is None
    assert [one.data for one in tasks.list(db, states=["CANCELLED"]).tasks] == [1]
    for wrong in ({"states": "DONE"}, {"limit": 0}):
        with pytest.raises(ValueError):
            tasks.list(db, **wrong)


def test_a_tenant_may_be_a_number_or_a_uuid(db, tasks):
    job, id = tasks.kind("job"), uuid.uuid4()
    job.declare(db)
    for tenant in (7, id):
        job.schedule(db, 1, id=tenant, tenant=tenant)
    assert {one.tenant for one in tasks.list(db).tasks} == {"7", str(id)}


def test_a_handler_can_replace_its_own_id_and_is_warned_if_it_schedules_it(
    ledger, db, tasks, caplog
):
    job = tasks.kind("chain")

    @job.handler
    def run(task, connection):
        connection.execute("insert into note values (%s)", [str(task.data)])
        assert not job.schedule(connection, task.data, id="one").is_new
        if task.data < 3:
            job.replace(connection, task.data + 1, id="one")

    with working(tasks, ledger.url):
        job.replace(db, 1, id="one")
        ledger.await_tasks("DONE", 3)
    assert ledger.notes() == ["1", "2", "3"]
    assert caplog.text.count("is the one that this handler runs") == 1
    job.schedule(db, 3, id="one")
    assert "chain/one is done; to use its id again, call replace" in caplog.text


def test_waits_on_two_event_loops_are_woken(ledger, db, tasks, monkeypatch):
    monkeypatch.setattr("escapement._waiter.FIRST_PAUSE_SECONDS", 3600)
    monkeypatch.setattr("escapement._waiter.LONGEST_PAUSE_SECONDS", 3600)
    job = tasks.kind("job")
    job.declare(db)
    listens = """select 1 from pg_stat_activity
        where datname = current_database() and query like '%internal_poll_result($1%'"""

    async def main(id):
        async with await psycopg.AsyncConnection.connect(ledger.url, autocommit=True) as own:
            waiting = asyncio.create_task(job.wait(own, id, 3600))
            await asyncio.to_thread(until, lambda: len(ledger.column(listens)) == 2)
            job.cancel(db, id)
            ledger.admin.execute("notify escapement_ends, '*'")
            with pytest.raises(Exception, match="CANCELLED"):
                await asyncio.wait_for(waiting, 120)

    for id in (1, 2):
        job.schedule(db, 0, id=id)
        asyncio.run(main(id))
