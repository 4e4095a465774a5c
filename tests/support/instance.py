"""An instance for a test: a master, its replicas and the Sentinels that monitor it, all real processes."""
import functools
import itertools
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack, nullcontext
from typing import Any

from failures import setting_up
from namespaces import TOOL
from servers import Sentinel, Server, eventually
from versions import INSTALLED

NAME = "mymaster"
# Shorter periods for SENTINEL DEBUG (7.0), because the tests wait for what the Sentinels discover.
# Five ping periods must be more than a second: a replica whose INFO is older is not promoted, and while the master is down
# it is asked once a second (redis src/sentinel.c sentinelSelectSlave, sentinelSendPeriodicCommands).
SHORT_PERIODS = ("info-period", 500, "publish-period", 300, "ask-period", 500, "ping-period", 300)
TILT_SECONDS = 30


def fields(flat: list) -> dict[str, str]:
    return {name.decode(): value.decode() for name, value in zip(flat[::2], flat[1::2], strict=True)}


def known(sentinel: Sentinel, what: str, name: str = NAME) -> list[dict[str, str]]:
    return [fields(entry) for entry in sentinel.command("SENTINEL", what, name)]


def master(sentinel: Sentinel, name: str = NAME) -> dict[str, str]:
    return fields(sentinel.command("SENTINEL", "MASTER", name))


def sees_replicas(sentinel: Sentinel, count: int) -> bool:
    replicas = known(sentinel, "REPLICAS")
    return len(replicas) == count and all(replica["flags"] == "slave" and replica["master-link-status"] == "ok" for replica in replicas)


def sees_peers(sentinel: Sentinel, count: int) -> bool:
    peers = known(sentinel, "SENTINELS")
    return len(peers) == count and all(peer["flags"] == "sentinel" and peer["runid"] for peer in peers)


def is_in_tilt(sentinel: Sentinel) -> bool:
    """A Sentinel enters TILT mode if the machine pauses for 2 s. The log is read, because a test's ACL may deny INFO."""
    log = sentinel.log()
    return log.rfind("+tilt") > log.rfind("# -tilt")


class Condition:
    """The hooks of the conditions in conditions.py."""

    network: Callable[[], AbstractContextManager] | None = None  # creates the `net` that it needs

    def prepare(self, node: Server) -> None:
        """Before a node starts."""

    def started(self, instance: "Instance", node: Server) -> None:
        """After a node has started."""

    def apply(self, instance: "Instance") -> None:
        """Once the instance has settled."""


class Instance:
    """Inside `with`, the replicas are linked and each Sentinel has discovered all other nodes.

    sentinel_options   config lines, which override down_after and failover_timeout
    sentinel_versions  assigned to the Sentinels in turn
    periods            arguments of SENTINEL DEBUG; empty for Sentinel's defaults
    net                creates the nodes with its server() and sentinel(); without it they listen on loopback
    waiting            the context of the waits, which decides whether a timeout counts as a failed set-up
    conditions         of conditions.py, such as a long uptime or a distant operator
    server_arguments   further arguments of Server, for the master and the replicas
    """

    def __init__(self, sentinels: int = 3, replicas: int = 2, quorum: int = 2, down_after: int = 1000, failover_timeout: int = 20_000,
                 password: str | None = None, server_options: tuple = (), master_options: tuple = (), sentinel_options: tuple = (),
                 sentinel_versions: tuple = (INSTALLED,), periods: tuple = SHORT_PERIODS, net: Any = None,
                 waiting: Callable[[], AbstractContextManager] = setting_up, conditions: tuple[Condition, ...] = (), **server_arguments: Any):
        self.replica_count, self.quorum, self.password, self.periods, self.waiting = replicas, quorum, password, periods, waiting
        self.server_options, self.master_options, self.server_arguments = server_options, master_options, server_arguments
        self.sentinel_options = (f"sentinel down-after-milliseconds {NAME} {down_after}", f"sentinel failover-timeout {NAME} {failover_timeout}",
                                 *sentinel_options)
        self.sentinel_versions = list(itertools.islice(itertools.cycle(sentinel_versions), sentinels))
        self.net, self.conditions, self.tunnels = net, conditions, {}

    def __enter__(self) -> "Instance":
        with ExitStack() as self.stack, self.waiting():
            for condition in self.conditions:
                if condition.network and not self.net:
                    self.net = self.stack.enter_context(condition.network())
            self.new_server, self.new_sentinel = (self.net.server, self.net.sentinel) if self.net else (Server, Sentinel)
            self.start_servers()
            self.sentinels = [self.start_sentinel(version=version) for version in self.sentinel_versions]
            self.wait_settled()
            eventually("no Sentinel is in TILT mode", lambda: not any(map(is_in_tilt, self.sentinels)), 2 * TILT_SECONDS)
            for condition in self.conditions:
                condition.apply(self)
            self.stack = self.stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def add(self, node: Server) -> Server:
        """Starts the node, and stops it with the instance."""
        for condition in self.conditions:
            condition.prepare(node)
        node = self.stack.enter_context(node)
        for condition in self.conditions:
            condition.started(self, node)
        return node

    @functools.cached_property
    def servers(self) -> list[Server]:
        return [self.master, *self.replicas]

    def operator(self) -> AbstractContextManager:
        """Processes that are started in this context run on the operator's machine."""
        return self.net.entered(TOOL) if self.net else nullcontext()

    def address_of(self, node: Server) -> str:
        """Where the operator reaches it."""
        return self.tunnels.get(node, node).address

    def target(self) -> list[str]:
        """The target flags of redisctl for all servers and Sentinels."""
        return [word for server in self.servers for word in ("--host", self.address_of(server))] + self.flags()

    def start_servers(self) -> None:
        self.master = self.start_server(*self.master_options)
        self.replicas = [self.start_server(replica_of=self.master) for _ in range(self.replica_count)]
        for replica in self.replicas:
            replica.wait_linked()

    def start_server(self, *options: str, **arguments: Any) -> Server:
        return self.add(self.new_server(*self.server_options, *options, password=self.password, **self.server_arguments, **arguments))

    def start_sentinel(self, *options: str, **arguments: Any) -> Sentinel:
        """The caller decides whether it joins `sentinels`."""
        sentinel = self.add(self.new_sentinel(*self.sentinel_options, *options, monitors={NAME: self.master}, quorum=self.quorum, **arguments))
        if self.periods:
            sentinel.command("SENTINEL", "DEBUG", *self.periods)
        return sentinel

    def flags(self, *sentinels: Sentinel) -> list[str]:
        """The target flags of redisctl for these Sentinels, or for all."""
        return [word for sentinel in sentinels or self.sentinels for word in ("--sentinel", self.address_of(sentinel))]

    def wait_settled(self, sentinels: list[Sentinel] | None = None) -> None:
        live = sentinels or self.sentinels
        eventually("all Sentinels know each other and the replicas",
                   lambda: all(sees_peers(sentinel, len(live) - 1) and sees_replicas(sentinel, self.replica_count) for sentinel in live))
