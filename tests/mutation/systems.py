"""The healthy systems that mutations start from: a master and two replicas, with or without three Sentinels, in three kinds of login.

The follower has priority 0. The candidate is thus the only replica that can be promoted, and redundancy cannot hide its faults.
"""
import itertools
import os
import shutil
import tempfile
import time
from pathlib import Path

import logins
from failures import SetupError
from instance import Instance, fields
from logins import MASTER_NAME, password_of
from nodes import HOST, Node
from servers import Authority
from waiting import NotMet, wait_for

SYSTEMS = ("password", "acl", "tls", "password+sentinel", "acl+sentinel", "tls+sentinel")
DOWN_AFTER_SECONDS = 2
FAILOVER_TIMEOUT_SECONDS = 3
SETUP_SECONDS = 40
# A Sentinel calls fsync at each change of its state, which takes seconds on a busy disk.
MEMORY_DIRECTORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None


class Certificates(Authority):
    """Valid for a year, so that a healthy system has no certificate near its end. expiring.crt ends in ten days."""

    def __enter__(self):
        super().__enter__()
        self.make("expiring", "subjectAltName=DNS:localhost,IP:127.0.0.1", days=10)
        self.make("misnamed", "subjectAltName=IP:127.0.0.9")
        self.make("server-only", "subjectAltName=DNS:localhost,IP:127.0.0.1\nextendedKeyUsage=serverAuth")
        return self

    def make_ca(self, name: str) -> None:
        self.openssl("req", "-x509", *self.key(name), "-out", f"{name}.crt", "-days", "365", "-addext", "keyUsage=critical,keyCertSign")

    def make(self, name: str, extension: str, days: int = 365) -> None:
        super().make(name, extension, days)


class System(Instance):
    """`master`, `candidate` and `follower` name the roles at the start."""

    def __init__(self, kind: str, version: str, certificates: Certificates, quorum: int = 2):
        self.kind, self.version, self.certificates = kind, version, certificates
        self.has_acl, self.has_tls, self.has_sentinels = kind.startswith("acl"), kind.startswith("tls"), kind.endswith("+sentinel")
        super().__init__(sentinels=3 if self.has_sentinels else 0, quorum=quorum, sentinel_versions=(version,))
        self.sentinel_numbers = itertools.count(1)

    def start_servers(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="redisctl-test-", dir=MEMORY_DIRECTORY))
        self.stack.callback(self.remove_files)
        self.servers = [self.add_node(name, self.version, False) for name in ("master", "candidate", "follower")]
        self.master, self.candidate, self.follower = self.servers
        self.replicas = self.servers[1:]
        for node in self.servers:
            node.configure(self.server_lines(node))
            node.start()
        self.require(wait_for(self.check_replication, SETUP_SECONDS))

    def start_sentinel(self, version: str) -> Node:
        node = self.add_node(f"sentinel{next(self.sentinel_numbers)}", version, True)
        node.configure(self.sentinel_lines(node))
        node.start()
        return node

    def wait_settled(self) -> None:
        self.require(self.settle(SETUP_SECONDS))

    def require(self, problem: str | None) -> None:
        if problem:
            raise SetupError(f"the system {self.kind} did not become healthy: {problem}")

    def add_node(self, name: str, version: str, is_sentinel: bool) -> Node:
        login = self.login(logins.HARNESS, is_sentinel)
        node = Node(name, self.root, version, [login] if self.has_acl else [login, (logins.WRONG_PASSWORD,)], is_sentinel)
        self.stack.callback(node.stop)
        return node

    def remove_files(self) -> None:
        for path in self.root.rglob("*"):
            if path.is_dir():
                path.chmod(0o700)
        shutil.rmtree(self.root, ignore_errors=True)

    def login(self, user: str, at_sentinel: bool = False) -> tuple[str, ...]:
        """The arguments of AUTH for whoever has the role of this user."""
        if self.has_acl:
            return user, password_of(user)
        return (logins.SENTINEL_PASSWORD if at_sentinel else logins.NODE_PASSWORD,)

    def node_at(self, port: int) -> Node | None:
        return next((node for node in [*self.servers, *self.sentinels] if port in (node.port, node.spare_port)), None)

    def listener_lines(self, node: Node) -> list[str]:
        return ["port 0", f"tls-port {node.port}", "tls-replication yes", *self.certificates.lines()] if self.has_tls else [f"port {node.port}"]

    def server_lines(self, node: Node) -> list[str]:
        lines = [*self.listener_lines(node), "save 3600 1", "repl-diskless-sync-delay 0", f"masterauth {self.login(logins.REPLICATION)[-1]}"]
        lines += [*logins.user_lines(logins.NODE_USERS), f"masteruser {logins.REPLICATION}"] if self.has_acl else [f"requirepass {logins.NODE_PASSWORD}"]
        if node is not self.master:
            lines.append(f"replicaof {HOST} {self.master.port}")
        if node is self.follower:
            lines.append("replica-priority 0")
        return lines

    def sentinel_lines(self, node: Node) -> list[str]:
        lines = [*self.listener_lines(node), f"sentinel monitor {MASTER_NAME} {HOST} {self.master.port} {self.quorum}",
                 f"sentinel down-after-milliseconds {MASTER_NAME} {DOWN_AFTER_SECONDS * 1000}",
                 f"sentinel failover-timeout {MASTER_NAME} {FAILOVER_TIMEOUT_SECONDS * 1000}",
                 f"sentinel auth-pass {MASTER_NAME} {self.login(logins.SENTINEL)[-1]}"]
        if not self.has_acl:
            return [*lines, f"requirepass {logins.SENTINEL_PASSWORD}"]
        return [*lines, *logins.user_lines(logins.SENTINEL_USERS), f"sentinel auth-user {MASTER_NAME} {logins.SENTINEL}",
                f"sentinel sentinel-user {logins.PEER}", f"sentinel sentinel-pass {password_of(logins.PEER)}"]

    def check_replication(self) -> None:
        states = [node.info("replication") for node in self.servers]
        online = sum("state=online" in value for state in states for value in state.values())
        if online != 2 or sum(state.get("master_link_status") == "up" for state in states) != 2:
            raise NotMet("a replica is not linked")

    def check_sentinels(self, since: float) -> None:
        """Each Sentinel has heard from every other process after the time `since`."""
        for sentinel in self.sentinels:
            limit = (time.monotonic() - since) * 1000
            master = fields(sentinel.command("SENTINEL", "MASTER", MASTER_NAME))
            replicas, peers = ([fields(entry) for entry in sentinel.command("SENTINEL", what, MASTER_NAME)] for what in ("REPLICAS", "SENTINELS"))
            replicas = [entry for entry in replicas if entry["flags"] == "slave" and entry["master-link-status"] == "ok"]
            peers = [entry for entry in peers if entry["flags"] == "sentinel"]
            if master["flags"] != "master" or len(replicas) < 2 or len(peers) < 2:
                raise NotMet(f"{sentinel.name} sees {master['flags']}, {len(replicas)} healthy replicas and {len(peers)} healthy Sentinels")
            ages = (int(entry.get(name, 0)) for entry in [master, *replicas, *peers] for name in ("last-ok-ping-reply", "info-refresh", "last-hello-message"))
            if max(ages) > limit:
                raise NotMet(f"{sentinel.name} has no recent reply from a node")

    def settle(self, seconds: float) -> str | None:
        """Waits until every link has worked since this call. Returns the problem that remains after `seconds`."""
        since = time.monotonic()

        def check() -> None:
            self.check_replication()
            self.check_sentinels(since)

        return wait_for(check, seconds, every=0.1)
