"""escapement.testing, without a server's ingest."""

import asyncio
from contextlib import nullcontext
from datetime import timedelta
from itertools import pairwise

import psycopg
import pytest
from conftest import address, block, until, working
from sqlalchemy import create_engine, text
from sqlalchemy.orm import sessionmaker
from test_asyncio import FAILS_TWICE
from test_calls import transaction

from escapement import Snooze, Tasks
from escapement.testing import advance, install, make_task


@pytest.fixture(params=["autocommit", "one transaction"])
def own(request, ledger_without_ingest):
    with psycopg.connect(ledger_without_ingest, autocommit=True) as connection:
        whole = request.param == "one transaction"
        with connection.transaction(force_rollback=True) if whole else nullcontext():
            yield connection
            assert connection.execute("select * from escapement.audit()").fetchall() == []


def recorded(tasks, name, ran, **options):
    kind = tasks.kind(name, **options)
    kind.handler(lambda task, connection: ran.append(task.data))
    return kind


def test_the_guides_test_passes_in_pytest(python, tmp_path, empty):
    (tmp_path / "shop.py").write_text(block("workers", "def add_up"))
    (tmp_path / "test_shop.py").write_text(block("python", "def db()"))
    assert "1 passed" in python("-m", "pytest", TEST_DATABASE_URL=empty).finish()


def test_timers_retries_keys_and_expiry_follow_the_time(own, tasks):
    ran = []
    timer = recorded(tasks, "timer", ran)
    ordered = tasks.kind("ordered", key="ORDERED", backoff=60, concurrency=1)

    @ordered.handler
    def run(task, connection):
        connection.execute("insert into note values (%s)", [task.data])
        if task.data == "a" and task.attempt < 3:
            raise KeyError(task.attempt)
        ran.append(task.data)
        timer.schedule(connection, task.data + " followed", delay=3600)

    install(tasks, own)
    for n in range(5):
        timer.schedule(own, n)
    timer.schedule(own, "in a day", delay=timedelta(days=1))
    ordered.schedule(own, "a", key=1)
    ordered.schedule(own, "expires", id="expires", key=1, expires_after=30)
    ordered.schedule(own, "b", key=1)
    settings = "select array_agg(setting) from pg_settings where name ~ '^(application|idle_in)'"
    before = own.execute(settings).fetchone()

    assert [error.args for error in advance(tasks, own)] == [(1,)]
    assert ran == [0, 1, 2, 3, 4]
    assert [error.args for error in advance(tasks, own, 600)] == [(2,)]
    assert ran[5:] == ["a", "b"]
    assert ordered.find(own, "expires").state == "FAILED"
    assert advance(tasks, own, timedelta(days=1)) == []
    assert ran[7:] == ["a followed", "b followed", "in a day"]
    assert own.execute("select text from note order by 1").fetchall() == [("a",), ("b",)]
    assert own.execute(settings).fetchone() == before


def test_schedules_limits_pauses_and_replacement_apply(own, tasks):
    limited, paused, latest, hours = [], [], [], []
    slow = recorded(tasks, "slow", limited, rate=(1, 600), queue="other")
    halted = recorded(tasks, "halted", paused)
    replaced = recorded(tasks, "replaced", latest, key="REPLACE")
    frequent = recorded(tasks, "frequent", [], every=1)
    hourly = tasks.kind("hourly", cron="0 * * * *")
    hourly.handler(lambda task, connection: hours.append(task.occurrence_time))
    install(tasks, own)
    own.execute("select escapement.pause('kind', 'halted', 'test')")
    halted.schedule(own, 0)
    for n in range(4):
        slow.schedule(own, n)
        replaced.schedule(own, n, key="one", delay=10)

    advance(tasks, own, 900)
    assert (limited, paused, latest) == ([0, 1], [], [3])
    hours.clear()
    advance(tasks, own, timedelta(hours=3))
    assert limited == [0, 1, 2, 3]
    assert [b - a for a, b in pairwise(hours[:3])] == [timedelta(hours=1)] * 2
    assert len(tasks.list(own, kind=frequent).tasks) < 100

    install(tasks, own)
    assert tasks.list(own).tasks == []
    halted.schedule(own, 1)
    advance(tasks, own)
    assert paused == [1]


@pytest.mark.parametrize(
    "style", ["Session", "async psycopg", "AsyncSession+psycopg", "AsyncSession+asyncpg", "asyncpg"]
)
def test_handlers_get_the_tests_connection(style, ledger_without_ingest, tasks):
    job = tasks.kind("job")
    insert = "insert into note values ('one')"
    statement = text(insert) if "Session" in style else insert

    def run(task, connection):
        connection.execute(statement)
        assert task.attempt == 3

    async def run_async(task, connection):
        await connection.execute(statement)
        assert task.attempt == 3

    job.handler(run if style == "Session" else run_async)

    async def done(answer):
        return answer if style == "Session" else await answer

    async def main():
        async with transaction(style, ledger_without_ingest) as connection:
            await done(install(tasks, connection))
            await done(job.schedule(connection, 1))
            assert len(await done(advance(tasks, connection, 60))) == 2

    asyncio.run(main())
    with psycopg.connect(ledger_without_ingest) as other:
        assert other.execute("table note").fetchall() == [("one",)]


