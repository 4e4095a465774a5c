"""A master behind a dead kubelet, whose replicas have restarted and cannot resolve its name."""
import contextlib

from world import placed, workers
from world.charts import Switching
from world.kubectl import eventually, pods
from world.writers import Writers

THREE_WORKERS = True


class BitnamiReplicas(Switching):
    def setUp(self):
        super().setUp()
        [self.redis] = self.enterContext(placed.install(placed.BITNAMI))
        self.writers = self.enterContext(Writers(self.redis))
        self.master, *self.replicas = self.redis.names

    def fail_over(self, *flags):
        return self.redis.change("failover", "--accept-data-loss", "--failed", self.master, "--confirm", "shop", *flags, XDG_STATE_HOME=self.state)

    def containers(self):
        found = pods(self.redis.namespace)
        return [found[name]["status"]["containerStatuses"][0] for name in self.replicas]

    def stop_replicas(self, times):
        """As their probes do, but in seconds."""
        for count in range(times):
            eventually("the replicas run", lambda count=count: all(one["restartCount"] >= count and one["started"] for one in self.containers()), 120)
            for name in self.replicas:
                with contextlib.suppress(OSError):
                    self.redis.ask(name, "SHUTDOWN")

    def test_a_master_that_still_serves_hands_over(self):
        with workers.fault("stop-kubelet", "n1"):
            workers.wait_until_not_ready("n1")
            eventually("the replicas have restarted", lambda: all(one["restartCount"] and one["started"] for one in self.containers()), 120)
            overview = self.ask("status", "-A", code=1).out
            self.assertIn("Kubernetes node n1", overview.splitlines()[0])

            refused = self.fail_over("--via", "port-forward")
            self.assertEqual(refused.code, 6, refused)
            self.assertIn("--override witness-path", refused.result["errors"][0]["hint"], refused)

            done = self.fail_over()
            self.assertEqual((done.code, done.result["mode"]), (0, "planned"), done)
            self.writers.wait_until_writing()
            self.assertEqual(self.writers.missing_on(done.result["to"]), set())

    def test_a_restart_back_off_is_not_waited_for(self):
        self.writers.stop()
        self.redis.ask(self.master, "SET", "kept", "1")
        eventually("it is replicated", lambda: all(self.redis.ask(name, "GET", "kept") for name in self.replicas))
        with workers.fault("power-off", "n1"):
            self.stop_replicas(times=4)
            eventually("both wait", lambda: not any("running" in one["state"] for one in self.containers()), 60)
            done = self.fail_over()
            self.assertEqual((done.code, done.result["mode"]), (0, "emergency"), done)
            print(done, flush=True)
            self.assertEqual([one["restartCount"] for one in self.containers()], [0, 0], "the pods are new")
            self.redis.addresses.clear()
            self.assertEqual([self.redis.ask(name, "GET", "kept") for name in self.replicas], [b"1", b"1"])
