"""A reconciliation of the Spotahome operator falls into a switch. It resets the epoch of each Sentinel that still names the old master."""
import unittest

from clients import MASTER_NAME, ask, master_named_by, port_of
from combinations import ANY_REQUEST, SETUPS, Point, commit_step, points_of
from faults import Hooks
from hosts import IP, SENTINELS, SERVERS
from invariants import Verification
from lab import DOWN_AFTER_MS, FAILOVER_TIMEOUT_MS, Lab, info, outcome_of
from servers import wait_until
from trial import arm, assert_no_violations

# Longer than the Sentinels' hello period, so the last Sentinel announces the old master, with its higher epoch, to those that were reset.
PAUSE_BEFORE_LAST_SENTINEL = 2.2


def only_master():
    masters = [server for server in SERVERS if info(server)["role"] == "master"]
    return masters[0] if len(masters) == 1 else None


def correct_sentinel(lab, sentinel):
    master = only_master()
    if master and master_named_by(sentinel) != master:
        lab.log(f"PASS makes {sentinel} monitor {master}")
        ask(sentinel, "SENTINEL", "REMOVE", MASTER_NAME)
        ask(sentinel, "SENTINEL", "MONITOR", MASTER_NAME, IP[master], port_of(master), 2)
        ask(sentinel, "SENTINEL", "SET", MASTER_NAME, "down-after-milliseconds", DOWN_AFTER_MS, "failover-timeout", FAILOVER_TIMEOUT_MS)


def operator_pass(lab):
    def reconcile():
        # The operator leaves the Sentinels alone unless there is exactly one master.
        wait_until(only_master, 10, every=0.01)
        for server in SERVERS:
            ask(server, "CONFIG", "SET", "replica-priority", 100)
        for sentinel in SENTINELS[:-1]:
            correct_sentinel(lab, sentinel)
        lab.in_background(lambda: correct_sentinel(lab, SENTINELS[-1]), delay=PAUSE_BEFORE_LAST_SENTINEL)

    # The request waits for the pass where possible, which makes the moment exact.
    return Hooks(before=lambda _: reconcile() if only_master() else lab.in_background(reconcile))


def first_request_of(step):
    return Point(step["id"], ANY_REQUEST)


class Moments:
    def survives(self, choose_point):
        """`choose_point` gets the plan's steps from the commit on."""
        with Lab(SETUPS[self.setup], self.id()) as lab:
            plan = lab.plan()
            from_commit = plan["steps"][plan["steps"].index(commit_step(plan)):]
            point = choose_point(from_commit)
            trigger = arm(lab, point, operator_pass(lab))
            run = lab.start_switch("--yes", "--json")
            violations = Verification(lab, run).verify()
            self.assertTrue(trigger.fired, f"the switch never reached {point}: {run.result['errors']}")
            failovers = [step for step, sent in lab.requests if sent.words[:2] == ["SENTINEL", "FAILOVER"]]
            self.assertIn(failovers, ([], [from_commit[0]["id"]]), "SENTINEL FAILOVER was sent after the commit")
            assert_no_violations(lab, violations)
            races_the_choice = bool(failovers) and point.step == from_commit[0]["id"]
            if races_the_choice and only_master() == "other":
                self.assert_other_choice_is_reported(lab, run.result)
            else:
                self.assertEqual(outcome_of(run.result), "done", run.result["errors"])

    def assert_other_choice_is_reported(self, lab, result):
        """The Sentinel can read the priority that the pass has reset before redisctl sets it again (docs/contributing/engines.md)."""
        sent = [" ".join(request.words) for _, request in lab.requests]
        self.assertIn("CONFIG SET replica-priority 0", sent[sent.index(f"SENTINEL FAILOVER {MASTER_NAME}"):])
        error, = result["errors"]
        self.assertEqual((result["outcome"], result["lostBytes"], error["code"]), ("incomplete", 0, "OTHER_MASTER"), result)
        self.assertIn(f"failover --promote {IP['target']}:", error["hint"])

    def test_before_the_commit(self):
        self.survives(lambda steps: first_request_of(steps[0]))

    def test_before_the_sentinels_hear_of_it(self):
        self.survives(lambda steps: next(point for step in steps for point in points_of(step) if point.request.startswith("sentinel:")))

    def test_at_the_next_step(self):
        self.survives(lambda steps: first_request_of(steps[1]))

    def test_two_steps_later(self):
        self.survives(lambda steps: first_request_of(steps[2]))


class SentinelAhead(Moments, unittest.TestCase):
    setup = "sentinel-ahead"


class Sentinel(Moments, unittest.TestCase):
    setup = "sentinel"
