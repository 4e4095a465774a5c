"""Runs parts of the test suite in one queue. A test is retried at most once, and only if failures.py allows it.

usage: runner.py [--check] PART…     the parts of tests/all, without unit and fuzz; --check only validates their names
"""
import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import interpreter
import layers
import results
from program import REDISCTL
from results import Result
from scheduler import Job, Outcome, Queue

SKIPPED = 125  # the exit code if no test could run on this machine
# A shorter job is not worth a line in tiers/durations.txt.
LONG_JOB_SECONDS = 10
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# The delays leave time for a command before a failed worker is NotReady, and for another before its pods are Terminating.
THREE_WORKERS = ("--workers", "3", "--not-ready-after", "20", "--evict-after", "30")


def report(outcome: Outcome, progress: str) -> None:
    failed = any(result.status == "failed" for result in outcome.results)
    skipped = all(result.status == "skipped" for result in outcome.results)
    verdict = "FAILED" if failed else "skip" if skipped else "ok"
    print(f"{progress} {verdict:6} {outcome.seconds:4.0f} s  {outcome.job.name}", file=sys.stderr, flush=True)
    if failed:
        print(outcome.output, file=sys.stderr, flush=True)
    # The job of a cluster module has the module's name even if it runs only some of its tests.
    is_partial = outcome.job.name.startswith("cluster/") and any("." in test for test in outcome.job.tests)
    if outcome.seconds >= LONG_JOB_SECONDS and not is_partial and (folder := results.directory()):
        with (folder / "durations.txt").open("a") as durations:
            durations.write(f"{outcome.seconds:.0f} {outcome.job.name}\n")


def qualified(job: Job, result: Result) -> Result:
    """With its layer in front, as tests/all accepts the name."""
    layer = job.name.partition("/")[0]
    return replace(result, name=f"{layer}/{result.name}") if job.tests else result


def results_with_retry(queue: Queue, jobs: list[Job]) -> list[Result]:
    """Waits for jobs that are in the queue."""
    outcomes = queue.wait_for(jobs)
    first = {result.name: result for outcome in outcomes for result in (qualified(outcome.job, each) for each in outcome.results)}
    # A retry runs alone and in a new process, which gives it new servers.
    retries = [replace(outcome.job, tests=names, alone=True, retry=True)
               for outcome in outcomes if (names := [each.name for each in outcome.results if each.retryable])]
    final = dict(first)
    for outcome in queue.run(retries):
        for result in (qualified(outcome.job, each) for each in outcome.results):
            before = first.get(result.name)
            if before and not before.retryable:
                continue
            # A test that is skipped in its retry has still failed.
            final[result.name] = replace(before if before and result.status == "skipped" else result, first_failure=before.reason if before else "")
    return list(final.values())


