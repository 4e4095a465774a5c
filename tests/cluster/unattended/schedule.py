"""The seeded sequence of events."""
import random
import re
from typing import NamedTuple

KINDS = ("delete-pod", "crash", "drain", "power-off", "partition", "stop-kubelet", "upgrade", "sync", "rotate-password", "restart-api", "kill-guard")
WITH_TARGET = KINDS[:6]
# The worker returns at about the time of a failover, when it is NotReady, or when its pods are Terminating.
FAULT_SECONDS = (12, 35, 65)
COUNT = 100


class Event(NamedTuple):
    number: int
    kind: str
    target: str  # "master", "replica", or empty
    seconds: int  # that a worker's fault lasts

    @property
    def name(self) -> str:
        return f"{self.kind} ({self.target})" if self.target else self.kind

    @property
    def cuts_off_worker(self) -> bool:
        return self.kind in ("power-off", "partition")

    @property
    def loses_master(self) -> bool:
        """Only then may writes be lost, and only unreplicated ones."""
        return self.target == "master" and (self.cuts_off_worker or self.kind == "crash")


def generate(seed: int) -> list[Event]:
    """Every kind occurs once before any occurs again, so that a part is representative."""
    generator = random.Random(seed)
    events = []
    while len(events) < COUNT:
        for kind in generator.sample(KINDS, len(KINDS)):
            target = generator.choices(("master", "replica"), (3, 1))[0] if kind in WITH_TARGET else ""
            events.append(Event(len(events) + 1, kind, target, generator.choice(FAULT_SECONDS)))
    return events[:COUNT]


def select(events: list[Event], ranges: str) -> list[Event]:
    """`ranges` is like "1-25" or "3,7-9"."""
    selected = []
    for part in ranges.split(","):
        found = re.fullmatch(r"(\d+)(?:-(\d+))?", part.strip())
        first, last = (int(found[1]), int(found[2] or found[1])) if found else (0, 0)
        if not 1 <= first <= last <= len(events):
            raise ValueError(f"'{part}' is not an event or a range of events within 1-{len(events)}")
        selected += events[first - 1:last]
    return selected
