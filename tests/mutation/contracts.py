"""Turns a row of the table into tests of two promises: all commands agree on the health, and the first hint does no harm."""
import re
import unittest

import agreement
import judge
import pasting
from mutation import Mutation
from systems import Certificates
from versions import INSTALLED

SETUP_SECONDS = 15
REPAIR_SECONDS = 5


def add_contract_test(case: type[unittest.TestCase], mutation: Mutation) -> None:
    def test(self: unittest.TestCase) -> None:
        certificates = self.enterContext(Certificates())
        with judge.trial(mutation, mutation.systems[0], INSTALLED, certificates, SETUP_SECONDS) as trial:
            has_broken_link = any(finding.code == "REPLICA_LINK_DOWN" for finding in trial.new)
            problems = [agreement.disagreement(trial.system), pasting.harm_of_first_hint(trial, REPAIR_SECONDS, False)]
        if has_broken_link:
            with judge.trial(mutation, mutation.systems[0], INSTALLED, certificates, SETUP_SECONDS) as trial:
                problems.append(pasting.harm_of_first_hint(trial, REPAIR_SECONDS, True))
        self.assertFalse(any(problems), "\n".join(filter(None, problems)))

    setattr(case, re.sub(r"\W", "_", f"test_{mutation.id}"), test)
