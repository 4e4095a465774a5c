"""Cordons and evicts every pod in turn under a writer: `tests/cluster/run measure_drains`. It takes about 20 minutes.

Each system is drained once with `evacuate`, and once with only a guard. world/spread.py imitates the Kubernetes nodes.
"""
import json
import re
import shlex
import signal

import test_operator
from world import systems
from world.charts import Switching
from world.kubectl import eventually, kubectl, pods, ready
from world.program import redisctl
from world.spread import Spread, node_of
from world.switching import POD_NAME, Switched
from writer import Writer

REPAIR = re.compile(r"redisctl ((?:heal|sentinel reset).*)")


class Drains:
    system: systems.System
    instance: str
    password: str | None = systems.PASSWORD
    service = ""  # by which clients find the master; without one, the writer tries each pod
    restarts_as_master = False  # then `evacuate` requires a guard, which it runs with --no-evacuate

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(systems.end, self.system)
        self.redis = Switched(systems.need(self.system), self.instance, self.password)
        self.redis.names = [name for name in self.redis.names if not name.startswith(("redis-sentinel-", "rfs-"))]
        self.api = self.enterContext(Spread())
        self.config = self.api.kubeconfig(self.redis.namespace)
        self.repairs = []
        self.wait_until_replicated()

    def address(self, service: str) -> str:
        return f"{self.redis.service(service)['spec']['clusterIP']}:6379"

    def address_of_pod(self, pod: str) -> str:
        spec = {"selector": {POD_NAME: pod}, "ports": [{"port": 6379}], "publishNotReadyAddresses": True}
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"to-{pod}"}, "spec": spec}
        kubectl("apply", "-n", self.redis.namespace, "-f", "-", text_in=json.dumps(service))
        return self.address(f"to-{pod}")

    def wait_until_replicated(self) -> str:
        def master() -> str | None:
            self.redis.addresses.clear()
            roles = self.redis.roles()
            masters = [name for name, role in roles.items() if role == "master"]
            are_linked = all(role and not role.endswith("?") for role in roles.values())
            return masters[0] if are_linked and len(masters) == 1 else None

        return eventually("one master, and every link is up", master, 120, 1)

    def evacuate(self, node: str) -> bool:
        answer = redisctl("evacuate", node, "--yes", kubeconfig=self.config, timeout=150, XDG_STATE_HOME=self.state)
        if answer.code != 0:
            print(answer.err, flush=True)
        if answer.code != 0 and (repair := REPAIR.search(answer.err)):
            self.repairs.append(repair[1])
            repaired = redisctl(*shlex.split(repair[1]), "--yes", kubeconfig=self.config, timeout=150, XDG_STATE_HOME=self.state)
            print(repaired, flush=True)
        return answer.code == 0

    def evict(self, pod: str) -> bool:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        path = f"/api/v1/namespaces/{self.redis.namespace}/pods/{pod}/eviction"
        return "Success" in kubectl("create", "--raw", path, "-f", "-", text_in=json.dumps(eviction), check=False)

    def drain(self, pod: dict, runs_evacuate: bool) -> None:
        name, node = pod["metadata"]["name"], node_of(pod)
        self.api.cordoned.add(node)
        if runs_evacuate:
            eventually(f"draining {name} is safe", lambda: self.evacuate(node), 90, 3)
        eventually(f"{name} is evicted", lambda: self.evict(name), 90, 1)

        def is_replaced() -> bool:
            now = pods(self.redis.namespace).values()
            running = [one for one in now if one["status"]["phase"] == "Running" and node_of(one) != node]
            return len(running) == self.system.pods and all(ready(one) for one in running if one["metadata"]["name"] in self.redis.names)

        eventually(f"{name} is replaced", is_replaced, 150, 1)
        self.wait_until_replicated()

    def drain_all(self, runs_evacuate: bool) -> None:
        guard = None
        if not runs_evacuate or self.restarts_as_master:
            flags = ["--no-evacuate"] if runs_evacuate else []
            guard = self.enterContext(self.redis.begin("guard", *flags, kubeconfig=self.config, XDG_STATE_HOME=self.state))
            guard.until_event("watch", "started")
        addresses = [self.address(self.service)] if self.service else [self.address_of_pod(name) for name in self.redis.names]
        with Writer(addresses, password=self.password, rate=50) as writer:
            try:
                for _, pod in sorted(pods(self.redis.namespace).items()):
                    self.drain(pod, runs_evacuate)
            finally:
                if guard:
                    guard.send(signal.SIGTERM)
                    log = guard.finish()
                    print(*(line for line in log.out.splitlines() if '"failed"' in line), sep="\n")
            result = writer.stop(f"{self.redis.ip(self.wait_until_replicated())}:6379")
        print(f"{self.id()}: {result.lost} of {result.acked} writes lost; longest gap {result.longest_gap_ms:.0f} ms; repairs: {self.repairs}", flush=True)
        self.assertEqual(result.lost, 0, result)

    def test_with_evacuate(self) -> None:
        self.drain_all(runs_evacuate=True)

    def test_with_only_the_guard(self) -> None:
        self.drain_all(runs_evacuate=False)


class SbHelmCharts(Drains, Switching):
    system, instance, service, restarts_as_master = systems.SWITCHED, "my-redis", "my-redis-master", True


class BitnamiReplication(Drains, Switching):
    system, instance, service, restarts_as_master = systems.BITNAMI, "shop", "shop-redis-master", True


class BitnamiSentinel(Drains, Switching):
    system, instance, service = systems.ISMASTER, "bee", "bee-redis-master"

    def setUp(self) -> None:
        super().setUp()
        self.redis.change("label sync", XDG_STATE_HOME=self.state)  # the fixture has no sidecar that sets the label


class HandWrittenSentinel(Drains, Switching):
    system, instance, password = systems.WATCHED, "redis", None


class Spotahome(Drains, Switching):
    system, instance = systems.LED, "ash"

    @classmethod
    def setUpClass(cls) -> None:
        test_operator.start_operator()
