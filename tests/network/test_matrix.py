"""Every engine, every request of its plan, every fault."""
import os
import unittest

from combinations import all_combinations
from trial import NamedByCombination, suite_of


class Matrix(unittest.TestCase, metaclass=NamedByCombination):
    pass


def load_tests(*_):
    """`run` passes the combinations that were named on its command line."""
    return suite_of(Matrix, os.environ.get("REDISCTL_NETWORK_COMBINATIONS", "").split() or all_combinations())
