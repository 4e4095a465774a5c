"""What tests/count makes of real ctest runs, and the check that every changing command was tested."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import command_coverage
import results
from results import Result

TESTS = Path(__file__).resolve().parents[1]


class Summary(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def ctest(self, command):
        (self.folder / "CTestTestfile.cmake").write_text(f"add_test(unit {command})\n")
        subprocess.run(["ctest", "--output-junit", "run.xml"], cwd=self.folder, capture_output=True)

    def record(self, *found):
        results.append(self.folder / results.QUEUE_FILE, *found)

    def count(self, *options):
        done = subprocess.run([TESTS / "count", *options, self.folder], capture_output=True, text=True)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_the_queue_and_ctest_are_counted_together(self):
        self.record(Result("redis/test_a.A.one", "passed"), Result("redis/test_a.A.two", "passed"))
        self.ctest("true")
        self.assertEqual(self.count(), (0, "3 passed, 0 failed"))
        self.ctest("false")
        self.assertEqual(self.count(), (1, "2 passed, 1 failed"))

    def test_a_missing_program_is_a_failure(self):
        self.ctest("/nonexistent")
        self.assertEqual(self.count(), (1, "0 passed, 1 failed"))

    def test_a_skipped_module_fails_ci(self):
        self.record(Result("redis/test_a.A.one", "skipped"))
        self.assertEqual(self.count(), (0, "0 passed, 0 failed"))
        self.assertEqual(self.count("--no-skipped-suites"), (1, "0 passed, 1 failed"))
        self.record(Result("redis/test_a.A.two", "passed"))
        self.assertEqual(self.count("--no-skipped-suites"), (0, "1 passed, 0 failed"))

    def test_a_skipped_cluster_test_fails_ci(self):
        self.record(Result("cluster/test_a.A.one", "skipped"), Result("cluster/test_a.A.two", "passed"))
        self.assertEqual(self.count("--no-skipped-suites"), (1, "1 passed, 1 failed"))

    def test_only_a_real_change_covers_a_command(self):
        with mock.patch.dict(os.environ, REDISCTL_TEST_RESULTS=str(self.folder)):
            command_coverage.record(["config", "set", "hz", "20"], 0, "")
            command_coverage.record(["flush", "--dry-run"], 0, "")
            command_coverage.record(["heal"], 0, "")
            command_coverage.record(["restart"], 6, "")
            command_coverage.record(["failover"], 0, '{"outcome":"noop"}')
        commands = ["config set", "flush", "heal", "restart", "failover"]
        self.assertEqual(command_coverage.uncovered(commands, self.folder / command_coverage.LOG), commands[1:])
