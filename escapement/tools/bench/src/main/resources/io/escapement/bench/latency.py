"""The side in Python of bench latency; it does the same as latency.mjs."""

import sys
import threading
import time
from collections import deque

import psycopg

from escapement import Task, Tasks, Worker

url = sys.argv[1]
since: dict[int, float] = {}
micros: deque[int] = deque()
tasks = Tasks("bench")
kind = tasks.kind("bench.latency")


def measure(job: int, now: float) -> None:
    micros.append(round(1e6 * (now - since.pop(job))))


@kind.handler
def handle(task: Task, _: object) -> None:
    now = time.perf_counter()
    if task.data["millis"] == 0:
        measure(task.data["job"], now)
    else:
        time.sleep(task.data["millis"] / 1000)
        since[task.data["job"]] = time.perf_counter()


with psycopg.connect(url, autocommit=True) as connection:
    kind.declare(connection)
    threading.Thread(target=Worker(tasks, url).run, daemon=True).start()
    print("python runs;", flush=True)
    for line in sys.stdin:
        command, *rest = line.split()
        if command == "report":
            print("measured:", *[micros.popleft() for _ in range(len(micros))], flush=True)
            continue
        job, millis = map(int, rest)
        with connection.transaction():
            kind.schedule(connection, {"job": job, "millis": millis}, id=job)
            since[job] = time.perf_counter()
        if millis > 0:
            kind.wait(connection, job, 60)
            measure(job, time.perf_counter())
