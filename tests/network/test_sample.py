"""A seeded sample of test_matrix for CI: every engine and every fault at least once."""
import os
import unittest

from combinations import sample
from trial import NamedByCombination, suite_of

SAMPLE_SIZE = 12


class Sample(unittest.TestCase, metaclass=NamedByCombination):
    pass


def load_tests(*_):
    return suite_of(Sample, sample(SAMPLE_SIZE, int(os.environ.get("REDISCTL_NETWORK_SEED", 1))))
