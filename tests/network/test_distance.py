"""An operator who is far away, or who cannot see the end of the outage, is told the truth about it."""
import re
import unittest

import speed
from combinations import SETUPS, signature
from faults import operator_cut
from invariants import Verification
from lab import Lab, outcome_of
from uplink import Trigger


class RoundTripOf250Ms(unittest.TestCase):
    def switch(self, setup):
        with Lab(SETUPS[setup], self.id()) as lab:
            lab.uplink.round_trip = 0.25
            outage = lab.plan()["expectedOutage"]
            lab.writers.speed_up(60)
            run = lab.start_switch("--yes", "--json")
            run.finish()
            gap = lab.writers.longest_gap(since=run.started)
            lab.log(f"GAP {gap:.2f} s, expected: {outage}")
            self.assertEqual((outcome_of(run.result), run.result["lostBytes"]), ("done", 0), run.result["errors"])
            verification = Verification(lab, run)
            self.assertTrue(verification.observe().has_only("target"), verification.state)
            verification.check_writes()
            self.assertEqual(verification.violations, [])

            stated = [float(number) / (1000 if unit == "ms" else 1) for number, unit in re.findall(r"(\d+(?:\.\d+)?) ?(ms|s)\b", outage)]
            self.assertTrue(stated, f"the plan states no gap: {outage}")
            self.assertGreaterEqual(max(stated), lab.uplink.round_trip, f"the plan ignores the round trip: {outage}")
            speed.at_most(gap, 1.5 * max(stated) + 0.5, "write gap, against the plan's estimate")

    def test_failover_command(self):
        self.switch("failover-command")

    def test_fenced(self):
        self.switch("fenced")

    def test_sentinel_ahead(self):
        self.switch("sentinel-ahead")

    def test_sentinel(self):
        self.switch("sentinel")

    def test_sentinel_hold(self):
        self.switch("sentinel-hold")

    def test_sentinel_coordinated(self):
        self.switch("sentinel-coordinated")


class UnobservedOutage(unittest.TestCase):
    def test_after_a_cut_behind_failover_the_figure_is_an_upper_bound(self):
        with Lab(SETUPS["failover-command"], self.id()) as lab:
            lab.uplink.trigger = Trigger(lambda request: signature(request.node, request.words) == "master:FAILOVER-TO", *operator_cut(lab))
            answer = lab.start_switch("--yes").finish()
            self.assertTrue(lab.uplink.trigger.fired, answer)
            self.assertNotRegex(answer.out + answer.err, r"Writes stopped for (?!at most )\D{0,10}\d")
