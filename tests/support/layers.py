"""Turns the names that tests/all accepts into jobs for the queue."""
import functools
import json
import math
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import changed_files
import sampling
from scheduler import Job, Pool

SUPPORT = Path(__file__).resolve().parent
TESTS = SUPPORT.parent
WORKER = [sys.executable, str(SUPPORT / "worker.py")]
DURATIONS = TESTS / "tiers" / "durations.txt"
SAMPLED = TESTS / "tiers" / "sampled.txt"
PATH_VARIABLES = ("REDISCTL_BUILD", "REDISCTL_DYING", "KUBE_CALLS", "REDISCTL_TEST_CHARTS", "REDISCTL_TEST_CACHE")
# A worker's fault would hit every other module.
THREE_WORKERS = Pool("three workers", 1)


@dataclass(frozen=True)
class Layer:
    """A folder of test modules."""

    folder: Path
    imports: tuple[str, ...] = ()  # the other layers whose modules its tests use
    only_when_named: tuple[str, ...] = ()  # modules
    whole_modules: bool = False  # a module's tests share their systems, and so one process
    wrapper: tuple[str, ...] = ()  # the command that starts a worker
    pool: Pool | None = None
    limit_seconds: int = 900  # for each job

    def modules(self) -> list[str]:
        return sorted(path.stem for path in self.folder.glob("test_*.py") if path.stem not in self.only_when_named)

    def environment(self) -> dict[str, str]:
        # Absolute, because a worker runs in its layer's folder.
        paths = {name: os.path.abspath(os.environ[name]) for name in PATH_VARIABLES if os.environ.get(name)}
        return paths | {"PYTHONPATH": os.pathsep.join(map(str, (self.folder, SUPPORT, *(TESTS / name for name in self.imports))))}

    def groups(self, names: list[str]) -> dict[str, list[str]]:
        """The named tests, grouped by the process that runs them."""
        if not self.whole_modules:
            # In a process of its own, because the layers have modules of the same name.
            listing = subprocess.run([*WORKER, "--list", *names], env=os.environ | self.environment(), stdout=subprocess.PIPE, check=True)
            return json.loads(listing.stdout)
        modules: dict[str, list[str]] = {}
        for name in names:
            modules.setdefault(name.partition(".")[0], []).append(name)
        return modules

    def jobs(self, names: list[str]) -> list[Job]:
        return [self.job(group, tests) for group, tests in self.groups(names).items()]

    def job(self, group: str, tests: list[str]) -> Job:
        module = group.partition(".")[0]
        source = self.folder / f"{module}.py"
        flags = re.findall(r"^(\w+) = True\b", source.read_text(), re.MULTILINE) if source.exists() else []
        # The suffix keeps the Kubernetes namespaces of concurrent modules apart.
        environment = self.environment() | {"REDISCTL_TEST_SUFFIX": module.removeprefix("test").replace("_", "-")}
        three_workers = "THREE_WORKERS" in flags
        pool = THREE_WORKERS if three_workers else self.pool
        limit = math.inf if "NO_TIME_LIMIT" in flags else self.limit_seconds
        return Job(f"{self.folder.name}/{group}", [*self.wrapper, *WORKER], tests, environment, self.folder,
                   limit_seconds=limit, pool=pool, alone="ALONE" in flags, background="BACKGROUND" in flags, three_workers=three_workers)


