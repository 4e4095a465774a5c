"""Hosts as unnamed network namespaces around one router. No route leads out of them, and they vanish with their last process.

The kernel carries the traffic between nodes, which keeps a lab cheap. Only the operator's packets pass through Python (uplink.py).
"""
import contextlib
import ctypes
import fcntl
import os
import shutil
import signal
import socket
import struct
import subprocess
import unittest
from collections.abc import Iterable, Iterator
from pathlib import Path

SERVERS = ("master", "target", "other")  # named after their roles before the switch
SENTINELS = ("sentinel-1", "sentinel-2", "sentinel-3")
# The writers and the API server run on the router. The colleague is a second machine with redisctl.
ROUTER, OPERATOR, COLLEAGUE = "router", "operator", "colleague"
SUBNET = "10.83.0.0/24"
IP = {host: f"10.83.0.{number}" for number, host in enumerate((*SERVERS, *SENTINELS, ROUTER, OPERATOR, COLLEAGUE), 11)}
HOST_AT = {ip: host for host, ip in IP.items()}
# Large, so that a request is never split over packets.
MTU = 65000

CLONE_NEWUTS, CLONE_NEWNET = 0x04000000, 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
LIBC = ctypes.CDLL(None, use_errno=True)


def require_namespaces() -> None:
    if not shutil.which("ip") or not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        raise unittest.SkipTest("needs root, iproute2 and /dev/net/tun")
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


def ip(*lines: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


class Network:
    def __init__(self, hosts: Iterable[str]):
        """`hosts` are wired to the router. The operator gets a TUN device instead, and the router its counterpart."""
        self.namespaces: dict[str, list[int]] = {}
        self.tun: dict[str, int] = {}
        hosts = list(hosts)
        for host in (ROUTER, OPERATOR, *hosts):
            self.create(host)
        for host, device in ((ROUTER, OPERATOR), (OPERATOR, "eth0")):
            with self.inside(host):
                self.tun[host] = os.open("/dev/net/tun", os.O_RDWR)
                fcntl.ioctl(self.tun[host], TUNSETIFF, struct.pack("16sH22x", device.encode(), IFF_TUN | IFF_NO_PI))
        with self.inside(ROUTER):
            Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
            ip("link set lo up",
               *(f"link add name {host} type veth peer name eth0 netns /proc/{os.getpid()}/fd/{self.namespaces[host][0]}" for host in hosts),
               *(f"address add {IP[ROUTER]} peer {IP[host]} dev {host}\nlink set dev {host} mtu {MTU} up" for host in (OPERATOR, *hosts)))
        for host in (OPERATOR, *hosts):
            with self.inside(host):
                ip("link set lo up", f"address add {IP[host]} peer {IP[ROUTER]} dev eth0", f"link set eth0 mtu {MTU} up",
                   f"route add {SUBNET} via {IP[ROUTER]}")

    def create(self, host: str) -> None:
        with restoring_namespaces():
            # Each has its own host name, because redisctl tells its own machine's locks from those of others.
            check(LIBC.unshare(CLONE_NEWNET | CLONE_NEWUTS))
            socket.sethostname(host)
            self.namespaces[host] = open_current()

    @contextlib.contextmanager
    def inside(self, host: str) -> Iterator[None]:
        """Sockets, threads and processes that the calling thread creates meanwhile belong to this host."""
        with restoring_namespaces():
            for descriptor in self.namespaces[host]:
                check(LIBC.setns(descriptor, 0))
            yield

    def partition(self, left: Iterable[str], right: Iterable[str], verb: str = "add") -> None:
        """Silently drops all packets between the two groups. The verb "delete" ends that."""
        pairs = [pair for one in left for other in right for pair in ((one, other), (other, one))]
        with self.inside(ROUTER):
            ip(*(f"rule {verb} from {IP[source]} to {IP[destination]} blackhole" for source, destination in pairs))

    def processes(self, host: str) -> list[int]:
        """Only this test starts processes in the namespace, so these are its descendants, including a detached watchdog."""
        namespace, found = f"net:[{os.fstat(self.namespaces[host][0]).st_ino}]", []
        for pid in (int(entry) for entry in os.listdir("/proc") if entry.isdigit()):
            with contextlib.suppress(OSError):
                if pid != os.getpid() and os.readlink(f"/proc/{pid}/ns/net") == namespace:
                    found.append(pid)
        return found

    def kill_processes(self, host: str) -> None:
        # Repeated, because a watchdog can fork between the listing and the signal.
        while pids := self.processes(host):
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)

    def close(self) -> None:
        for host in self.namespaces.keys() & {OPERATOR, COLLEAGUE}:
            self.kill_processes(host)
        for descriptor in (*self.tun.values(), *(each for pair in self.namespaces.values() for each in pair)):
            os.close(descriptor)
