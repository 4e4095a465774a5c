"""Installs the five main systems on three workers, with volumes and a chosen placement.

    with placed.install(placed.SB) as [redis], Writers(redis) as writers, workers.fault("power-off", "n1"):
        …
"""
import contextlib
import json
import secrets
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from failures import setting_up
from resp import Client, ReplyError
from testbed.places import VOLUMES

from . import api, charts, systems, volumes, watched, workers
from .kubectl import KUBECONFIG, eventually, get, kubectl, pods, ready
from .switching import Switched


@dataclass(frozen=True)
class Kind:
    name: str
    system: systems.System
    instance: str
    nodes: list[str]  # the Redis pods, the master first
    service: str  # that clients connect to
    password: str | None = systems.PASSWORD
    has_sentinels: bool = False
    clients_ask_sentinels: bool = False
    sentinels_need_password: bool = False


SB = Kind("sb", systems.SWITCHED, "my-redis", charts.PODS, "my-redis-master")
BITNAMI = Kind("bitnami", systems.BITNAMI, "shop", charts.SHOP_PODS, charts.SHOP_SERVICE)
ISMASTER = Kind("ismaster", systems.ISMASTER, "bee", [f"bee-redis-node-{i}" for i in range(3)], "bee-redis-master", has_sentinels=True)
MANIFESTS = Kind("manifests", systems.WATCHED, "redis", watched.MEMBERS, "redis-sentinel", None, has_sentinels=True, clients_ask_sentinels=True)
SPOTAHOME = Kind("spotahome", systems.LED, "ash", [f"rfr-ash-{i}" for i in range(3)], "rfs-ash", has_sentinels=True, clients_ask_sentinels=True)
KINDS = {kind.name: kind for kind in (SB, BITNAMI, ISMASTER, MANIFESTS, SPOTAHOME)}


def create(path: str, body: dict) -> None:
    status, answer = api.request(KUBECONFIG, "POST", f"/api/v1/{path}", body)
    assert status in (201, 409), answer


