"""The event log of the Python applications. applications.py describes the format."""
import itertools
import os
import time
from collections.abc import Callable


def report(kind: str, workload: str, value: object) -> None:
    # One write per line, so that the lines of threads and processes do not interleave.
    os.write(1, f"{time.time() * 1000:.0f} {kind} {workload} {' '.join(str(value).split())}\n".encode())


def repeat(workload: str, pause: float, step: Callable[[int], object]) -> None:
    for number in itertools.count(1):
        try:
            if (value := step(number)) is not None:
                report("ok", workload, value)
        except Exception as error:
            report("error", workload, repr(error))
            time.sleep(0.05)
        time.sleep(pause)
