"""The Redis systems that the tests look at. Each module of tests has its own of them, in namespaces of its own, from its first need of it until it ends:
so modules can run at the same time."""
import atexit
import json
import os
import secrets
import shutil
import tempfile
import unittest
from dataclasses import dataclass, field, replace
from pathlib import Path

from failures import setting_up
from fixtures import render
from testbed import keys
from testbed.places import ROOT

from . import volumes
from .kubectl import OWN, delete_namespaces, eventually, kubectl, pods, ready

# The suite names the module. On a cluster that others use too the names must not meet theirs either.
SUFFIX = os.environ.get("REDISCTL_TEST_SUFFIX", "") + ("" if OWN else "-" + secrets.token_hex(3))
STRANGERS_IMAGE = os.environ.get("REDISCTL_TEST_IMAGE", "docker.io/library/redis:7")


def image(name: str) -> dict:
    return {"IMAGE": f"docker.io/local/{name}", "PULL": "Never"} if OWN else {"IMAGE": STRANGERS_IMAGE, "PULL": "IfNotPresent"}


@dataclass
class System:
    """A namespace with what stands in it."""
    name: str
    pods: int  # that are ready when the system is
    parts: list = field(default_factory=list)  # (manifest, its words)
    own_only: bool = False
    persistent: bool = False  # each pod has a PVC in place of the fixture's emptyDir

    @property
    def namespace(self) -> str:
        return f"redisctl-{self.name}{SUFFIX}"

    @property
    def has_probe_scripts(self) -> bool:
        """Whether a failover patches its ConfigMaps."""
        return any(manifest in ("bitnami-replication.yaml", "bitnami-tls.yaml") for manifest, _ in self.parts)


def sb(release: str, fullname: str, replicas: int, password: str) -> tuple:
    return "sb-replica.yaml", {"RELEASE": release, "FULLNAME": fullname, "REPLICAS": replicas, "PASSWORD": password, **image("redis:7.0")}


def plain(name: str, image_name: str, replicas: int) -> tuple:
    kind = "valkey" if image_name.startswith("valkey") else "redis"
    return "plain-replication.yaml", {"NAME": name, "REPLICAS": replicas, "SERVER": f"{kind}-server", "CLIENT": f"{kind}-cli", **image(image_name)}


def alone(release: str, manifest: str, replicas: int = 1) -> tuple:
    """A chart without replication."""
    return manifest, {"RELEASE": release, "FULLNAME": f"{release}-redis", "REPLICAS": replicas, "PASSWORD": PASSWORD, **image("redis:7.0")}


def bitnami_sentinel(release: str) -> dict:
    return {"RELEASE": release, "FULLNAME": f"{release}-redis", "PASSWORD": PASSWORD, **image("redis:7.0")}


def with_pvcs(system: System) -> System:
    return replace(system, name=f"{system.name}-pvc", persistent=True)


PASSWORD = "pa55-of-my-redis"
CACHE_PASSWORD, QUEUE_PASSWORD = "pa55-of-cache", "pa55-of-queue"
TLS_PASSWORD = "pa55-behind-tls"
OTHER_PASSWORD = "pa55-of-another"

SB = System("sb", 3, [sb("my-redis", "my-redis", 3, PASSWORD), ("accounts.yaml", {})])
TROUBLE = System("trouble", 3, [sb("troubled-redis", "troubled-redis", 3, PASSWORD)])
TWO = System("two", 5, [
    sb("cache", "cache-redis", 2, CACHE_PASSWORD),
    sb("queue-redis", "queue-redis", 2, QUEUE_PASSWORD),
    ("bystanders.yaml", {"RELEASE": "cache", "FULLNAME": "cache-redis", **image("redis:7.0"), "EXPORTER_IMAGE": image("pause:1")["IMAGE"]}),
])
VERSIONS = System("versions", 7, own_only=True, parts=[
    plain("redis-6-0", "redis:6.0", 2), plain("redis-8-0", "redis:8.0", 2), plain("valkey-8-1", "valkey:8.1", 2), plain("single", "redis:7.0", 1)])
