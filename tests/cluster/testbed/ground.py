"""What the cluster stands on: a network namespace, cgroups of its own, and how to find and end what runs in them.

A process is ours when it lives in our network namespace or under our cgroup. Both are asked of the kernel, so a run that was
killed half way leaves nothing that the next one does not find, and no list of process ids can be stale.
"""
import contextlib
import fcntl
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path
from typing import TextIO

from .places import HOME, LOG, NETNS, NETNS_FILE, NODE_IP, PKI, RUN, KUBECONFIG, VOLUMES, WORKERS, Broken, CannotRun

CGROUPS = Path("/sys/fs/cgroup")
CGROUP_NAME = HOME / "cgroup"
SHARES = {"cpu.weight": 100, "cpu.shares": 1024}  # of one process, in cgroups of version 2 and 1
CLUSTER_SHARE = 8
# The kubelet gives the pods one share per core. Every port-forward waits for three components, so those come first.
GROUP_SHARES = {"components": 6, "tests": 2}


def check() -> None:
    """Refuses, in one sentence, where this machine cannot carry a cluster."""
    if os.geteuid() != 0:
        raise CannotRun("a Kubernetes of its own needs root (namespaces, mounts, cgroups); run as root, or name a cluster in REDISCTL_TEST_KUBECONFIG")
    tried = subprocess.run(["unshare", "--net", "--mount", "--propagation", "slave", "true"], capture_output=True, text=True)
    if tried.returncode != 0:
        raise CannotRun(f"no network and mount namespaces here ({tried.stderr.strip()})")
    for hierarchy in hierarchies():
        probe = hierarchy / f"{NETNS}-probe"
        try:
            probe.mkdir(exist_ok=True)
            probe.rmdir()
        except OSError as error:
            raise CannotRun(f"no cgroup can be made under {hierarchy} ({error.strerror})") from None


def lock(wait: bool) -> TextIO:
    """Until the returned file is closed, no other process starts or stops the cluster or an add-on."""
    HOME.mkdir(parents=True, exist_ok=True)
    file = (HOME / "lock").open("w")
    try:
        fcntl.flock(file, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
    except BlockingIOError:
        raise Broken(f"another `cluster` is at work in {HOME}") from None
    return file


def hierarchies() -> list:
    """The folders in which a cgroup has to be made: one in version 2, one a controller in version 1."""
    if (CGROUPS / "cgroup.controllers").exists():
        return [CGROUPS]
    found = [p for p in CGROUPS.iterdir() if (p / "cgroup.procs").exists() and not p.is_symlink()] if CGROUPS.is_dir() else []
    if not found:
        raise CannotRun(f"no cgroups under {CGROUPS}")
    return found


def inside(*command, network: Path = NETNS_FILE) -> list:
    # Not `ip netns exec`: that mounts /sys anew and hides the cgroups.
    return ["nsenter", f"--net={network}", "--", *map(str, command)]


def prepare() -> None:
    """Makes the network namespace, with the node's address in it, and the cgroups."""
    for folder in (LOG, RUN):
        folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["ip", "netns", "add", NETNS], check=True)
    # The namespace's number makes the name unique among clusters that cannot see each other's folders but share the kernel.
    cgroup = f"{NETNS}-{NETNS_FILE.stat().st_ino}"
    CGROUP_NAME.write_text(cgroup)
    for hierarchy in hierarchies():
        (hierarchy / cgroup).mkdir(exist_ok=True)
        # Else all pods together get as much of a busy machine as one other process: probes time out and Sentinels are in TILT mode all the time.
        set_share(hierarchy / cgroup, CLUSTER_SHARE)
    network = (
        "ip link set lo up && ip link add node type bridge && ip addr add {ip}/16 dev node && ip link set node up && "
        "ip route add default dev node && echo 1 >/proc/sys/net/ipv4/ip_forward"
    )  # a bridge carries the address because not every kernel has dummy devices
    done = subprocess.run(inside("sh", "-c", network.format(ip=NODE_IP)), capture_output=True, text=True)
    if done.returncode != 0:
        raise CannotRun(f"the network of the cluster could not be made ({done.stderr.strip()})")


