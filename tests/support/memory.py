"""How much memory a program takes at most."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from program import BUILD

# Started from a program as small as this: what a process inherits from a large parent would count as its own memory.
MEASURE = """
import os, sys
pid = os.fork()
if pid == 0: os.execvp(sys.argv[2], sys.argv[2:])
_, status, usage = os.wait4(pid, 0)
with open(sys.argv[1], 'w') as file: file.write(str(usage.ru_maxrss))
sys.exit(os.waitstatus_to_exitcode(status) & 255)
"""


def skip_if_sanitized() -> None:
    if BUILD.name == "asan":
        raise unittest.SkipTest("the address sanitizer uses more memory than the test allows the program")


def measured(command: list, **how) -> tuple[subprocess.CompletedProcess, int]:
    """What subprocess.run() gives, and the most memory that it held, in KB."""
    with tempfile.NamedTemporaryFile("r") as note:
        done = subprocess.run([sys.executable, "-I", "-S", "-c", MEASURE, note.name, *map(str, command)], capture_output=True, text=True, **how)
        if done.returncode == 0:
            skip_if_sanitized()  # only now, so that the sanitizers have seen the run
        return done, int(Path(note.name).read_text(encoding="ascii"))
