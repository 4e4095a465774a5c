"""What must hold after a switch, whatever the fault. All facts come from the servers and the writers, none from redisctl's own view."""
import collections
import re
import time
from typing import NamedTuple

from clients import KEY, ask, master_named_by
from hosts import COLLEAGUE, OPERATOR, SERVERS
from lab import Lab, Run, info, with_host_names, outcome_of
from servers import wait_until

STILL_TRUE_AFTER = 20
HEALED_WITHIN = 10
# Sentinels replace a master that reports itself as a replica after 20 s and down-after-milliseconds, and demote a second master after 8 s more.
SETTLED_WITHIN = 40
# The lab's servers start with these values.
TEMPORARY_SETTINGS = {"min-replicas-to-write": "0", "min-replicas-max-lag": "10", "replica-priority": "100"}
MASTER_CLAIMED = {"done": "target", "rolled-back": "master", "refused": "master"}
CLAIMS_NOTHING = ("unknown", "incomplete")


class Violation(NamedTuple):
    invariant: str  # lost-writes, untrue-outcome, unreported-leftover or unhealed-leftover
    detail: str


class State(NamedTuple):
    follows: dict[str, str | None]  # None for a master
    sentinels_name: list[str]
    services_select: list[str]

    @property
    def masters(self) -> list[str]:
        return [server for server, master in self.follows.items() if master is None]

    def has_only(self, master: str) -> bool:
        return self.masters == [master] and {*self.sentinels_name, *self.services_select} <= {master}

    def is_settled(self) -> bool:
        return len(self.masters) == 1 and set(self.sentinels_name) <= set(self.masters)

    def __str__(self) -> str:
        parts = [f"{server} is a master" if master is None else f"{server} follows {master}" for server, master in self.follows.items()]
        parts += [f"{what} {' '.join(hosts)}" for what, hosts in (("Sentinels name", self.sentinels_name), ("Services select", self.services_select)) if hosts]
        return ", ".join(parts)


def leftovers(lab: Lab) -> list[str]:
    found = []
    for server in SERVERS:
        # Older servers write these names with "slave".
        saved = re.sub(r"\bslave(s?)\b", r"replica\1", lab.config_file(server).read_text())
        for name, usual in TEMPORARY_SETTINGS.items():
            in_file = (re.findall(rf"^{name} (\S+)", saved, re.MULTILINE) or [usual])[-1]
            values = {"in memory": ask(server, "CONFIG", "GET", name)[1].decode(), "in its file": in_file}
            found += [f"{server} has {name} {value} {place}" for place, value in values.items() if value != usual]
    return found


class Verification:
    """Follows one run to its end and beyond. It takes at least STILL_TRUE_AFTER seconds."""

    def __init__(self, lab: Lab, run: Run, killed: bool = False):
        self.lab, self.run, self.killed = lab, run, killed
        self.state: State | None = None
        self.violations: list[Violation] = []

    def observe(self) -> State:
        follows = {server: with_host_names(host) if (host := info(server).get("master_host")) else None for server in SERVERS}
        state = State(follows, [master_named_by(sentinel) for sentinel in self.lab.sentinels], list(self.lab.pods.selected().values()) if self.lab.pods else [])
        if state != self.state:
            self.lab.log(f"STATE {state}")
        self.state = state
        return state

    def report(self, invariant: str, detail: str) -> None:
        self.lab.log(f"VIOLATION {invariant}: {detail}")
        self.violations.append(Violation(invariant, detail))

    def verify(self) -> list[Violation]:
        answer = self.run.finish()
        result = self.run.result
        assert result or self.killed, f"ended without a result\n{answer}"
        self.outcome = outcome_of(result)
        self.lab.log(f"RESULT {self.outcome}" + (f", exit {answer.code}, lostBytes {result['lostBytes']}" if result else ""))
        self.check_outcome()
        wait_until(self.is_quiet, SETTLED_WITHIN, every=2)
        self.check_leftovers()
        self.check_writes()
        return self.violations

    def is_quiet(self) -> bool:
        """Nothing is left that would change the instance by itself: no fault, no watchdog, no Sentinel with a reason to act."""
        settled = self.observe().is_settled() or not self.lab.sentinels
        return settled and self.lab.fault_has_ended() and not self.lab.network.processes(OPERATOR)

    def check_outcome(self) -> None:
        reported = time.monotonic()
        claimed = None if self.outcome in (*CLAIMS_NOTHING, "killed") else MASTER_CLAIMED[self.outcome]
        untrue = None
        while (age := time.monotonic() - reported) < STILL_TRUE_AFTER:
            # The roles must hold all the time. A Sentinel that was cut off has until the end to learn of them.
            if self.observe().masters != [claimed]:
                untrue = untrue or f"{age:.0f} s later {self.state}"
            time.sleep(2)
        if not self.observe().has_only(claimed):
            untrue = untrue or f"{STILL_TRUE_AFTER} s later {self.state}"
        if claimed and not untrue and not self.takes_writes(claimed):
            untrue = f"{STILL_TRUE_AFTER} s later {claimed} takes no writes"
        if claimed and untrue:
            self.report("untrue-outcome", f"{self.outcome}, but {untrue}")

    def takes_writes(self, server: str) -> bool:
        since = time.monotonic()
        return wait_until(lambda: any(write.server == server and write.acknowledged > since for write in self.lab.writers.writes[-20:]), 3)

    def check_leftovers(self) -> None:
        if not (left := leftovers(self.lab)):
            return
        self.lab.log(f"LEFTOVERS {', '.join(left)}")
        status = self.lab.start("status", "--json", machine=COLLEAGUE).finish()
        if not any((finding["code"], finding["severity"]) == ("CHANGE_LEFTOVER", "critical") for finding in status.document.get("findings", [])):
            self.report("unreported-leftover", f"status has no critical CHANGE_LEFTOVER, but {', '.join(left)}")
        heal = self.lab.start("heal", "--apply", "--yes", machine=COLLEAGUE)
        if not wait_until(lambda: not leftovers(self.lab), HEALED_WITHIN, every=0.5):
            self.report("unhealed-leftover", f"{HEALED_WITHIN} s after heal began, {', '.join(leftovers(self.lab))}")
        heal.finish()

    def check_writes(self) -> None:
        """With several masters or none, the writes count as kept if the one that the Sentinels name, or else any one candidate, has them all."""
        self.lab.writers.stop()
        writes = list(self.lab.writers.writes)
        state = self.observe()
        candidates = [server for server in state.masters if state.sentinels_name.count(server) > 1] or state.masters or SERVERS
        stored = {server: {value.decode() for value in ask(server, "SMEMBERS", KEY)} for server in candidates}
        survivor, lost = min(((server, [write for write in writes if write.value not in values]) for server, values in stored.items()),
                             key=lambda pair: len(pair[1]))
        self.lab.log(f"WRITES {len(writes)} acknowledged, {len(lost)} missing on {survivor}")
        admitted = self.run.result is not None and self.run.result["lostBytes"] != 0
        if lost and not admitted:
            counts = collections.Counter(f"{write.server} (writer {write.writer})" for write in lost)
            self.report("lost-writes", f"{self.outcome}, but {survivor} lacks " + ", ".join(f"{count} acknowledged by {who}" for who, count in counts.items())
                        + f", from {lost[0].acknowledged - self.run.started:.2f} to {lost[-1].acknowledged - self.run.started:.2f} s into the run; {state}")
