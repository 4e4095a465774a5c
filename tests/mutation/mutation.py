"""A row of the mutation table, and the steps that rows are made of."""
import functools
import re
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

import config_file
from logins import MASTER_NAME, WRONG_PASSWORD
from nodes import HOST, Node
from systems import System
from versions import environment, program
from waiting import NotMet, wait_for

SAVE_SECONDS = 30


class Step(NamedTuple):
    text: str
    apply: Callable[[System, Node], object]


@dataclass(frozen=True)
class Mutation:
    target: str  # master, candidate, follower, sentinel (one of three), replicas, servers or sentinels
    name: str
    systems: tuple[str, ...]  # the first is the default
    steps: tuple[Step, ...]
    words: tuple[str, ...]  # a finding names the setting if it has one of these; case matters
    since: str = "7.0"  # "valkey-N" for a directive that Redis lacks
    removed_in_valkey: int = 0  # the major version that no longer has the directive
    harmless: bool = False  # the experiment has to pass
    invisible: str = ""  # why the cause cannot be seen from outside

    @property
    def id(self) -> str:
        return f"{self.target}.{self.name}"

    @property
    def description(self) -> str:
        return "; ".join(step.text for step in self.steps)

    @property
    def quorum(self) -> int:
        """A fault of one Sentinel shows only if the quorum needs all three."""
        return 3 if self.target == "sentinel" else 2

    def nodes(self, system: System) -> list[Node]:
        return {"master": [system.master], "candidate": [system.candidate], "follower": [system.follower], "replicas": system.servers[1:],
                "servers": system.servers, "sentinel": system.sentinels[:1], "sentinels": system.sentinels}[self.target]

    def apply(self, system: System) -> None:
        for step in self.steps:
            for node in self.nodes(system):
                step.apply(system, node)

    def applies_to(self, version: str) -> bool:
        is_valkey, number = release_of(version)
        if is_valkey and 0 < self.removed_in_valkey <= number[0]:
            return False
        minimum = tuple(int(part) for part in self.since.removeprefix("valkey-").split("."))
        if self.since.startswith("valkey-"):
            return is_valkey and number >= minimum
        return ((7, 2) if is_valkey else number) >= minimum  # Valkey is a fork of Redis 7.2


def row(target: str, name: str, systems: tuple[str, ...], words: str | tuple[str, ...], *steps: Step, **options: object) -> Mutation:
    return Mutation(target, name, systems, steps, (words,) if isinstance(words, str) else words, **options)


@functools.cache
def release_of(version: str) -> tuple[bool, tuple[int, int]]:
    banner = subprocess.run([*program(version), "--version"], env=environment(), capture_output=True, text=True, check=True).stdout
    major, minor = re.search(r"v=(\d+)\.(\d+)", banner).groups()
    return banner.startswith("Valkey"), (int(major), int(minor))


def expand(text: str, system: System, node: Node) -> str:
    """Fills in the placeholders of a row. Nothing listens on a spare port unless a row makes it so."""
    return text.format(wrong=WRONG_PASSWORD, name=MASTER_NAME, spare_port=node.spare_port, port=node.port, master_port=system.master.port,
                       candidate_port=system.candidate.port, certs=system.certificates.folder, data_dir=node.data_dir, config_dir=node.config_dir,
                       config_file=node.config_file)


def send(line: str) -> Step:
    return Step(line, lambda system, node: node.command(*shlex.split(expand(line, system, node))))


def config_set(settings: str) -> Step:
    return send(f"CONFIG SET {settings}")


def restart_with(directive: str) -> Step:
    return Step(f"restart with {directive}", lambda system, node: node.restart(lambda old: config_file.with_directive(old, expand(directive, system, node))))


def restart_without(prefix: str) -> Step:
    return Step(f"restart without {prefix}", lambda _, node: node.restart(lambda old: config_file.without(old, prefix)))


def read_only(path: str) -> Step:
    """path: an attribute of Node."""
    return Step(f"chmod a-w {path}", lambda _, node: getattr(node, path).chmod(getattr(node, path).stat().st_mode & ~0o222))


def on(role: str, step: Step) -> Step:
    """Applies a step to another node than the row's target."""
    return Step(f"on the {role}: {step.text}", lambda system, _: step.apply(system, getattr(system, role)))


def replicas_of(system: System, node: Node) -> list[Node]:
    return system.servers[1:] if node is system.master else [node]


def reconnect(system: System, node: Node) -> None:
    for replica in replicas_of(system, node):
        replica.command("CLIENT", "KILL", "TYPE", "master")


def full_resync(system: System, node: Node) -> None:
    """A promotion changes the replication id, which rules out a partial resync. The transaction hides the promotion from the Sentinels."""
    for replica in replicas_of(system, node):
        for words in (["MULTI"], ["REPLICAOF", "NO", "ONE"], ["REPLICAOF", HOST, system.master.port], ["EXEC"]):
            replica.command(*words)


def save(_: System, node: Node) -> None:
    def finished() -> None:
        if node.info("persistence")["rdb_bgsave_in_progress"] != "0":
            raise NotMet("BGSAVE did not end")

    node.command("BGSAVE")
    if problem := wait_for(finished, SAVE_SECONDS):
        raise NotMet(problem)


def rediscover(system: System, _: Node) -> None:
    if problem := wait_for(system.check_replication, SAVE_SECONDS):
        raise NotMet(problem)
    for sentinel in system.sentinels:
        sentinel.command("SENTINEL", "RESET", MASTER_NAME)


# Ordinary events that make a latent fault take effect. On the master, the first two apply to both replicas.
RECONNECT = Step("the replication link reconnects", reconnect)
FULL_RESYNC = Step("a full resync starts", full_resync)
BGSAVE = Step("BGSAVE runs", save)
REDISCOVER = Step("the Sentinels are reset", rediscover)
DROP_CLIENTS = Step("clients reconnect", lambda _, node: [node.command("CLIENT", "KILL", "TYPE", kind) for kind in ("normal", "pubsub")])
