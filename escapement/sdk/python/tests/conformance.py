"""The program that WorkerConformance drives. Node's conformance.js does the same."""

import asyncio
import json
import logging
import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

import psycopg
from psycopg.rows import dict_row

from escapement import PermanentError, Snooze, TaskFailedError, Tasks, Worker, _listener, _waiter
from escapement._styles import awaited, complete

url, settings = sys.argv[1], json.loads(sys.argv[2])
is_async = settings.get("asyncio")
if heartbeat := settings.get("heartbeat"):
    _listener.HEARTBEAT_SECONDS = _waiter.IDLE_SECONDS = heartbeat
    _listener.TIMEOUT_SECONDS = 4 * heartbeat
if poll := settings.get("poll"):
    _waiter.FIRST_PAUSE_SECONDS = _waiter.LONGEST_PAUSE_SECONDS = poll

tasks = Tasks("Shop App")
job = tasks.kind(
    "job",
    lease=settings["lease"],
    timeout=settings["timeout"],
    backoff=0.01,
    max_attempts=9,
    concurrency=50,
    rate=(1000, 1),
    key="ORDERED",
    publish_result=True,
)


def say(line):
    os.write(1, (line + "\n").encode())


async def pause():
    await asyncio.sleep(0.01) if is_async else time.sleep(0.01)  # noqa: ASYNC251


async def run(task, connection):
    n, action = task.data["n"], task.data["action"]
    await awaited(connection.execute("update account set runs = runs + 1 where n = %s", [n]))
    await awaited(connection.execute("insert into effect values (%s, %s)", [n, task.attempt]))
    ran = Path(f"ran-{n}")
    if ran.exists() and action != "until stopped":
        action = None
    ran.touch()
    say(f"started {n}/{task.attempt}")
    match action:
        case "hold" | "seem fast and hold":
            worker._fetcher.handlers._finished += 0 if action == "hold" else 10_000
            while not os.path.exists("gate"):
                await pause()
        case "until stopped":
            with suppress(asyncio.CancelledError):
                await asyncio.Future() if is_async else task.stopped.wait()
            say(f"stopped {n}")
        case "throw":
            raise RuntimeError("no stock \0\ud800" + "x" * 100_000)
        case "permanent":
            raise PermanentError("never")
        case "snooze":
            raise Snooze(0.01)
        case "swallow":
            try:
                await awaited(connection.execute("select 1 / 0"))
            except psycopg.Error:
                say("swallowed")
        case "commit":
            await awaited(connection.commit())
        case "rollback":
            await awaited(connection.execute("select 1; rollback"))
        case "become read-only":
            await awaited(connection.execute("set default_transaction_read_only = on"))
        case "only read":
            await awaited(connection.execute("set transaction read only"))
        case "throw while streaming" | "return while streaming":
            run.rows = connection.cursor().stream("select generate_series(1, 3)")
            next(run.rows)
            if action.startswith("throw"):
                raise psycopg.errors.ReadOnlySqlTransaction("on another connection")
        case "change the encoding":
            await awaited(connection.execute("set client_encoding = latin1"))
        case "give up":
            raise psycopg.Rollback
        case "large":
            return "x" * 262_144
        case "unwritable":
            return object()
    return {"n": n, "text": "'é\\"}


job.handler(run if is_async else lambda task, connection: complete(run(task, connection)))


def wait_for_failure(id):
    with psycopg.connect(url, autocommit=True) as own:
        try:
            job.wait(own, id, 3600)
        except TaskFailedError:
            say(str(id))


def answer(connection, command, id=None, argument=None, options=None):
    match command:
        case "schedule":
            scheduled = job.schedule(connection, argument, id=id, **options)
            return [scheduled.id, scheduled.is_new, scheduled.state]
        case "cancel":
            return job.cancel(connection, id)
        case "find":
            status = job.find(connection, id)
            return status and list(asdict(status).values())
        case "wait":
            return job.wait(connection, id, argument)
        case "wait for each":
            with ThreadPoolExecutor(len(id)) as threads:
                list(threads.map(wait_for_failure, id))
            return None
        case "wait in a child":
            if os.fork() == 0:
                signal.alarm(120)  # a test can kill only the parent
                wait_for_failure(id)
                os._exit(0)
            return os.wait()[1]
        case "channels":
            return connection.execute("select pg_listening_channels()").rowcount
        case "hold":
            while not os.path.exists("gate"):
                time.sleep(0.01)
            return None
        case "declare":
            return job.declare(connection)
    connection.execute(command)
    return None


if "calls" in settings:
    with psycopg.connect(url, autocommit=True, row_factory=dict_row) as connection:
        for call in settings["calls"]:
            try:
                say(json.dumps(answer(connection, *call)))
            except Exception as error:  # noqa: BLE001
                say(json.dumps(f"{type(error).__name__}: {error}"))
else:
    logging.basicConfig(level=logging.INFO)
    begin = (lambda: psycopg.connect(url)) if settings.get("connects") else None
    worker = Worker(
        tasks,
        url,
        concurrency=settings["concurrency"],
        grace=settings["grace"],
        transaction=begin,
        poll_interval=poll or 0.25,
        direct_url=settings.get("direct"),
    )
    worker.run()
