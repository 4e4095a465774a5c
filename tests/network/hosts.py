"""The hosts of a lab.

The kernel carries the traffic between nodes, which keeps a lab cheap. Only the operator's packets pass through Python (uplink.py).
"""
import contextlib
import fcntl
import os
import signal
import struct
import unittest
from collections.abc import Iterable

from namespaces import ROUTER, Network, address_of

SERVERS = ("master", "target", "other")  # named after their roles before the switch
SENTINELS = ("sentinel-1", "sentinel-2", "sentinel-3")
# The writers and the API server run on the router. The colleague is a second machine with redisctl.
OPERATOR, COLLEAGUE = "operator", "colleague"
IP = {host: address_of(number) for number, host in enumerate((*SERVERS, *SENTINELS, ROUTER, OPERATOR, COLLEAGUE), 11)}
HOST_AT = {ip: host for host, ip in IP.items()}
# Large, so that a request is never split over packets.
MTU = 65000

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def require_tun() -> None:
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        raise unittest.SkipTest("needs root and /dev/net/tun")


class LabNetwork(Network):
    def __init__(self, hosts: Iterable[str]):
        """`hosts` are wired to the router. The operator gets a TUN device instead, and the router its counterpart."""
        super().__init__(IP[ROUTER], MTU)
        self.tun: dict[str, int] = {}
        self.create(OPERATOR, IP[OPERATOR])
        for host, device in ((ROUTER, OPERATOR), (OPERATOR, "eth0")):
            with self.entered(host):
                self.tun[host] = os.open("/dev/net/tun", os.O_RDWR)
                fcntl.ioctl(self.tun[host], TUNSETIFF, struct.pack("16sH22x", device.encode(), IFF_TUN | IFF_NO_PI))
        self.route(OPERATOR)
        for host in hosts:
            self.add_host(host, IP[host])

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

    def __exit__(self, *error: object) -> None:
        for host in self.namespaces.keys() & {OPERATOR, COLLEAGUE}:
            self.kill_processes(host)
        for descriptor in self.tun.values():
            os.close(descriptor)
        super().__exit__(*error)
