"""Hosts as unnamed network namespaces around one router, which can silently drop the packets between any two. Needs root.

    with ServerNetwork() as net, net.server() as master, net.server(replica_of=master) as replica:
        net.cut(master, replica)                    # TOOL still reaches both
        redisctl(…, inside=net.inside(TOOL))

Nothing is created in the machine's own namespace and no route leads out, so any number of networks can use the same names and addresses.
A namespace vanishes with its last descriptor and process, so even a killed test run leaves none behind.
"""
import contextlib
import ctypes
import itertools
import os
import shutil
import socket
import subprocess
import unittest
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, Self

from resp import Client
from servers import Sentinel, Server

ROUTER, TOOL = "router", "tool"
SUBNET = "10.83.0.0/24"

CLONE_NEWUTS, CLONE_NEWNET = 0x04000000, 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def require_namespaces() -> None:
    if not shutil.which("ip"):
        raise unittest.SkipTest("needs iproute2")
    if subprocess.run(["unshare", "--net", "--uts", "true"], capture_output=True).returncode != 0:
        raise unittest.SkipTest("this user may not create network namespaces")


def check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def open_current() -> list[int]:
    return [os.open(f"/proc/thread-self/ns/{kind}", os.O_RDONLY) for kind in ("net", "uts")]


@contextlib.contextmanager
def restoring_namespaces() -> Iterator[None]:
    before = open_current()
    try:
        yield
    finally:
        for descriptor in before:
            check(LIBC.setns(descriptor, 0))
            os.close(descriptor)


def address_of(number: int) -> str:
    return SUBNET.replace("0/24", str(number))


class Network:
    """The mechanism, with hosts known by name. A name is also that of the router's interface, so it has at most 15 characters."""

    def __init__(self, router_address: str, mtu: int = 1500):
        self.mtu = mtu
        self.namespaces: dict[str, list[int]] = {}
        self.addresses: dict[str, str] = {}
        self.dropped: set[tuple[str, str]] = set()  # (source, destination)
        self.create(ROUTER, router_address)
        with self.entered(ROUTER):
            Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
            # Inherited from the machine, reverse path filtering would extend a one-way cut to both directions.
            for interfaces in ("all", "default"):
                Path(f"/proc/sys/net/ipv4/conf/{interfaces}/rp_filter").write_text("0")
        self.ip(ROUTER, "link set lo up")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for descriptor in itertools.chain(*self.namespaces.values()):
            os.close(descriptor)

    def add_host(self, host: str, address: str) -> None:
        self.create(host, address)
        self.ip(ROUTER, f"link add name {host} type veth peer name eth0 netns {self.path(host)}")
        self.route(host)

    def create(self, host: str, address: str) -> None:
        with restoring_namespaces():
            # Each has its own host name, because redisctl tells its own machine's locks from those of others.
            check(LIBC.unshare(CLONE_NEWNET | CLONE_NEWUTS))
            socket.sethostname(host)
            self.namespaces[host], self.addresses[host] = open_current(), address

    def route(self, host: str) -> None:
        """Configures both ends of the link between the host's eth0 and the router."""
        address, router = self.addresses[host], self.addresses[ROUTER]
        self.ip(ROUTER, f"address add {router} peer {address} dev {host}", f"link set dev {host} mtu {self.mtu} up")
        self.ip(host, "link set lo up", f"address add {address} peer {router} dev eth0", f"link set eth0 mtu {self.mtu} up",
                f"route add {SUBNET} via {router}")

    def path(self, host: str) -> str:
        return f"/proc/{os.getpid()}/fd/{self.namespaces[host][0]}"

    @contextlib.contextmanager
    def entered(self, host: str) -> Iterator[None]:
        """Sockets, threads and processes that the calling thread creates meanwhile belong to this host."""
        with restoring_namespaces():
            for descriptor in self.namespaces[host]:
                check(LIBC.setns(descriptor, 0))
            yield

    def ip(self, host: str, *lines: str) -> None:
        with self.entered(host):
            subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True, timeout=30)

    def rules(self, verb: str, pairs: Iterable[tuple[str, str]]) -> list[str]:
        """The router's `ip` commands that begin ("add") or end ("delete") dropping packets from the first host of each pair to the second."""
        return [f"rule {verb} from {self.addresses[source]} to {self.addresses[destination]} blackhole" for source, destination in pairs]

    def partition(self, left: Iterable[str], right: Iterable[str], both: bool = True) -> None:
        """Silently drops all packets from left to right, and with `both` those back, until repair()."""
        pairs = set(itertools.product(left, right))
        if both:
            pairs |= {(destination, source) for source, destination in pairs}
        self.ip(ROUTER, *self.rules("add", pairs - self.dropped))
        self.dropped |= pairs

    def repair(self) -> None:
        self.ip(ROUTER, *self.rules("delete", self.dropped))
        self.dropped = set()


class HostedServer(Server):
    """A server on a host of its own. The test connects from that host, so it reaches the server whatever is cut."""

    def __init__(self, net: "ServerNetwork", *options: str, **how: Any):
        super().__init__("protected-mode no", *options, **how)
        self.net, self.host_name = net, net.new_host()
        self.host = net.addresses[self.host_name]
        self.program = [*net.inside(self), *self.program]

    def configuration(self) -> list:
        return [line.replace("bind 127.0.0.1", f"bind {self.host} 127.0.0.1") for line in super().configuration()]

    def client(self, authenticate: bool = True) -> Client:
        with self.net.entered(self.host_name):
            return super().client(authenticate)


class HostedSentinel(HostedServer, Sentinel):
    pass


def name_of(who: str | HostedServer) -> str:
    return who if isinstance(who, str) else who.host_name


class ServerNetwork(Network):
    """The host TOOL for redisctl, and a new host for each server. Its methods take a server or the name of a host."""

    def __init__(self):
        require_namespaces()
        super().__init__(address_of(253))
        self.numbers = itertools.count(1)
        self.add_host(TOOL, address_of(254))

    def new_host(self) -> str:
        number = next(self.numbers)
        self.add_host(f"node-{number}", address_of(number))
        return f"node-{number}"

    def server(self, *options: str, **how: Any) -> HostedServer:
        return HostedServer(self, *options, **how)

    def sentinel(self, *options: str, **how: Any) -> HostedSentinel:
        return HostedSentinel(self, *options, **how)

    def inside(self, who: str | HostedServer) -> list[str]:
        """The prefix that runs a command in this host's network. The command keeps the process id and the machine's host name."""
        return ["nsenter", f"--net={self.path(name_of(who))}"]

    def cut(self, one: str | HostedServer, other: str | HostedServer, both: bool = True) -> None:
        self.partition([name_of(one)], [name_of(other)], both)

    def isolate(self, who: str | HostedServer, *but: str | HostedServer) -> None:
        """Cuts it from all other hosts except these."""
        self.partition([name_of(who)], self.namespaces.keys() - {ROUTER, *map(name_of, (who, *but))})
