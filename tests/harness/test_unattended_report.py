"""The schedule and the table of tests/cluster/unattended."""
import itertools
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

    def test_every_condition_and_second_fault_is_drawn(self):
        events = [event for seed in range(1, 4) for event in schedule.generate(seed)]
        drawn = [set(values) for values in zip(*(event.conditions for event in events), strict=True)]
        self.assertEqual(drawn, [{1, 2, 3}, *[{False, True}] * 4])
        self.assertEqual({event.second_fault for event in events}, {"", *schedule.SECOND_FAULTS})
        self.assertEqual({(event.kind, event.circumstance) for event in events if event.circumstance},
                         set(itertools.product(schedule.SUDDEN_KINDS, schedule.CIRCUMSTANCES)))

    def test_a_failed_masters_last_writes_do_not_count_against_the_twin(self):
        tail, gap = report.Outcome(downtime=11, lost=9), report.Outcome(downtime=13, lost=9, lost_beyond_tail=2)
        for outcome in tail, gap:
            outcome.compare_with_twin(report.Outcome(downtime=10, lost=1))
        self.assertEqual([len(one.problems) for one in (tail, gap)], [0, 1])
        self.assertEqual([one.was_down_longer for one in (tail, gap)], [False, True])

    def test_the_events_fill_a_dozen_rows(self):
        events = [event for seed in range(1, 4) for event in schedule.generate(seed)]
        self.assertEqual(len({report.row_of(event) for event in events}), 12)

    def test_downtime_includes_an_outage_that_has_not_ended(self):
        self.assertEqual(report.downtime_of([1, 10.25, 13.25, 13.5], start=10, end=20), 9.5)

    def test_the_table_covers_earlier_parts(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for number in 1, 3:
            outcomes = {"guard": report.Outcome(downtime=number, lost=2), "sentinel": report.Outcome(downtime=9)}
            report.save(directory, schedule.Event(number, "crash", "master", 0), outcomes)
        self.assertIn("| the master crashes | 2 | 2.0 s, 3.0 s, 4 | 9.0 s, 9.0 s, 0 |", report.table(directory))
