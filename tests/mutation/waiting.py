"""Bounded waits whose expiry is a result: the experiment is expected to fail for many mutations."""
import time
from collections.abc import Callable

from resp import ReplyError

POLL_SECONDS = 0.05
MAX_STRETCH = 4


class NotMet(Exception):
    """A condition does not hold. The text says what was observed."""


def problem_of(check: Callable[[], object]) -> str | None:
    """Why `check` fails, or None. An error reply and a lost connection are failures like NotMet."""
    try:
        check()
    except (NotMet, ReplyError, OSError) as error:
        return str(error) or type(error).__name__
    return None


def wait_for(check: Callable[[], object], seconds: float, every: float = POLL_SECONDS) -> str | None:
    """Polls until `check` passes. Returns None, or the last problem.

    The limit is a number of polls, not a deadline, so that a stall of the machine does not use it up. A node that is slow because of the mutation can
    stretch the wait to MAX_STRETCH times `seconds`.
    """
    deadline = time.monotonic() + MAX_STRETCH * seconds
    for _ in range(round(seconds / every)):
        if problem_of(check) is None:
            return None
        if time.monotonic() > deadline:
            break
        time.sleep(every)
    return problem_of(check)
