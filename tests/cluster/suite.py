"""The tests inside the cluster's network: all modules, or those named (also a class or a test of one). At the end it counts them, and says which took the longest.

Each module is a process of its own, with Redis systems of its own, and AT_ONCE of them run at a time: they wait for pods most of the time. One that
says `ALONE = True` has the cluster for itself.

What failed is tried again at the end, up to twice: by itself, and with new systems, as it may have broken its own. Each failure stays in the log, and the end
says how many tests needed that, and why they failed at first. The suite ends within LIMIT: where each test waits in vain for what one has broken,
the rest is not waited for, and counts as failed.
"""
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
import xml.etree.ElementTree as tree
from pathlib import Path

HERE = Path(__file__).resolve().parent
AT_ONCE = 3
SHOWN = 15
PART = 300
TRIED_AGAIN = 2
LIMIT = 50 * 60
# They take minutes: begun last, they would be waited for alone.
LONGEST = ("test_operator", "test_switching", "test_snapshot", "test_upgrade", "test_scaling", "test_switching_deaths", "test_sentinel_trouble",
           "test_guard", "test_bitnami_sentinel", "test_migrate", "test_disaster", "test_switching_api")
RESULT = "REDISCTL_TEST_MODULE_RESULT"  # where the process of a module writes what came of its tests


class Timed(unittest.TextTestResult):
    """Knows how long each test took, what it set up and waited for included."""

    def __init__(self, *arguments, **named):
        super().__init__(*arguments, **named)
        self.seconds: dict[str, float] = {}
        self.why: dict[str, str] = {}

    def startTest(self, test: unittest.TestCase) -> None:
        self.began = time.monotonic()
        super().startTest(test)

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        self.seconds[test.id()] = time.monotonic() - self.began

    def addFailure(self, test, err) -> None:
        super().addFailure(test, err)
        self.say(test, err)

    def addError(self, test, err) -> None:
        super().addError(test, err)
        self.say(test, err)

    def addSubTest(self, test, subtest, err) -> None:
        super().addSubTest(test, subtest, err)
        if err:
            self.say(test, err)

    def say(self, test, err) -> None:
        """What differs stands first, what the program under test said of it last."""
        text = " ".join(f"{err[0].__name__}: {err[1]}".split())
        self.why[name_of(test)] = text if len(text) < 2 * PART else f"{text[:PART]} … {text[-PART:]}"
        self.stream.writeln(f"  because: {self.why[name_of(test)]}")


def name_of(test) -> str:
    """As it can be loaded again: a test, or the class or module whose own set-up failed."""
    test = getattr(test, "test_case", test)
    if isinstance(test, unittest.TestCase):
        return test.id()
    # "setUpClass (test_tls.Tls)", "setUpModule (test_tls)"
    return re.fullmatch(r"\w+ \((.+)\)", test.id()).group(1)


def run_tests(names: list[str]) -> int:
    """In the process of their module."""
    result = unittest.TextTestRunner(verbosity=2, resultclass=Timed).run(unittest.defaultTestLoader.loadTestsFromNames(names))
    failed = sorted({name_of(test) for test, _ in [*result.failures, *result.errors]})
    skipped = sorted({name_of(test) for test, _ in result.skipped})
    Path(os.environ[RESULT]).write_text(json.dumps({"seconds": result.seconds, "skipped": skipped, "failed": failed, "why": result.why}))
    return 1 if failed else 0


