"""A rollout that loses its master stops, and repairs what needs no further consent."""
import json
import threading

from cluster import NAME
from servers import eventually
from switching import FIRST, SECOND, THIRD, Switching
from workloads import Workloads


class SlowPods(Workloads):
    """A deleted pod returns only when the test allows it."""

    def __init__(self, servers):
        super().__init__(servers)
        self.may_return = threading.Event()

    def recreate(self, name):
        self.may_return.wait(60)
        super().recreate(name)


class LostMaster(Switching):
    def restart_with(self, fault):
        """Returns the rollout's error."""
        self.cluster = self.enterContext(SlowPods(self.servers))
        self.config = self.cluster.kubeconfig()
        self.server(FIRST).command("SET", "order", "1")
        self.server(SECOND).wait_linked()
        running = self.begin("restart", "--override", "latency", "--override", "findings", "--wait", "1h")
        eventually("a replica's pod is deleted", lambda: self.cluster.deleted, 30)
        fault()
        self.cluster.may_return.set()
        answer = running.finish()
        self.assertEqual((answer.code, self.cluster.deleted), (9, [THIRD]), answer)
        return json.loads(answer.out.splitlines()[-1])["errors"][0]

    def test_a_master_that_became_a_replica_is_replaced(self):
        error = self.restart_with(lambda: self.server(FIRST).command("REPLICAOF", self.server(SECOND).host, self.server(SECOND).port))
        self.assertEqual(error["code"], "MASTER_REPLACED", error)
        self.check_state(FIRST)
        self.assertEqual([server.command("GET", "order") for server in self.servers], [b"1"] * 3)

    def test_services_that_route_to_a_replica_are_repaired(self):
        first, second = self.server(FIRST), self.server(SECOND)
        pooled = self.enterContext(first.client())
        pooled.command("GET", "order")
        error = self.restart_with(lambda: first.command("FAILOVER", "TO", second.host, second.port))
        self.assertEqual(error["code"], "MASTER_REPLACED", error)
        self.check_state(SECOND)
        self.assertRaises(OSError, pooled.command, "SET", "order", "2")

    def test_a_dead_master_is_left_to_the_suggested_failover(self):
        error = self.restart_with(lambda: self.server(FIRST).stop())
        self.assertEqual(error["code"], "NO_MASTER", error)
        self.assertIn(f"failover --accept-data-loss --failed {FIRST}", error["hint"])
        self.finished(self.begin("failover", "--accept-data-loss", "--failed", FIRST, "--confirm", NAME))
        self.assertEqual((self.server(SECOND).info()["role"], self.server(SECOND).command("GET", "order")), ("master", b"1"))
