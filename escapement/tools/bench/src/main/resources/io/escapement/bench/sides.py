"""The sides in Python; the arguments are those of sides.mjs."""

import json
import logging
import sys
import threading
import time
from typing import Any

import psycopg

from escapement import Task, Tasks, Worker

url, command = sys.argv[1:3]
numbers = [int(one) for one in sys.argv[3:]]
INSERT = "insert into public.effect (job) values (%s)"


def load(jobs: int, size: int) -> None:
    """With the same data as application.sql."""
    with psycopg.connect(url) as connection:
        connection.execute("create schema bare")
        connection.execute("create table bare.job (id int primary key, data bytea not null)")
        connection.execute(
            """insert into bare.job
            select n, convert_to(head || repeat('x', %s - length(head) - 2) || '"}', 'UTF8')
            from generate_series(1, %s::int) n, concat('{"job":', n, ',"text":"') head""",
            [size, jobs],
        )


def bare_loop() -> None:
    """The least that runs each job once: no lease, no retry, no history and no outcome."""
    with psycopg.connect(url) as connection:
        while job := connection.execute(
            "delete from bare.job where id ="
            " (select id from bare.job order by id limit 1 for update skip locked) returning data"
        ).fetchone():
            connection.execute(INSERT, [json.loads(job[0])["job"]])
            connection.commit()
        # The benchmark reads the CPU time of this process and its sessions, and then ends it.
        time.sleep(60)


def handle(task: Task, connection: psycopg.Connection[Any]) -> None:
    connection.execute(INSERT, [task.data["job"]])


async def handle_async(task: Task, connection: psycopg.AsyncConnection[Any]) -> None:
    await connection.execute(INSERT, [task.data["job"]])


if command == "load":
    load(*numbers)
elif command == "psycopg":
    for _ in range(numbers[1]):
        threading.Thread(target=bare_loop).start()
else:
    logging.getLogger("escapement").addFilter(lambda record: "differs" not in record.msg)
    tasks = Tasks("bench")
    tasks.kind("bench.transactional").handler(handle_async if command == "asyncio" else handle)
    Worker(tasks, url, concurrency=numbers[1]).run()
