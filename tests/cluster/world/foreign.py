"""Installs of charts and operators that redisctl has no marks for: the real ones from REDISCTL_TEST_CHARTS, and own manifests that behave like them.

Each function is a context manager that installs into a namespace, and keeps running whatever has to run beside the pods.
"""
import contextlib
import json
import os
import socket
import subprocess
import threading
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

from . import systems, volumes
from .kubectl import KUBECONFIG, get, kubectl, pods
from .switching import POD_NAME, Client, ReplyError, request
from .systems import PASSWORD, System

CHARTS = os.environ.get("REDISCTL_TEST_CHARTS")
PASS_SECONDS = 3  # of the played loops; the real ones take 30 to 60


@contextlib.contextmanager
def connect(ip: str, port: int, password: str) -> Iterator[Client]:
    with Client(socket.create_connection((ip, port), 2)) as client:
        if password:
            client.command("AUTH", password)
        yield client


def ask(ip: str, port: int, *words, password: str = PASSWORD) -> object:
    return request(lambda: connect(ip, port, password), *words)


def running(namespace: str, prefix: str) -> dict:
    """The IPs of a StatefulSet's pods, by name."""
    return {name: pod["status"]["podIP"] for name, pod in sorted(pods(namespace).items())
            if name.rpartition("-")[0] == prefix and pod["status"].get("podIP") and not pod["metadata"].get("deletionTimestamp")}


@contextlib.contextmanager
def repeated(one_pass: Callable[[], None]) -> Iterator[None]:
    """As a controller: a pass that fails is followed by the next."""
    stopped = threading.Event()

    def loop() -> None:
        while not stopped.wait(PASS_SECONDS):
            with contextlib.suppress(OSError, ReplyError, AssertionError, LookupError):
                one_pass()

    thread = threading.Thread(target=loop)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()


def apply_manifest(system: System, manifest: str) -> None:
    kubectl("apply", "-f", "-", text_in=systems.rendered(system, manifest, {"PASSWORD": PASSWORD, **systems.image("redis:7.0")}))


@contextlib.contextmanager
def announced(system: System) -> Iterator[None]:
    apply_manifest(system, "announced.yaml")
    yield


@contextlib.contextmanager
def pinned_sentinel(system: System) -> Iterator[None]:
    def discover() -> None:
        sentinel = list(running(system.namespace, "shop").values())[0]
        master = ask(sentinel, 26379, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")[0].decode().partition(".")[0]
        if get("service", "shop-master", "-n", system.namespace)["spec"]["selector"][POD_NAME] != master:
            kubectl("patch", "service", "shop-master", "-n", system.namespace, "-p", json.dumps({"spec": {"selector": {POD_NAME: master}}}))

    apply_manifest(system, "pinned-sentinel.yaml")
    with repeated(discover):
        yield


@contextlib.contextmanager
def operated(system: System) -> Iterator[None]:
    namespace = system.namespace

    def adopt() -> None:
        uid = get("replications.tests.redisctl.io", "shop", "-n", namespace)["metadata"]["uid"]
        owner = {"apiVersion": "tests.redisctl.io/v1", "kind": "Replication", "name": "shop", "uid": uid, "controller": True}
        for each in get("statefulsets,services", "-n", namespace)["items"]:
            kubectl("patch", each["kind"], each["metadata"]["name"], "-n", namespace, "-p", json.dumps({"metadata": {"ownerReferences": [owner]}}))

    def reconcile() -> None:
        if not all(each["metadata"].get("ownerReferences") for each in get("statefulsets,services", "-n", namespace)["items"]):
            adopt()
        servers = running(namespace, "shop")
        roles = {name: ask(ip, 6379, "ROLE") for name, ip in servers.items()}
        masters = [name for name, role in roles.items() if role[0] == b"master"]
        # The master is the one with replicas; at the first start, when all are masters, it is pod 0.
        master = ([name for name in masters if roles[name][2]] or (masters if len(masters) == 3 else []))[0]
        for name, pod in pods(namespace).items():
            if name in masters and name != master:
                ask(servers[name], 6379, "REPLICAOF", servers[master], 6379)
            role = "master" if name == master else "slave"
            if name in servers and pod["metadata"]["labels"].get("redis-role") != role:
                kubectl("label", "pod", name, "-n", namespace, "--overwrite", f"redis-role={role}")
        for ip in running(namespace, "watch").values():
            if not ask(ip, 26379, "SENTINEL", "MASTERS", password=""):
                ask(ip, 26379, "SENTINEL", "MONITOR", "myMaster", servers[master], 6379, 2, password="")
                ask(ip, 26379, "SENTINEL", "SET", "myMaster", "auth-pass", PASSWORD, "down-after-milliseconds", 10000, "failover-timeout", 10000, password="")

    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    kubectl("apply", "-f", "-", text_in=json.dumps({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "replications.tests.redisctl.io"},
        "spec": {"group": "tests.redisctl.io", "scope": "Namespaced", "names": {"kind": "Replication", "plural": "replications"}, "versions": [version]}}))
    kubectl("wait", "crd/replications.tests.redisctl.io", "--for", "condition=Established")
    apply_manifest(system, "operated.yaml")
    with repeated(reconcile):
        yield


