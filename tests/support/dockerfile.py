"""The stages of packaging/Dockerfile, for tests that have no container engine."""
import re
import shlex
from pathlib import Path
from string import Template

from versions import program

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


def image_servers() -> dict[str, str]:
    """The makers' image that each server comes from, by the path to which the Dockerfile copies it."""
    arguments = dict(re.findall(r"^ARG (\w+)=(.*)", DOCKERFILE.read_text(), re.MULTILINE))
    images = {name: Template(image).substitute(arguments)
              for image, _, name in (stage[0][1].partition(" AS ") for stage in stages())}
    copies = re.findall(r"^COPY --from=(\S+) \S+/(\w+-server) (\S+)", DOCKERFILE.read_text(), re.MULTILINE)
    return {directory + program: images[stage] for stage, program, directory in copies}


def image_path(root: Path, stand_ins: dict[str, str]) -> str:
    """The image's PATH, with its servers below `root`. `stand_ins`: the tests' version for each makers' image."""
    for path, image in image_servers().items():
        script = root / path.lstrip("/").replace("/lib/", "/bin/")
        script.parent.mkdir(parents=True)
        script.write_text(f'#!/bin/sh\nexec {shlex.join(program(stand_ins[image]))} "$@"\n')
        script.chmod(0o755)
    variables = dict(rest.split("=") for word, rest in stages()[-1] if word == "ENV")
    return variables["PATH"].replace("/opt/", f"{root}/opt/")
