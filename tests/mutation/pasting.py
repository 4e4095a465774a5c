"""Pastes the first hint about a mutated system under a writer, and checks that it does no harm and leads somewhere."""
import itertools
import re
import threading

import fixes
import operator_cli
from application import Application
from hints import COMMAND
from judge import Trial, identity
from nodes import HOST, Node
from operator_cli import Finding
from systems import DOWN_AFTER_SECONDS, System
from waiting import NotMet, problem_of, wait_for

DIVERGENT_KEYS = [f"divergent:{number:03}" for number in range(80)]
WRITE_INTERVAL_SECONDS = 0.05
# Commands that only show more, so the finding stays.
READING = ("replication-info", "role", "replica-lag", "info", "stats", "bigkeys", "clients", "status", "doctor", "sentinel check")


class Writer:
    """Logs in again after each error, as a connection pool does."""

    def __init__(self, system: System):
        self.application = Application(system)
        self.acknowledged: list[str] = []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)

    def __enter__(self) -> "Writer":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()
        self.application.__exit__()

    def write(self) -> None:
        is_connected = False
        for key in (f"app:written:{number:06}" for number in itertools.count()):
            if self.ended.wait(WRITE_INTERVAL_SECONDS):
                return
            is_connected = is_connected or problem_of(self.application.log_in) is None
            is_connected = is_connected and problem_of(lambda key=key: self.set(key)) is None

    def set(self, key: str) -> None:
        self.application.connections["master"].command("SET", key, "x" * 1000)
        self.acknowledged.append(key)


def diverge(system: System) -> Node | None:
    """Gives a disconnected replica writes of its own, as a demoted master has. None if no replica keeps them."""
    node = next((node for node in system.replicas if node.process.poll() is None and node.info("replication").get("master_link_status") == "down"), None)
    if node is None:
        return None
    link = node.info("replication")
    commands = [["REPLICAOF", "NO", "ONE"], *(["SET", key, 1] for key in DIVERGENT_KEYS),
                ["REPLICAOF", link.get("master_host", HOST), link["master_port"]]]
    if problem_of(lambda: [node.command(*words) for words in commands]):
        return None
    # A replica in a resync loop discards them by itself.
    return node if wait_for(lambda: require_lost(node), 3) else None


def require_lost(node: Node) -> None:
    if node.command("EXISTS", DIVERGENT_KEYS[0]):
        raise NotMet("it still has its writes")


def changing_steps(hint: str) -> list[re.Match]:
    def only_reads(command: str) -> bool:
        return command.startswith(READING) or command.endswith("-- ACL LOG") or "--dry-run" in command.split()

    return [step for step in fixes.steps_in(hint) if step.re is not COMMAND or not only_reads(step[2])]


def first_finding(system: System, usual: set[tuple[str, str, str]]) -> Finding | None:
    """The first of `status`, or else of `doctor`, whose hint changes something. `usual`: the findings of the healthy system."""
    for command in ("status", "doctor"):
        for finding in operator_cli.findings(system, command):
            if finding.severity in ("warning", "critical") and changing_steps(finding.hint) and identity(finding) not in usual:
                return finding
    return None


def unsaved(system: System, keys: list[str]) -> list[str]:
    """The keys that are neither on a server nor in a file that redisctl has saved."""
    saved = b"".join(path.read_bytes() for path in (system.root / "state").rglob("*-lost-*"))
    present: set[bytes] = set()
    for node in system.servers:
        problem_of(lambda node=node: (node.command("SELECT", 0), present.update(node.command("KEYS", "*"))))
    return [key for key in keys if key.encode() not in present and key.encode() not in saved]


def harm_of_first_hint(trial: Trial, seconds: float, with_divergent_writes: bool) -> str | None:
    """What went wrong, or None."""
    system, application = trial.system, trial.application
    is_cache = system.master.process.poll() is None and system.master.info("stats")["evicted_keys"] != "0"

    def write() -> None:
        application.log_in()
        application.write()
        # A cache keeps growing, and has some room only after a large write.
        for number in range(50 if is_cache else 0):
            application.connections["master"].command("SET", f"app:{application.batch}:cached:{number}", b"x" * 100_000)

    if with_divergent_writes and diverge(system) is None:
        return None
    finding = first_finding(system, trial.usual)
    if finding is None:
        return None
    steps = changing_steps(finding.hint)
    accepted_writes = problem_of(write) is None
    with Writer(system) as writer:
        refusals = [problem for step in steps if (problem := problem_of(lambda step=step: fixes.carry_out(system, step)))]
        system.settle(seconds + DOWN_AFTER_SECONDS)
    pasted = f"after the hint of {finding.code} ({[step[0] for step in steps]}, refused: {refusals})"
    if accepted_writes and (problem := wait_for(write, seconds, every=0.5) or problem_of(write)):
        return f"{pasted}, the master refuses writes: {problem}"
    if lost := unsaved(system, [*([] if is_cache else writer.acknowledged), *(DIVERGENT_KEYS if with_divergent_writes else [])]):
        return f"{pasted}, {len(lost)} acknowledged writes are lost, such as {lost[0]}"
    # `status` cannot see the writes while it cannot log in to their master. The refusal then has the next hint.
    if with_divergent_writes and any("hint: redisctl heal" in refusal for refusal in refusals):
        return None
    # The command needs a decision about data, and names the command for each choice.
    if any(re.search("hint: .*redisctl (heal --keep|failover --accept-data-loss)", refusal) for refusal in refusals):
        return None
    following = first_finding(system, trial.usual)
    if following and (following.code, following.hint) == (finding.code, finding.hint):
        return f"{pasted}, the finding and its hint are the same"
    return None
