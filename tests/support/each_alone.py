#!/usr/bin/env python3
"""Reads C++ files one by one, as build/lint compiles them, and says what is wrong with each. What was found sound is not read again until it changes.

usage: each_alone.py compile FILE…            does it compile without the files beside it, and without a warning?
       each_alone.py tidy HEADERS FILE…       what does clang-tidy say of it, and of the headers that match the pattern HEADERS?
"""
import json
import os
import shlex
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from onenode.cache import kept  # noqa: E402
from onenode.places import ROOT  # noqa: E402

BUILD = ROOT / "build" / "lint"
# From version 21 on it passes over the headers of libraries, which took most of its time.
TIDY = "clang-tidy-22"
CLANG = "clang++-22"
# The steps that the analyzer follows in a function. With its own 225,000 the new files take an hour.
ANALYZER = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=20000"]
# Clang does not know all warnings of g++, and finds what is deprecated inside std::stable_sort of libstdc++ 12.
LEFT_TO_GCC = ["-Wno-unknown-warning-option", "-Wno-deprecated-declarations"]
# clang-tidy defines this macro, and refuses a header that was precompiled without it.
AS_TIDY = ["-Xclang", "-setup-static-analyzer"]
# Reading them is half of a file's time. They are precompiled, and a file is given only those that it includes anyway.
LARGE_HEADERS = ("chrono", "fmt/format.h", "nlohmann/json.hpp", "tl/expected.hpp")


class Wrong(Exception):
    """What was said of a file."""


def output(*command: str, cwd: Path = ROOT) -> str:
    return subprocess.run(command, cwd=cwd, check=True, capture_output=True, text=True).stdout


class Reader:
    def __init__(self, tidy: str | None, scratch: Path):
        self.commands = {entry["file"]: shlex.split(entry["command"]) for entry in json.loads((BUILD / "compile_commands.json").read_text())}
        self.tidy, self.scratch = tidy, scratch
        self.precompiling = threading.Lock()
        self.way = [output(TIDY, "--version"), ROOT / ".clang-tidy", *LEFT_TO_GCC, *ANALYZER] if tidy else [output("c++", "--version")]

    def compiler(self, file: Path) -> list[str]:
        command = self.commands[str(file)]
        return command[:command.index("-o")]

    def files_in(self, file: Path) -> list[Path]:
        """It and all that it includes."""
        rule = output(*self.compiler(file), "-M", str(file), cwd=BUILD)
        return [BUILD / name for name in rule.replace("\\\n", " ").partition(": ")[2].split()]

    def precompiled(self, compiler: list[str], included: list[Path]) -> Path:
        text = "".join(f"#include <{name}>\n" for name in LARGE_HEADERS if any(path.match(name) for path in included))
        header = self.scratch / f"{hash((text, *compiler))}.h"
        with self.precompiling:
            if not header.exists():
                header.write_text(text)
                output(*compiler, "-x", "c++-header", str(header), "-o", f"{header}.gch", cwd=BUILD)
        return header

    def reading(self, file: Path, included: list[Path]) -> list[str]:
        if self.tidy:
            header = self.precompiled([CLANG, *self.compiler(file)[1:], *LEFT_TO_GCC, "-fpch-instantiate-templates", *AS_TIDY], included)
            return [TIDY, "-p", str(BUILD), "--quiet", "--checks=clang-diagnostic-*", f"--header-filter={self.tidy}",
                    *(f"--extra-arg={word}" for word in [*LEFT_TO_GCC, *ANALYZER, "-include-pch", f"{header}.gch"]), str(file)]
        compiler = [*self.compiler(file), "-g0"]
        return [*compiler, "-include", str(self.precompiled(compiler, included)), "-fsyntax-only", str(file)]

    def read(self, file: Path) -> bool:
        command, included = self.commands[str(file)], self.files_in(file)

        def make(_: Path) -> None:
            done = subprocess.run(self.reading(file, included), cwd=BUILD, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            if done.returncode:
                raise Wrong(done.stdout)

        try:
            kept("sound", file.stem, [*self.way, " ".join(command).replace(str(ROOT), ""), *included], make)
        except Wrong as wrong:
            print(wrong, flush=True)
            return False
        return True


def main(how: str, *arguments: str) -> int:
    tidy, files = (arguments[0], arguments[1:]) if how == "tidy" else (None, arguments)
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(os.cpu_count()) as pool:
        reader = Reader(tidy, Path(scratch))
        return 0 if all(list(pool.map(reader.read, [ROOT / file for file in files]))) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
