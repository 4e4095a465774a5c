"""The build needs a newer toolchain than Debian has, and the program must not."""
import os
import subprocess
import unittest

from packing import SOURCE, folder, tool
from program import REDISCTL


class Toolchain(unittest.TestCase):
    def test_an_old_tool_is_refused_with_the_command_that_installs_a_new_one(self):
        for program, version in ("c++", "14"), ("cmake", "cmake version 3.31.6"), ("python3", "Python 3.9.2"):
            with self.subTest(program), folder() as directory:
                (directory / program).write_text(f"#!/bin/sh\necho {version}\n")
                (directory / program).chmod(0o755)
                environment = os.environ | {"PATH": f"{directory}:{os.environ['PATH']}", "CXX": ""}
                done = subprocess.run([SOURCE / "tests/install", "test"], env=environment, capture_output=True,
                                      text=True)
                self.assertEqual(done.returncode, 1)
                self.assertIn(version.split()[-1], done.stderr)
                self.assertIn("packaging/toolchain", done.stderr)

    def test_no_shared_cxx_runtime_is_loaded(self):
        self.assertNotRegex(tool("ldd", REDISCTL), r"libstdc\+\+|libgcc_s")


if __name__ == "__main__":
    unittest.main()
