"""The program that WorkerConformance drives. Node's conformance.js does the same."""

import json
import logging
import os
import sys
import time
from dataclasses import asdict
from pathlib import Path

import psycopg
from psycopg.rows import dict_row

from escapement import PermanentError, Snooze, Tasks, Worker

url, settings = sys.argv[1], json.loads(sys.argv[2])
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


@job.handler
def run(task, connection):
    n, action = task.data["n"], task.data["action"]
    connection.execute("update account set runs = runs + 1 where n = %s", [n])
    connection.execute("insert into effect values (%s, %s)", [n, task.attempt])
    ran = Path(f"ran-{n}")
    if ran.exists() and action != "until stopped":
        action = None
    ran.touch()
    say(f"started {n}/{task.attempt}")
    match action:
        case "hold" | "seem fast and hold":
            worker._finished += 0 if action == "hold" else 10_000
            while not os.path.exists("gate"):
                time.sleep(0.01)
        case "until stopped":
            task.stopped.wait()
            say(f"stopped {n}")
        case "throw":
            raise RuntimeError("no stock \0\ud800" + "x" * 100_000)
        case "permanent":
            raise PermanentError("never")
        case "snooze":
            raise Snooze(0.01)
        case "swallow":
            try:
                connection.execute("select 1 / 0")
            except psycopg.Error:
                say("swallowed")
        case "commit":
            connection.commit()
        case "rollback":
            connection.execute("select 1; rollback")
        case "become read-only":
            connection.execute("set default_transaction_read_only = on")
        case "only read":
            connection.execute("set transaction read only")
        case "throw while streaming" | "return while streaming":
            run.rows = connection.cursor().stream("select generate_series(1, 3)")
            next(run.rows)
            if action.startswith("throw"):
                raise psycopg.errors.ReadOnlySqlTransaction("on another connection")
        case "change the encoding":
            connection.execute("set client_encoding = latin1")
        case "give up":
            raise psycopg.Rollback
        case "large":
            return "x" * 262_144
        case "unwritable":
            return object()
    return {"n": n, "text": "'é\\"}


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
        tasks, url, concurrency=settings["concurrency"], grace=settings["grace"], transaction=begin
    )
    worker.run()
