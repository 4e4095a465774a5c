"""The stages of packaging/Dockerfile, for tests that have no container engine."""
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from roots import kept

DOCKERFILE = Path(__file__).parents[2] / "packaging/Dockerfile"


def stages(file: Path = DOCKERFILE) -> list:
    found = []
    for line in file.read_text().replace("\\\n", "").splitlines():
        word, _, rest = line.partition(" ")
        if word == "FROM":
            found.append([])
        if found and word.isupper():
            found[-1].append((word, rest))
    return found


def servers_stage() -> Path:
    """Runs the commands of the stage `servers` on this machine. Returns the directory that stands for its root."""
    if not shutil.which("micromamba"):
        raise unittest.SkipTest("micromamba is not installed")
    [stage] = [one for one in stages() if one[0][1].endswith(" AS servers")]
    arguments = dict(rest.split("=") for word, rest in stage if word == "ARG")

    def make(root: Path) -> None:
        for word, rest in stage:
            if word == "RUN":
                subprocess.run(["sh", "-c", rest.replace("/opt/", '"$STAGE"/opt/')], env=os.environ | arguments | {"STAGE": str(root)}, check=True)

    return kept("servers", "image", [rest for _, rest in stage], make)


def image_path() -> str:
    """The image's PATH, with its servers in that directory."""
    variables = dict(rest.split("=") for word, rest in stages()[-1] if word == "ENV")
    return variables["PATH"].replace("/opt/", f"{servers_stage()}/opt/")
