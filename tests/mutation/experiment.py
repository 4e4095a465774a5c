"""The oracle: does the application survive the death of the master? It does not depend on doctor or on the mutation."""
import contextlib
from collections.abc import Callable

import operator_cli
from application import Application
from failures import ProcessTimeout
from nodes import Node
from systems import DOWN_AFTER_SECONDS, FAILOVER_TIMEOUT_SECONDS, System
from waiting import NotMet, problem_of, wait_for

# A Sentinel starts its next attempt after twice the failover timeout, plus up to a second.
RETRY_SECONDS = 2 * FAILOVER_TIMEOUT_SECONDS + 1
MAX_SPLIT_VOTES = 6
EXIT_UNFINISHED = 9
LOGIN_POLL_SECONDS = 0.25


class Failed(Exception):
    pass


def require(stage: str, problem: str | None) -> None:
    if problem:
        raise Failed(f"{stage}: {problem}")


def elections(system: System) -> tuple[int, int]:
    """How many elections the Sentinels have started, and how many they have won."""
    logs = "".join(sentinel.log() for sentinel in system.sentinels)
    return logs.count("+try-failover"), logs.count("+elected-leader")


def wait_for_sentinels(system: System, check: Callable[[], object], seconds: float, before: tuple[int, int]) -> str | None:
    """A split vote is chance and not a fault, so the wait is extended while the Sentinels hold elections that nobody wins."""
    for _ in range(MAX_SPLIT_VOTES):
        problem = wait_for(check, DOWN_AFTER_SECONDS + RETRY_SECONDS + seconds, LOGIN_POLL_SECONDS)
        now = elections(system)
        started, won = now[0] - before[0], now[1] - before[1]
        if problem is None or started == won or won > 1:
            break
        before = now
    return problem


def fail_over(system: System, application: Application, master: Node, seconds: float) -> None:
    before = elections(system)
    master.stop()
    if system.has_sentinels:
        require("Sentinel failover", wait_for_sentinels(system, lambda: check_replaced(application, master), seconds, before))
        return
    # Unless redisctl refuses, the later stages decide. It may have promoted the candidate and still wait for a replica that cannot attach.
    with contextlib.suppress(ProcessTimeout):
        answer = operator_cli.run_confirmed(system, ["failover", "--yes", "--accept-data-loss", *operator_cli.target_flags(system)])
        require("redisctl failover", operator_cli.error_of(answer) if answer.code not in (0, EXIT_UNFINISHED) else None)


def check_replaced(application: Application, old_master: Node) -> None:
    if any(application.system.node_at(port) is old_master for _, port in application.addresses()):
        raise NotMet("the Sentinels still name the dead master")


def run_stages(system: System, application: Application, seconds: float) -> None:
    masters: list[Node] = []

    def log_in() -> None:
        masters.append(application.log_in())

    def log_in_and_write() -> None:
        log_in()
        application.write()

    def replicated() -> None:
        for node in system.servers:
            if node not in (masters[0], masters[-1]):
                application.check_marker(node)

    require("login before the failover", wait_for(log_in, seconds, LOGIN_POLL_SECONDS))
    require("write before the failover", problem_of(application.write))
    require("replication before the failover", wait_for(replicated, seconds))
    fail_over(system, application, masters[0], seconds)
    require("login after the failover", wait_for(log_in, seconds, LOGIN_POLL_SECONDS))
    # A client retries here: with min-replicas-to-write, the new master refuses writes until the other replica is attached.
    require("write after the failover", wait_for(log_in_and_write, seconds, every=0.5))
    require("data on the new master", problem_of(lambda: application.check_data(application.connections["master"].command)))
    # After a Sentinel failover, the other replica may need a second attempt of the Sentinels.
    require("replication after the failover", wait_for(replicated, seconds + (RETRY_SECONDS if system.has_sentinels else 0)))
    remaining = next(node for node in system.servers if node not in (masters[0], masters[-1]))
    require("data on the remaining replica", problem_of(lambda: application.check_data(remaining.command)))


def run(system: System, application: Application, seconds: float) -> str | None:
    """Returns the stage that failed and why, or None. `seconds` limits each wait, in addition to the Sentinels' own timers."""
    try:
        run_stages(system, application, seconds)
    except Failed as failure:
        return str(failure)
    return None
