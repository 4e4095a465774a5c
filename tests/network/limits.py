"""Violations that Redis itself makes unavoidable. Each is stated in the manual, and matches as narrowly as its reason allows."""
import re
from typing import NamedTuple

from invariants import Violation


class Limit(NamedTuple):
    combinations: str  # a regular expression for whole names
    invariant: str
    detail: str  # a regular expression for the start of the violation's detail
    reason: str


LIMITS = (
    Limit(r"sentinel-ahead(\+port-forward)?/hand-over/(master:(CLIENT-KILL-ID|FAILOVER-TO)|target:(REPLCONF-GETACK|SET))/killed", "lost-writes",
          r"killed, but other lacks \d+ acknowledged by target \(writer target\), from",
          "redisctl and its watchdog died between FAILOVER and the hello. A Sentinel never adopts a master that it did not choose or hear of: it promotes "
          "another replica, and the target accepts writes from its connected clients until it is demoted"),
)


def limit_for(combination: str, violation: Violation) -> Limit | None:
    return next((limit for limit in LIMITS if limit.invariant == violation.invariant and re.fullmatch(limit.combinations, combination)
                 and re.match(limit.detail, violation.detail)), None)
