"""Applies each event to all systems at once, and repairs no guarded one."""
import contextlib
import hashlib
import itertools
import subprocess
import time
import traceback
import unittest
from collections.abc import Callable, Iterator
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
from .promises import FAILOVER_GOAL_SECONDS
from .report import DOWNTIME_TOLERANCE_SECONDS
from .schedule import Conditions, Event
from .system import System

SECOND_FAULT_SECONDS = 12
NOT_READY_SECONDS = 20  # as tests/support/runner.py starts the cluster


def in_parallel(action: Callable, items: list) -> list:
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(action, items))


def harden(redis: Release) -> None:
    deployments.harden(redis)
    redis.wait_until_master(redis.names[0])


class UnattendedRun(unittest.TestCase):
    guarded_kinds = (placed.SB, placed.BITNAMI)
    other_kinds = (deployments.SENTINEL,)

    @contextlib.contextmanager
    def installed(self, conditions: Conditions) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            kinds = [*deployments.kinds_for(conditions, self.guarded_kinds), *self.other_kinds]
            releases = stack.enter_context(placed.install(*kinds, make=lambda kind: deployments.make(kind, conditions)))
            guarded = [redis for redis in releases if deployments.is_guarded(redis.kind)]
            in_parallel(harden, guarded)
            guards = {redis: stack.enter_context(Guards(redis, 2, FAILOVER_AFTER_SECONDS)) for redis in guarded}
            self.systems = [System(stack.enter_context(Writers(redis)), guards.get(redis)) for redis in releases]
            self.twins = {system: following for system, following in itertools.pairwise(self.systems) if system.guards}
            with setting_up():
                in_parallel(System.settle, self.systems)
                in_parallel(System.apply_conditions, self.systems)
            yield

    def check(self, name: str, events: list[Event]) -> None:
        """The lost writes of Sentinel and of the stock charts are reported, but fail nothing."""
        program = hashlib.sha256(REDISCTL.read_bytes()).hexdigest()[:8]
        source = "charts" if real_charts.FOLDER else "fixtures"
        self.directory = ROOT / "build" / "unattended" / f"{name}-{source}-{program}"
        self.directory.mkdir(parents=True, exist_ok=True)
        self.addCleanup(lambda: print(report.table(self.directory), f"logs: {self.directory}", sep="\n", flush=True))
        problems = []
        for conditions, alike in itertools.groupby(events, lambda event: event.conditions):
            with self.installed(conditions):
                problems += self.problems_of(list(alike))
        self.assertFalse(problems, "\n".join(problems))

    def problems_of(self, events: list[Event]) -> list[str]:
        problems = []
        for event in events:
            have_recovered = self.run_event(event)
            for system in self.systems:
                if system.guards or not have_recovered:
                    problems += [f"event {event.number}, {event.name}, {system.name}: {problem}" for problem in system.outcome.problems]
            if not have_recovered:
                break
        return problems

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
        if event.hits_worker:
            in_parallel(lambda system: system.move_master_to("n1"), self.systems)
            in_parallel(System.wait_until_guard_is_apart, list(self.twins))
        return "n2" if event.target == "replica" else "n1"

    def run_event(self, event: Event) -> bool:
        """Returns whether all systems have recovered."""
        self.log = self.directory / f"{event.number:03}.log"
        self.log.write_text("")
        try:
            in_parallel(System.limit_load_time, self.systems)
            worker = self.choose_worker(event)
            self.note_logs()
            in_parallel(lambda system: system.begin(event, worker), self.systems)
            self.note(f"{event} on {worker}")
            self.apply(event, worker)
            self.note("the event is over")
            have_recovered = self.on_each(System.recover)
            self.on_each(lambda system: system.account(event, worker))
            for system in self.systems:
                self.note(f"the clients of {system.name}:\n{system.timeline}")
        finally:
            self.note_logs()
        for system, twin in self.twins.items():
            system.outcome.compare_with_twin(twin.outcome)
            what = f"{event.name}, {system.name}"
            if event.kind == "crash" and event.conditions.has_aof and system.restarts_at_once and not event.second_fault:
                speed.at_most(system.outcome.downtime, twin.outcome.downtime + DOWNTIME_TOLERANCE_SECONDS, f"{what}, beside its twin")
            if event.loses_master and event.cuts_off_worker and event.has_replaceable_master:
                speed.at_most(system.outcome.downtime, FAILOVER_GOAL_SECONDS, what)
        report.save(self.directory, event, {system.name: system.outcome for system in self.systems})
        return have_recovered

    def apply(self, event: Event, worker: str) -> None:
        match event.kind:
            case "delete-pod":
                self.on_each(lambda system: system.redis.delete(system.target))
                self.add_second_fault(event)
            case "crash":
                with self.under(event.circumstance):
                    self.on_each(System.crash)
                self.add_second_fault(event)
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
            case "helm-password":
                self.on_each(lambda system: system.change_password_in_values(f"event-{event.number}"))
            case "forget-values":
                self.on_each(lambda system: system.forget_values(f"event-{event.number}"))
            case "restart-api":
                workers.restart_api_server()
                # The outage can exceed the workers' grace period, so Kubernetes may mark them NotReady afterwards.
                time.sleep(NOT_READY_SECONDS)
                in_parallel(workers.wait_until_schedulable, list(workers.NAMES))
            case "kill-guard":
                self.on_each(System.kill_guard)
            case "power-loss":
                self.cut_all_power(event)
            case _:
                self.break_worker(event, worker)

    @contextlib.contextmanager
    def under(self, circumstance: str) -> Iterator[None]:
        """The circumstance outlasts the fault that the block begins."""
        with contextlib.ExitStack() as stack:
            if circumstance == "lagging-replicas":
                stack.callback(in_parallel, System.end_lag, self.systems)
                stack.callback(time.sleep, 3)
                in_parallel(System.build_up_lag, self.systems)
            if circumstance == "api-outage":
                stack.callback(stack.enter_context(ThreadPoolExecutor(1)).submit(workers.restart_api_server).result)
                time.sleep(3)
            yield

    def cut_all_power(self, event: Event) -> None:
        in_parallel(lambda worker: subprocess.run([*workers.CLUSTER, "power-off", worker], check=True), list(workers.NAMES))
        time.sleep(event.seconds)
        in_parallel(workers.recover, list(workers.NAMES))
        for system, worker in itertools.product(self.systems, workers.NAMES):
            system.writers.start(worker)

    def add_second_fault(self, event: Event) -> None:
        if event.second_fault:
            time.sleep(SECOND_FAULT_SECONDS)
            self.on_each(System.delete_others if event.second_fault == "delete-others" else System.crash_another)

    def break_worker(self, event: Event, worker: str) -> None:
        others = [name for name in workers.NAMES if name != worker]

        def wait_until_writable(system: System) -> None:
            can_fail_over = event.has_replaceable_master if system.guards else not system.is_stock
            if event.second_fault or (event.target == "master" and not can_fail_over):
                return
            system.writers.wait_until_writing(*others)
            eventually("a new client writes while the worker is away", system.writers.new_client_can_write)

        with contextlib.ExitStack() as stack:
            with self.under(event.circumstance):
                stack.enter_context(workers.fault(event.kind, worker))
                self.on_each(System.record_replicated)
            self.add_second_fault(event)
            time.sleep(event.seconds)
            if event.seconds > FAILOVER_GOAL_SECONDS:
                self.on_each(wait_until_writable)
        if event.kind == "power-off":
            for system in self.systems:
                system.writers.start(worker)
