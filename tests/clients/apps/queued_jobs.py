"""Numbered jobs on RQ, Celery or a stream. usage: queued_jobs.py KIND work | queued_jobs.py KIND queue NUMBER…

A job creates the file `started`, waits for the file `go`, and appends its number to `done`.
"""
import os
import sys
import time
from pathlib import Path

import redis
import rq
from celery import Celery
from settings import URL

connection = redis.Redis.from_url(URL)
app = Celery("queued_jobs", broker=URL, broker_transport_options={"visibility_timeout": int(os.environ.get("VISIBILITY_TIMEOUT", "3600"))})


def job(number: int) -> None:
    Path("started").touch()
    while not Path("go").exists():
        time.sleep(0.01)
    with Path("done").open("a") as done:
        done.write(f"{number}\n")


task = app.task(name="job")(job)


def consume_stream() -> None:
    # "0" returns the entries that this consumer has not acknowledged.
    position = "0"
    while True:
        for _, entries in connection.xreadgroup("billing", "worker", {"orders": position}, count=5, block=0):
            for entry, fields in entries:
                job(int(fields[b"number"]))
                connection.xack("orders", "billing", entry)
        position = ">"


WORKERS = {
    "rq": lambda: rq.SimpleWorker(["default"], connection=connection).work(),
    "celery": lambda: app.worker_main(["worker", "--concurrency=1", "--without-mingle", "--without-gossip"]),
    "stream": consume_stream,
}
PRODUCERS = {
    "rq": lambda number: rq.Queue(connection=connection).enqueue("queued_jobs.job", number),
    "celery": task.delay,
    "stream": lambda number: connection.xadd("orders", {"number": number}),
}

if __name__ == "__main__":
    kind, action, *numbers = sys.argv[1:]
    if action == "work":
        WORKERS[kind]()
    for number in numbers:
        connection.incr("next-id")
        PRODUCERS[kind](int(number))
