"""Applications configured by `redisctl uri --for …` run through planned switches. tests/clients/benchmark measures the gaps."""
import math
import os
import unittest

from scenario import Scenario

SWITCHES = int(os.environ.get("REDISCTL_TEST_SWITCHES", "20"))


class Switches(unittest.TestCase):
    def check(self, route):
        with Scenario(route) as scenario:
            for _ in range(SWITCHES):
                scenario.switch()
            impacts = scenario.finish()
            self.assertEqual(scenario.full_resyncs(), 0, "full resyncs")
        for library, impact in impacts.items():
            with self.subTest(library):
                self.assertEqual((impact.totals.lost, impact.totals.torn), (0, 0), impact.totals)
                self.assertLessEqual(len(impact.errors), math.ceil(SWITCHES / 10), impact.errors)

    def test_with_sentinels(self):
        self.check("sentinels")

    def test_behind_haproxy(self):
        self.check("haproxy")

    def test_a_migration_behind_haproxy(self):
        with Scenario("haproxy") as scenario:
            scenario.migrate()
            impacts = scenario.finish()
        for library, impact in impacts.items():
            with self.subTest(library):
                self.assertEqual((impact.totals.lost, impact.totals.torn), (0, 0), impact.totals)
                self.assertLessEqual(len(impact.errors), 1, impact.errors)
