"""redisctl is far from the API server. One reading then serves several safeguards, and each of them still works."""
import time

import dying
from cluster import SERVICES, meanwhile
from round_trips import CountingRelay
from switching import FIRST, SECOND, THIRD, Switching


class Distant(Switching):
    def move_away(self, round_trip: float) -> CountingRelay:
        relay = self.enterContext(CountingRelay(self.cluster.url.partition("//")[2], round_trip))
        self.config = self.cluster.kubeconfig(server=f"http://{relay.address}")
        return relay

    def test_a_failover_from_500_ms_away(self):
        relay = self.move_away(0.5)
        running = self.begin("failover", "--promote", SECOND, "--settle", "0s")
        running.until_event("hand-over", "done", seconds=60)
        self.done(running)
        self.assertLessEqual(relay.rounds, 60, relay.transcript())
        rerouted = relay.round_with(f"PATCH /api/v1/namespaces/default/services/{SERVICES[-1]}".encode())
        self.assertLessEqual(relay.round_with(b"FAILOVER\r\n$2\r\nTO") - rerouted, 7, relay.transcript())

    def test_an_examination_asks_nothing_twice(self):
        for command in (("doctor",), ("failover", "--dry-run")):
            relay = self.move_away(0.5)
            self.start(*command, "--kubeconfig", self.config, "--via", "port-forward").finish(60)
            self.assertLessEqual(relay.rounds, 12, relay.transcript())

    def test_a_promotion_between_two_steps_is_seen(self):
        self.move_away(0.1)
        self.cluster.on("PATCH", f"/services/{SERVICES[-1]}", meanwhile(lambda: self.server(THIRD).command("REPLICAOF", "NO", "ONE")))
        self.assert_not_switched(self.begin("failover", "--promote", SECOND, "--settle", "0s"))

    def test_a_reading_expires_while_redisctl_is_suspended(self):
        self.move_away(0.1)
        flags = ("--kubeconfig", self.config, "--via", "port-forward", "--promote", SECOND, "--settle", "0s", "--yes")
        running = self.start("failover", *flags, env=dying.at_intent("hand-over")).until_stopped(60)
        self.server(THIRD).command("REPLICAOF", "NO", "ONE")
        time.sleep(1)  # several times the lifetime of a reading
        self.assert_not_switched(running.go_on())

    def assert_not_switched(self, running) -> None:
        errors = self.finished(running, 9, "incomplete").result["errors"]
        self.assertEqual([error["code"] for error in errors], ["TWO_MASTERS", "SUPERSEDED"])
        self.assertEqual([self.server(pod).info()["role"] for pod in (FIRST, SECOND)], ["master", "slave"])
