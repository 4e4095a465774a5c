"""What drains, crash loops and printed manifests need a real Kubernetes for. test_worker_drain.py drains a worker."""
import json
import os
import signal
import socket
from pathlib import Path

from resp import Client
from world import systems
from world.charts import Chart
from world.kubectl import eventually, get, kubectl
from world.program import redisctl


class Drain(Chart):
    def may_evict(self, pod):
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}, "deleteOptions": {"dryRun": ["All"]}}
        path = f"/api/v1/namespaces/{self.redis.namespace}/pods/{pod}/eviction"
        return "Success" in kubectl("create", "--raw", path, "-f", "-", text_in=json.dumps(eviction), check=False)

    def apply(self, *words):
        answer = redisctl(*words, "-n", self.redis.namespace, "--manifests")
        self.assertEqual(answer.code, 0, answer)
        self.assertNotIn(systems.PASSWORD, answer.out)
        self.addCleanup(kubectl, "delete", "-f", "-", text_in=answer.out)
        kubectl("apply", "-f", "-", text_in=answer.out)

    def run_id_behind(self, service):
        address = get("service", service, "-n", self.redis.namespace)["spec"]["clusterIP"]
        try:
            with Client(socket.create_connection((address, 6379), 2)) as client:
                client.command("AUTH", systems.PASSWORD)
                return client.command("INFO", "server").decode().partition("run_id:")[2].split()[0]
        except OSError:
            return None

    def until_routed(self, service, pod):
        eventually(f"{service} routes to {pod}", lambda: self.run_id_behind(service) == self.redis.field(pod, "server", "run_id"))

    def test_only_the_masters_eviction_is_held_back(self):
        guard = self.begin("guard")
        guard.until_event("watch", "started")
        self.assertEqual((self.may_evict("my-redis-0"), self.may_evict("my-redis-1")), (False, True))
        change = self.change("switchover", "--promote", "my-redis-1")
        eventually("the budget follows", lambda: self.may_evict("my-redis-0") and not self.may_evict("my-redis-1"))
        guard.send(signal.SIGTERM)
        guard.finish()
        self.assertTrue(self.may_evict("my-redis-1"))
        history = redisctl("history", "-n", self.redis.namespace, "--json").document["items"]
        self.assertIn(change.operation, [item["operation"] for item in history])

    def test_a_damaged_rdb_is_set_aside(self):
        self.redis.ask("my-redis-0", "SET", "one", "1")
        process = self.redis.process("my-redis-2")
        Path(f"/proc/{process}/root/data/dump.rdb").write_bytes(b"damaged" * 10)
        os.kill(int(process), signal.SIGKILL)
        eventually("status hints at rebuild", lambda: "redisctl rebuild my-redis-2" in redisctl("status", "-n", self.redis.namespace).out)
        self.check_result(self.change("rebuild", "my-redis-2"), 0, "done", True)
        self.assertEqual(self.redis.ask("my-redis-2", "GET", "one"), b"1")
        kept, = Path(f"/proc/{self.redis.process('my-redis-2')}/root/data").glob("redisctl-damaged-*/dump.rdb")
        self.assertEqual(kept.read_bytes(), b"damaged" * 10)

    def test_haproxy_manifests(self):
        self.apply("haproxy", "generate", "--image", systems.image("redis:7.0")["IMAGE"])
        self.until_routed("my-redis-haproxy", "my-redis-0")

    def test_a_service_per_pod(self):
        self.apply("uri", "--outside", "--service-type", "NodePort")
        for pod in self.redis.names:
            self.until_routed(f"{pod}-external", pod)
