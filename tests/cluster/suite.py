"""Runs the cluster tests inside the cluster's network: all modules, or the named modules, classes and tests.

Each module is a process with its own Redis systems. AT_ONCE of them run at a time, because they mostly wait for pods. A module that sets
`ALONE = True` has the cluster to itself.
"""
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))

from runner import Job, run_jobs  # noqa: E402

AT_ONCE = 3
# If one test breaks the cluster, every later one waits in vain. What has not run by then counts as failed.
LIMIT_SECONDS = 50 * 60
# These take minutes, so they start first.
LONGEST = ("test_operator", "test_switching", "test_snapshot", "test_upgrade", "test_scaling", "test_switching_deaths", "test_sentinel_trouble",
           "test_guard", "test_bitnami_sentinel", "test_migrate", "test_disaster", "test_switching_api")


def job_of(module: str, names: list[str]) -> Job:
    source = HERE / f"{module}.py"
    alone = source.exists() and re.search(r"^ALONE = True\b", source.read_text(), re.M)
    suffix = module.removeprefix("test").replace("_", "-")  # of the module's namespaces
    return Job(names, 1 if alone else AT_ONCE, {"REDISCTL_TEST_SUFFIX": suffix})


def main(names: list[str]) -> int:
    by_module: dict[str, list[str]] = {}
    for name in names or sorted(path.stem for path in HERE.glob("test_*.py")):
        by_module.setdefault(name.partition(".")[0], []).append(name)
    order = sorted(by_module, key=lambda module: (*LONGEST, module).index(module))
    return run_jobs([job_of(module, by_module[module]) for module in order], LIMIT_SECONDS)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
