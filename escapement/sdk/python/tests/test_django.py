"""A project as `startproject` makes it, with the guide's settings and tasks."""

import re
import shutil

import pytest
from conftest import address, block, until
from psycopg.conninfo import conninfo_to_dict

MODELS = """
from django.db import models

class Invoice(models.Model):
    order = models.IntegerField()
    paid = models.BooleanField(default=False)
    created = models.DateTimeField(auto_now_add=True)
"""
FAILS_TWICE = """
calls = []
def send_invoice(order):
    calls.append(order)
    if order == 17 and calls.count(17) < 3:
        raise ConnectionError("the mail server is down")
"""
# Not in tasks.py, so the worker has not imported it.
JOBS = """
import asyncio, time
from django.db import close_old_connections, connection, connections, transaction
from django.tasks import task
from escapement import PermanentError
from shop.models import Invoice

loops = []

@task
def note_session():
    close_old_connections()
    with connection.cursor() as cursor:
        cursor.execute("insert into note values (pg_backend_pid())")

@task
async def create_on_a_loop(order):
    print(f"on the loop {id(asyncio.get_running_loop())}.")
    loops.append(asyncio.get_running_loop())  # so that no id is used again
    await Invoice.objects.acreate(order=order)
    await asyncio.sleep(0.01)
    if order % 2:
        raise PermanentError

@task
def pause(seconds):
    print(f"pauses for {seconds} in session {connections['shop'].connection.info.backend_pid}")
    time.sleep(seconds)

@task
def fail_after_commit():
    transaction.on_commit(lambda: 1 / 0)
"""
# Like error trackers and loggers, it uses the database after the transaction.
RECEIVER = """
from django.tasks.signals import task_finished

def finished(task_result, **_):
    print(f"finished {task_result.status} {Invoice.objects.count()}")

task_finished.connect(finished)
"""


@pytest.fixture
def manage(python, tmp_path):
    python("-m", "django", "startproject", "site_", ".").finish()
    (tmp_path / "shop").mkdir()
    files = {"__init__": "", "models": MODELS, "mail": FAILS_TWICE, "jobs": JOBS}
    files["tasks"] = block("python", "from django.tasks import task") + RECEIVER
    for name, text in files.items():
        (tmp_path / f"shop/{name}.py").write_text(text)
    settings = tmp_path / "site_/settings.py"
    original = settings.read_text() + block("python", "INSTALLED_APPS")

    def configured(url, more="", **options):
        login = {name.upper(): value for name, value in conninfo_to_dict(url).items()}
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": login.pop("DBNAME"), **login}
        databases = {"default": database | {"OPTIONS": options}}
        settings.write_text(
            f"{original}INSTALLED_APPS += ['shop']\nDATABASES = {databases}\n{more}"
        )
        shutil.rmtree(tmp_path / "site_/__pycache__", ignore_errors=True)
        return lambda *arguments: python("manage.py", *arguments)

    return configured


def enqueue(run, code):
    run("shell", "-c", "from shop.tasks import *; from shop.jobs import *\n" + code).finish()


def test_the_guides_task_leaves_one_row(manage, ledger, db):
    run = manage(ledger.url)
    run("migrate", "--run-syncdb").finish()
    enqueue(
        run,
        """
with transaction.atomic():
    bill.enqueue(16)
    transaction.set_rollback(True)
with transaction.atomic():
    bill.enqueue(17)
    fail_after_commit.enqueue()""",
    )
    worker = run("escapement_worker")
    ledger.await_tasks("DONE", 2)
    assert db.execute('select "order" from shop_invoice').fetchall() == [(17,)]
    assert sorted(ledger.outcomes()) == ["COMPLETED", "COMPLETED", "FAILED", "FAILED"]
    assert ledger.column("select name from escapement.schedule") == ["invoice.purge"]

    # Its connections survive a task, but not the server's ending them.
    ledger.admin.execute(
        """select pg_terminate_backend(pid) from pg_stat_activity
        where usename = 'pyshop' and datname = current_database()"""
    )
    enqueue(run, "for _ in range(40): note_session.enqueue()")
    ledger.await_tasks("DONE", 42)
    assert len(set(ledger.notes())) <= 8
    worker.terminate()
    log = worker.finish()
    assert "is done, but an error followed its commit: ZeroDivisionError" in log
    assert (log.count(" failed: Conn"), log.count(" failed: Zero")) == (2, 0)
    assert log.count("finished SUCCESSFUL") == 42


