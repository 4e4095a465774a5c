"""One fault, shared by several systems, with the user's first command at a chosen moment."""
import contextlib
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import results
import speed
from testbed.places import ROOT
from world import placed, workers
from world.kubectl import eventually, terminating
from world.writers import Writers

from .incident import Incident


class Fault(NamedTuple):
    action: str
    worker: str  # n1 has the masters


FAULTS = {
    "power-off": Fault("power-off", "n1"),
    "partition": Fault("partition", "n1"),
    "cut-control": Fault("cut-control", "n1"),
    "stop-kubelet": Fault("stop-kubelet", "n1"),
    "replica-off": Fault("power-off", "n2"),
}
MOMENTS = ("early", "not-ready", "terminating")
TRANSCRIPTS = (results.directory() or ROOT / "build" / "results") / "outages"
COLUMNS = ("fault", "moment", "system", "hints", "hint to writes", "longest gap", "acknowledged", "saved", "unreplicated", "discarded", "lost", "result")


def in_parallel(incidents: list[Incident], stage: Callable[[Incident], None]) -> None:
    """A failure in one system does not end the trial of the others."""
    def run(incident: Incident) -> None:
        try:
            stage(incident)
        except AssertionError as error:
            incident.note(error)
            incident.fail(str(error).splitlines()[0])

    with ThreadPoolExecutor(len(incidents)) as pool:
        list(pool.map(run, incidents))


def during_fault(incident: Incident, fault: Fault, moment: str) -> None:
    redis = incident.redis
    incident.began = time.monotonic()
    incident.note(f"{fault.action} {fault.worker}")
    incident.survivors.remove(fault.worker)
    affected = redis.names[workers.NAMES.index(fault.worker)]
    if fault.action in ("power-off", "partition"):
        incident.reachable.remove(affected)
    if fault == FAULTS["power-off"]:
        incident.audit.record_power_loss(incident.writers.acknowledged())
    incident.audit.require_keys_of(incident.reachable)
    if moment != "early":
        workers.wait_until_not_ready(fault.worker)
    if moment == "terminating":
        eventually(f"{affected} is Terminating", lambda: terminating(redis.pods_on(fault.worker)[affected]), 120, 1)
    incident.restore_writes(None if moment == "early" else fault.worker)


def after_return(incident: Incident, fault: Fault) -> None:
    incident.note(f"{fault.worker} is back")
    if fault.action == "power-off":
        incident.writers.start(fault.worker)
    incident.repair()
    incident.count_writes()


def run_trial(name: str, moment: str, kinds: list[placed.Kind]) -> list[Incident]:
    fault = FAULTS[name]
    TRANSCRIPTS.mkdir(parents=True, exist_ok=True)
    with placed.install(*kinds) as installed, contextlib.ExitStack() as stack:
        incidents = [Incident(stack.enter_context(Writers(redis)), TRANSCRIPTS / f"{name}.{moment}.{redis.kind.name}.txt") for redis in installed]
        with workers.fault(*fault):
            in_parallel(incidents, lambda incident: during_fault(incident, fault, moment))
        in_parallel(incidents, lambda incident: after_return(incident, fault))
    return incidents


def cells_of(incident: Incident) -> list[object]:
    from_hint = "-" if incident.seconds_from_hint is None else f"{incident.seconds_from_hint:.1f} s"
    gap = max(map(incident.writers.longest_gap, incident.survivors))
    counts = vars(incident.counts).values() if incident.counts else "?????"
    return [incident.redis.kind.name, len(incident.pasted), from_hint, f"{gap:.1f} s", *counts, "; ".join(incident.problems) or "ok"]


def row_of(*cells: object) -> str:
    return f"| {' | '.join(map(str, cells))} |"


class Trials(unittest.TestCase):
    """Prints a table of its trials at the end."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.rows = [row_of(*COLUMNS), "|---" * len(COLUMNS) + "|"]

    @classmethod
    def tearDownClass(cls) -> None:
        print("", *cls.rows, f"transcripts: {TRANSCRIPTS}", sep="\n", flush=True)

    def check(self, fault: str, moment: str, kinds: list[placed.Kind]) -> None:
        incidents = run_trial(fault, moment, kinds)
        for incident in incidents:
            self.rows.append(row_of(fault, moment, *cells_of(incident)))
            incident.note(self.rows[-1])
            if fault == "power-off" and incident.seconds_from_hint is not None:
                speed.at_most(incident.seconds_from_hint, 20, f"writes after the first hint ({moment}, {incident.redis.kind.name})")
        failed = [incident for incident in incidents if incident.problems]
        for incident in failed:
            print(incident.transcript.read_text(), flush=True)
        self.assertFalse({incident.transcript.name: incident.problems for incident in failed})
