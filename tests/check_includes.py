#!/usr/bin/env python3
"""Checks which directory includes which, and that each library is included only where it may be.

usage: tests/check_includes.py [ROOT]     prints each violation as file:line, exits 1 when there is one
"""
import graphlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

# From the bottom up. A directory includes its own layer and those below, and directories form no cycle. kube/ belongs to support.
LAYERS = ("support", "instance", "engine", "features", "report", "commands", "cli")

# A feature includes another one only to run it. What two features share belongs in the engine.
FEATURES_THAT_RUN_OTHERS = {
    "drill": {"config/change.h", "doctor/examine.h", "failover/switching.h"},
    "guard": {"drain/evacuate.h", "failover/switching.h", "heal/heal.h", "heal/sync_labels.h"},
    "upgrade": {"doctor/examine.h", "failover/switching.h", "heal/heal.h", "sentinels/change.h"},
}

# These do no I/O, so they include only the directories and headers of their row.
FLEET_VALUES = {"fleet/grouping.h", "fleet/node.h", "fleet/process.h", "fleet/refusal.h", "fleet/relay_port.h"}
KUBE_VALUES = {f"kube/{name}.h" for name in ("access_review", "failover_wishes", "managed_by", "network_policy", "objects", "pod_condition", "resource",
                                             "rollout", "rollout_note", "spotahome")}
PURE = {
    "base": set(),
    "redis": {"base"},
    "model": {"base", "redis", "net/certificate.h", *KUBE_VALUES, *FLEET_VALUES},
    "rules": {"base", "redis", "model", *KUBE_VALUES, *FLEET_VALUES},
}

# These read facts, and leave the findings to rules/. A migration is explained by its plan, which rules/ cannot see.
READERS = ("observe", "health")
READERS_WITH_FINDINGS = {"health/migrations.cpp"}
NEW_FINDING = re.compile(r"\bFindings \w+[({]|\bFindings\(|\bFinding ?\{|\bSeverity::\w+,")

# How a library's headers begin, and the files and directories that may include them. Its types and exceptions end there.
LIBRARIES = {
    "CLI/": ("cli/parser.cpp",),
    "curl/": ("net/curl.cpp",),
    "hiredis": ("redis/codec.cpp",),
    "nlohmann/json.hpp": ("base/json_values.h", "kube/", "output/", "storage/", "changes/", "runner/", "session/", "observe/config_owner.cpp",
                          "observe/guard_record_format.cpp", "backup_store/", "backup/", "guard/", "harden/", "restore/", "upgrade/", "drill/", "report/",
                          "commands/"),
    "openssl/": ("net/tls_stream.cpp", "net/certificate.cpp", "net/parsed_credentials.cpp", "net/websocket.cpp", "base/sha256.cpp", "storage/s3.cpp"),
    "pugixml": ("storage/",),
    "sodium": ("storage/encryption.cpp",),
    "wslay/": ("net/websocket.cpp",),
    "yaml-cpp/": ("kube/login/kubeconfig_file.cpp", "cli/named_systems.cpp", "harden/script_check.cpp"),
    "zlib": ("storage/compression.cpp",),
    "zstd": ("storage/compression.cpp",),
}

# Deeply nested JSON overflows the stack. These two files limit the depth; the second streams Kubernetes objects.
JSON_PARSERS = {"base/json_parse.cpp", "kube/list_reader.cpp"}
JSON_PARSER_CALL = re.compile(r"(?i:json)>?::(parse|accept|from_\w+)\b|\bsax_parse\b|\"_json\b")

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')


class Directory(NamedTuple):
    path: Path
    layer: str


class Include(NamedTuple):
    file: str  # as an include would name it
    place: str  # for the message
    header: str
    is_ours: bool


def directories_of(root: Path) -> dict[str, Directory]:
    found = {"kube": Directory(root / "kube", "support"), "report": Directory(root / "lib/report", "report")}
    found |= {name: Directory(root / name, name) for name in ("commands", "cli")}
    for layer in LAYERS[:LAYERS.index("report")]:
        found |= {path.name: Directory(path, layer) for path in (root / "lib" / layer).iterdir() if path.is_dir()}
    return found


def is_source_file(header: str, directories: dict[str, Directory]) -> bool:
    directory = directories.get(directory_name(header))
    return directory is not None and (directory.path.parent / header).is_file()