def test_a_pool_that_is_smaller_than_the_concurrency_starves_no_task(manage, ledger):
    run = manage(ledger.url, pool={"min_size": 2, "timeout": 600})
    run("migrate", "--run-syncdb").finish()
    worker = run("escapement_worker", "--kind", "shop.tasks.default")
    enqueue(run, "with transaction.atomic(): [note_session.enqueue() for _ in range(40)]")
    ledger.await_tasks("DONE", 40)
    until(lambda: worker.output().count("finished SUCCESSFUL") == 40)
    assert len(set(ledger.notes())) <= 2
    assert ledger.column("select name from escapement.schedule") == []


def test_it_takes_another_database_and_the_workers_options(manage, ledger):
    more = f"""
DATABASES = {{"default": {{}}, "shop": DATABASES["default"] | {{"CONN_MAX_AGE": 0.000001}}}}
ESCAPEMENT |= {{"DATABASE": "shop", "DIRECT_URL": "{ledger.url}?application_name=direct"}}
TASKS["default"]["OPTIONS"] = {{"max_attempts": 1}}"""
    run = manage(ledger.url, more)
    worker = run("escapement_worker", "--concurrency=1", "--grace=0")
    until(lambda: ledger.column("select 1 from pg_stat_activity where application_name = 'direct'"))
    enqueue(run, "for seconds in (0, 0, 600, 600): pause.enqueue(seconds)")
    until(lambda: "pauses for 600" in worker.output())
    worker.terminate()
    assert worker.finish().count("pauses for 600") == 1
    assert (
        ledger.column("select 1 from escapement.task where state not in ('DONE', 'SCHEDULED')")
        == []
    )
    sessions = re.findall(r"in session (\d+)", worker.output())
    assert len(set(sessions)) == len(sessions)


def test_a_lost_connection_sends_no_signal_of_a_failure(manage, ledger):
    run = manage(ledger.url, "TASKS['default']['OPTIONS'] = {'max_attempts': 1}")
    run("migrate", "--run-syncdb").finish()
    worker = run("escapement_worker", "--concurrency=1")
    for count in (1, 2):
        enqueue(run, "note_session.enqueue()")
        until(lambda count=count: worker.output().count("finished SUCCESSFUL") == count)
        ledger.admin.execute("select pg_terminate_backend(text::int) from note")
    assert ledger.outcomes() == ["COMPLETED", "RELEASED", "COMPLETED"]
    assert "FAILED" not in worker.output()


def test_async_functions_share_a_loop_but_no_transaction(manage, ledger, db):
    run = manage(ledger.url)
    run("migrate", "--run-syncdb").finish()
    enqueue(run, "for order in range(20): create_on_a_loop.enqueue(order)")
    worker = run("escapement_worker")
    ledger.await_tasks("DONE", 10), ledger.await_tasks("QUARANTINED", 10)
    orders = db.execute('select "order" from shop_invoice order by 1').fetchall()
    assert orders == [(order,) for order in range(0, 20, 2)]
    assert len(set(re.findall(r"on the loop (\d+)\.", worker.output()))) == 1


def test_mistakes_get_one_line(manage, ledger, empty):
    for url, more, arguments, reason in [
        (empty, "", [], "CommandError: this database has no ledger"),
        (ledger.url, "", ["--kind", "other"], "choose from invoice.purge, shop.tasks.default"),
        (ledger.url, "del ESCAPEMENT", [], 'add ESCAPEMENT = {"APPLICATION": "NAME"}'),
        (ledger.url, "TASKS['default']['OPTIONS'] = {'tries': 1}", [], "has no option tries"),
    ]:
        log = manage(url, more)("escapement_worker", *arguments).finish(1)
        assert reason in log.splitlines()[-1]


@pytest.mark.parametrize("runner", ["manage.py test", "manage.py test with a pool", "pytest"])
def test_the_guides_test_and_the_backends_pass(runner, manage, python, tmp_path, empty):
    (tmp_path / "shop/tests.py").write_text(block("python", "class BillingTest"))
    shutil.copy(__file__.replace("test_django", "django_cases"), tmp_path / "shop/test_cases.py")
    more = "TASKS['default'] |= {'QUEUES': ['default', 'mail'], 'OPTIONS': {'max_attempts': 3}}"
    run = manage(
        address(empty.rpartition("/")[2]), more, **{"pool": True} if "pool" in runner else {}
    )
    if runner == "pytest":
        tests = python("-m", "pytest", "--ds=site_.settings", "shop/tests.py", "shop/test_cases.py")
        assert "11 passed" in tests.finish()
    else:
        assert "Ran 11 tests" in run("test").finish()
