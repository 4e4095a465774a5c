"""`status` against what real clients experience, for each workload."""
import unittest

from workloads import WORKLOADS, Workload, disagreement


class Workloads(unittest.TestCase):
    pass


def add_workload(workload: Workload) -> None:
    def test(self):
        self.assertIsNone(disagreement(workload))

    setattr(Workloads, "test_" + workload.id.replace(".", "_"), test)


for each in WORKLOADS:
    add_workload(each)