GIVEN_CLUSTER = os.environ.get("REDISCTL_TEST_KUBECONFIG")
IN_CLUSTER = ("env", f"KUBECONFIG={os.path.abspath(GIVEN_CLUSTER)}") if GIVEN_CLUSTER else (sys.executable, str(TESTS / "cluster" / "cluster"), "run")
LAYERS = {
    "harness": Layer(TESTS / "harness"),
    "redis": Layer(TESTS / "redis"),
    "kube": Layer(TESTS / "kube", ("redis", "failover")),
    "failover": Layer(TESTS / "failover", ("redis",)),
    "mutation": Layer(TESTS / "mutation", only_when_named=("test_contracts_table",)),
    "network": Layer(TESTS / "network", ("kube",), only_when_named=("test_matrix",)),
    # Each test runs applications on five client libraries.
    "clients": Layer(TESTS / "clients", ("redis", "cluster"), pool=Pool("clients", 1), limit_seconds=1800),
    "terminal": Layer(TESTS / "terminal", ("kube",)),
    "packages": Layer(TESTS / "packages", ("redis", "kube", "cluster"), whole_modules=True, limit_seconds=5400),
    # With more modules at once, probes time out, and port-forwards get too slow for a hand-over.
    "cluster": Layer(TESTS / "cluster", whole_modules=True, wrapper=IN_CLUSTER, pool=Pool("cluster", 3), limit_seconds=1800,
                     only_when_named=("test_worker_matrix", "test_unattended_run", "test_after_failover_all")),
}
# They all configure build/lint.
LINTERS = Pool("linters", 1)
COMMANDS = {job.name: job for job in (
    Job("lint", [str(TESTS / "lint")], pool=LINTERS, background=True),
    Job("standalone", [str(TESTS / "lint"), "--standalone"], pool=LINTERS, background=True),
    Job("lint-all", [str(TESTS / "lint"), "--all"], pool=LINTERS, background=True),
    Job("standalone-all", [str(TESTS / "lint"), "--all", "--standalone"], pool=LINTERS, background=True),
    Job("mutation-table", [str(TESTS / "mutation" / "score")], alone=True),
    Job("durations", [str(TESTS / "bench" / "durations")], alone=True),
)}


class UnknownPart(Exception):
    pass


def entries_of(file: Path) -> list[str]:
    return [line for line in file.read_text().splitlines() if line and not line.startswith("#")]


def recorded_durations() -> dict[str, float]:
    return {name: float(seconds) for seconds, name in (entry.split(maxsplit=1) for entry in entries_of(DURATIONS))}


def sample_seed() -> str:
    """By default each commit has another sample, so that every module gets its turn."""
    return os.environ.get("REDISCTL_SAMPLE_SEED") or changed_files.git("rev-parse", "--short", "HEAD").strip()


@functools.cache
def left_out_of_sample() -> list[str]:
    modules = sampling.read_modules(entries_of(SAMPLED), recorded_durations())
    chosen = sampling.choose(modules, changed_files.recent_changes(), sample_seed())
    return [module.name for module in modules if module not in chosen]


def sample() -> list[str]:
    """The layers with long modules. Of a module that is left out, the tests that CI runs remain."""
    left_out = left_out_of_sample()
    of_ci = [entry for entry in expand("core-cluster") if entry.partition(".")[0] in left_out]
    return [module for layer in ("cluster", "packages") for module in expand(layer) if module not in left_out] + of_ci


def expand(part: str) -> list[str]:
    """A tier or a layer, as names of commands and as LAYER/MODULE[.Class[.test]]."""
    part = part.removeprefix("tests/").removesuffix(".py")  # as a shell completes it
    layer, _, name = part.partition("/")
    tier = TESTS / "tiers" / f"{part}.txt"
    module = name.partition(".")[0]
    if part in COMMANDS or (layer in LAYERS and (LAYERS[layer].folder / f"{module}.py").exists()):
        return [part]
    if part == "sample":
        return sample()
    if layer in LAYERS and not name:
        return [f"{layer}/{module}" for module in LAYERS[layer].modules()]
    if tier.exists() and tier not in (DURATIONS, SAMPLED):
        return [each for entry in entries_of(tier) for each in expand(entry)]
    raise UnknownPart(part)


def jobs_of(parts: list[str]) -> list[Job]:
    entries = list(dict.fromkeys(entry for part in parts for entry in expand(part)))
    jobs = [COMMANDS[entry] for entry in entries if entry in COMMANDS]
    for name, layer in LAYERS.items():
        if names := [entry.removeprefix(f"{name}/") for entry in entries if entry.startswith(f"{name}/")]:
            jobs += layer.jobs(names)
    durations = recorded_durations()
    for job in jobs:
        job.expected_seconds = durations.get(job.name, 0)
    return jobs
