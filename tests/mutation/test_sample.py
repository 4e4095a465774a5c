"""For CI: the controls and a seeded sample of the mutation table, on the installed Redis. `score` runs the whole table."""
import os
import random
import unittest

from cases import add_test
from table import CONTROLS, MUTATIONS
from versions import INSTALLED

SAMPLE_SIZE = 12
SEED = os.environ.get("REDISCTL_MUTATION_SEED", "1")


class Controls(unittest.TestCase):
    pass


class Sample(unittest.TestCase):
    pass


def rank(mutation):
    """Depends only on the seed and the row's id, so that a new row replaces at most one row of the sample."""
    return random.Random(f"{SEED} {mutation.id}").random()


for control in CONTROLS:
    add_test(Controls, control, INSTALLED)
for mutation in sorted((each for each in MUTATIONS if each.since == "7.0"), key=rank)[:SAMPLE_SIZE]:
    add_test(Sample, mutation, INSTALLED)