@contextlib.contextmanager
def cluster_for(jobs: list[Job]) -> Iterator[Result | None]:
    """Starts the tests' Kubernetes, unless another cluster was given. Yields why the jobs cannot run, or None."""
    if not jobs:
        yield None
        return
    flags = THREE_WORKERS if jobs[0].three_workers else ()
    if layers.GIVEN_CLUSTER and flags:
        yield Result("", "skipped", "only the workers of the tests' own cluster may be drained or broken")
        return
    if layers.GIVEN_CLUSTER:
        yield None if shutil.which("kubectl") else Result("", "skipped", "REDISCTL_TEST_KUBECONFIG is set, but kubectl is not installed")
        return
    # The cluster's network has no route to a package mirror.
    if any(job.name in ("cluster/test_recipes", "cluster/test_fleet_release", "cluster/measure_fleet") for job in jobs):
        subprocess.call([sys.executable, "-c", "from testbed import helm; helm.program(3)"], cwd=layers.TESTS / "cluster")
    if os.environ.get("REDISCTL_TEST_CHARTS"):
        fetch = "from testbed import argo_cd, helm; helm.program(3); helm.program(4); argo_cd.program()"
        subprocess.call([sys.executable, "-c", fetch], cwd=layers.TESTS / "cluster")
    if any(job.name == "cluster/test_toolkit" for job in jobs):
        subprocess.call([sys.executable, "-c", "import object_store; object_store.program('weed')"], cwd=layers.SUPPORT)
    cluster = layers.TESTS / "cluster" / "cluster"
    started = subprocess.run([cluster, "up", *flags], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    if started.returncode != 0:
        yield Result("", "skipped" if started.returncode == SKIPPED else "failed", results.shortened(started.stdout))
        return
    try:
        yield None
    finally:
        if os.environ.get("REDISCTL_TEST_KEEP") != "1":
            subprocess.call([cluster, "down"])


def exit_once(received: int, _frame: object) -> None:
    """Raises an exception, so that the queue stops its workers and the cluster. Later signals, as from the exit trap of tests/all, are ignored."""
    for number in STOP_SIGNALS:
        signal.signal(number, lambda *_: None)
    # A shell script stops at Ctrl-C only if its child dies of the signal, as Python does after a KeyboardInterrupt.
    raise KeyboardInterrupt if received == signal.SIGINT else SystemExit(128 + received)


def run_jobs(jobs: list[Job]) -> list[Result]:
    """One cluster runs at a time, and the jobs that need none run beside it."""
    for number in STOP_SIGNALS:
        signal.signal(number, exit_once)
    in_cluster = [job for job in jobs if job.name.startswith("cluster/")]
    others = [job for job in jobs if job not in in_cluster]
    numbers = itertools.count(1)

    def on_end(outcome: Outcome) -> None:
        report(outcome, "[retry]" if outcome.job.retry else f"[{next(numbers)}/{len(jobs)}]")

    with Queue(on_end, live_output=len(jobs) == 1) as queue:
        queue.add(others)
        found = run_in_cluster(queue, [job for job in in_cluster if job.three_workers])
        # Last, because some of them wait until all other jobs have ended.
        found += run_in_cluster(queue, [job for job in in_cluster if not job.three_workers])
        return found + results_with_retry(queue, others)


def run_in_cluster(queue: Queue, jobs: list[Job]) -> list[Result]:
    with cluster_for(jobs) as obstacle:
        if obstacle:
            return [replace(obstacle, name=job.name) for job in jobs]
        queue.add(jobs)
        return results_with_retry(queue, jobs)


def summarize(found: list[Result]) -> int:
    print(results.summary(found), file=sys.stderr, flush=True)
    statuses = {result.status for result in found}
    return 1 if "failed" in statuses else SKIPPED if statuses <= {"skipped"} else 0


def share_bytecode() -> None:
    """Each job is a new interpreter. They compile a module once, and outside the source tree."""
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    os.environ.setdefault("PYTHONPYCACHEPREFIX", str(layers.TESTS.parent / "build" / "pycache"))


def run_layer(usage: str, layer: Path) -> int:
    """The main function of a layer's `run` script."""
    names = sys.argv[1:]
    if names[:1] in (["-h"], ["--help"]):
        print(usage)
        return 0
    if not REDISCTL.exists():
        print(f"run: {REDISCTL} does not exist. Build it with tests/demo, or name another program in REDISCTL.", file=sys.stderr)
        return 1
    interpreter.enter()
    os.environ["REDISCTL"] = str(REDISCTL)  # absolute, because a worker runs in its layer's folder
    share_bytecode()
    try:
        jobs = layers.jobs_of([f"{layer.name}/{name}" for name in names] or [layer.name])
    except layers.UnknownPart as part:
        print(f"run: there is no test module for '{part}'; the modules are {layer}/test_*.py", file=sys.stderr)
        return 2
    return summarize(run_jobs(jobs))


def main(arguments: list[str]) -> int:
    """Stores the results for tests/count, which judges them."""
    parts = [word for word in arguments if word != "--check"]
    try:
        for part in parts:
            layers.expand(part)
    except layers.UnknownPart as part:
        print(f"tests/all: there is no part '{part}'; tests/all --help lists them", file=sys.stderr)
        return 2
    if "--check" in arguments:
        return 0
    interpreter.enter()
    share_bytecode()
    if "sample" in parts:
        print(f"left out of the sample with REDISCTL_SAMPLE_SEED={layers.sample_seed()}; tests/all full runs them:", *layers.left_out_of_sample(),
              sep="\n  ", file=sys.stderr, flush=True)
    file = results.directory() / results.QUEUE_FILE
    # .ci/run calls this several times, and its lists overlap.
    done = {result.name for result in results.read(file)}
    jobs = []
    for job in layers.jobs_of(parts):
        remaining = [test for test in job.tests if qualified(job, Result(test, "passed")).name not in done]
        if remaining or not job.tests:
            jobs.append(replace(job, tests=remaining))
    results.append(file, *run_jobs(jobs))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
