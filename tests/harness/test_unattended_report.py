"""The schedule and the table of tests/cluster/unattended."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))

from unattended import report, schedule  # noqa: E402


class Unattended(unittest.TestCase):
    def test_the_parts_make_up_the_run(self):
        for seed in range(1, 100):
            events = schedule.generate(seed)
            self.assertEqual(schedule.select(schedule.generate(seed), f"1-{seed},{seed + 1}-100"), events)
            self.assertEqual({event.kind for event in events[:len(schedule.KINDS)]}, set(schedule.KINDS))
        for ranges in "", "0", "5-3", "1-101", "drain":
            self.assertRaises(ValueError, schedule.select, events, ranges)

    def test_downtime_includes_an_outage_that_has_not_ended(self):
        self.assertEqual(report.downtime_of([1, 10.25, 13.25, 13.5], start=10, end=20), 9.5)

    def test_the_table_covers_earlier_parts(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for number in 1, 3:
            outcomes = {"guard": report.Outcome(downtime=number, lost=2), "sentinel": report.Outcome(downtime=9)}
            report.save(directory, schedule.Event(number, "crash", "master", 0), outcomes)
        self.assertIn("| crash (master) | 2 | 2.0 s, 3.0 s, 4 | 9.0 s, 9.0 s, 0 |", report.table(directory))
