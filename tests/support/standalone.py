"""Checks that each C++ file compiles by itself, without a warning. Unity builds and the dev preset's precompiled headers hide a missing include.

usage: standalone.py FILE…     files that no target compiles are ignored
"""
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from scheduler import CORES
from sources import ROOT, Passed, Source, all_sources, errors_of, inputs_of

# Parsing these takes most of a file's time. They are precompiled, and a file is given only those that it includes anyway.
LARGE_HEADERS = ("chrono", "fmt/format.h", "nlohmann/json.hpp", "model/instance_state.h", "changes/plan/plan.h", "session/context.h")
MIN_FILES_TO_PRECOMPILE = 4


def large_headers_of(source: Source) -> tuple[str, ...]:
    return tuple(name for name in LARGE_HEADERS if any(file.endswith(f"/{name}") for file in inputs_of(source)))


def check_group(group: list[Source], passed: Passed) -> str:
    """The files have the same flags and the same large headers."""
    compiler = [*group[0].compiler, "-g0"]
    found = ""
    with tempfile.TemporaryDirectory() as scratch:
        if len(group) >= MIN_FILES_TO_PRECOMPILE:
            header = Path(scratch) / "large.h"
            header.write_text("".join(f"#include <{name}>\n" for name in large_headers_of(group[0])))
            if errors := errors_of(*compiler, "-x", "c++-header", header, "-o", f"{header}.gch"):
                return errors
            compiler[1:1] = ["-include", str(header)]  # g++ uses a precompiled header only if it comes first
        for source in group:
            if errors := errors_of(*compiler, "-fsyntax-only", source.path):
                found += errors
            else:
                passed.add(source)
    return found


def check(sources: list[Source]) -> str:
    passed = Passed(subprocess.check_output([sources[0].compiler[0], "--version"], text=True))
    groups: dict[tuple, list[Source]] = {}
    for source in passed.unchecked(sources):
        groups.setdefault((source.compiler, large_headers_of(source)), []).append(source)
    with ThreadPoolExecutor(CORES) as pool:
        return "".join(pool.map(lambda group: check_group(group, passed), sorted(groups.values(), key=len, reverse=True)))


if __name__ == "__main__":
    named = {ROOT / file for file in sys.argv[1:] if file.endswith(".cpp")}
    selected = [source for source in all_sources() if source.path in named]
    print(f"standalone: {len(selected)} files", flush=True)
    sys.exit((selected and check(selected)) or 0)
