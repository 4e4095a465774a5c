"""The controls on the newest Redis and Valkey."""
import unittest

from cases import add_test
from table import CONTROLS


class Controls(unittest.TestCase):
    pass


for version in ("8.8", "valkey-9"):
    for control in CONTROLS:
        add_test(Controls, control, version)
