"""What `redisctl drill` says of each fault, beside a client of our own that lived through the same: `tests/cluster/run measure_drills`, in the real cluster.

FAULTS="kill isolate" tries only those. It judges nothing: machines differ. docs/measurements.md has what it printed.
"""
import os
import subprocess
from collections.abc import Callable

import test_drill
import test_operator
from onenode.places import SOURCE
from world import systems, watched
from world.charts import leading_to
from world.kubectl import eventually, pods
from world.switching import Switched

from aware import Aware

FAULTS = os.environ.get("FAULTS", "kill stop hang isolate switch").split()
MAY_LOSE = ["--override", "backup", "--override", "persistence"]


class AtOneAddress(Aware):
    """Of a Service: nobody has to be asked where the master is."""

    def named(self) -> tuple:
        host, port = next(self.sentinels).rsplit(":", 1)
        return host, int(port)


class Drills(test_drill.Drilling):
    @classmethod
    def setUpClass(cls) -> None:
        test_drill.setUpModule()
        subprocess.run([SOURCE / "cluster", "policies"], check=True)

    def measure(self, title: str, client: str, beside: Callable[[], Aware]) -> None:
        """`beside`: makes the client of our own."""
        for fault in FAULTS:
            eventually("one master that all others follow", self.the_master, 120)
            self.drill("allow")
            with beside() as other:
                report, clients, _ = self.report(fault, *(MAY_LOSE if fault in ("kill", "stop") else []), codes=(0, 1, 9))
            master = eventually("one master that all others follow", self.the_master, 120)
            with self.redis.client(master) as asked:
                lost = other.lost(asked)
            ours = clients[client]
            print(f"{title}, {fault}: away {ours['writesAwayMs']} ms, the other client {other.longest_ms():.0f} ms; "
                  f"lost {ours['lost']} of {ours['acknowledged']}, the other {lost} of {len(other.acked)}; "
                  f"late {report['lateMs']} ms, {1000 * other.late:.0f} ms", flush=True)

    def asking(self, nodes: list, sentinels: str, **how: str) -> Callable[[], Aware]:
        self.redis.names = nodes
        addresses = [f"{pod['status']['podIP']}:26379" for pod_name, pod in pods(self.redis.namespace).items() if pod_name.startswith(sentinels)]
        return lambda: Aware(addresses, "mymaster", self.redis.password, every=0.01, **how)

    def test_1_bitnami_with_sentinels(self) -> None:
        self.redis = Switched(test_drill.SENTINEL, "ant", systems.PASSWORD)
        self.measure("Bitnami's manifests", "sentinel", self.asking(self.redis.names, "ant-redis-node-", sentinel_password=systems.PASSWORD))

    def test_2_hand_written_manifests_with_sentinels(self) -> None:
        self.redis = Switched(systems.need(systems.WATCHED), "redis")
        self.measure("hand-written manifests", "sentinel", self.asking(watched.MEMBERS, "redis-sentinel-"))

    def test_3_the_operator(self) -> None:
        test_operator.setUpModule()
        self.redis = Switched(test_operator.OPERATED, test_operator.NAME, test_operator.PASSWORD)
        self.measure("the Spotahome operator", "sentinel", self.asking(test_operator.MEMBERS, f"rfs-{test_operator.NAME}-"))

    def test_4_sb_helm_charts(self) -> None:
        self.redis = Switched(test_drill.SB, "my-redis", systems.PASSWORD, home=leading_to("my-redis-0"))
        address = f"{self.redis.service('my-redis-master')['spec']['clusterIP']}:6379"
        self.measure("sb-helm-charts", "my-redis-master", lambda: AtOneAddress([address], "", systems.PASSWORD, every=0.01))
