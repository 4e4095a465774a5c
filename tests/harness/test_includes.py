"""tests/check_includes.py finds each kind of violation in a copy of the sources."""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Includes(unittest.TestCase):
    def test_each_rule(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for directory in ("cli", "commands", "kube", "lib"):
            shutil.copytree(ROOT / directory, root / directory)
        for directory, include, problem in (("lib/engine/runner", '"heal/heal.h"', "which is above engine"),
                                            ("lib/features/rebuild", '"guard/loop.h"', "belongs to another feature"),
                                            ("lib/instance/model", '"fleet/fleet.h"', "does no I/O"),
                                            ("lib/engine/session", '"observe/roles.h"', "include each other"),
                                            ("lib/engine/changes/plan", '"changes/executor/executor.h"', "include each other"),
                                            ("lib/engine/session", '"context.h"', "does not begin with"),
                                            ("lib/instance/model", '"kube/client.h"', "does no I/O"),
                                            ("lib/engine/checks", "<heal/heal.h>", "which is above engine"),
                                            ("lib/engine/checks", '"checks/../../features/heal/heal.h"', "does not begin with"),
                                            ("lib/engine", '"heal/heal.h"', "a name of its own"),
                                            ("kube", "<curl/curl.h>", "belongs in net/curl.cpp")):
            with self.subTest(directory=directory, include=include):
                added = root / directory / "added.cpp"
                added.write_text(f"#include {include}\n")
                done = subprocess.run([sys.executable, ROOT / "tests/check_includes.py", root], capture_output=True, text=True)
                added.unlink()
                self.assertEqual(done.returncode, 1)
                self.assertIn(problem, done.stderr)
        with self.subTest("a reader makes a finding"):
            (root / "lib/engine/observe/added.cpp").write_text("rules::Findings out(state);\n")
            done = subprocess.run([sys.executable, ROOT / "tests/check_includes.py", root], capture_output=True, text=True)
            self.assertIn("only reads facts", done.stderr)
        for call in ("Json::parse(text)", "nlohmann::ordered_json::parse(text)", "json::sax_parse(text, &reader)"):
            with self.subTest(call):
                (root / "lib/engine/observe/added.cpp").write_text(f"auto value = {call};\n")
                done = subprocess.run([sys.executable, ROOT / "tests/check_includes.py", root], capture_output=True,
                                      text=True)
                self.assertIn("added.cpp:1: use parse_json()", done.stderr)
