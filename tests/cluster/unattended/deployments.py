"""The releases of the run: two guarded ones, a stock twin of each, and one with Sentinel, which has the same delay before a failover.

With REDISCTL_TEST_CHARTS they are the real charts under Helm, and otherwise fixtures under `kubectl apply`.
"""
import re
import shlex
from dataclasses import replace

from world import placed, real_charts, releases, systems, workers
from world.kubectl import kubectl
from world.releases import Chart, HelmRelease, Release

from .schedule import Conditions

FAILOVER_AFTER_SECONDS = 10
# With the chart's 180 s, Sentinels take three minutes to repoint a stray replica, and six to repeat an election.
SENTINEL_FAILOVER_TIMEOUT_MS = 15_000
SELF_FENCE = "min-replicas-to-write 1\nmin-replicas-max-lag 5\n"
SENTINEL = placed.Kind("sentinel", systems.NODES, "ant", [f"ant-redis-node-{i}" for i in range(3)], "ant-redis",
                       has_sentinels=True, clients_ask_sentinels=True, sentinels_need_password=True)
STOCK = "-stock"  # ends the name of a twin
# Delays stand in for size: these keys take about 8 s to load and 4 s to send, like 300 MB.
# On a busy machine each delay also waits for a core, so they are few and long.
BALLAST_KEYS = 7_000
LARGE_DATA_FLAGS = ["--key-load-delay", "1000", "--rdb-key-save-delay", "500", "--loading-process-events-interval-bytes", "1024"]
SLOW_START_FILE = "slow"  # on a volume, once the release is installed
SENTINEL_VALUES = {"sentinel.downAfterMilliseconds": FAILOVER_AFTER_SECONDS * 1000, "sentinel.failoverTimeout": SENTINEL_FAILOVER_TIMEOUT_MS}
SENTINEL_CHART = Chart("bitnami-redis", replace(SENTINEL, password=real_charts.PASSWORD),
                       real_charts.BITNAMI | real_charts.WITH_SENTINEL | SENTINEL_VALUES)
CHARTS = {chart.kind.name: chart for chart in (releases.SB, releases.BITNAMI, SENTINEL_CHART)}


def substitute(text: str, pattern: str, replacement: str) -> str:
    changed, count = re.subn(pattern, replacement, text)
    assert count == 1, f"the fixture has {count} matches of {pattern}"
    return changed


def sentinel_script(scripts: dict[str, str]) -> str:
    """As in the chart, a starting Sentinel asks the others for the master. The fixture's would send clients to the first pod."""
    find_master = re.search(r"master=.*\ncase .*\n", scripts["start-node.sh"])[0]
    script = substitute(scripts["start-sentinel.sh"], r"until redis-cli -h \S+", f"until {find_master}timeout 2 redis-cli -h $master")
    script = substitute(script, r"(?<=monitor mymaster )\S+", "$master")
    timeouts = f"{FAILOVER_AFTER_SECONDS * 1000}\nsentinel failover-timeout mymaster {SENTINEL_FAILOVER_TIMEOUT_MS}"
    return substitute(script, r"(?<=down-after-milliseconds mymaster )\d+", timeouts)


def kinds_for(conditions: Conditions, guarded: tuple[placed.Kind, ...]) -> list[placed.Kind]:
    """Each guarded release, followed by its twin."""
    kinds = []
    for kind in guarded:
        prefix, _, first = kind.nodes[1].rpartition("-")
        nodes = [kind.nodes[0], *(f"{prefix}-{int(first) + i}" for i in range(conditions.replicas))]
        sized = replace(kind, nodes=nodes, system=replace(kind.system, pods=len(nodes)))
        kinds += [sized, replace(sized, name=kind.name + STOCK)]
    return kinds


def is_guarded(kind: placed.Kind) -> bool:
    return not kind.has_sentinels and not kind.name.endswith(STOCK)


def placement_of(kind: placed.Kind, conditions: Conditions) -> tuple[str, ...]:
    """Every master can be on n1, and a replica on n2. A guard leaves its master only on a pod that is alone."""
    count = len(kind.nodes)
    if kind.has_sentinels or not conditions.shares_worker:
        return workers.NAMES[:count]
    order = ("n2", "n1", "n3") if is_guarded(kind) else workers.NAMES
    return (*order[:count - 1], order[0])


def server_flags(conditions: Conditions) -> list[str]:
    persistence = ["--appendonly", "yes"] if conditions.has_aof else ["--appendonly", "no", "--save", "300", "10"]
    return persistence + (LARGE_DATA_FLAGS if conditions.has_large_data else [])


