"""The state of a release as the API server and the servers report it, and the wait until it stops changing."""
import contextlib
import threading
import time
from typing import NamedTuple

from resp import Client, ReplyError
from world.kubectl import get, kubectl, ready, terminating

from .release import Release

POLL_SECONDS = 1.5
QUIET_SECONDS = 13  # longer than the period of any probe, so a pod that can become ready has done so
SETTLE_TIMEOUT_SECONDS = 180
INTERRUPTED = threading.Event()  # ends the waits of all trials


def info_of(client: Client, *sections: str) -> dict[str, str]:
    lines = client.command("INFO", *sections).decode().splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


class Node(NamedTuple):
    name: str
    uid: str
    restarts: int
    is_running: bool
    is_ready: bool
    run_id: str = ""  # empty if the server does not respond
    master: str = ""  # of a replica
    is_linked: bool = False

    @property
    def is_master(self) -> bool:
        return bool(self.run_id) and not self.master

    @property
    def is_working(self) -> bool:
        return self.is_ready and (self.is_master or self.is_linked)

    def __str__(self) -> str:
        link = "up" if self.is_linked else "down"
        role = "master" if self.is_master else f"replica of {self.master}, link {link}" if self.run_id else "no reply"
        pod = "ready" if self.is_ready else "not ready" if self.is_running else "not running"
        return f"{self.name}: {role}; {pod}, uid {self.uid[:8]}, {self.restarts} restarts, run ID {self.run_id[:8]}"


def node_of(release: Release, pod: dict) -> Node:
    [container, *_] = pod["status"].get("containerStatuses") or [{"restartCount": 0, "state": {}}]
    is_running = "running" in container["state"] and not terminating(pod)
    node = Node(pod["metadata"]["name"], pod["metadata"]["uid"], container["restartCount"], is_running, ready(pod))
    if is_running:
        with contextlib.suppress(OSError, ReplyError), release.connect(pod) as client:
            info = info_of(client, "server", "replication")
            is_linked = info.get("master_link_status") == "up"
            return node._replace(run_id=info["run_id"], master=info.get("master_host", ""), is_linked=is_linked)
    return node


def nodes_of(release: Release) -> list[Node]:
    if INTERRUPTED.is_set():
        raise InterruptedError("the run was interrupted")
    return [node_of(release, pod) for pod in release.pods().values()]


def is_rolled_out(release: Release) -> bool:
    """A pod that a partition holds back is not awaited."""
    def is_current(workload: dict) -> bool:
        spec, status = workload["spec"], workload["status"]
        held_back = spec["updateStrategy"].get("rollingUpdate", {}).get("partition", 0)
        is_observed = status.get("observedGeneration") == workload["metadata"]["generation"]
        return is_observed and status.get("updatedReplicas", 0) >= spec["replicas"] - held_back

    return all(map(is_current, get("statefulsets", "-n", release.namespace)["items"]))


def is_working(release: Release, nodes: list[Node]) -> bool:
    return sum(node.is_working for node in nodes) == len(release.chart.pods) and is_rolled_out(release)


def settle(release: Release) -> None:
    """Until all pods work, or all run and nothing changes. Without a repair, a pod may never become ready."""
    previous, began = None, time.monotonic()
    while not is_working(release, nodes := nodes_of(release)):
        now = time.monotonic()
        if nodes != previous or not all(node.is_running for node in nodes):
            previous, changed = nodes, now
        if now - changed > QUIET_SECONDS or now - began > SETTLE_TIMEOUT_SECONDS:
            release.note("the pods have not all become ready, linked and current")
            return
        time.sleep(POLL_SECONDS)


def record_state(release: Release, title: str) -> None:
    lines = [f"state {title}:"]
    for node in nodes_of(release):
        count = "?"
        with contextlib.suppress(OSError, ReplyError, KeyError):
            count = len(release.keys_on(node.name)) if node.run_id else "?"
        lines.append(f"{node}, {count} keys")
    objects = get("services,statefulsets,configmaps", "-n", release.namespace)["items"]
    for each in objects:
        name = f"{each['kind']} {each['metadata']['name']}"
        annotations = each["metadata"].get("annotations", {})
        lines += [f"{name}: {key}={value}" for key, value in annotations.items() if key.startswith("redisctl")]
        if each["kind"] == "Service" and each["metadata"]["name"] == release.chart.service:
            lines.append(f"{name}: selector {each['spec']['selector']}")
        elif each["kind"] == "StatefulSet":
            lines.append(f"{name}: {each['spec']['updateStrategy']}")
        for file, text in each.get("data", {}).items():
            patched = (line for line in text.splitlines() if "redisctl " in line or line.startswith("replicaof"))
            lines += [f"{name}, {file}: {line.strip()}" for line in patched]
    release.note("\n    ".join(lines))


def record_logs(release: Release) -> None:
    for name in release.pods():
        release.note(f"log of {name}:\n{kubectl('logs', name, '-n', release.namespace, '--tail=80', check=False)}")
    release.note(kubectl("get", "events", "-n", release.namespace, "--sort-by=.lastTimestamp", check=False))
