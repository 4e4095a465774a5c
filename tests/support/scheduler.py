"""One queue of processes: the longest first, and as many at once as the processors can carry."""
import contextlib
import math
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import results
from results import Result

CORES = len(os.sched_getaffinity(0))
# Most tests wait for servers. Between these two counts, another job starts only while the processors have time to spare.
MIN_JOBS = 2 * CORES
MAX_JOBS = 8 * CORES
TARGET_UTILIZATION = 0.7
TICK_SECONDS = 0.05
SECONDS_TO_STOP = 30


@dataclass(frozen=True)
class Pool:
    """Jobs that share something, such as a cluster. They are the longest chain of a run, so they start whenever their pool has room."""

    name: str
    size: int


@dataclass(eq=False)
class Job:
    """One process. With `tests`, the command is a worker.py that reports each of them; without, its exit code is the one result."""

    name: str
    command: list[str]
    tests: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    directory: Path | None = None
    expected_seconds: float = 0
    limit_seconds: float = math.inf
    pool: Pool | None = None
    alone: bool = False  # only background jobs run beside it
    retry: bool = False  # it goes to the front of the queue
    background: bool = False  # it only needs processor time, and takes what the other jobs leave
    three_workers: bool = False  # it needs the cluster whose workers can fail


@dataclass
class Outcome:
    job: Job
    results: list[Result]
    seconds: float
    output: str


class Utilization:
    """The busy share of the processors over about the last second. Processes with a positive nice value give way, and do not count."""

    SMOOTHING_SECONDS = 1.0

    def __init__(self) -> None:
        self.value = 0.0
        self.sampled, self.busy, self.total = time.monotonic(), *self.ticks()

    @staticmethod
    def ticks() -> tuple[int, int]:
        ours = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        busy = total = 0
        for name, *values in map(str.split, Path("/proc/stat").read_text().splitlines()):
            if name in ours:
                user, nice, system, idle, iowait, irq, softirq, steal = map(int, values[:8])
                working = user + system + irq + softirq + steal
                busy += working
                total += working + nice + idle + iowait
        return busy, total

    def read(self) -> float:
        now, (busy, total) = time.monotonic(), self.ticks()
        if total > self.total:
            weight = min(1.0, (now - self.sampled) / self.SMOOTHING_SECONDS)
            self.value += weight * ((busy - self.busy) / (total - self.total) - self.value)
            self.sampled, self.busy, self.total = now, busy, total
        return self.value


def lower_priority() -> None:
    os.nice(19)
    # With autogroups, a process's nice value counts only within its session (sched(7)).
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text("19")


class Worker:
    """Runs a job in its own session, which gives each job an equal share of busy processors."""

    def __init__(self, job: Job, scratch: Path, live_output: bool):
        self.job, self.started = job, time.monotonic()
        self.deadline = self.started + job.limit_seconds
        folder = Path(tempfile.mkdtemp(dir=scratch))
        self.results_file, self.log_file = folder / "results", folder / "log"
        arguments = [str(self.results_file), *job.tests] if job.tests else []
        with self.log_file.open("w") as log:
            self.process = subprocess.Popen([*job.command, *arguments], env=os.environ | job.environment, cwd=job.directory,
                                            stdin=subprocess.DEVNULL, stdout=sys.stderr if live_output else log, stderr=subprocess.STDOUT,
                                            start_new_session=True, preexec_fn=lower_priority if job.background else None)

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.started

    def is_over(self) -> bool:
        return self.process.poll() is not None or time.monotonic() > self.deadline

    def finish(self) -> Outcome:
        """Stops the process if it still runs."""
        seconds = self.seconds
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGTERM)
        try:
            self.process.wait(SECONDS_TO_STOP)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        output = self.log_file.read_text(errors="replace")
        return Outcome(self.job, self.results(seconds, output), seconds, output)

    def results(self, seconds: float, output: str) -> list[Result]:
        name, code = self.job.name, self.process.returncode
        found = results.read(self.results_file)
        if self.started + seconds > self.deadline:
            return [*found, Result(f"process of {name}", "failed", f"stopped at its time limit of {self.job.limit_seconds} s")]
        if not self.job.tests:
            return [Result(name, "failed", results.shortened(output)) if code else Result(name, "passed")]
        if code != int(any(result.status == "failed" for result in found)):
            return [*found, Result(f"process of {name}", "failed", f"the test process exited with {code}")]
        return found or [Result(name, "failed", "no test has this name")]