def init_containers(conditions: Conditions, volume: str) -> list[dict]:
    """As while a disk is attached."""
    container = {"name": "attach", "image": systems.image("redis:7.0")["IMAGE"], "imagePullPolicy": "Never",
                 "command": ["sh", "-c", f"[ ! -e /data/{SLOW_START_FILE} ] || sleep 30"], "volumeMounts": [{"name": volume, "mountPath": "/data"}]}
    return [container] if conditions.starts_slowly else []


class Pinned(Release):
    """Its pods keep their workers, so that a worker's fault means the same for each release."""

    conditions: Conditions

    def place(self, _: tuple[str, ...]) -> None:
        self.pinned = dict(zip(self.names, placement_of(self.kind, self.conditions), strict=True))
        super().place(tuple(self.pinned.values()))


class Fixture(Pinned):
    def __init__(self, kind: placed.Kind, conditions: Conditions):
        super().__init__(kind)
        self.conditions = conditions

    def objects(self) -> list[dict]:
        objects = super().objects()
        for each in objects:
            if each["kind"] == "StatefulSet":
                self.configure(each)
            if "start-sentinel.sh" in (scripts := each.get("data", {})):
                scripts["start-sentinel.sh"] = sentinel_script(scripts)
                scripts["start-node.sh"] = substitute(scripts["start-node.sh"], "(?<=appendonly yes\n)", SELF_FENCE)
            for name in scripts.keys() & {"start-master.sh", "start-replica.sh", "start-node.sh"}:
                scripts[name] = f"{scripts[name].rstrip()} {shlex.join(server_flags(self.conditions))}\n"
        return objects

    def configure(self, statefulset: dict) -> None:
        spec, pod = statefulset["spec"], statefulset["spec"]["template"]["spec"]
        spec["replicas"] = sum(name.rpartition("-")[0] == statefulset["metadata"]["name"] for name in self.names)
        pod.setdefault("initContainers", []).extend(init_containers(self.conditions, "data"))
        if self.instance == placed.SB.instance:
            pod["containers"][0]["args"] = server_flags(self.conditions)
        if self.kind.has_sentinels:
            # Stands in for the chart's probe delays. In a faster rollout, all Sentinels can forget a node.
            spec["minReadySeconds"] = 10

    def sync(self, *flags: str) -> None:
        for each in self.installed:
            each["metadata"].get("annotations", {}).pop("kubectl.kubernetes.io/last-applied-configuration", None)
            if each["kind"] == "Secret":
                each["stringData"]["redis-password"] = self.password
        if self.values.exists():
            super().sync(*flags)
        else:
            kubectl("apply", "-f", "-", *flags, text_in=systems.items(self.installed))

    def deploy(self, marker: str | None = None) -> None:
        """A new marker replaces every pod."""
        for each in self.installed:
            if marker and each["kind"] == "StatefulSet":
                each["spec"]["template"]["metadata"]["annotations"] = {"marker": marker}
        self.sync("--server-side", "--force-conflicts")


class RealChart(Pinned, HelmRelease):
    def __init__(self, kind: placed.Kind, conditions: Conditions):
        chart = CHARTS[kind.name.removesuffix(STOCK)]
        chart.require()
        self.conditions, self.marker, self.is_sb = conditions, None, chart is releases.SB
        if self.is_sb:
            size = {"replication.replicas": conditions.replicas}
            values = {"redis": {"args": server_flags(conditions)}, "initContainers": init_containers(conditions, "data")}
        else:
            size = {} if kind.has_sentinels else {"replica.replicaCount": conditions.replicas}
            part = {"extraFlags": server_flags(conditions), "initContainers": init_containers(conditions, "redis-data")}
            values = {"master": part, "replica": part | ({"configuration": SELF_FENCE} if kind.has_sentinels else {})}
        super().__init__(Chart(chart.directory, replace(kind, password=real_charts.PASSWORD), chart.values | size), values)

    def deploy(self, marker: str | None = None) -> None:
        """A new marker replaces every pod."""
        self.marker = marker or self.marker
        self.chart.values["redis.password" if self.is_sb else "auth.password"] = self.password
        if self.marker:
            self.chart.values.update({f"{part}podAnnotations.marker": self.marker for part in ([""] if self.is_sb else ["master.", "replica."])})
        self.helm(self.major, "upgrade", *(["-f", self.values] if self.values.exists() else []))


def make(kind: placed.Kind, conditions: Conditions) -> Release:
    return (RealChart if real_charts.FOLDER else Fixture)(kind, conditions)


def harden(redis: Pinned) -> None:
    redis.harden(*(["--self-fence"] if redis.conditions.has_fence else []))