TLS = System("tls", 2, [("bitnami-tls.yaml", {"RELEASE": "secure", "FULLNAME": "secure-redis", "PASSWORD": TLS_PASSWORD, **image("redis:7.0")})])
SENTINEL = System("sentinel", 6, [("sentinel.yaml", image("redis:7.0"))])
# Their masters are moved, their pods restarted: what they look like is their tests' own business.
SWITCHED = System("switched", 3, own_only=True, parts=[sb("my-redis", "my-redis", 3, PASSWORD), ("switchers.yaml", {})])
BITNAMI = System("bitnami", 3, own_only=True, parts=[("bitnami-replication.yaml", {"RELEASE": "shop", "FULLNAME": "shop-redis", "PASSWORD": PASSWORD, **image("redis:7.0")})])
ISMASTER = System("ismaster", 3, own_only=True, parts=[("bitnami-sentinel.yaml", bitnami_sentinel("bee")), ("bitnami-ismaster.yaml", bitnami_sentinel("bee"))])
NODES = System("nodes", 3, own_only=True, parts=[("bitnami-sentinel.yaml", bitnami_sentinel("ant"))])
ALONE = System("alone", 4, [alone("shop", "bitnami-standalone.yaml"), alone("cache", "sb-standalone.yaml"), alone("scaled", "sb-standalone.yaml", 2)])
LABELLED = System("labelled", 3, own_only=True, parts=[("labelled.yaml", {"NAME": "db", **image("redis:7.0")})])
WATCHED = System("watched", 6, own_only=True, parts=[("sentinel.yaml", image("redis:7.0"))])
PARTS = System("parts", 2, own_only=True, parts=[("cluster-mode.yaml", {"NAME": "parts", **image("redis:7.0")})])
SHELL = System("shell", 2, [("shell.yaml", image("redis:7.0"))])
VALKEY = System("valkey", 3, own_only=True, parts=[("valkey-replica.yaml", {"RELEASE": "orders", "FULLNAME": "orders-valkey", "PASSWORD": PASSWORD, **image("valkey:8.1")})])
# One system moves to the other: from Bitnami to the Valkey project's chart; two of one namespace; and out of an old Redis.
LEFT = System("left", 3, own_only=True, parts=[("bitnami-sentinel.yaml", bitnami_sentinel("elm"))])
ENTERED = System("entered", 3, own_only=True, parts=[("valkey-replica.yaml", {"RELEASE": "oak", "FULLNAME": "oak-valkey", "PASSWORD": OTHER_PASSWORD, **image("valkey:8.1")})])
LED = System("led", 6, own_only=True, parts=[("spotahome.yaml", {"NAME": "ash", "PASSWORD": PASSWORD, **image("redis:7.0")})])
UNLED = System("unled", 2, own_only=True, parts=[sb("fir", "fir-redis", 2, OTHER_PASSWORD)])
GROWN = System("grown", 4, own_only=True, parts=[alone("cart", "bitnami-standalone.yaml"), ("bitnami-sentinel.yaml", bitnami_sentinel("big"))])
NEIGHBOURS = System("neighbours", 2, own_only=True, parts=[plain("old", "redis:8.0", 1), plain("new", "valkey:8.1", 1)])
SECLUDED = System("secluded", 2, own_only=True, parts=[sb("yew", "yew-redis", 2, PASSWORD), ("secluded.yaml", {})])
ENCLOSED = System("enclosed", 3, own_only=True, parts=[
    ("valkey-replica.yaml", {"RELEASE": "fig", "FULLNAME": "fig-valkey", "PASSWORD": PASSWORD, **image("valkey:8.1")}), ("secluded.yaml", {})])
EMPTY = System("empty", 0)

FOLDER = Path(tempfile.mkdtemp(prefix="redisctl-tests."))  # what is made at test time: certificates, kubeconfigs
atexit.register(shutil.rmtree, FOLDER, ignore_errors=True)

_begun = []

# Shell scripts for a chart's Redis container, which exit early if the condition does not hold.
LINKED = """
export REDISCLI_AUTH=${REDIS_PASSWORD:-$(cat "$REDIS_PASSWORD_FILE")}
tls=${REDIS_TLS_CA_FILE:+--tls --cacert $REDIS_TLS_CA_FILE --cert $REDIS_TLS_CERT_FILE --key $REDIS_TLS_KEY_FILE}
redis-cli $tls info replication | grep -q -e role:master -e master_link_status:up || exit
"""
SENTINELS_MET = """
redis-cli $tls -p 26379 info sentinel | grep -q slaves=2,sentinels=3 || exit
"""


