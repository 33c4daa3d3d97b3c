"""A worker in the main thread of a process."""

import signal

import pytest
from conftest import until

HEAD = """
import logging, multiprocessing, signal, sys, threading, time
from escapement import Tasks, Worker, _signals
logging.basicConfig(level=logging.INFO)
tasks = Tasks("shop")
job = tasks.kind("job")
def work():
    Worker(tasks, sys.argv[1], poll_interval=0.02).run()
"""
IDLE = HEAD + "job.handler(lambda task, connection: None)\n"


@pytest.fixture
def start(python, ledger):
    def started(code):
        program = python("-c", code, ledger.url)
        program.await_output(" runs job")
        return program

    return started


def test_a_pool_of_forked_processes_can_end_its_busy_children(start, ledger, db, tasks):
    worker = start(
        HEAD
        + """
@job.handler
def run(task, connection):
    for _ in range(20):
        with multiprocessing.get_context("fork").Pool(2) as pool:
            assert pool.apply(abs, [-1]) == 1
            pool.apply_async(time.sleep, [600])
            time.sleep(0.01)
        child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
        child.start()
        child.terminate()
        child.join()
work()"""
    )
    job = tasks.kind("job")
    job.schedule(db, 1, id=1)
    job.wait(db, 1, 120)
    worker.terminate()
    worker.finish()
    assert ledger.outcomes() == ["COMPLETED"]


def test_the_applications_own_handler_runs_after_the_worker_has_stopped(start):
    worker = start(IDLE + "signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))\nwork()")
    worker.terminate()
    assert "is stopping" in worker.finish(7)


def test_a_server_in_another_thread_does_not_outlive_its_worker(start):
    worker = start(
        IDLE
        + """
_signals.LINGER_SECONDS = 0.1
threading.Thread(target=threading.Event().wait).start()
work()
print("cleaned up")"""
    )
    worker.terminate()
    assert "cleaned up" in worker.finish(-signal.SIGTERM)


def test_a_worker_in_another_thread_gets_its_grace_period(start, ledger, db, tasks):
    worker = start(
        HEAD
        + """
_signals.LINGER_SECONDS = 0
tasks.kind("idle").handler(lambda task, connection: None)
@job.handler
def run(task, connection):
    print("started")
    threading.main_thread().join()
    task.stopping.wait()
threading.Thread(target=Worker(tasks, sys.argv[1], kinds=[job]).run).start()
Worker(tasks, sys.argv[1], kinds=["idle"]).run()"""
    )
    tasks.kind("job").schedule(db, 1)
    worker.await_output("started"), worker.await_output(" runs idle")
    worker.terminate()
    worker.wait(120)
    assert ledger.outcomes() == ["COMPLETED"]


def test_ctrl_c_stops_it(start):
    worker = start(IDLE + "signal.signal(signal.SIGINT, signal.default_int_handler)\nwork()")
    worker.send_signal(signal.SIGINT)
    assert "is stopping" in worker.finish()


def test_an_ignored_signal_stays_ignored(start):
    start(
        IDLE
        + """
signal.signal(signal.SIGINT, signal.SIG_IGN)
logging.getLogger("escapement").addFilter(lambda _: not print(repr(signal.getsignal(2))))
work()"""
    ).await_output("SIG_IGN")


@pytest.mark.parametrize("style", ["def", "async def"])
def test_sigterm_during_the_commit_of_a_fetch_strands_no_task(style, start, ledger, db, tasks):
    ledger.admin.execute(
        """create function public.hold() returns trigger language plpgsql as
          'begin perform pg_advisory_xact_lock(17); return null; end';
        create constraint trigger hold after update on escapement.task initially deferred
          for each row when (new.state = 'CLAIMED') execute function public.hold();
        select pg_advisory_lock(17)"""
    )
    worker = start(f"{HEAD}@job.handler\n{style} run(task, connection): ...\nwork()")
    tasks.kind("job").schedule(db, 1)
    until(lambda: ledger.column("select 1 from pg_locks where objid = 17 and not granted"))
    worker.terminate()
    ledger.admin.execute("select pg_advisory_unlock(17)")
    worker.finish()
    # The signal's handler may run only after the fetch has returned.
    assert ledger.outcomes() in (["RELEASED"], ["COMPLETED"])
