"""A sample of the generated instances, outages and broken states; tests/failover/score runs more."""
import unittest

from generated import ordinary_system, outage
from repairs import every_repair


class Seeded(unittest.TestCase):
    def assert_pass(self, generator, *seeds: int) -> None:
        for seed in seeds:
            with self.subTest(seed=seed):
                outcome = generator(seed)
                self.assertFalse(outcome.problem, f"{outcome.traits}\n{outcome.problem}")

    def test_ordinary_systems(self):
        self.assert_pass(ordinary_system, 1, 2, 3)

    def test_outages(self):
        self.assert_pass(outage, 1, 2)

    def test_states_without_a_master(self):
        self.assert_pass(every_repair, 1, 47)

    def test_states_with_two_histories(self):
        self.assert_pass(every_repair, 6, 11)
