"""The three releases of the run. All have one pod per worker, the self-fence, and the same delay before a failover.

With REDISCTL_TEST_CHARTS they are the real charts under Helm, and otherwise fixtures under `kubectl apply`.
"""
import json
import re
from dataclasses import replace

from world import placed, real_charts, releases, systems
from world.guards import one_per_worker
from world.kubectl import kubectl
from world.releases import Chart, HelmRelease, Release

FAILOVER_AFTER_SECONDS = 10
# With the chart's 180 s, Sentinels take three minutes to repoint a stray replica, and six to repeat an election.
SENTINEL_FAILOVER_TIMEOUT_MS = 15_000
SELF_FENCE = "min-replicas-to-write 1\nmin-replicas-max-lag 5\n"
SENTINEL = placed.Kind("sentinel", systems.NODES, "ant", [f"ant-redis-node-{i}" for i in range(3)], "ant-redis",
                       has_sentinels=True, clients_ask_sentinels=True, sentinels_need_password=True)
KINDS = (placed.SB, placed.BITNAMI, SENTINEL)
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


class Fixture(Release):
    def objects(self) -> list[dict]:
        objects = super().objects()
        for each in objects:
            if each["kind"] == "StatefulSet":
                each["spec"]["template"]["spec"]["affinity"] = one_per_worker({"app.kubernetes.io/instance": self.instance})
            if each["kind"] == "StatefulSet" and self.kind.has_sentinels:
                # Stands in for the chart's probe delays. In a faster rollout, all Sentinels can forget a node.
                each["spec"]["minReadySeconds"] = 10
            if "start-sentinel.sh" in (scripts := each.get("data", {})):
                scripts["start-sentinel.sh"] = sentinel_script(scripts)
                scripts["start-node.sh"] = substitute(scripts["start-node.sh"], "(?<=appendonly yes\n)", SELF_FENCE)
        return objects

    def sync(self, *flags: str) -> None:
        for each in self.installed:
            each["metadata"].get("annotations", {}).pop("kubectl.kubernetes.io/last-applied-configuration", None)
            if each["kind"] == "Secret":
                each["stringData"]["redis-password"] = self.password
        if self.kind.has_sentinels:
            kubectl("apply", "-f", "-", *flags, text_in=systems.items(self.installed))
        else:
            super().sync(*flags)

    def deploy(self, marker: str | None = None) -> None:
        """A new marker replaces every pod."""
        for each in self.installed:
            if marker and each["kind"] == "StatefulSet":
                each["spec"]["template"]["metadata"]["annotations"] = {"marker": marker}
        self.sync("--server-side", "--force-conflicts")


class RealChart(HelmRelease):
    def __init__(self, chart: Chart):
        chart.require()
        spread = {"affinity": one_per_worker({"app.kubernetes.io/instance": chart.kind.instance})}
        super().__init__(chart, spread | {"master": spread, "replica": spread})
        self.marker = None
        if chart.kind.has_sentinels:
            self.own_values.write_text(json.dumps({"replica": spread | {"configuration": SELF_FENCE}}))
            self.values.write_text("{}")

    def deploy(self, marker: str | None = None) -> None:
        """A new marker replaces every pod."""
        self.marker = marker or self.marker
        is_sb = self.chart is releases.SB
        values = {"redis.password" if is_sb else "auth.password": self.password}
        if self.marker:
            values |= {f"{part}podAnnotations.marker": self.marker for part in ([""] if is_sb else ["master.", "replica."])}
        self.helm(self.major, "upgrade", "-f", self.values, *real_charts.flags_for(values))


def make(kind: placed.Kind) -> Release:
    return RealChart(CHARTS[kind.name]) if real_charts.FOLDER else Fixture(kind)