class Module:
    def __init__(self, name: str):
        self.name = name
        source = (HERE / f"{name.split('.')[0]}.py").read_text()
        self.alone = bool(re.search(r"^ALONE = True$", source, re.M))
        self.process: subprocess.Popen | None = None
        # All of it counts as failed until it has run.
        self.outcome = {"seconds": {}, "skipped": [], "failed": [name], "again": [], "why": {}}

    def wants_a_try(self) -> bool:
        # A module that cannot be imported stands under a class of unittest's own.
        return bool(self.outcome["failed"]) and not any(one.startswith("unittest.") for one in self.outcome["failed"])

    def may_run_beside(self, others: list["Module"]) -> bool:
        return not others or not (self.alone or any(other.alone for other in others))

    def start(self, folder: Path) -> None:
        self.result, self.log, self.began = folder / f"{self.name}.json", folder / f"{self.name}.log", time.monotonic()
        if self.process:
            self.outcome["again"] = sorted({*self.outcome["again"], *self.outcome["failed"]})
        self.result.unlink(missing_ok=True)
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([sys.executable, __file__, *self.outcome["failed"]], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=os.environ | {RESULT: str(self.result), "REDISCTL_TEST_SUFFIX": self.name.split(".")[0].removeprefix("test").replace("_", "-")})

    def take_result(self) -> None:
        if not self.result.exists():
            return
        tried, known = json.loads(self.result.read_text()), self.outcome
        known.update(seconds=known["seconds"] | tried["seconds"], skipped=known["skipped"] + tried["skipped"], failed=tried["failed"],
                     why=tried["why"] | known["why"])


def run_modules(modules: list[Module], folder: Path, at_once: int, end: float) -> None:
    """Prints each one's whole output when it has ended."""
    waiting, running = list(modules), []
    while (waiting or running) and time.monotonic() < end:
        for module in list(waiting):
            if len(running) < at_once and module.may_run_beside(running):
                module.start(folder)
                waiting.remove(module)
                running.append(module)
        time.sleep(0.1)
        for module in [one for one in running if one.process.poll() is not None]:
            running.remove(module)
            module.take_result()
            print(f"\n== {module.name}: {time.monotonic() - module.began:.0f} s\n{module.log.read_text(errors='replace')}", file=sys.stderr, flush=True)
    for module in running:
        module.process.terminate()
        module.process.wait()
        print(f"\n== {module.name}: ended, because the {LIMIT // 60} minutes are over\n{module.log.read_text(errors='replace')}", file=sys.stderr)


def report(outcomes: list[dict]) -> None:
    """For tests/count, where $REDISCTL_TEST_REPORT says: JUnit's XML of the first tries, and beside it that of what was tried again."""
    if not (file := os.environ.get("REDISCTL_TEST_REPORT")):
        return
    first, second = tree.Element("testsuite"), tree.Element("testsuite")
    for outcome in outcomes:
        for name in sorted({*outcome["seconds"], *outcome["failed"], *outcome["skipped"], *outcome["again"]}):
            status = "fail" if name in outcome["failed"] else "notrun" if name in outcome["skipped"] else "run"
            one = tree.SubElement(first, "testcase", name=f"cluster/{name}", status="fail" if name in outcome["again"] else status)
            tree.SubElement(one, "system-out").text = outcome["why"].get(name, "")
            if name in outcome["again"]:
                tree.SubElement(second, "testcase", name=f"cluster/{name}", status=status)
    tree.ElementTree(first).write(file)
    tree.ElementTree(second).write(f"{file}.again")


def main(names: list[str]) -> int:
    if RESULT in os.environ:
        return run_tests(names)
    names = names or sorted((path.stem for path in HERE.glob("test_*.py")), key=lambda name: (LONGEST + (name,)).index(name))
    modules = [Module(name) for name in names]
    with tempfile.TemporaryDirectory(prefix="redisctl-tests.") as folder:
        end = time.monotonic() + LIMIT
        for at_once in (AT_ONCE, *[1] * TRIED_AGAIN):
            run_modules([module for module in modules if module.wants_a_try()], Path(folder), at_once, end)
    outcomes = [module.outcome for module in modules]
    report(outcomes)
    seconds = {name: took for outcome in outcomes for name, took in outcome["seconds"].items()}
    failed = [name for outcome in outcomes for name in outcome["failed"]]
    again = [name for outcome in outcomes for name in outcome["again"]]
    slowest = sorted(seconds.items(), key=lambda one: -one[1])[:SHOWN]
    print("\nthe slowest, in seconds:", *(f"{took:7.1f}  {name}" for name, took in slowest), sep="\n", file=sys.stderr)
    print(f"\n{len(seconds)} tests, {len(failed)} failed, {len(again)} needed another try", *failed, *(f"again: {name}" for name in again), sep="\n", file=sys.stderr, flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
