"""A worker on a machine of its own, and the ways in which it can fail.

The machine is a cgroup and a network namespace, with a veth link to the control plane's bridge.
"""
import os
import shutil
import signal
import subprocess
from pathlib import Path

from . import ground
from .components import Component, await_
from .places import NETNS_FILE, NODE_IP, WORKERS, Broken
from .worker import Worker

# `sleep` under a name of its own, because the pods run that program too.
NETWORK_HOLDER = "hold-network"
CONTROL_PLANE_MAC = "02:00:00:00:00:01"
# Port 6443 is the API server's, and 10250 the kubelet's. DNS keeps working, because it would run on other workers.
CONTROL_FILTER = """table ip {name} {{
  chain incoming {{
    type filter hook input priority 0
    ip saddr {{ {ip}, {pods} }} tcp dport 6443 drop
    ip saddr {ip} tcp sport 10250 drop
  }}
  chain outgoing {{
    type filter hook output priority 0
    ip daddr {{ {ip}, {pods} }} tcp sport 6443 drop
    ip daddr {ip} tcp dport 10250 drop
  }}
}}"""


def shell(network: Path, *lines: str) -> None:
    done = subprocess.run(ground.inside("sh", "-ec", "\n".join(lines), network=network), capture_output=True, text=True)
    if done.returncode != 0:
        raise Broken(f"the cluster's network could not be changed: {done.stderr.strip()}")


def prepare_switch() -> None:
    """Makes the control plane's bridge a plain switch, which neither routes nor filters the traffic between workers."""
    filtering = "/proc/sys/net/bridge/bridge-nf-call-iptables"
    shell(NETNS_FILE,
          f"ip link set node address {CONTROL_PLANE_MAC}",  # otherwise it changes with the bridge's ports
          "echo 0 >/proc/sys/net/ipv4/ip_forward",
          f"[ ! -e {filtering} ] || echo 0 >{filtering}")


class SeparateWorker(Worker):
    sync_frequency = "1m"  # the kubelet's default

    def __init__(self, number: int):
        super().__init__(f"n{number}", f"10.240.0.1{number}", f"10.241.{number}.0/24")
        self.mac = f"02:00:00:00:00:1{number}"

    @property
    def cgroup(self) -> str:
        return f"{super().cgroup}/{self.name}"

    @property
    def is_on(self) -> bool:
        return self.pid_of(NETWORK_HOLDER) is not None

    @property
    def network(self) -> Path:
        if (holder := self.pid_of(NETWORK_HOLDER)) is None:
            raise Broken(f"{self.name} is powered off; run `cluster recover {self.name}`")
        return Path(f"/proc/{holder}/ns/net")

    def pid_of(self, program: str) -> int | None:
        return ground.runs(program, within=f"{self.cgroup}/system")

    def adopt(self, group: str, pid: int) -> None:
        """Moves a process to this machine's cgroup. It gets a larger processor share than the pods, or port-forwards would time out."""
        for hierarchy in ground.hierarchies():
            machine = hierarchy / self.cgroup
            machine.mkdir(exist_ok=True)
            # A cpuset of version 1 accepts no process until it has processors.
            if hierarchy.name == "cpuset":
                continue
            (machine / group).mkdir(exist_ok=True)
            for cgroup in (machine, machine / group):
                ground.set_share(cgroup, ground.GROUP_SHARES["components"])
            (machine / group / "cgroup.procs").write_text(str(pid))

    def start(self, name: str, *command: object) -> Component:
        component = Component(f"{self.name}-{name}", list(command), self.network)
        self.adopt("system", component.pid)
        return component

    def routes(self, device: str) -> list[str]:
        """With a permanent neighbor entry, a dead worker is silent, as in a cloud. ARP would report "no route to host"."""
        return [f"ip neigh replace {self.ip} lladdr {self.mac} dev {device} nud permanent",
                f"ip route replace {self.pod_range} via {self.ip}"]

    def boot(self) -> None:
        # A process holds the namespace. A named one is a mount, which only the test that powered the worker on would see.
        program = shutil.copy(shutil.which("sleep"), self.home / NETWORK_HOLDER)
        holder = Component(f"{self.name}-network", ["unshare", "--net", program, "infinity"])
        self.adopt("system", holder.pid)
        await_(30, f"the network of {self.name}", lambda: self.is_on, holder)
        shell(NETNS_FILE,
              f"ip link add {self.name} type veth peer name eth0 address {self.mac} netns {holder.pid}",
              f"ip link set {self.name} master node up",
              *self.routes("node"))
        others = [worker for worker in configured() if worker.name != self.name]
        shell(self.network,
              "ip link set lo up",
              f"ip addr add {self.ip}/16 dev eth0",
              "ip link set eth0 up",
              f"ip route add default via {NODE_IP}",
              f"ip neigh replace {NODE_IP} lladdr {CONTROL_PLANE_MAC} dev eth0 nud permanent",
              "echo 1 >/proc/sys/net/ipv4/ip_forward",
              *(line for other in others for line in other.routes("eth0")))
        super().boot()

    def power_off(self) -> None:
        if not self.is_on:
            return
        # The link goes first, or the kernel would close the peers' connections.
        shell(NETNS_FILE, f"ip link del {self.name}")
        ground.end_all(within=self.cgroup)
        shutil.rmtree(self.socket.parent)  # /run is empty after a boot
        for hierarchy in ground.hierarchies():
            ground.remove_cgroup(hierarchy / self.cgroup)

    def partition(self) -> None:
        shell(NETNS_FILE, f"ip link set {self.name} nomaster")

    def cut_control(self) -> None:
        rules = CONTROL_FILTER.format(name=self.name, ip=self.ip, pods=self.pod_range)
        shell(NETNS_FILE, f"nft '{rules}'")

    def stop_kubelet(self) -> None:
        if kubelet := self.pid_of("kubelet"):
            os.kill(kubelet, signal.SIGKILL)
        await_(30, f"the end of the kubelet of {self.name}", lambda: not self.pid_of("kubelet"))

    def recover(self) -> None:
        # nft cannot delete a table that does not exist.
        shell(NETNS_FILE, f"nft add table ip {self.name}", f"nft delete table ip {self.name}")
        if not self.is_on:
            self.boot()
            self.start_proxy()
        shell(NETNS_FILE, f"ip link set {self.name} master node")
        if not self.pid_of("kubelet"):
            self.start_kubelet()


def configured() -> list[SeparateWorker]:
    return [SeparateWorker(int(home.name[1:])) for home in sorted(WORKERS.glob("n[1-9]"))]


def named(name: str) -> SeparateWorker:
    for worker in configured():
        if worker.name == name:
            return worker
    raise Broken(f"the cluster has no separate worker '{name}'; `cluster up --workers 3` starts n1, n2 and n3")
