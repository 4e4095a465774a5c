"""Runs clang-tidy on C++ files, and on their headers that match a pattern.

usage: tidy.py HEADERS FILE…

Most of the time for one file goes to headers that all files share, so files are checked in batches. If a batch has a finding, the files that may have
caused it are checked one by one, and those results count.
"""
import math
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from scheduler import CORES
from sources import ROOT, Passed, Source, all_sources, errors_of, gcc_library_option

# From version 21 on it skips the headers of libraries.
TIDY = "clang-tidy-22"
CONFIG = ROOT / ".clang-tidy"
# The steps that the analyzer follows in a function. Its default of 225,000 adds an hour.
ANALYZER = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=20000"]
# Clang does not know all warnings of g++.
LEFT_TO_GCC = ["-Wno-unknown-warning-option"]
BATCH_SIZE = 25
UNIT_TESTS = "unit_tests"


def batches_of(sources: list[Source]) -> list[list[Source]]:
    """Joins only files that the release build compiles together."""
    units: dict[object, list[Source]] = {}
    for source in sources:
        is_in_unit = source.target.startswith("redisctl_") or source.target == UNIT_TESTS
        units.setdefault((source.target, source.compiler) if is_in_unit else source, []).append(source)
    batches = []
    for unit in units.values():
        # Neighbors go to different batches: the analyzer does not start at a function that it has already entered from a caller.
        count = max(math.ceil(len(unit) / BATCH_SIZE), min(len(unit), CORES))
        batches += [unit[first::count] for first in range(count)]
    return sorted(batches, key=len, reverse=True)


def joined(batch: list[Source]) -> str:
    """The files are copied, not included, because the analyzer and several checks only look at the main file."""
    texts = [source.path.read_text() for source in batch]
    if batch[0].target != UNIT_TESTS:
        return "\n".join(texts)
    # As in tests/unit/CMakeLists.txt.
    includes = [line for text in texts for line in re.findall(r"^#include .*", text, re.MULTILINE)]
    return "\n".join([*includes, *(f"namespace file_{number} {{\n{text}\n}}" for number, text in enumerate(texts))])


def suspects(batch: list[Source], findings: str) -> list[Source]:
    """All files, unless every finding is a linter's and has its place in one of them."""
    errors = re.findall(r"^.*error: .*", findings, re.MULTILINE)
    places = [re.match(r".*/batch\.cpp:(\d+):\d+: error: .*\[(?!clang-diagnostic)", error) for error in errors]
    if batch[0].target == UNIT_TESTS or not places or not all(places):
        return batch
    owners = [source for source in batch for _ in source.path.read_text().split("\n")]
    return [owners[int(place[1]) - 1] for place in places]


class Tidy:
    def __init__(self, headers: str):
        self.headers = headers
        self.passed = Passed(subprocess.check_output([TIDY, "--version"], text=True), CONFIG.read_text(), *LEFT_TO_GCC, *ANALYZER)

    def findings_in(self, file: Path, compiler: tuple[str, ...]) -> str:
        return errors_of(TIDY, "--quiet", f"--config-file={CONFIG}", "--checks=clang-diagnostic-*", f"--header-filter={self.headers}", file,
                         "--", *compiler[1:], gcc_library_option(), *LEFT_TO_GCC, *ANALYZER)

    def check_file(self, source: Source) -> str:
        findings = self.findings_in(source.path, source.compiler)
        if not findings:
            self.passed.add(source)
        return findings

    def check_batch(self, batch: list[Source]) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            file = Path(scratch) / "batch.cpp"
            file.write_text(joined(batch))
            findings = self.findings_in(file, batch[0].compiler)
        failed = suspects(batch, findings) if findings else []
        for source in batch:
            if source not in failed:
                self.passed.add(source)

    def check(self, sources: list[Source]) -> str:
        batches = [batch for batch in batches_of(self.passed.unchecked(sources)) if len(batch) > 1]
        with ThreadPoolExecutor(CORES) as pool:
            list(pool.map(self.check_batch, batches))
            return "".join(pool.map(self.check_file, self.passed.unchecked(sources)))


def main(headers: str, *files: str) -> str:
    compiled = {source.path: source for source in all_sources()}
    if missing := [file for file in files if ROOT / file not in compiled]:
        return f"no target compiles {', '.join(missing)}; add its directory to CMakeLists.txt"
    return Tidy(headers).check([compiled[ROOT / file] for file in files])


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) or 0)
