"""Prebuilt programs from conda-forge, for versions that Debian does not have."""
import shutil
import subprocess
from pathlib import Path

from .places import Broken, CannotRun


def install(prefix: Path, *packages: str) -> None:
    micromamba = shutil.which("micromamba")
    if not micromamba:
        raise CannotRun(f"micromamba is not on the PATH; it is needed to install {', '.join(packages)} from conda-forge")
    command = [micromamba, "create", "--yes", "--quiet", "--prefix", str(prefix), "--override-channels", "--channel", "conda-forge", *packages]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise Broken(f"conda-forge did not provide {', '.join(packages)}: {(done.stderr or done.stdout).strip()[-500:]}")