def chart_folder(name: str) -> Path:
    if not CHARTS or not (Path(CHARTS) / name).is_dir():
        raise unittest.SkipTest(f"REDISCTL_TEST_CHARTS has no folder {name}")
    return Path(CHARTS) / name


def local_image(name: str, registry: bool = True) -> dict:
    where = {"registry": "docker.io", "repository": f"local/{name}"} if registry else {"repository": f"docker.io/local/{name}"}
    return where | {"tag": "charts", "pullPolicy": "Never", "imagePullPolicy": "Never"}


@contextlib.contextmanager
def helm_release(system: System, chart: str, values: dict) -> Iterator[None]:
    command = ["helm", "--kubeconfig", KUBECONFIG, "install", "shop", str(chart_folder(chart)), "-n", system.namespace, "--skip-schema-validation", "-f", "-"]
    done = subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    yield


def redis_ha(system: System, haproxy: bool) -> contextlib.AbstractContextManager:
    # By default the probes keep each pod unready for a minute.
    probes = {"readinessProbe": {"initialDelaySeconds": 2, "periodSeconds": 5, "successThreshold": 1}, "startupProbe": {"initialDelaySeconds": 2}}
    return helm_release(system, "redis-ha", {
        "image": local_image("redis", False), "auth": True, "redisPassword": PASSWORD, "hardAntiAffinity": False, "redis": probes, "sentinel": probes,
        "splitBrainDetection": {"readinessProbe": probes["readinessProbe"]},
        "persistentVolume": {"storageClass": volumes.CLASS, "size": "100Mi"},
        "haproxy": {"enabled": haproxy, "replicas": 1, "image": local_image("haproxy", False)}})


def cloudpirates(system: System, server: str, sentinel: bool) -> contextlib.AbstractContextManager:
    image = local_image(server)
    to_master = ({"masterService": {"enabled": True, "image": local_image("kubectl", False)}} if server == "redis" else
                 {"masterProxy": {"enabled": True, "image": local_image("haproxy")}})
    return helm_release(system, f"cloudpirates-{server}", {
        "image": image, "architecture": "replication", "auth": {"password": PASSWORD}, "persistence": {"storageClass": volumes.CLASS, "size": "100Mi"},
        "sentinel": {"enabled": True, "image": image, **to_master} if sentinel else {}})


@contextlib.contextmanager
def opstree(system: System, sentinel: bool) -> Iterator[None]:
    folder = chart_folder("opstree")
    kubectl("apply", "--server-side", "-f", str(folder / "crd"))
    kubectl("wait", "-f", str(folder / "crd"), "--for", "condition=Established")
    secret = {"name": "shop", "key": "password"}

    def resource(kind: str, name: str, image: str, config: dict, **spec) -> dict:
        return {"apiVersion": "redis.redis.opstreelabs.in/v1beta2", "kind": kind, "metadata": {"name": name},
                "spec": {"clusterSize": 3, "kubernetesConfig": {"image": f"docker.io/local/{image}:opstree", "imagePullPolicy": "Never", **config}, **spec}}

    objects = [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop"}, "stringData": {"password": PASSWORD}},
               resource("RedisReplication", "shop", "redis", {"redisSecret": secret}, storage={"volumeClaimTemplate": {"spec": volumes.claim("", "")["spec"]}})]
    if sentinel:
        objects.append(resource("RedisSentinel", "watch", "redis-sentinel", {},
                                redisSentinelConfig={"redisReplicationName": "shop", "redisReplicationPassword": {"secretKeyRef": secret}}))
    kubectl("apply", "-n", system.namespace, "-f", "-", text_in=systems.items(objects))
    command = [folder / "operator", "manager", "--enable-webhooks=false", "--metrics-bind-address=0", "--health-probe-bind-address=0"]
    with subprocess.Popen(command, env=os.environ | {"WATCH_NAMESPACE": system.namespace}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as operator:
        try:
            yield
        finally:
            operator.kill()
