"""`status` against what real clients experience, for each workload."""
import unittest

from workloads import WORKLOADS, Workload, disagreement


class Workloads(unittest.TestCase):
    is_old = False


class OldServers(Workloads):
    """The same verdicts after 90 days of uptime, with old errors in the counters."""

    is_old = True


def add_workload(workload: Workload) -> None:
    def test(self):
        self.assertIsNone(disagreement(workload, self.is_old))

    setattr(Workloads, "test_" + workload.id.replace(".", "_"), test)


for each in WORKLOADS:
    add_workload(each)
