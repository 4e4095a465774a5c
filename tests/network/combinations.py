"""Derives the combinations from the plans that redisctl prints, so that a new step or command is covered without a change here."""
import itertools
import random
import re
import unittest
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from faults import FAULTS
from hosts import SENTINELS, SERVERS
from lab import Lab, Setup, with_host_names, outcome_of
from pods import API
from uplink import Request

SETUPS = {setup.name: setup for setup in (
    Setup("failover-command", ("--engine", "failover-command")),
    Setup("fenced", ("--engine", "fenced"), version="6.0"),
    Setup("sentinel-ahead", ("--engine", "sentinel-ahead"), sentinels=True),
    Setup("sentinel", ("--engine", "sentinel"), sentinels=True),
    Setup("sentinel-hold", ("--engine", "sentinel", "--hold"), sentinels=True, version="6.2"),
    Setup("sentinel-coordinated", ("--engine", "sentinel-coordinated"), sentinels=True, version="valkey-9"),
    Setup("failover-command+port-forward", ("--engine", "failover-command"), port_forward=True),
    Setup("sentinel-ahead+port-forward", ("--engine", "sentinel-ahead"), sentinels=True, port_forward=True))}

ANY_REQUEST = "first-request"
# A step without commands only reads. For a read it makes no difference whether it is lost, late or unanswered.
FAULTS_OF_WAITING = ("reply-lost", "operator-cut", "killed", "nodes-cut", "sentinel-cut")
# The route makes no difference to a cut between nodes.
FAULTS_OF_PORT_FORWARD = ("reply-lost", "request-delayed", "operator-cut", "killed")
COMMAND_LINE = re.compile(rf"\b({'|'.join((*SERVERS, *SENTINELS))})> (.+)")
KUBECTL_METHODS = {"patch": "PATCH", "label": "PATCH", "annotate": "PATCH", "delete": "DELETE"}


def signature(node: str, words: list[str]) -> str:
    """Names a command without the arguments that vary between runs, e.g. master:CONFIG-SET-min-replicas-to-write. All Sentinels count as one node."""
    if node == API:
        return f"{API}:{words[0]}"
    keywords = [words[0], *itertools.takewhile(re.compile("[A-Z]+").fullmatch, words[1:3])]
    if keywords == ["CONFIG", "SET"]:
        keywords += words[2:3]
    return f"{'sentinel' if node in SENTINELS else node}:{'-'.join(keywords)}"


def signatures_in(lines: list[str]) -> Iterator[str]:
    for line in map(with_host_names, lines):
        if command := COMMAND_LINE.search(line):
            words = [word.rstrip(",;:") for word in command[2].split()]
            # These travel in one packet with the commands between them.
            if words[0] not in ("MULTI", "EXEC"):
                yield signature(command[1], words)
        elif line.startswith("kubectl "):
            yield signature(API, [KUBECTL_METHODS[line.split()[1]]])


class Point(NamedTuple):
    """The moment of a fault: the first request with this signature after the step has begun."""

    step: str
    request: str

    def matches(self, lab: Lab, request: Request) -> bool:
        run = lab.runs[-1]
        if self.request == ANY_REQUEST:
            return run.has_reached(self.step)
        return self.is_command(run.current_step(), request)

    def is_command(self, step: str, request: Request) -> bool:
        return step == self.step and f"{signature(request.node, request.words)}-".startswith(f"{self.request}-")


def points_of(step: dict) -> list[Point]:
    """One for each distinct command. Of one that goes to several nodes, the old master's is taken: it holds the temporary settings."""
    requests: dict[str, str] = {}
    for request in signatures_in(step["action"]["commands"]):
        node, _, command = request.partition(":")
        if command not in requests or node == "master":
            requests[command] = request
    return [Point(with_host_names(step["id"]), request) for request in requests.values() or [ANY_REQUEST]]


def commit_step(plan: dict) -> dict:
    return next(step for step in plan["steps"] if step["pointOfNoReturn"])


class Combination(NamedTuple):
    setup: Setup
    point: Point
    fault: str

    def __str__(self) -> str:
        return "/".join((self.setup.name, *self.point, self.fault))

    @staticmethod
    def named(name: str) -> "Combination":
        parts = name.split("/")
        if len(parts) != 4 or parts[0] not in SETUPS or parts[3] not in FAULTS:
            raise ValueError(f"{name} is not SETUP/STEP/REQUEST/FAULT with a setup of {list(SETUPS)} and a fault of {list(FAULTS)}")
        return Combination(SETUPS[parts[0]], Point(*parts[1:3]), parts[3])

    def is_distinct(self) -> bool:
        """False if the fault cannot happen here, or another combination has the same effect."""
        return ((self.fault != "sentinel-cut" or self.setup.sentinels)
                and (self.point.request != ANY_REQUEST or self.fault in FAULTS_OF_WAITING)
                and (not self.setup.port_forward or self.fault in FAULTS_OF_PORT_FORWARD))


class Rehearsal(NamedTuple):
    """What a switch without a fault shows. A plan also lists commands that are sent only when something is amiss."""

    setup: Setup
    points: list[Point]
    reached: list[Point]
    commit: str

    def combinations(self, points: Iterable[Point]) -> list[Combination]:
        return list(filter(Combination.is_distinct, (Combination(self.setup, point, fault) for point in points for fault in FAULTS)))


def rehearse(setup: Setup) -> Rehearsal:
    try:
        with Lab(setup, f"the rehearsal of {setup.name}") as lab:
            plan = lab.plan()
            run = lab.start_switch("--yes", "--json")
            answer = run.finish()
            assert outcome_of(run.result) == "done", f"the switch failed without a fault\n{answer}"
    except unittest.SkipTest:
        # The tests of this stand-in are skipped for the same reason, and report it.
        stand_in = Point("every-step", ANY_REQUEST)
        return Rehearsal(setup, [stand_in], [stand_in], stand_in.step)
    points, reached = [], []
    for step in plan["steps"]:
        listed = points_of(step)
        # A step that sent none of its commands was a waiting step this time.
        sent = [point for point in listed if any(point.is_command(*each) for each in lab.requests)] or [listed[0]._replace(request=ANY_REQUEST)]
        points += dict.fromkeys(listed + sent)
        reached += sent
    return Rehearsal(setup, points, reached, with_host_names(commit_step(plan)["id"]))


def rehearse_all() -> list[Rehearsal]:
    with ThreadPoolExecutor(len(SETUPS)) as pool:
        return list(pool.map(rehearse, SETUPS.values()))


def all_combinations() -> list[Combination]:
    return [combination for rehearsal in rehearse_all() for combination in rehearsal.combinations(rehearsal.points)]


def sample(size: int, seed: int) -> list[Combination]:
    """Takes the setups in turn and prefers the faults taken least. The first of each setup is at its commit, where most can go wrong.

    Whether a switch sends some commands depends on a race with the Sentinels. Each combination therefore draws its own rank, which the others do not affect.
    """
    chosen: list[Combination] = []

    def rank(combination: Combination) -> tuple[int, float]:
        return sum(taken.fault == combination.fault for taken in chosen), random.Random(f"{seed}/{combination}").random()

    for turn, rehearsal in zip(range(size), itertools.cycle(rehearse_all())):
        points = [point for point in rehearsal.reached if turn >= len(SETUPS) or point.step == rehearsal.commit]
        candidates = [each for each in rehearsal.combinations(points) if each not in chosen]
        chosen.append(min(candidates, key=rank))
    return chosen