def next_job(waiting: list[Job], running: list[Job], time_to_spare: bool) -> Job | None:
    """The first of the waiting jobs that may start now."""
    if any(job.alone for job in running):
        waiting = [job for job in waiting if job.background]
    in_foreground = sum(not job.background for job in running)
    has_room = in_foreground < MIN_JOBS or (time_to_spare and len(running) < MAX_JOBS)
    for job in waiting:
        if job.alone:
            # The jobs behind it wait too, or the machine would never become idle.
            return job if in_foreground == 0 else None
        if job.pool:
            may_start = sum(other.pool == job.pool for other in running) < job.pool.size
        else:
            may_start = has_room
        if may_start:
            return job
    return None


def settling_seconds(job: Job) -> float:
    """How long until the job's load shows. A long test first waits for its servers, and a mistake about it lasts."""
    return min(1.0, 0.1 + job.expected_seconds / 30)


def postpone_background_limits(running: list[Worker]) -> None:
    """A background job may get no processor time while others run, so its time limit starts after them."""
    if all(worker.job.background for worker in running):
        return
    for worker in running:
        if worker.job.background:
            worker.deadline = time.monotonic() + worker.job.limit_seconds


class Queue:
    """Jobs start and end while a caller waits for some of them. The others stay in the queue, so that no stage of a run holds up the next."""

    def __init__(self, on_end: Callable[[Outcome], None] = lambda _: None, live_output: bool = False):
        """With `live_output`, the jobs' output is shown as it comes instead of being collected."""
        self.on_end, self.live_output = on_end, live_output
        self.waiting: list[Job] = []
        self.running: list[Worker] = []
        self.ended: dict[Job, Outcome] = {}
        self.utilization, self.settled = Utilization(), 0.0
        self.scratch = tempfile.TemporaryDirectory(prefix="redisctl-tests.")

    def __enter__(self) -> "Queue":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        self.scratch.cleanup()

    def add(self, jobs: list[Job]) -> None:
        self.waiting = sorted([*self.waiting, *jobs], key=lambda job: (not job.retry, job.alone, -job.expected_seconds))

    def wait_for(self, jobs: list[Job]) -> list[Outcome]:
        """Their outcomes, in the order in which they ended. An interruption stops all jobs, before the caller removes their cluster."""
        awaited = set(jobs)
        try:
            while not awaited <= self.ended.keys():
                self.tick()
        except BaseException:
            self.stop()
            raise
        return [outcome for job, outcome in self.ended.items() if job in awaited]

    def run(self, jobs: list[Job]) -> list[Outcome]:
        self.add(jobs)
        return self.wait_for(jobs)

    def stop(self) -> None:
        while self.running:
            self.running.pop().finish()

    def tick(self) -> None:
        time_to_spare = self.utilization.read() < TARGET_UTILIZATION and time.monotonic() >= self.settled
        if job := next_job(self.waiting, [worker.job for worker in self.running], time_to_spare):
            self.waiting.remove(job)
            self.running.append(Worker(job, Path(self.scratch.name), self.live_output))
            self.settled = time.monotonic() + settling_seconds(job)
        time.sleep(TICK_SECONDS)
        postpone_background_limits(self.running)
        for worker in [each for each in self.running if each.is_over()]:
            self.running.remove(worker)
            self.ended[worker.job] = worker.finish()
            self.on_end(self.ended[worker.job])
