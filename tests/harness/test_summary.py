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

    def count(self, command, *options):
        entry = f"add_test(redis/test_a {command})\nset_tests_properties(redis/test_a PROPERTIES SKIP_RETURN_CODE 125)\n"
        (self.folder / "CTestTestfile.cmake").write_text(entry)
        subprocess.run(["ctest", "--output-junit", "run.xml"], cwd=self.folder, capture_output=True)
        done = subprocess.run([TESTS / "count", *options, self.folder], capture_output=True, text=True)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_a_suite_counts_by_its_tests(self):
        results.append(results.file_of(self.folder, "redis/test_a"), Result("one", "passed"), Result("two", "passed"))
        self.assertEqual(self.count("true"), (0, "2 passed, 0 failed"))
        self.assertEqual(self.count("false"), (1, "2 passed, 1 failed"))

    def test_a_missing_program_is_a_failure(self):
        self.assertEqual(self.count("/nonexistent"), (1, "0 passed, 1 failed"))

    def test_a_skipped_suite_fails_ci(self):
        self.assertEqual(self.count('sh -c "exit 125"'), (0, "0 passed, 0 failed"))
        self.assertEqual(self.count('sh -c "exit 125"', "--no-skipped-suites"), (1, "0 passed, 1 failed"))

    def test_only_a_real_change_covers_a_command(self):
        with mock.patch.dict(os.environ, REDISCTL_TEST_RESULTS=str(self.folder)):
            command_coverage.record(["config", "set", "hz", "20"], 0, "")
            command_coverage.record(["flush", "--dry-run"], 0, "")
            command_coverage.record(["heal"], 0, "")
            command_coverage.record(["restart"], 6, "")
            command_coverage.record(["failover"], 0, '{"outcome":"noop"}')
        commands = ["config set", "flush", "heal", "restart", "failover"]
        self.assertEqual(command_coverage.uncovered(commands, self.folder / command_coverage.LOG), commands[1:])
