"""Upper bounds on speed, which the tests record and tests/bench/durations evaluates.

The tests run many at once on a busy machine, so a duration there says little about the program and must not fail a test.
"""
import inspect
import json
import os
from pathlib import Path

REPORT_VARIABLE = "REDISCTL_BENCH_DURATIONS"


def at_most(seconds: float, limit: float, what: str) -> None:
    """Records that `what` took `seconds` and should take at most `limit` on an idle machine. Never fails the test.

    The record is one JSON line appended to the file that REDISCTL_BENCH_DURATIONS names; without that variable there is none.
    """
    report = os.environ.get(REPORT_VARIABLE)
    if not report:
        return
    caller = _calling_test()
    record = {"file": caller.filename, "function": caller.function, "what": what, "seconds": seconds, "limit": limit}
    with open(report, "a", encoding="utf-8") as file:
        file.write(json.dumps(record) + "\n")


def _calling_test() -> inspect.FrameInfo:
    """The test function on the stack, or the direct caller of at_most if there is none (in a fixture or a thread)."""
    callers = inspect.stack(context=0)[2:]
    for caller in callers:
        in_test_module = Path(caller.filename).name.startswith("test_")
        if in_test_module and caller.function.startswith("test"):
            return caller
    return callers[0]
