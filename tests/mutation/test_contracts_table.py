"""The contracts for every row of the table."""
import unittest

from contracts import add_contract_test
from table import CONTROLS, MUTATIONS
from versions import INSTALLED


class Rows(unittest.TestCase):
    pass


for mutation in (*CONTROLS, *MUTATIONS):
    if mutation.applies_to(INSTALLED):
        add_contract_test(Rows, mutation)
