"""Applications configured by `redisctl uri --for …` run through planned switches. tests/clients/benchmark measures the gaps."""
import math
import os
import unittest

from libraries import BUILDERS, node_directory
from scenario import Scenario

SWITCHES = int(os.environ.get("REDISCTL_TEST_SWITCHES", "20"))


class Switches(unittest.TestCase):
    def libraries(self):
        """Without Node.js for ioredis, the summary names the test as partly skipped."""
        with self.subTest("Node.js"):
            node_directory()
            return list(BUILDERS)
        return [library for library in BUILDERS if library != "ioredis"]

    def check_impacts(self, impacts, most_errors):
        for library, impact in impacts.items():
            with self.subTest(library):
                self.assertEqual(impact.totals.lost, 0, impact)
                # Lettuce resends the rest of an interrupted MULTI outside the transaction, and then reports an error (docs/clients.md).
                most_torn = impact.interrupted if library == "lettuce" else 0
                self.assertLessEqual(impact.totals.torn, most_torn, impact)
                self.assertLessEqual(len(impact.errors), most_errors, impact.errors)

    def check(self, route):
        with Scenario(route, self.libraries()) as scenario:
            for _ in range(SWITCHES):
                scenario.switch()
            impacts = scenario.finish()
            self.assertEqual(scenario.full_resyncs(), 0, "full resyncs")
        self.check_impacts(impacts, most_errors=math.ceil(SWITCHES / 10))

    def test_with_sentinels(self):
        self.check("sentinels")

    def test_behind_haproxy(self):
        self.check("haproxy")

    def test_a_migration_behind_haproxy(self):
        with Scenario("haproxy", self.libraries()) as scenario:
            scenario.migrate()
            impacts = scenario.finish()
        self.check_impacts(impacts, most_errors=1)
