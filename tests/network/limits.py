"""Violations that Redis itself makes unavoidable. Each is stated in the manual, and matches as narrowly as its reason allows."""
import re
from typing import NamedTuple

from invariants import Violation


class Limit(NamedTuple):
    combinations: str  # a regular expression for whole names
    invariant: str
    detail: str  # a regular expression for the start of the violation's detail
    reason: str


LIMITS: tuple[Limit, ...] = ()


def limit_for(combination: str, violation: Violation) -> Limit | None:
    return next((limit for limit in LIMITS if limit.invariant == violation.invariant and re.fullmatch(limit.combinations, combination)
                 and re.match(limit.detail, violation.detail)), None)
