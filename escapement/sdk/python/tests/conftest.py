"""TEST_SERVER_URL is the address of a scratch PostgreSQL server, with its superuser's login."""

import os
import re
import subprocess
import sys
import textwrap
import threading
import time
import uuid
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

import psycopg
import pytest

from escapement import Tasks, Worker
from escapement.testing import install

SERVER = urlsplit(os.environ["TEST_SERVER_URL"])
GUIDES = Path(__file__).parents[4] / "docs/guides"
PATIENCE = 120  # seconds
# Done tasks whose last attempt is not stored yet. The worker does that a little after the commit.
MARKED = """select id from escapement.task
    where state = 'CLAIMED' and id in (select task_id from escapement.effect)"""


def address(database, login=None):
    host = SERVER.netloc.rpartition("@")[2]
    netloc = f"{login}:{login}@{host}" if login else SERVER.netloc
    return f"postgresql://{netloc}/{database}"


def until(condition):
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never came true"
        time.sleep(0.01)
    return found


def block(page, part):
    """The only block of a guide that has this text."""
    blocks = re.findall(r"(?ms)^ *```\w*\n(.*?)^ *```", (GUIDES / f"{page}.md").read_text())
    (found,) = [textwrap.dedent(one) for one in blocks if part in one]
    return found


@contextmanager
def new_database(template="template1"):
    name = "test_" + uuid.uuid4().hex
    with psycopg.connect(address("postgres"), autocommit=True) as server:
        server.execute(f"create database {name} template {template}")
        try:
            yield name
        finally:
            server.execute(f"drop database {name} with (force)")


class Ledger:
    """A database with the application shop. `url` has its login, and `admin` is a superuser."""

    def __init__(self, name):
        self.name = name
        self.url = address(name, "pyshop")
        self.admin = psycopg.connect(address(name), autocommit=True)

    def column(self, sql):
        return [row[0] for row in self.admin.execute(sql)]

    def notes(self):
        return self.column("select text from note order by text")

    def outcomes(self):
        return self._attempts("outcome")

    def failures(self):
        return self._attempts("detail")

    def _attempts(self, column):
        until(lambda: not self.column(MARKED))
        return self.column(f"select {column} from escapement.attempt order by task_id, number")

    def await_tasks(self, state, count=1):
        sql = f"select count(*) from escapement.task where state = '{state}'"
        until(lambda: self.column(sql) == [count])

    def ingest(self, stopped):
        with psycopg.connect(address(self.name), autocommit=True) as own:
            while not stopped.wait(0.02):
                own.execute("select escapement.fire_schedules(100)")
                own.execute("select escapement.decide_enqueued(null, false, 1000)")


@pytest.fixture(scope="session")
def template():
    with new_database() as name:
        with psycopg.connect(address(name), autocommit=True) as admin:
            install(Tasks("shop"), admin)
            admin.execute(
                """select escapement.setup_application('pyshop', 'pyshop', 'shop');
                grant create on schema public to pyshop;
                create table public.note (text text);
                create table public.deferred (n int unique deferrable initially deferred);
                grant all on public.note, public.deferred to public"""
            )
        yield name


@pytest.fixture
def ledger(template):
    """With a thread that does what the server's ingest does."""
    with new_database(template) as name:
        made, stopped = Ledger(name), threading.Event()
        ingest = threading.Thread(target=made.ingest, args=[stopped])
        ingest.start()
        with made.admin:
            yield made
            stopped.set()
            ingest.join()
            assert made.column("select a::text from escapement.audit() a") == []


@pytest.fixture
def ledger_without_ingest(template):
    """The superuser's address."""
    with new_database(template) as name:
        yield address(name)


@pytest.fixture
def db(ledger):
    with psycopg.connect(ledger.url, autocommit=True) as connection:
        yield connection


@pytest.fixture
def empty():
    """The address of a database without a ledger."""
    with new_database() as name:
        yield address(name)


@pytest.fixture
def tasks():
    return Tasks("shop")


@contextmanager
def working(tasks, url, **options):
    worker = Worker(tasks, url, poll_interval=0.02, **options)
    thread = threading.Thread(target=worker.run)
    thread.start()
    try:
        until(lambda: worker._started.is_set() or not thread.is_alive())
        yield worker
    finally:
        worker.stop()
        thread.join()


class Program(subprocess.Popen):
    def __init__(self, directory, arguments, environment):
        self.file = directory / f"{uuid.uuid4().hex}.log"
        with self.file.open("w") as log:
            command, variables = [sys.executable, "-u", *arguments], os.environ | environment
            super().__init__(command, cwd=directory, env=variables, stdout=log, stderr=log)

    def output(self):
        return self.file.read_text()

    def await_output(self, text):
        until(lambda: self.poll() is not None or text in self.output())
        assert text in self.output()

    def finish(self, code=0):
        assert self.wait(PATIENCE) == code, self.output()
        return self.output()


@pytest.fixture
def python(tmp_path):
    """Starts Python in the test's directory."""
    programs = []

    def start(*arguments, **environment):
        programs.append(Program(tmp_path, arguments, environment))
        return programs[-1]

    yield start
    for program in programs:
        program.kill()
        program.wait()
        print(program.output())
