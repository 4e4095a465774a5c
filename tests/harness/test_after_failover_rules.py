"""The selection and the verdict of cluster/test_after_failover, which need no cluster."""
import sys
import unittest
from dataclasses import replace
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from after_failover import selection  # noqa: E402
from after_failover.verdict import Evidence, is_documented_limit  # noqa: E402

LOSS = Evidence(["delete-old"], acknowledged={"a", "b"}, on_master={"a"}, can_write=True)


class Selection(unittest.TestCase):
    def test_each_chart_has_every_event_alone_and_forty_sequences(self):
        counts = [len(selection.select(words, "1")) for words in ("all", "valkey alone", "valkey sequences", "")]
        self.assertEqual(counts, [140, 30, 40, 4])

    def test_the_name_of_a_trial_selects_it(self):
        trials = selection.select("all", "1")
        self.assertEqual(selection.select(" ".join(map(str, trials)), "2"), trials)

    def test_a_mistake_does_not_select_other_trials(self):
        for words in ("sbb", "sb:planned:reboot", "sb:delete-old", "sb:planned:helm3,helm4"):
            with self.subTest(words), self.assertRaises(ValueError):
                selection.select(words, "1")


class Verdict(unittest.TestCase):
    def test_neither_a_report_nor_a_file_excuses_an_ordinary_loss(self):
        self.assertEqual(replace(LOSS, in_saved_files={"b"}, is_loss_reported=True).problems(), ["LOST"])

    def test_divergent_writes_must_be_saved_unless_their_process_was_killed(self):
        divergent = replace(LOSS, divergent={"b"})
        self.assertEqual(divergent.problems(), ["DIVERGENT_NOT_SAVED"])
        self.assertEqual(replace(divergent, in_saved_files={"b"}).problems(), [])
        self.assertEqual(replace(divergent, was_old_master_killed=True).problems(), [])

    def test_the_loss_of_a_documented_limit_must_be_reported_or_saved(self):
        limit = replace(LOSS, events=["helm3", "delete-old"])
        self.assertEqual(limit.problems(), ["LIMIT_NOT_REPORTED"])
        self.assertEqual(replace(limit, is_loss_reported=True).problems(), [])
        self.assertEqual(replace(limit, in_saved_files={"b"}).problems(), [])

    def test_the_limit_needs_a_restart_after_helm_3_and_before_a_repair(self):
        for events in ("helm3-changed", "delete-old helm3", "helm4 delete-old", "helm3 return-home delete-old"):
            self.assertFalse(is_documented_limit(events.split()), events)

    def test_an_outage_fails_and_a_false_report_does_not(self):
        intact = replace(LOSS, on_master={"a", "b"}, is_loss_reported=True)
        self.assertEqual((intact.problems(), intact.remarks()), ([], ["false WRITES_LOST"]))
        self.assertEqual(replace(intact, can_write=False).problems(), ["OUTAGE"])
