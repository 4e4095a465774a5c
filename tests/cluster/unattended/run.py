"""Applies each event to all systems at once, and repairs no guarded one."""
import hashlib
import subprocess
import time
import traceback
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import speed
from failures import setting_up
from resp import ReplyError
from testbed.places import ROOT
from world import placed, real_charts, workers
from world.guards import Guards
from world.kubectl import eventually, kubectl
from world.program import REDISCTL, redisctl
from world.releases import Release
from world.writers import Writers

from . import deployments, report
from .deployments import FAILOVER_AFTER_SECONDS
from .schedule import Event
from .system import System

FAILOVER_GOAL_SECONDS = FAILOVER_AFTER_SECONDS + 15


def in_parallel(action: Callable, items: list) -> list:
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(action, items))


def harden(redis: Release) -> None:
    redis.harden("--self-fence")
    redis.wait_until_master(redis.names[0])


class UnattendedRun(unittest.TestCase):
    def setUp(self) -> None:
        releases = self.enterContext(placed.install(*deployments.KINDS, make=deployments.make))
        guarded = [redis for redis in releases if not redis.kind.has_sentinels]
        in_parallel(harden, guarded)
        guards = {redis: self.enterContext(Guards(redis, 2, FAILOVER_AFTER_SECONDS)) for redis in guarded}
        self.systems = [System(self.enterContext(Writers(redis)), guards.get(redis)) for redis in releases]
        with setting_up():
            in_parallel(System.settle, self.systems)

    def check(self, name: str, events: list[Event]) -> None:
        """Sentinel's lost writes are reported, but fail nothing."""
        program = hashlib.sha256(REDISCTL.read_bytes()).hexdigest()[:8]
        source = "charts" if real_charts.FOLDER else "fixtures"
        self.directory = ROOT / "build" / "unattended" / f"{name}-{source}-{program}"
        self.directory.mkdir(parents=True, exist_ok=True)
        self.addCleanup(lambda: print(report.table(self.directory), f"logs: {self.directory}", sep="\n", flush=True))
        problems = []
        for event in events:
            have_recovered = self.run_event(event)
            for system in self.systems:
                if system.guards or not have_recovered:
                    problems += [f"event {event.number}, {event.name}, {system.name}: {problem}" for problem in system.outcome.problems]
            if not have_recovered:
                break
        self.assertFalse(problems, "\n".join(problems))

    def note(self, text: object) -> None:
        with self.log.open("a") as log:
            print(time.strftime("%T", time.gmtime()), text, file=log)

    def note_logs(self) -> None:
        for system in self.systems:
            self.note(f"{system.name}:\n{system.logs()}")

    def on_each(self, action: Callable[[System], object]) -> bool:
        """Returns whether it succeeded on all. A failure becomes a problem of that system."""
        def attempt(system: System) -> bool:
            try:
                action(system)
            except (AssertionError, OSError, ReplyError) as failure:
                system.outcome.problems.append(str(failure).partition("\n")[0])
                self.note(f"{system.name}: {traceback.format_exc()}\n{redisctl('status', '-n', system.redis.namespace)}")
                self.note(f"the clients' last attempts: {[system.writers.attempts(worker)[-1:] for worker in workers.NAMES]}")
                return False
            return True

        return all(in_parallel(attempt, self.systems))

    def choose_worker(self, event: Event) -> str:
        """The masters share a worker, so that its fault means the same for each system."""
        homes = [system.redis.worker_of(system.master) for system in self.systems]
        home = max(homes, key=homes.count)
        if event.target:
            in_parallel(lambda system: system.move_master_to(home), self.systems)
        others = [name for name in workers.NAMES if name != home]
        return others[event.number % 2] if event.target == "replica" else home

    def run_event(self, event: Event) -> bool:
        """Returns whether all systems have recovered."""
        self.log = self.directory / f"{event.number:03}.log"
        self.log.write_text("")
        try:
            worker = self.choose_worker(event)
            self.note_logs()
            in_parallel(lambda system: system.begin(worker), self.systems)
            self.note(f"{event} on {worker}")
            self.apply(event, worker)
            self.note("the event is over")
            have_recovered = self.on_each(System.recover)
            self.on_each(lambda system: system.account(event, worker))
            for system in self.systems:
                self.note(f"the clients of {system.name}:\n{system.timeline}")
        finally:
            self.note_logs()
        report.save(self.directory, event, {system.name: system.outcome for system in self.systems})
        for system in self.systems:
            if system.guards and event.loses_master:
                speed.at_most(system.outcome.downtime, FAILOVER_GOAL_SECONDS, f"{event.name}, {system.name}")
        return have_recovered

    def apply(self, event: Event, worker: str) -> None:
        match event.kind:
            case "delete-pod":
                self.on_each(lambda system: system.redis.delete(system.target))
            case "crash":
                self.on_each(System.crash)
            case "drain":
                try:
                    workers.drain(worker)
                finally:
                    kubectl("uncordon", worker)
            case "upgrade":
                self.on_each(lambda system: system.redis.deploy(marker=f"event-{event.number}"))
            case "sync":
                self.on_each(lambda system: system.redis.deploy())
            case "rotate-password":
                self.on_each(System.rotate_password)
            case "restart-api":
                subprocess.run([*workers.CLUSTER, "restart-api"], check=True)
            case "kill-guard":
                self.on_each(System.kill_guard)
            case _:
                self.break_worker(event, worker)

    def break_worker(self, event: Event, worker: str) -> None:
        others = [name for name in workers.NAMES if name != worker]

        def wait_until_writable(system: System) -> None:
            system.writers.wait_until_writing(*others)
            eventually("a new client writes while the worker is away", system.writers.new_client_can_write)

        with workers.fault(event.kind, worker):
            self.on_each(System.record_replicated)
            time.sleep(event.seconds)
            if event.seconds > FAILOVER_GOAL_SECONDS:
                self.on_each(wait_until_writable)
        if event.kind == "power-off":
            for system in self.systems:
                system.writers.start(worker)
