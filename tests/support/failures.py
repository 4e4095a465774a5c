"""Decides which test failures are expected, and which may be retried: a failed set-up or a process that exceeded its time limit.

A failed assertion is never retried. That includes `eventually`: "no single master within 30 s" is a result, not a timeout.
"""
import contextlib
import re
import subprocess
import traceback
from collections.abc import Callable, Iterator
from typing import NamedTuple
from unittest import TestCase

SETUP_FUNCTIONS = ("setUp", "setUpClass", "setUpModule")


class SetupError(Exception):
    """A fixture, such as a server or a pod, did not become ready."""


class ProcessTimeout(Exception):
    """A process was killed because it exceeded its time limit."""


Evidence = str | Callable[[TestCase], bool]


class KnownFault(NamedTuple):
    reason: str
    evidence: Evidence
    sometimes: bool

    def explains(self, test: TestCase, error: BaseException) -> bool:
        raised = exceptions_of(error)
        if not all(isinstance(each, AssertionError) for each in raised):
            return False
        if callable(self.evidence):
            return self.evidence(test)
        return all(re.search(self.evidence, str(each), re.DOTALL) for each in raised)


def known_fault(reason: str, evidence: Evidence, sometimes: bool = False) -> Callable:
    """Marks a test, or each test of a class, as failing because of a fault in redisctl. The test fails if it passes, unless the fault is a race.

    A failed assertion is expected only with evidence of that fault: a pattern that its message matches, or a function that observes the cause on
    the test's servers. The function is called before the test's clean-up.
    """

    def mark(test: Callable) -> Callable:
        test.known_fault = KnownFault(reason, evidence, sometimes)
        return test

    return mark


@contextlib.contextmanager
def setting_up() -> Iterator[None]:
    """Reports a failed wait as a SetupError. Only for code that builds a fixture without running redisctl."""
    try:
        yield
    except AssertionError as error:
        raise SetupError(str(error)) from error


def exceptions_of(error: BaseException) -> list[BaseException]:
    """The exception and those it replaced: a clean-up that times out must not hide the assertion that failed before it."""
    found: list[BaseException] = []
    current: BaseException | None = error
    while current is not None:
        found.append(current)
        wraps_a_wait = isinstance(current, SetupError) and current.__cause__ is not None
        current = (current.__cause__ if wraps_a_wait else current).__context__
    return found


def failed_assertion(error: BaseException) -> AssertionError | None:
    return next((each for each in reversed(exceptions_of(error)) if isinstance(each, AssertionError)), None)


def is_retryable(error: BaseException) -> bool:
    retryable: tuple[type[Exception], ...] = (SetupError, ProcessTimeout, subprocess.TimeoutExpired)
    if any(frame.f_code.co_name in SETUP_FUNCTIONS for frame, _ in traceback.walk_tb(error.__traceback__)):
        # Only errors of the machine. Some set-ups run redisctl, and output of it that cannot be parsed is a result.
        retryable += (OSError, subprocess.CalledProcessError)
    return all(isinstance(each, retryable) for each in exceptions_of(error))
