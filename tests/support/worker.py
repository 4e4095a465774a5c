"""Runs Python tests in this process for runner.py, and appends each result to a file as soon as it is known.

usage: worker.py FILE NAME…
       worker.py --list NAME…     print the tests as JSON, grouped by the fixtures that they share
"""
import contextlib
import inspect
import json
import re
import signal
import sys
import threading
import time
import unittest
from pathlib import Path
from types import TracebackType

import results
import servers
from failures import KnownFault, failed_assertion, is_retryable
from results import Result

ErrorInfo = tuple[type[BaseException], BaseException, TracebackType]
MAX_SERVER_LOGS = 12


def tests_of(suite: unittest.TestSuite) -> list[unittest.TestCase]:
    return [test for each in suite for test in (tests_of(each) if isinstance(each, unittest.TestSuite) else [each])]


def group_of(test: unittest.TestCase) -> str:
    """The name of the tests that share a set-up with this one."""
    cls = type(test)
    if hasattr(sys.modules[cls.__module__], "setUpModule"):
        return cls.__module__
    if cls.setUpClass.__func__ is not unittest.TestCase.setUpClass.__func__:
        return f"{cls.__module__}.{cls.__qualname__}"
    return test.id()


def groups_of(names: list[str]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for name in names:
        loader = unittest.TestLoader()
        try:
            tests = tests_of(loader.loadTestsFromName(name))
        except Exception:
            tests = []
        if loader.errors or not tests or type(tests[0]).__module__ == "unittest.loader":
            groups[name] = [name]  # its worker reports what is wrong
            continue
        for test in tests:
            group = groups.setdefault(group_of(test), [])
            if test.id() not in group:
                group.append(test.id())
    return groups


def known_fault_of(test: unittest.TestCase) -> KnownFault | None:
    method = getattr(test, test._testMethodName, None)
    return getattr(method, "known_fault", None) or getattr(test, "known_fault", None)


def has_deferred_body(test: unittest.TestCase) -> bool:
    method = getattr(test, test._testMethodName, None)
    return inspect.isgeneratorfunction(method) or inspect.iscoroutinefunction(method)


def clock_offset() -> float:
    """Changes when the system clock is set, as after the host has paused a virtual machine. Sentinels then enter TILT mode."""
    return time.time() - time.monotonic()


class Recorder(unittest.TextTestResult):
    file: Path
    planned: list[str]
    current: Result | None = None
    fault: KnownFault | None = None  # of the current test
    subtest_passed = False
    initial_clock_offset = clock_offset()

    def startTest(self, test: unittest.TestCase) -> None:
        self.current, self.started = Result(test.id(), "passed"), time.monotonic()
        self.fault = known_fault_of(test)
        self.subtest_passed = False
        threading.excepthook = lambda raised: self.add_thread_error(test, raised)
        if has_deferred_body(test):
            self.current.status, self.current.reason = "failed", "unittest does not run the body of a generator or a coroutine"
        super().startTest(test)

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        threading.excepthook = threading.__excepthook__
        all_subtests_skipped = self.current.status == "passed" and self.current.reason and not self.subtest_passed
        if all_subtests_skipped:
            self.current.status = "skipped"
        if self.fault and not self.fault.sometimes and self.current.status == "passed":
            self.current.status, self.current.reason = "failed", f"passed, but is marked with a known fault: {self.fault.reason}"
        self.current.seconds = round(time.monotonic() - self.started, 1)
        self.stream.writeln(f"    {self.current.seconds} s")
        # unittest also calls this while SystemExit or KeyboardInterrupt ends the process. That test has not passed.
        if sys.exception() is None:
            results.append(self.file, self.current)
        self.current = self.fault = None

    def addError(self, test: unittest.TestCase, err: ErrorInfo) -> None:
        self.record_error(test, err[1])
        super().addError(test, err)

    def addFailure(self, test: unittest.TestCase, err: ErrorInfo) -> None:
        self.record_error(test, err[1])
        super().addFailure(test, err)

    def addSubTest(self, test: unittest.TestCase, subtest: unittest.TestCase, err: ErrorInfo | None) -> None:
        if err:
            self.record_error(test, err[1])
        else:
            self.subtest_passed = True
        super().addSubTest(test, subtest, err)

    def addExpectedFailure(self, test: unittest.TestCase, _: ErrorInfo) -> None:
        self.addUnexpectedSuccess(test)

    def addUnexpectedSuccess(self, test: unittest.TestCase) -> None:
        self.current.status, self.current.reason = "failed", "unittest.expectedFailure accepts any failure; use known_fault"
        super().addUnexpectedSuccess(test)

    def addSkip(self, test: unittest.TestCase, reason: str) -> None:
        if self.current is None:
            results.append(self.file, *(Result(name, "skipped", reason) for name in self.affected_by(test)))
        elif self.current.status not in ("failed", "expected failure"):
            self.current.reason = reason
            if test.id() == self.current.name:  # otherwise only a subtest was skipped
                self.current.status = "skipped"
        super().addSkip(test, reason)

    def add_thread_error(self, test: unittest.TestCase, raised: threading.ExceptHookArgs) -> None:
        """unittest ignores other threads. A daemon thread may outlive its servers, and a failover closes connections on purpose."""
        if raised.thread.daemon or isinstance(raised.exc_value, ConnectionError):
            threading.__excepthook__(raised)
        else:
            self.addError(test, (raised.exc_type, raised.exc_value, raised.exc_traceback))

    def record_error(self, test: unittest.TestCase, error: BaseException) -> None:
        self.print_server_logs()
        shown = failed_assertion(error) or error
        reason, retryable = results.shortened(f"{type(shown).__name__}: {shown}"), is_retryable(error)
        if abs(step := clock_offset() - self.initial_clock_offset) >= 1:
            reason += f" (the system clock jumped by {step:.0f} s during this job)"
        if isinstance(error, SystemExit):  # unittest catches the exception that SIGTERM raises, and would go on with the next test
            self.stop()
        if self.current is None:
            names = self.affected_by(test)
            results.append(self.file, *(Result(name, "failed", reason, retryable and name in self.planned) for name in names))
        elif self.fault and self.fault.explains(test, error):
            if self.current.status != "failed":
                self.current.status, self.current.reason = "expected failure", self.fault.reason
        elif self.current.status != "failed" or (self.current.retryable and not retryable):
            # Of several failures in one test, the first that forbids a retry decides.
            self.current.status, self.current.reason, self.current.retryable = "failed", reason, retryable

    def print_server_logs(self) -> None:
        """Prints the logs before the test's clean-up deletes them, because a rare failure may not happen again."""
        for server in servers.IN_USE[-MAX_SERVER_LOGS:]:
            with contextlib.suppress(OSError):
                self.stream.writeln(f"\n--- log of {server.address}\n{server.log()}")

    def affected_by(self, fixture: unittest.TestCase) -> list[str]:
        """The tests that a failed or skipped "setUpClass (module.Class)" kept from running. A tear-down is reported under its own name."""
        setup = re.fullmatch(r"setUp\w+ \((.+)\)", fixture.id())
        return [name for name in self.planned if name.startswith(f"{setup[1]}.")] if setup else [fixture.id()]


def main(file: Path, names: list[str]) -> int:
    # As an exception, the signal lets the context managers stop their servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # `nohup` and a script's `&` ignore these signals, and the programs that tests send them to would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    suite = unittest.defaultTestLoader.loadTestsFromNames(names)
    Recorder.file, Recorder.planned = file, [test.id() for test in tests_of(suite)]
    # Each test counts as failed until it has a result, so that a crash cannot hide it.
    results.append(file, *(Result(name, "failed", "the test process ended before this test had a result") for name in Recorder.planned))
    unittest.TextTestRunner(verbosity=2, resultclass=Recorder).run(suite)
    return int(any(result.status == "failed" for result in results.read(file)))


if __name__ == "__main__":
    if sys.argv[1] == "--list":
        with contextlib.redirect_stdout(sys.stderr):
            listing = groups_of(sys.argv[2:])
        print(json.dumps(listing))
    else:
        sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
