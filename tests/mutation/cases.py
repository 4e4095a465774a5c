"""Turns rows of the table into unittest methods."""
import re
import unittest

import judge
from mutation import Mutation
from systems import Certificates

# Longer than in `score`: a wait that expires on a loaded machine would fail the test.
TIMEOUT_SECONDS = 15


def add_test(case: type[unittest.TestCase], mutation: Mutation, version: str) -> None:
    def test(self: unittest.TestCase) -> None:
        if not mutation.applies_to(version):
            self.skipTest(f"it needs version {mutation.since}")
        with Certificates() as certificates:
            result = judge.judge(mutation, mutation.systems[0], version, certificates, TIMEOUT_SECONDS)
        details = [str(result), f"mutation: {result.mutation}", f"experiment: {result.experiment or 'passed'}", *map(str, result.findings), *result.fix]
        self.assertIn(result.verdict, (judge.OK, judge.INVISIBLE), "\n".join(details))

    setattr(case, re.sub(r"\W", "_", f"test_{mutation.id}_on_{version}"), test)
