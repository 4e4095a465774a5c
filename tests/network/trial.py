"""Runs a combination as a test. The test's name is the combination's, so a worker process needs no plan to find it."""
import sys
import unittest
from collections.abc import Callable, Iterable

from combinations import Combination, Point
from faults import FAULTS, Hooks
from invariants import Verification, Violation
from lab import Lab, outcome_of
from limits import limit_for
from uplink import Connection, Trigger


def arm(lab: Lab, point: Point, hooks: Hooks) -> Trigger:
    def before(connection: Connection) -> None:
        lab.writers.speed_up(4)
        hooks.before(connection)

    lab.uplink.trigger = Trigger(lambda request: point.matches(lab, request), before, hooks.after)
    return lab.uplink.trigger


def assert_no_violations(lab: Lab, violations: list[Violation]) -> None:
    assert not violations, "; ".join(f"{each.invariant}: {each.detail}" for each in violations) + f" (logs: {lab.directory})"


def run_combination(combination: Combination) -> None:
    with Lab(combination.setup, str(combination)) as lab:
        trigger = arm(lab, combination.point, FAULTS[combination.fault](lab))
        lab.writers.speed_up(3)
        run = lab.start_switch("--yes", "--json")
        answer = run.finish()
        if not trigger.fired:
            assert outcome_of(run.result) == "done", f"the switch failed without a fault (logs: {lab.directory})\n{answer}"
            raise unittest.SkipTest("the fault never fired: the switch succeeded without this request")
        verification = Verification(lab, run, killed=combination.fault == "killed")
        violations = []
        for violation in verification.verify():
            if limit := limit_for(str(combination), violation):
                print(f"\ndocumented limit: {violation.detail}: {limit.reason}", file=sys.stderr)
            else:
                violations.append(violation)
        print(f"\noutcome of {combination}: {verification.outcome}", file=sys.stderr)
        assert_no_violations(lab, violations)


class NamedByCombination(type):
    def __getattr__(cls, name: str) -> Callable[[unittest.TestCase], None]:
        if "/" not in name:
            raise AttributeError(name)
        setattr(cls, name, lambda _: run_combination(Combination.named(name)))
        return getattr(cls, name)


def suite_of(case: NamedByCombination, combinations: Iterable[Combination | str]) -> unittest.TestSuite:
    names = [str(combination) for combination in combinations]
    for name in names:
        getattr(case, name)  # defines the test
    return unittest.TestSuite(map(case, names))
