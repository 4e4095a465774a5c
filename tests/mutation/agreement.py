"""Requires the same health from every command that reports one."""
import json

import operator_cli
from systems import System

RANKS = {"info": 0, "warning": 1, "critical": 2}
HEALTH = ("healthy", "degraded", "critical")
# The findings that only `status` and `doctor` can have, and why.
SAMPLED = "it takes samples a second apart, and its counters would hold up `wait` after a rollout"
EXCEPTIONS = {
    "COMMANDS_REJECTED": SAMPLED,
    "REPLICA_LAGS": SAMPLED,
    "REPLICA_RECONNECTS": SAMPLED,
    "MAXCLIENTS_NEARLY_REACHED": SAMPLED,
    "CANDIDATE_DIFFERS": "it is a cause of REPLICA_DATA_DIFFERS, read from the settings",
    "REPLICA_DATA_DIFFERS": "a small difference in the number of keys counts only if a second reading confirms it",
}
# Every command gets the Sentinels here. On plain hosts, only `status` and `doctor` spend the 2.5 s that it takes to discover them.
# A replica in a resync loop changes between these, so two commands need not see the same state.
ALTERNATING = {"REPLICA_LINK_DOWN", "REPLICA_SYNCING", "REPLICA_ON_OTHER_HISTORY", "REPLICA_HAS_OWN_WRITES", "LOADING", "LAG_UNKNOWN"}


def health_of(severities: list[str]) -> str:
    return HEALTH[max((RANKS[severity] for severity in severities), default=0)]


def by_status(system: System) -> tuple[set[str], set[str]]:
    """The verdicts that agree with `status`, and the codes of its findings."""
    document = operator_cli.run(system, "status", "--json", *operator_cli.target_flags(system)).document
    shared = [finding["severity"] for finding in document["findings"] if finding["code"] not in EXCEPTIONS]
    return {document["items"][0]["health"], health_of(shared)}, {finding["code"] for finding in document["findings"]}


def by_others(system: System) -> dict[str, str]:
    def run(*words: str) -> str:
        return operator_cli.run(system, *words, "--json", *operator_cli.target_flags(system)).out

    samples = json.loads(run("metrics"))["items"][0]["metrics"]
    first_event = json.loads(run("watch", "--duration", "100ms").splitlines()[0])
    return {
        "replication-info": json.loads(run("replication-info"))["items"][0]["health"],
        "wait": json.loads(run("wait", "--for", "healthy", "--timeout", "3s", "--interval", "5s"))["items"][0]["health"],
        "watch": first_event["to"].partition(",")[0],
        "metrics": health_of([sample["labels"]["severity"] for sample in samples if sample["name"] == "redisctl_finding"]),
    }


def full_resyncs(system: System) -> int:
    return int(system.master.info("stats")["sync_full"])


def roles(system: System) -> list[tuple]:
    """Changes with every REPLICAOF, also if a later one undoes it."""
    running = [node for node in system.servers if node.process.poll() is None]
    return [tuple(map(node.info("commandstats").get, ("cmdstat_slaveof", "cmdstat_replicaof"))) for node in running]


def disagreement(system: System) -> str | None:
    """A comparison during which the Sentinels have changed a role says nothing, and is repeated."""
    for _ in range(3):
        before = roles(system)
        problem = compare_verdicts(system)
        if not problem or roles(system) == before:
            break
    return problem


def compare_verdicts(system: System) -> str | None:
    """The state can change meanwhile, so `status` is asked before and after the others."""
    resyncs = full_resyncs(system)
    before, codes_before = by_status(system)
    others = by_others(system)
    after, codes_after = by_status(system)
    accepted, codes = before | after, codes_before | codes_after
    if full_resyncs(system) > resyncs and codes & ALTERNATING:
        accepted |= {"degraded", "critical"}
    # The metrics have findings, but no health.
    differing = {command: health for command, health in others.items() if health not in accepted and (command, accepted) != ("metrics", {"unknown"})}
    return f"status says {sorted(accepted)} with {sorted(codes)}, but {differing}" if differing else None