def need(system: System) -> System:
    """Starts the system where that is its first need, and waits until it is as its tests expect it."""
    if system.own_only and not OWN:
        raise unittest.SkipTest("needs images of several Redis versions, or the pods' own network: only the tests' own cluster has them")
    with setting_up():
        is_new = system not in _begun
        if is_new:
            begin(system)
        eventually(f"{system.pods} pods ready in {system.namespace}", lambda: sum(map(ready, pods(system.namespace).values())) == system.pods, 180)
        if is_new:
            wait_until_linked(system)
    return system


def wait_until_linked(system: System) -> None:
    """Waits until replicas have synced and Sentinels know each other. The charts' probes call a pod ready before that."""
    for name, pod in pods(system.namespace).items():
        is_from_chart = pod["metadata"].get("labels", {}).get("helm.sh/chart", "").startswith("redis-")
        containers = [container["name"] for container in pod["spec"]["containers"]]
        if not is_from_chart or "redis" not in containers:
            continue
        script = LINKED + (SENTINELS_MET if "sentinel" in containers else "") + "echo linked"
        command = ["exec", "-n", system.namespace, name, "-c", "redis", "--", "sh", "-c", script]
        eventually(f"{name} is linked", lambda command=command: "linked" in kubectl(*command, check=False), 90, 1)


def make_namespace(system: System) -> None:
    """It ends with the module: pods that stay would take the processor from all modules behind it."""
    if not _begun:
        atexit.register(take_down)
    _begun.append(system)
    eventually(f"no older {system.namespace} is left", lambda: f"namespace/{system.namespace}" not in kubectl("get", "namespaces", "-o", "name").split(), 120)
    kubectl("apply", "-f", "-", text_in=items([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": system.namespace}}]))


def begin(system: System) -> None:
    make_namespace(system)
    if system in (SB, SWITCHED, SHELL):
        kubectl("apply", "-n", system.namespace, "-f", str(ROOT / "docs" / "rbac.yaml"))
    documents = [certificates_secret()] if system is TLS else []
    manifests = [rendered(system, *part) for part in system.parts]
    if system.persistent:
        volumes.serve()
        manifests = [volumes.on_volumes(manifest, user=None) for manifest in manifests]
    documents += manifests
    if documents:
        kubectl("apply", "-f", "-", text_in="\n---\n".join(documents))


def take_down() -> None:
    if os.environ.get("REDISCTL_TEST_KEEP") != "1":
        end(*_begun)


def end(*systems: System) -> None:
    """Who needs one again gets a new one: a test that moves a system, and breaks off, could not begin with the old one."""
    delete_namespaces(*[system.namespace for system in systems])
    _begun[:] = [system for system in _begun if system not in systems]


def items(objects: list) -> str:
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})


def rendered(system: System, manifest: str, words: dict) -> str:
    return render(manifest, dict(words, NAMESPACE=system.namespace))


def certificates_secret() -> str:
    """The authority, the server's certificate (in a Secret, as the chart has it), a client's, and one nobody knows."""
    keys.authority(FOLDER, "redis-ca")
    domain = f"{TLS.namespace}.svc.cluster.local"
    services = [f"secure-redis-{role}.{domain}" for role in ("master", "headless")]
    names = [f"*.secure-redis.{domain}", *services, *(f"*.{service}" for service in services), "127.0.0.1", "localhost", "secure-redis"]
    keys.certificate(FOLDER, "tls", "/CN=secure-redis", "extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=" + ",".join(f"DNS:{n}" for n in names))
    keys.certificate(FOLDER, "client", "/CN=on-call", "extendedKeyUsage=clientAuth")
    stranger = FOLDER / "stranger"
    stranger.mkdir()
    keys.authority(stranger, "redis-ca")  # of the same name, and not the same
    keys.certificate(stranger, "client", "/CN=on-call", "extendedKeyUsage=clientAuth")
    data = {name: (FOLDER / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")}
    return json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "secure-redis-crt", "namespace": TLS.namespace}, "stringData": data})