class Placed(Switched):
    """An installed system. Only its first pods are placed by the test; the scheduler places their successors."""

    def __init__(self, kind: Kind):
        # With a new name, it need not wait until the previous test's namespace is gone.
        super().__init__(replace(kind.system, name=f"{kind.name}-{secrets.token_hex(2)}"), kind.instance, kind.password)
        self.kind, self.names = kind, kind.nodes
        self.pinned: dict[str, str] = {}  # the pods whose volume only one worker can mount

    def pods_on(self, worker: str) -> dict[str, dict]:
        return {name: pod for name, pod in pods(self.namespace).items() if pod["spec"].get("nodeName") == worker}

    def pod(self, name: str) -> dict:
        return get("pod", name, "-n", self.namespace)

    def worker_of(self, pod: str) -> str:
        return pods(self.namespace)[pod]["spec"]["nodeName"]

    def volume_of(self, pod: str) -> Path:
        return next((VOLUMES / self.namespace).glob(f"*-{pod}"))

    def sole_master(self) -> str | None:
        """The master, if all other nodes are linked to it."""
        self.addresses = {name: pod["status"]["podIP"] for name, pod in pods(self.namespace).items() if "podIP" in pod["status"]}
        roles = self.roles()
        return next((name for name in self.names if roles == self.settled(name)), None)

    def objects(self) -> list[dict]:
        manifest = "\n---\n".join(systems.rendered(self.system, *part) for part in self.system.parts)
        objects = json.loads(volumes.on_volumes(manifest, user=None))["items"]
        for each in objects:
            if each["kind"] == "RedisFailover":
                claim = {"metadata": {"name": "data"}, "spec": volumes.claim("data", self.namespace)["spec"]}
                each["spec"]["redis"]["storage"] = {"persistentVolumeClaim": claim}
        return objects

    def apply(self) -> None:
        kubectl("apply", "-f", "-", text_in=systems.items(self.objects()))

    def provision_volumes(self) -> bool:
        """Gives each claim a directory that every worker can mount, like a network disk. Returns whether all claims are bound."""
        pending = [claim for claim in get("persistentvolumeclaims", "-n", self.namespace)["items"] if claim["status"]["phase"] != "Bound"]
        for claim in pending:
            reference = {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
            directory = VOLUMES / self.namespace / reference["name"]
            directory.mkdir(parents=True, exist_ok=True)
            directory.chmod(0o777)
            spec = {"storageClassName": volumes.CLASS, "capacity": claim["spec"]["resources"]["requests"], "accessModes": ["ReadWriteOnce"],
                    "hostPath": {"path": str(directory)}, "claimRef": reference}
            if only := [worker for pod, worker in self.pinned.items() if reference["name"].endswith(f"-{pod}")]:
                term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": only}]}
                spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
            create("persistentvolumes", {"metadata": {"name": f"pvc-{reference['uid']}"}, "spec": spec})
        return not pending

    def place(self, placement: tuple[str, ...]) -> None:
        """Binds the pods as their controllers create them. Each worker gets one Sentinel."""
        worker_of = dict(zip(self.names, placement, strict=True))
        without_sentinel = list(workers.NAMES)

        def bind_new_pods() -> bool:
            found = pods(self.namespace)
            if not self.provision_volumes():
                return False
            for name, pod in found.items():
                if "nodeName" not in pod["spec"]:
                    worker = worker_of.get(name) or without_sentinel.pop()
                    create(f"namespaces/{self.namespace}/bindings", {"metadata": {"name": name}, "target": {"kind": "Node", "name": worker}})
            return len(found) == self.system.pods

        eventually(f"the pods of {self.namespace} are placed", bind_new_pods, 300, 0.5)

    def sentinels_have_met(self) -> bool:
        for name, pod in pods(self.namespace).items():
            if not any(container["name"] == "sentinel" for container in pod["spec"]["containers"]):
                continue
            try:
                with Client(socket.create_connection((pod["status"]["podIP"], 26379), 5)) as sentinel:
                    if name in self.names:
                        sentinel.command("AUTH", self.password)
                    if b"slaves=2,sentinels=3" not in sentinel.command("INFO", "sentinel"):
                        return False
            except (OSError, ReplyError, KeyError):
                return False
        return True

    def wait_until_installed(self) -> None:
        def is_linked() -> bool:
            if self.kind.name == SPOTAHOME.name:
                # Without a change, the operator reconciles only every 30 s.
                patch = [{"op": "add", "path": "/metadata/annotations", "value": {"poll": str(time.monotonic())}}]
                api.request(KUBECONFIG, "PATCH", f"/apis/databases.spotahome.com/v1/namespaces/{self.namespace}/redisfailovers/{self.instance}", patch)
            return self.sole_master() == self.names[0] and self.sentinels_have_met()

        eventually(f"all nodes and Sentinels of {self.namespace} follow {self.names[0]}", is_linked, 180, 3)
        if self.kind.name == ISMASTER.name:
            kubectl("label", "pod", self.names[0], "-n", self.namespace, "--overwrite", "isMaster=true")
        eventually(f"the pods of {self.namespace} are ready", lambda: all(map(ready, pods(self.namespace).values())), 120, 1)


@contextlib.contextmanager
def install(*kinds: Kind, placement: tuple[str, ...] = workers.NAMES, make: Callable[[Kind], Placed] = Placed) -> Iterator[list[Placed]]:
    """`placement` names the workers of the master and of its two replicas."""
    installed = [make(kind) for kind in kinds]
    try:
        with setting_up(), ThreadPoolExecutor(len(kinds)) as pool:
            if SPOTAHOME in kinds:
                subprocess.run([*workers.CLUSTER, "operator"], check=True)
            for redis in installed:
                create("namespaces", {"metadata": {"name": redis.namespace}})
            # The scheduler finds no worker for the pods, and a Binding ignores the cordon.
            with workers.cordoned(*workers.NAMES):
                list(pool.map(lambda redis: redis.apply(), installed))
                list(pool.map(lambda redis: redis.place(placement), installed))
            list(pool.map(Placed.wait_until_installed, installed))
        yield installed
    finally:
        systems.end(*(redis.system for redis in installed))
