"""Finds names that the unity build binds to another file's anonymous namespace.

When files are compiled together, a private function of an earlier file can hide or overload the one that a later file means, without a compiler error.
The release build would then run other code than the source says.

usage: unity_names.py FILE…     checks the units that have one of these files, and all units if CMakeLists.txt is among them
"""
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from sources import ROOT, all_sources, gcc_library_option

MATCHER = 'match declRefExpr(isExpansionInFileMatching("[.]cpp$"), to(namedDecl(isInAnonymousNamespace()).bind("definition")))'
BINDING = re.compile(r'^(\S+):(\d+):\d+: note: "(\w+)" binds here$', re.MULTILINE)


def foreign_references(files: list[str], flags: list[str]) -> list[str]:
    with tempfile.NamedTemporaryFile("w", suffix=".cxx") as unit:
        unit.writelines(f'#include "{file}"\n' for file in files)
        unit.flush()
        done = subprocess.run(["clang-query-22", "-c", MATCHER, unit.name, "--", *flags, gcc_library_option(), "-w"], capture_output=True, text=True)
    if done.returncode != 0 or "error:" in done.stderr or "Match #" not in done.stdout:
        return [f"clang-query could not read the unit that starts with {files[0]}:\n{done.stderr[-2000:]}"]
    found = set()
    for match in done.stdout.split("Match #")[1:]:
        places = {name: (file, line) for file, line, name in BINDING.findall(match)}
        use, definition = places["root"], places.get("definition", places["root"])
        if definition[0].endswith(".cpp") and use[0] != definition[0]:
            found.add(f"{':'.join(use)}: uses a private name of {':'.join(definition)} in the unity build; rename one of the two")
    return sorted(found)


def main(changed: list[str]) -> int:
    units: dict[str, tuple[list[str], list[str]]] = {}
    for source in all_sources():
        if re.match(r"redisctl_(?!portable|main)", source.target):
            units.setdefault(source.target, ([], list(source.compiler[1:])))[0].append(str(source.path))
    paths = {str(ROOT / file) for file in changed}
    affected = [unit for unit in units.values() if "CMakeLists.txt" in changed or paths.intersection(unit[0])]
    with ThreadPoolExecutor(2) as pool:
        problems = [line for lines in pool.map(lambda unit: foreign_references(*unit), affected) for line in lines]
    print(*problems, f"unity build: {len(affected)} of {len(units)} units, {len(problems)} names bound to another file", sep="\n")
    return int(bool(problems) or not units)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
