"""The promises of docs/guard.md, checked after each event. Those about lost writes are also counted for the releases without a guard."""
import json
import re
from typing import TYPE_CHECKING

from servers import wait_until
from world.kubectl import eventually, kubectl
from world.program import redisctl
from world.writers import Write, keys_in

from .deployments import FAILOVER_AFTER_SECONDS
from .schedule import Event

if TYPE_CHECKING:
    from .system import System

# The promotion may take 3 s more, and a client needs its timeout to notice.
FAILOVER_GOAL_SECONDS = FAILOVER_AFTER_SECONDS + 5
# A client logs the time after it has read the reply.
OVERLAP_TOLERANCE_SECONDS = 0.5
# The clients write ten times a second, and a change of master takes longer than this.
LONGEST_BREAK_SECONDS = 1
# Of a master that a second fault kills, whose replicas cannot be read at that moment.
TAIL_SECONDS = 1
REPORT_SECONDS = 90


def check(system: "System", event: Event, writes: list[Write], lost: set[str]) -> None:
    check_only_unreplicated_writes_are_lost(system, event, writes, lost)
    if event.loses_master and system.replicated is not None:
        check_one_master_at_a_time(system, writes)
    if not system.guards:
        return
    check_restarted_master_keeps_its_data(system, event, lost)
    check_outage_has_an_alarm(system, event)
    check_report(system, event, lost)
    if event.conditions.has_fence:
        eventually("every node has its self-fence again",
                   lambda: all(system.redis.field(pod, "replication", "min_slaves_good_slaves") for pod in system.redis.names))
    kubectl("annotate", "services", "--all", "-n", system.redis.namespace, "redisctl.io/saved-writes-", "redisctl.io/lost-writes-")


def check_only_unreplicated_writes_are_lost(system: "System", event: Event, writes: list[Write], lost: set[str]) -> None:
    """So a planned disruption loses nothing."""
    # Without an AOF, a power loss or two crashes can erase every copy.
    if event.kind == "power-loss" and not event.conditions.has_aof:
        return
    # A guard must wait for a master that has an AOF, rather than promote a replica that is far behind.
    must_wait = system.guards and event.has_lag and event.conditions.has_aof
    if event.loses_master and system.replicated is not None and not must_wait:
        lost = lost - ({write.key for write in writes if write.server == system.old_run_id} - system.replicated)
    if system.crashed:
        run_id, crashed_at = system.crashed
        lost = lost - {write.key for write in writes if write.server == run_id and write.at > crashed_at - TAIL_SECONDS}
    system.outcome.lost_beyond_tail = len(lost)
    if lost and (event.conditions.has_aof or not system.crashed):
        system.outcome.problems.append(f"lost {len(lost)} writes that had to survive, such as {min(lost)}")


def check_restarted_master_keeps_its_data(system: "System", event: Event, lost: set[str]) -> None:
    if (event.kind, event.target) != ("crash", "master") or not event.conditions.has_aof:
        return
    # The kubelet delays later restarts beyond --failover-after, and a current replica then takes over.
    if not system.restarts_at_once and not event.has_lag:
        return
    if overwritten := lost & system.in_masters_files:
        system.outcome.problems.append(f"lost {len(overwritten)} writes that the restarted master had in its AOF")
    if system.master != system.old_master and not event.second_fault:
        system.outcome.problems.append(f"{system.old_master} restarted with its data, but {system.master} replaced it")


def check_outage_has_an_alarm(system: "System", event: Event) -> None:
    """The run itself waits for the replacement of a master that can be replaced."""
    is_long = event.loses_master and event.cuts_off_worker and event.seconds > FAILOVER_GOAL_SECONDS
    if is_long and not event.has_replaceable_master and not re.search(r"redisctl: alarm\b", system.guard_log()):
        system.outcome.problems.append("the master's machine was dead, and the guard raised no alarm")


def periods_as_master(writes: list[Write]) -> list[tuple[float, float]]:
    """When these writes were accepted without a break."""
    periods: list[tuple[float, float]] = []
    for at in sorted(write.at for write in writes):
        start = periods.pop()[0] if periods and at - periods[-1][1] <= LONGEST_BREAK_SECONDS else at
        periods.append((start, at))
    return periods


def check_one_master_at_a_time(system: "System", writes: list[Write]) -> None:
    """The old master may be promoted again, but only after its successor has stopped."""
    old = [write for write in writes if write.server == system.old_run_id]
    new = [write for write in writes if write.server != system.old_run_id and write.at > system.began]
    for serving, other in (old, new), (new, old):
        for start, end in periods_as_master(serving):
            inside = [write.at for write in other if start + OVERLAP_TOLERANCE_SECONDS < write.at < end - OVERLAP_TOLERANCE_SECONDS]
            if inside:
                return system.outcome.problems.append(f"two masters accepted writes, {min(inside) - system.began:.1f} s after the fault")
    return None


def check_report(system: "System", event: Event, lost: set[str]) -> None:
    redis, problems = system.redis, system.outcome.problems

    def codes() -> set[str]:
        return {finding["code"] for finding in json.loads(redisctl("status", "-n", redis.namespace, "--json").out)["findings"]}

    if lost and not wait_until(lambda: codes() & {"WRITES_LOST", "LAST_WRITES_UNKNOWN"}, REPORT_SECONDS, 2):
        problems.append(f"lost {len(lost)} writes, and status reports no loss")
    files = [file for pod in redis.names for file in redis.volume_of(pod).glob("redisctl/saved*/*")]
    is_in_file = any(lost & keys_in(file.read_bytes()) for file in files)
    if is_in_file and not wait_until(lambda: "WRITES_SAVED" in codes(), REPORT_SECONDS, 2):
        problems.append("status does not offer the writes that a start hook has saved")

    # A guard may report a failed master's writes only during a later event.
    system.has_lost_master |= event.loses_master or bool(system.crashed) or event.kind in ("forget-values", "power-loss")
    system.has_lost_writes |= bool(lost) or event.has_lag
    if not system.has_lost_master and not lost and "WRITES_SAVED" in codes():
        problems.append("status offers a file that is only an older copy")
    if not system.has_lost_writes and "WRITES_LOST" in codes():
        problems.append("status reports lost writes, although every acknowledged write is there")
