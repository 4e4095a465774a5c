"""Runs the selected trials concurrently, and prints a row for each as it ends."""
import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed

import results
from outages.trial import row_of
from testbed.places import ROOT
from world import api, real_charts, volumes
from world.kubectl import KUBECONFIG

from . import selection, trial
from .charts import CHARTS
from .observation import INTERRUPTED

WORDS = os.environ.get("REDISCTL_AFTER_FAILOVER", "")
SEED = os.environ.get("REDISCTL_AFTER_FAILOVER_SEED", "1")
CONCURRENCY = int(os.environ.get("REDISCTL_AFTER_FAILOVER_JOBS", "6"))  # a trial mostly waits for probes
TRANSCRIPTS = (results.directory() or ROOT / "build" / "results") / "after-failover"
COLUMNS = ("chart", "failover", "events", "acknowledged", "lost", "saved", "first finding", "first hint", "seconds",
           "verdict")
TARGET_FLAGS = re.compile(r"^redisctl | (-n|--namespace|--instance|--context) \S+")


def row(outcome: trial.Outcome) -> str:
    evidence = outcome.evidence
    hints = ", then ".join(TARGET_FLAGS.sub("", hint) for hint in outcome.hints)
    verdict = "; ".join([*(outcome.problems or ["ok"]), *outcome.remarks])
    return row_of(outcome.trial.chart, outcome.trial.failover, ",".join(outcome.trial.events) or "-",
                  len(evidence.acknowledged), len(evidence.lost), len(evidence.saved),
                  outcome.first_finding or "-", hints or "-", f"{outcome.seconds:.0f}", verdict)


def report(line: str) -> None:
    print(line, flush=True)
    with (TRANSCRIPTS / "table.md").open("a") as table:
        print(line, file=table)


def run_all(trials: list[selection.Trial]) -> list[trial.Outcome]:
    TRANSCRIPTS.mkdir(parents=True, exist_ok=True)
    report(f"\n{len(trials)} trials with seed {SEED}; transcripts: {TRANSCRIPTS}\n")
    report(row_of(*COLUMNS) + "\n" + "|---" * len(COLUMNS) + "|")
    api.proxy(KUBECONFIG)  # otherwise each thread would start one
    outcomes = []
    with ThreadPoolExecutor(CONCURRENCY) as pool:
        # The longest first, so that no long trial runs alone at the end.
        ordered = sorted(trials, key=lambda each: -len(each.events))
        try:
            for future in as_completed([pool.submit(trial.run, each, TRANSCRIPTS) for each in ordered]):
                outcomes.append(future.result())
                report(row(outcomes[-1]))
        except BaseException:
            INTERRUPTED.set()
            pool.shutdown(cancel_futures=True)
            raise
    return outcomes


class Trials(unittest.TestCase):
    maxDiff = None

    def check(self, words: str) -> None:
        trials = selection.select(words, SEED)
        for chart in (CHARTS[each.chart] for each in trials):
            if not real_charts.FOLDER or not chart.path.is_dir():
                self.skipTest(f"REDISCTL_TEST_CHARTS has no directory {chart.directory}")
        volumes.serve()
        failed = {str(outcome.trial): outcome.problems for outcome in run_all(trials) if outcome.problems}
        self.assertFalse(failed, f"\nreplay them with REDISCTL_AFTER_FAILOVER='{' '.join(failed)}'")
