"""Drains workers with `kubectl drain`, under a writer on each."""
import re
import shlex
import signal

from . import placed, workers
from .kubectl import eventually, pods, ready
from .program import redisctl
from .writers import Writers

REPAIR = re.compile(r"redisctl ((?:heal|sentinel reset).*)")


class Drains:
    """A mixin for charts.Switching."""

    kind: placed.Kind
    drained = workers.NAMES

    def setUp(self) -> None:
        super().setUp()
        [self.redis] = self.enterContext(placed.install(self.kind))
        self.repairs: list[str] = []

    def test_with_evacuate(self) -> None:
        # A pod of a chart without Sentinels restarts as a master, so `evacuate` requires a guard.
        if not self.kind.has_sentinels:
            self.start_guard("--no-evacuate")
        self.drain_all(runs_evacuate=True)

    def test_with_only_the_guard(self) -> None:
        self.start_guard()
        self.drain_all(runs_evacuate=False)

    def start_guard(self, *flags: str) -> None:
        guard = self.enterContext(self.redis.begin("guard", *flags, XDG_STATE_HOME=self.state))
        guard.until_event("watch", "started")

        def stop() -> None:
            guard.send(signal.SIGTERM)
            print(*(line for line in guard.finish().out.splitlines() if '"failed"' in line), sep="\n")

        self.addCleanup(stop)

    def drain_all(self, runs_evacuate: bool) -> None:
        with Writers(self.redis) as writers:
            for worker in self.drained:
                master = self.drain(worker, runs_evacuate)
                writers.wait_until_writing()
        lost = writers.missing_on(master)
        gap = max(map(writers.longest_gap, workers.NAMES))
        print(f"{self.id()}: {len(lost)} of {len(writers.acknowledged())} writes lost; longest gap {gap:.1f} s; repairs: {self.repairs}", flush=True)
        self.assertEqual(lost, set())

    def drain(self, worker: str, runs_evacuate: bool) -> str:
        """Returns the master afterwards."""
        with workers.cordoned(worker):
            if runs_evacuate:
                eventually(f"draining {worker} is safe", lambda: self.evacuate(worker), 90, 3)
            workers.drain(worker)
            eventually("the pods are replaced", self.are_pods_replaced, 150, 1)
            self.assertEqual(list(self.redis.pods_on(worker)), [])
            return eventually("one master, and every link is up", self.redis.sole_master, 120, 1)

    def evacuate(self, worker: str) -> bool:
        answer = redisctl("evacuate", worker, "-n", self.redis.namespace, "--yes", timeout=150, XDG_STATE_HOME=self.state)
        if answer.code == 0:
            return True
        print(answer.err, flush=True)
        if repair := REPAIR.search(answer.err):
            self.repairs.append(repair[1])
            print(redisctl(*shlex.split(repair[1]), "--yes", timeout=150, XDG_STATE_HOME=self.state), flush=True)
        return False

    def are_pods_replaced(self) -> bool:
        running = {name: pod for name, pod in pods(self.redis.namespace).items() if pod["status"]["phase"] == "Running"}
        return len(running) == self.redis.system.pods and all(name in running and ready(running[name]) for name in self.redis.names)
