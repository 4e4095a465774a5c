"""The start hook compares two positions as redisctl does: both are tested against one table."""
import shutil
import subprocess
import unittest
from pathlib import Path

from hooked_pods import POSITIONS

TABLE = Path(__file__).resolve().parents[1] / "unit" / "data_positions.txt"
JUDGE = """
further=neither
! is_further "$1" "$2" || further=first
! is_further "$2" "$1" || further=${further%neither}second
echo "$(compare_data "$1" "$2") $further"
"""


class Table(unittest.TestCase):
    def check(self, *shell):
        lines = [line for line in TABLE.read_text().splitlines() if line and not line.startswith("#")]
        self.assertTrue(lines)
        for line in lines:
            first, second, *expected = (cell.strip() for cell in line.split("|"))
            with self.subTest(line):
                command = [*shell, "-c", POSITIONS.read_text() + JUDGE, "sh", first, second]
                done = subprocess.run(command, capture_output=True, text=True, timeout=30)
                self.assertEqual((done.stdout.split(), done.stderr), (expected, ""))

    def test_with_the_shell_of_debian(self):
        self.check("sh")

    def test_with_the_shell_of_bitnami(self):
        self.check("bash", "--posix")

    @unittest.skipUnless(shutil.which("busybox"), "needs busybox")
    def test_with_the_shell_of_alpine(self):
        self.check("busybox", "sh")
