"""The check of hints finds each kind of fault."""
import json
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import hints
from program import BUILD


class Hints(unittest.TestCase):
    def problems(self, output: str) -> tuple:
        with tempfile.TemporaryDirectory() as folder, mock.patch.dict(os.environ, REDISCTL_TEST_RESULTS=folder):
            hints.record(["status", "--host", "db:1"], 1, output)
            entries = {tuple(json.loads(line)) for line in Path(folder, hints.LOG).read_text().splitlines()}
        return hints.problems(BUILD, entries)

    def test_commands_are_found_in_text_and_json(self):
        text = "redisctl waits; then redisctl resume 1a --host db:1, or redisctl restore rdb 'a; b' --host db:1\n         redisctl explain NO_MASTER"
        self.assertEqual(self.problems(f"  hint:  {text}"), (3, []))
        self.assertEqual(self.problems(json.dumps({"errors": [{"hint": text}]}, indent=1)), (3, []))

    def test_each_fault_is_found(self):
        for hint, why in (("redisctl heal", "lacks the target"), ("redisctl heal --no-such --host db:1", "--no-such"),
                          ("redisctl config set requirepass '(hidden)' --host db:1", "masked"), ("redis-cli --pipe < file", "default address")):
            with self.subTest(hint):
                _, [problem] = self.problems(f"  hint: {hint}")
                self.assertIn(why, problem.rpartition(": ")[2])