@pytest.mark.parametrize("driver", ["psycopg", "asyncpg"])
def test_the_guides_test_of_fastapi_commits_one_row(driver, python, tmp_path, empty):
    (tmp_path / "app.py").write_text(block("python", "FastAPI(lifespan"))
    (tmp_path / "mail.py").write_text(FAILS_TWICE)
    (tmp_path / "test_app.py").write_text(block("python", "ASGITransport(app)"))
    with psycopg.connect(empty, autocommit=True) as own:
        own.execute("create table invoice (id int, amount numeric)")
        url = empty.replace(":", f"+{driver}:", 1)
        assert "1 passed" in python("-m", "pytest", DATABASE_URL=url).finish()
        assert own.execute("select id from invoice").fetchall() == [(17,)]


@pytest.mark.parametrize("mode", ["a worker", "an idle session", "an open transaction"])
def test_a_handler_that_ends_its_session_fails_as_in_a_worker(mode, ledger, db, tasks):
    job = tasks.kind("job", backoff=3600, max_backoff=3600)

    @job.handler
    def run(task, session):
        session.execute(text("insert into note values ('no')"))
        getattr(session, task.data.split()[0])()
        if task.data == "rollback and raise":
            raise KeyError

    job.declare(db)
    ends = ["commit", "rollback", "close", "rollback and raise"]
    tasks.schedule_all(db, [job.request(end, id=end) for end in ends])
    ledger.await_tasks("SCHEDULED", 4)
    url = ledger.url if mode == "a worker" else address(ledger.name)
    engine = create_engine(url.replace(":", "+psycopg:", 1))
    if mode == "a worker":
        with working(tasks, url, transaction=sessionmaker(engine).begin):
            until(lambda: len(ledger.outcomes()) == 4)
    else:
        with sessionmaker(engine)() as session:
            with session.begin() if mode == "an open transaction" else nullcontext():
                assert len(advance(tasks, session)) == 4
            assert not session.in_transaction()
    engine.dispose()
    assert [job.find(db, end).state for end in ends] == ["QUARANTINED"] * 3 + ["SCHEDULED"]
    assert all("must not end" in job.find(db, end).failure for end in ends[:3])
    assert ledger.notes() == []


def test_mistakes_are_explained(empty, tasks):
    job = tasks.kind("job")

    @job.handler
    def run(task, connection):
        raise Snooze(0) if task.data else KeyboardInterrupt

    with psycopg.connect(empty, autocommit=True) as own:
        with pytest.raises(ValueError, match="call install first"):
            advance(tasks, own)
        install(tasks, own)
        with pytest.raises(psycopg.Error, match="time can't go back"):
            advance(tasks, own, -1)
        job.schedule(own, False)
        with pytest.raises(KeyboardInterrupt):
            advance(tasks, own)

        job.schedule(own, True, id="restless")
        own.execute(
            """create function nearly() returns trigger language plpgsql as
              'begin new.attempts := 9995; return new; end';
            create trigger nearly before insert on escapement_test.advance
              for each row execute function nearly()"""
        )
        with pytest.raises(psycopg.Error, match="job/restless is still due"):
            advance(tasks, own)

        @tasks.kind("other").handler
        async def other(task, connection): ...

        with pytest.raises(TypeError, match="other needs an asynchronous connection"):
            advance(tasks, own)


def test_install_replaces_an_outdated_ledger_and_leaves_a_real_one_alone(own, tasks):
    job = tasks.kind("job")
    own.execute("comment on schema escapement_test is 'of another version'")
    own.execute("drop function escapement.schedule_task")
    install(tasks, own)
    job.schedule(own, 1, id=1)
    own.execute("drop schema escapement_test cascade")
    with pytest.raises(psycopg.Error, match="is not for tests") as refusal, own.transaction():
        install(tasks, own)
    assert len(str(refusal.value)) < 1000
    assert job.find(own, 1)


@pytest.mark.usefixtures("template")
def test_the_owner_of_a_database_needs_only_one_role(empty):
    name, tasks = empty.rpartition("/")[2], Tasks("any")
    job = recorded(tasks, "job", ran := [])
    with psycopg.connect(empty, autocommit=True) as admin:
        admin.execute(f"create role {name} login password '{name}'")
        admin.execute(f"alter database {name} owner to {name}")
        with psycopg.connect(address(name, name), autocommit=True) as own:
            with pytest.raises(psycopg.Error, match=f"grant escapement_dispatcher to {name}"):
                install(tasks, own)
            admin.execute(f"grant escapement_dispatcher to {name}")
            install(tasks, own)
            job.schedule(own, 1)
            advance(tasks, own)
    assert ran == [1]


def test_a_made_task_has_the_given_fields(tasks):
    task = make_task(tasks.kind("job"), {"n": 1}, attempt=3, tenant="acme")
    assert (task.kind, task.data, task.attempt, task.tenant) == ("job", {"n": 1}, 3, "acme")