def includes_of(root: Path, directories: dict[str, Directory]) -> Iterator[Include]:
    for directory in directories.values():
        for path in sorted(path for path in directory.path.rglob("*") if path.suffix in (".h", ".cpp")):
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if found := INCLUDE.match(line):
                    is_ours = found[1] == '"' or is_source_file(found[2], directories)
                    yield Include(path.relative_to(directory.path.parent).as_posix(), f"{path.relative_to(root)}:{number}", found[2], is_ours)


def directory_name(file: str) -> str:
    return file.partition("/")[0]


def component_of(file: str) -> str:
    """The three parts of changes/ count separately: a plan knows nothing of its executor."""
    return "/".join(file.split("/")[:2]) if file.startswith("changes/") else directory_name(file)


def problem_of(include: Include, directories: dict[str, Directory]) -> str | None:
    for begin, places in LIBRARIES.items():
        if include.header.startswith(begin) and not include.file.startswith(places):
            return f"{include.header} belongs in {' or '.join(places)}"
    own, other = directory_name(include.file), directory_name(include.header)
    if not include.is_ours or other == "generated":
        return None
    if other not in directories or ".." in include.header:
        return f"{include.header} does not begin with the name of a source directory"
    if other == own:
        return None
    own_layer, other_layer = directories[own].layer, directories[other].layer
    if LAYERS.index(other_layer) > LAYERS.index(own_layer):
        return f"{include.header} is in the layer {other_layer}, which is above {own_layer}"
    if own_layer == other_layer == "features" and include.header not in FEATURES_THAT_RUN_OTHERS.get(own, ()):
        return f"{include.header} belongs to another feature; move what both need to lib/engine"
    if own in PURE and not {other, include.header} & PURE[own]:
        return f"{own}/ does no I/O, and may not include {include.header}"
    return None


def cycles_in(includes: list[Include]) -> Iterator[str]:
    graph = graphlib.TopologicalSorter()
    for include in includes:
        if include.is_ours and component_of(include.file) != component_of(include.header):
            graph.add(component_of(include.file), component_of(include.header))
    try:
        graph.prepare()
    except graphlib.CycleError as cycle:
        yield f"these directories include each other: {' <- '.join(cycle.args[1])}"


def findings_made_by_readers(root: Path, directories: dict[str, Directory]) -> Iterator[str]:
    for directory in (directories[name].path for name in READERS if name in directories):
        for path in sorted(directory.rglob("*.cpp")):
            if path.relative_to(directory.parent).as_posix() in READERS_WITH_FINDINGS:
                continue
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if NEW_FINDING.search(line):
                    yield f"{path.relative_to(root)}:{number}: {directory.name}/ only reads facts; make the finding in rules/"


def unlimited_json_parsers(root: Path, directories: dict[str, Directory]) -> Iterator[str]:
    for directory in directories.values():
        for path in sorted(path for path in directory.path.rglob("*") if path.suffix in (".h", ".cpp")):
            if path.relative_to(directory.path.parent).as_posix() in JSON_PARSERS:
                continue
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if JSON_PARSER_CALL.search(line):
                    yield f"{path.relative_to(root)}:{number}: use parse_json(), which limits the depth"


def violations(root: Path) -> list[str]:
    directories = directories_of(root)
    includes = list(includes_of(root, directories))
    found = [f"lib/{path.name} is not a layer" for path in (root / "lib").iterdir() if path.name not in LAYERS]
    # Their includes would go unchecked.
    found += [f"{path.relative_to(root)} must be a directory with a name of its own" for layer in LAYERS[:LAYERS.index("report")]
              for path in (root / "lib" / layer).iterdir() if path.name != "README.md" and path not in (each.path for each in directories.values())]
    found += [f"{include.place}: {problem}" for include in includes if (problem := problem_of(include, directories))]
    used = {(directory_name(include.file), include.header) for include in includes}
    found += [f"{feature}/ no longer includes {header}; remove it from the list" for feature, headers in FEATURES_THAT_RUN_OTHERS.items()
              for header in headers if (feature, header) not in used]
    found += unlimited_json_parsers(root, directories)
    return [*found, *findings_made_by_readers(root, directories), *cycles_in(includes)]


if __name__ == "__main__":
    sys.exit("\n".join(violations(Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)) or 0)
