"""Runs the Python tests of one layer in worker processes. A test is retried at most once, and only if failures.py allows it."""
import math
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from dataclasses import dataclass, field, replace
from pathlib import Path

import results
from program import REDISCTL
from results import Result
from worker import tests_of

SUPPORT = Path(__file__).resolve().parent
SKIPPED = 125  # the exit code that ctest counts as skipped
SECONDS_TO_STOP = 30


@dataclass
class Job:
    """Tests that share one worker process."""

    names: list[str]
    at_once: int = 1  # how many jobs may run while this one does, itself included
    environment: dict[str, str] = field(default_factory=dict)


class Worker:
    def __init__(self, job: Job, scratch: Path):
        self.job, self.started = job, time.monotonic()
        self.file = Path(tempfile.mkdtemp(dir=scratch)) / "results"
        # The output of concurrent jobs is printed when each ends, so that it does not interleave.
        self.log = tempfile.TemporaryFile("w+", errors="replace") if job.at_once > 1 else None
        self.process = subprocess.Popen([sys.executable, "-B", SUPPORT / "worker.py", self.file, *job.names], env=os.environ | job.environment,
                                        stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)

    def finish(self) -> list[Result]:
        """Stops the process if it still runs."""
        self.process.terminate()
        try:
            self.process.wait(SECONDS_TO_STOP)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        name = " ".join(self.job.names)
        if self.log:
            with self.log:
                self.log.seek(0)
                print(f"\n== {name}: {time.monotonic() - self.started:.0f} s\n{self.log.read()}", end="", file=sys.stderr, flush=True)
        found = results.read(self.file)
        expected = int(any(result.status == "failed" for result in found))
        if self.process.returncode != expected:
            return [*found, Result(f"process of {name}", "failed", f"the test process exited with {self.process.returncode}")]
        return found or [Result(name, "failed", "no test has this name")]


def run_once(jobs: list[Job], deadline: float) -> list[tuple[Job, list[Result]]]:
    waiting, running, finished = list(jobs), [], []
    with tempfile.TemporaryDirectory(prefix="redisctl-tests.") as scratch:
        try:
            while (waiting or running) and time.monotonic() < deadline:
                for job in list(waiting):
                    if len(running) < min(each.at_once for each in [job, *(worker.job for worker in running)]):
                        waiting.remove(job)
                        running.append(Worker(job, Path(scratch)))
                time.sleep(0.02)
                for worker in [each for each in running if each.process.poll() is not None]:
                    running.remove(worker)
                    finished.append((worker.job, worker.finish()))
        finally:
            finished += [(worker.job, worker.finish()) for worker in running]
    return finished + [(job, [Result(" ".join(job.names), "failed", "not run: the suite's time limit was reached")]) for job in waiting]


def run_with_retry(jobs: list[Job], deadline: float) -> list[Result]:
    finished = run_once(jobs, deadline)
    first = {result.name: result for _, found in finished for result in found}
    # A retry runs alone and in a new process, which gives it new servers.
    retries = [replace(job, names=names, at_once=1) for job, found in finished if (names := [each.name for each in found if each.retryable])]
    final = dict(first)
    for _, found in run_once(retries, deadline):
        for result in found:
            before = first.get(result.name)
            if before and not before.retryable:
                continue
            # A test that is skipped in its retry has still failed.
            final[result.name] = replace(before if before and result.status == "skipped" else result, first_failure=before.reason if before else "")
    return list(final.values())


def run_jobs(jobs: list[Job], seconds: float = math.inf) -> int:
    """Prints the summary. Returns 0, 1, or SKIPPED if no test could run on this machine."""
    # As an exception, the signal lets run_once stop its workers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # Taken from the environment, so that a test of the runner does not write to the report of its own run.
    suite = os.environ.pop("REDISCTL_TEST_SUITE", None)
    found = run_with_retry(jobs, time.monotonic() + seconds)
    if suite and (folder := results.directory()):
        results.append(results.file_of(folder, suite), *found)
    print(results.summary(found), file=sys.stderr, flush=True)
    statuses = {result.status for result in found}
    return 1 if "failed" in statuses else 0 if "passed" in statuses else SKIPPED


def jobs_of(name: str) -> list[Job]:
    """A module that sets AT_ONCE = N mostly waits: N of its tests run at a time, each in its own process."""
    try:
        tests = [test.id() for test in tests_of(unittest.defaultTestLoader.loadTestsFromName(name))]
    except Exception:  # the worker reports what is wrong with the module
        return [Job([name])]
    at_once = getattr(sys.modules.get(name.partition(".")[0]), "AT_ONCE", 1)
    return [Job([test], at_once) for test in tests] if at_once > 1 and len(tests) > 1 else [Job([name])]


def run_layer(usage: str, layer: Path, *imports: str) -> int:
    """The main function of a layer's `run` script. `imports` names the other layers whose modules its tests use."""
    names = sys.argv[1:] or sorted(path.stem for path in layer.glob("test_*.py"))
    if names[0] in ("-h", "--help"):
        print(usage)
        return 0
    if not REDISCTL.exists():
        print(f"run: {REDISCTL} does not exist. Build it with tests/demo, or name another program in REDISCTL.", file=sys.stderr)
        return 1
    paths = [str(path) for path in (layer, SUPPORT, *(SUPPORT.parent / name for name in imports))]
    sys.path[:0] = paths
    os.environ["PYTHONPATH"] = os.pathsep.join(paths)
    return run_jobs([job for name in names for job in jobs_of(name)])
