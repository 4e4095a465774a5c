"""A sample of test_worker_matrix.py. REDISCTL_WORKER_SEED chooses another one."""
import os
import random

from outages.trial import FAULTS, MOMENTS, Trials
from world import placed

THREE_WORKERS = True


class Sample(Trials):
    def test_the_masters_worker_is_powered_off(self):
        self.check("power-off", "not-ready", [placed.SB, placed.BITNAMI])

    def test_a_seeded_fault(self):
        generator = random.Random(int(os.environ.get("REDISCTL_WORKER_SEED", "1")))
        self.check(generator.choice(list(FAULTS)), generator.choice(MOMENTS), list(placed.KINDS.values()))
