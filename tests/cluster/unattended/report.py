"""What each event cost each system. The parts of a run share a directory, and the table covers all of them."""
import itertools
import json
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

from .schedule import Event

# The clients write ten times a second.
SHORTEST_OUTAGE_SECONDS = 0.5
# The clients' timeout, which is the resolution of a comparison.
DOWNTIME_TOLERANCE_SECONDS = 2

# The table's rows in their order, with the kinds of event that each has.
ROWS = {
    "`helm upgrade` replaces the pods": ("upgrade",),
    "the password changes": ("rotate-password", "helm-password"),
    "the master's pod is deleted, or its worker drained": ("delete-pod", "drain"),
    "the master crashes": ("crash",),
    "the master's worker loses power": ("power-off",),
    "the master's worker is cut off": ("partition",),
    "the master's kubelet stops": ("stop-kubelet",),
    "all workers lose power": ("power-loss",),
    "`helm upgrade` without `harden.yaml`": ("forget-values",),
    "an unchanged deployment, or a restart of the API server or the guard": ("sync", "restart-api", "kill-guard"),
}
REPLICA_ROW = "one of these faults hits a replica"
SECOND_FAULT_ROW = "a second fault follows after 12 s"


@dataclass
class Outcome:
    downtime: float = 0
    acknowledged: int = 0
    lost: int = 0
    problems: list[str] = field(default_factory=list)
    guard_memory_kb: int = 0
    lost_beyond_tail: int = 0  # not counting a failed master's last writes
    was_down_longer: bool = False  # than its stock twin

    def compare_with_twin(self, twin: "Outcome") -> None:
        self.was_down_longer = self.downtime > twin.downtime + DOWNTIME_TOLERANCE_SECONDS
        if self.lost_beyond_tail > twin.lost:
            self.problems.append(f"lost {self.lost_beyond_tail} writes, and the stock chart {twin.lost}")


def downtime_of(times: list[float], start: float, end: float) -> float:
    """The sum of one client's outages, from the times of its acknowledged writes."""
    points = [start, *sorted(time for time in times if start < time < end), end]
    gaps = (later - earlier for earlier, later in itertools.pairwise(points))
    return sum(gap for gap in gaps if gap >= SHORTEST_OUTAGE_SECONDS)


def row_of(event: Event) -> str:
    if event.second_fault:
        return SECOND_FAULT_ROW
    if event.target == "replica":
        return REPLICA_ROW
    return next(row for row, kinds in ROWS.items() if event.kind in kinds)


def save(directory: Path, event: Event, outcomes: dict[str, Outcome]) -> None:
    record = {"event": event.name, "row": row_of(event), "conditions": event.conditions._asdict(),
              "outcomes": {system: asdict(outcome) for system, outcome in outcomes.items()}}
    (directory / f"{event.number:03}.json").write_text(json.dumps(record))


def cell_of(outcomes: list[Outcome]) -> str:
    downtimes = [outcome.downtime for outcome in outcomes]
    return f"{statistics.median(downtimes):.1f} s, {max(downtimes):.1f} s, {sum(outcome.lost for outcome in outcomes)}"


def table(directory: Path) -> str:
    records = [json.loads(file.read_text()) for file in sorted(directory.glob("*.json"))]
    if not records:
        return "no event has finished"
    systems = list(records[0]["outcomes"])

    def columns(chosen: list[dict]) -> list[list[Outcome]]:
        return [[Outcome(**record["outcomes"][system]) for record in chosen] for system in systems]

    rows = [["event", "count", *systems], ["---"] * (2 + len(systems))]
    for name in (*ROWS, REPLICA_ROW, SECOND_FAULT_ROW):
        if chosen := [record for record in records if record["row"] == name]:
            rows.append([name, len(chosen), *map(cell_of, columns(chosen))])
    totals = {"seconds of downtime": lambda one: one.downtime, "acknowledged writes": lambda one: one.acknowledged,
              "lost writes": lambda one: one.lost, "events that broke a rule": lambda one: bool(one.problems),
              "outages over 2 s longer than the stock twin's": lambda one: one.was_down_longer}
    for name, value_of in totals.items():
        rows.append([f"**{name}**", len(records), *(round(sum(map(value_of, column))) for column in columns(records))])
    lines = [f"| {' | '.join(map(str, row))} |" for row in rows]
    return "\n".join(["Median downtime, longest downtime, lost writes:", *lines])
