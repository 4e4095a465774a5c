"""The Python that runs the tests: a virtual environment with tests/requirements.txt, kept in the tests' cache."""
import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from testbed.cache import kept  # noqa: E402

REQUIREMENTS = Path(__file__).resolve().parent.parent / "requirements.txt"


def program() -> Path:
    def install(directory: Path) -> None:
        subprocess.run([sys.executable, "-m", "venv", directory], check=True)
        subprocess.run([directory / "bin/python3", "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
                        "--requirement", REQUIREMENTS], check=True)

    return kept("python", "tests", [sys.base_prefix, sys.version, REQUIREMENTS], install) / "bin/python3"


def enter() -> None:
    """Starts this script again in the environment, unless it already runs there."""
    python = program()
    if python.parents[1].samefile(sys.prefix):
        return
    os.environ["PATH"] = f"{python.parent}{os.pathsep}{os.environ['PATH']}"
    os.execv(python, [python, *sys.orig_argv[1:]])
