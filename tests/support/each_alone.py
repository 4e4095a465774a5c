#!/usr/bin/env python3
"""Reads C++ files one by one, as build/dev compiles them, and says what is wrong with each. What was found sound is not read again until it changes.

usage: each_alone.py compile FILE…            does it compile without the files beside it, and without a warning?
       each_alone.py tidy HEADERS FILE…       what does clang-tidy say of it, and of the headers that match the pattern HEADERS?
"""
import json
import os
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from onenode.cache import kept  # noqa: E402
from onenode.places import ROOT  # noqa: E402

BUILD = ROOT / "build" / "dev"


class Wrong(Exception):
    """What was said of a file."""


def output(*command: str, cwd: Path = ROOT) -> str:
    return subprocess.run(command, cwd=cwd, check=True, capture_output=True, text=True).stdout


class Reader:
    def __init__(self, tidy: str | None):
        self.commands = {entry["file"]: shlex.split(entry["command"]) for entry in json.loads((BUILD / "compile_commands.json").read_text())}
        self.tidy = tidy
        self.way = output("clang-tidy", "--version") + (ROOT / ".clang-tidy").read_text() if tidy else output("c++", "--version")

    def files_in(self, file: Path) -> list[Path]:
        """It and all that it includes."""
        command = self.commands[str(file)]
        rule = output(*command[:command.index("-o")], "-M", str(file), cwd=BUILD)
        return [BUILD / name for name in rule.replace("\\\n", " ").partition(": ")[2].split()]

    def read(self, file: Path) -> bool:
        command = self.commands[str(file)]
        reading = [*command[:command.index("-o")], "-fsyntax-only", str(file)]
        if self.tidy:
            reading = ["clang-tidy", "-p", str(BUILD), "--quiet", "--checks=clang-diagnostic-*", f"--header-filter={self.tidy}",
                       "--extra-arg=-Wno-unknown-warning-option", str(file)]

        def make(_: Path) -> None:
            done = subprocess.run(reading, cwd=BUILD, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            if done.returncode:
                raise Wrong(done.stdout)

        try:
            kept("sound", file.stem, [self.way, " ".join(command).replace(str(ROOT), ""), *self.files_in(file)], make)
        except Wrong as wrong:
            print(wrong, flush=True)
            return False
        return True


def main(how: str, *arguments: str) -> int:
    tidy, files = (arguments[0], arguments[1:]) if how == "tidy" else (None, arguments)
    reader = Reader(tidy)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return 0 if all(list(pool.map(reader.read, [ROOT / file for file in files]))) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