def set_share(cgroup: Path, processes: int) -> None:
    for name, of_one_process in SHARES.items():
        with contextlib.suppress(OSError):
            (cgroup / name).write_text(str(processes * of_one_process))


def share_processors(group: str, pid: int, real_time: bool = False) -> None:
    """Puts a process beside the pods. Outside of our cgroup, busy pods starve it: one kubectl takes seconds."""
    for hierarchy in hierarchies():
        top = hierarchy / CGROUP_NAME.read_text()
        if any((top / share).exists() for share in SHARES):
            (top / group).mkdir(exist_ok=True)
            set_share(top / group, GROUP_SHARES[group])
            if real_time:
                # A new cgroup of version 1 has no time for real-time processes.
                with contextlib.suppress(OSError):
                    for each in (top, top / group):
                        (each / "cpu.rt_runtime_us").write_text((hierarchy / "cpu.rt_runtime_us").read_text())
            (top / group / "cgroup.procs").write_text(str(pid))


def ours(within: str = "") -> list:
    """The ids of all processes in our namespace or cgroup, except the ones that this one runs under. `within` narrows them to one cgroup."""
    try:
        namespace = f"net:[{NETNS_FILE.stat().st_ino}]"
    except FileNotFoundError:
        namespace = None
    cgroup = f"/{CGROUP_NAME.read_text()}/" if CGROUP_NAME.exists() else None
    spared, pid = set(), os.getpid()
    while pid > 0:
        spared.add(pid)
        pid = parent(pid)
    found = [p for p in map(int, filter(str.isdigit, os.listdir("/proc"))) if p not in spared and is_ours(p, namespace, cgroup)]
    return [p for p in found if not within or is_ours(p, None, f"/{within}/")]


def runs(program: str, within: str = "") -> int | None:
    """The process of ours that runs this program."""
    for pid in ours(within):
        with contextlib.suppress(OSError):
            if Path(f"/proc/{pid}/comm").read_text().strip() == program:
                return pid
    return None


def named(program: str) -> int:
    if (pid := runs(program)) is None:
        raise Broken(f"no {program} is running; start the cluster with `cluster up`")
    return pid


def parent(pid: int) -> int:
    try:
        return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
    except OSError:
        return 0


def is_ours(pid: int, namespace, cgroup) -> bool:
    try:
        if namespace and os.readlink(f"/proc/{pid}/ns/net") == namespace:
            return True
        return bool(cgroup) and any(cgroup in line + "/" for line in Path(f"/proc/{pid}/cgroup").read_text().splitlines())
    except OSError:
        return False  # it ended while we looked


def end_all(within: str = "") -> None:
    """Kills all that is ours, again until nothing is left: a container may be born while its shim is dying."""
    deadline = time.monotonic() + 20
    while pids := ours(within):
        if time.monotonic() > deadline:
            raise Broken(f"these processes of the cluster do not end: {pids}")
        for pid in pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        time.sleep(0.05)


def clear() -> None:
    """Takes everything of a cluster away, whole or half. The mounts went with the last process of their namespace."""
    end_all()
    if CGROUP_NAME.exists():
        for hierarchy in hierarchies():
            remove_cgroup(hierarchy / CGROUP_NAME.read_text())
    if NETNS_FILE.exists():
        # Its name may be left without the mount behind it, by a machine that went down; then deleting is unlinking.
        subprocess.run(["ip", "netns", "del", NETNS], capture_output=True)
        NETNS_FILE.unlink(missing_ok=True)
    for folder in (RUN, PKI, VOLUMES, WORKERS, HOME / "etcd"):
        shutil.rmtree(folder, ignore_errors=True)
    for file in (KUBECONFIG, CGROUP_NAME):
        file.unlink(missing_ok=True)


def remove_cgroup(top: Path) -> None:
    deadline = time.monotonic() + 5
    while top.exists():
        for folder, _, _ in os.walk(top, topdown=False):
            try:
                os.rmdir(folder)
            except OSError:
                pass  # the kernel lets go of the last process a moment after it ended
        if time.monotonic() > deadline:
            raise Broken(f"the cgroup {top} cannot be removed")
        time.sleep(0.01)
