"""The C++ files as build/lint compiles them, and a cache of the checks that each has passed."""
import functools
import hashlib
import json
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from scheduler import CORES

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from testbed.places import CACHE, ROOT  # noqa: E402

BUILD = ROOT / "build" / "lint"


@dataclass(frozen=True)
class Source:
    path: Path
    target: str  # of CMake
    compiler: tuple[str, ...]  # with its flags


def all_sources() -> list[Source]:
    found: dict[str, Source] = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        output = words.index("-o")
        target = Path(words[output + 1].partition(".dir/")[0]).name
        found.setdefault(entry["file"], Source(Path(entry["file"]), target, tuple(words[:output])))
    return list(found.values())


@functools.cache
def gcc_library_option() -> str:
    """Makes Clang read the C++ library of the GCC in PATH. By itself it takes the distribution's, which may be too old."""
    libgcc = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True)
    return f"--gcc-install-dir={Path(libgcc).parent}"


def errors_of(*command: str | Path) -> str:
    """The output of a command that failed; empty if it succeeded."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode == 0:
        return ""
    return done.stdout or f"{command[0]} exited with {done.returncode}"


@functools.cache
def inputs_of(source: Source) -> list[str]:
    """The file and all that it includes; empty if it cannot be preprocessed."""
    done = subprocess.run([*source.compiler, "-M", source.path], capture_output=True, text=True)
    if done.returncode != 0:
        return []
    return shlex.split(done.stdout.replace("\\\n", " ").partition(": ")[2])


@functools.cache
def digest_of(file: str) -> str:
    return hashlib.sha256(Path(file).read_bytes()).hexdigest()


class Passed:
    """A result holds until the file, its headers, its flags or `settings` change. Clones share the results."""

    def __init__(self, *settings: str):
        self.settings = settings
        self.directory = CACHE / "passed"
        self.directory.mkdir(parents=True, exist_ok=True)

    def marker(self, source: Source) -> Path:
        key = "\0".join([*self.settings, *source.compiler, str(source.path), *map(digest_of, inputs_of(source))])
        return self.directory / hashlib.sha256(key.replace(str(ROOT), "").encode()).hexdigest()

    def unchecked(self, sources: list[Source]) -> list[Source]:
        with ThreadPoolExecutor(CORES) as pool:
            return [source for source, marker in zip(sources, pool.map(self.marker, sources), strict=True) if not marker.exists()]

    def add(self, source: Source) -> None:
        if inputs_of(source):
            self.marker(source).touch()
