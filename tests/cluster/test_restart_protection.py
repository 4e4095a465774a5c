"""After a failover on a chart with fixed roles, no restart erases the new master's writes, or else `status` says so."""
import json
import shlex
from pathlib import Path

from world import charts, people
from world.charts import PODS, SERVICES, SHOP_PODS, Chart, Switching
from world.kubectl import eventually, get, kubectl, pods, ready
from world.program import redisctl
from world.switching import PROMOTION

OLD, NEW, OTHER = PODS


def findings(namespace: str, command: str = "status") -> dict:
    document = json.loads(redisctl(command, "--json", "-n", namespace).out)
    return {finding["code"]: finding for finding in document["findings"]}


class CopiedConfiguration(Chart):
    def findings(self, command: str = "status") -> dict:
        return findings(self.redis.namespace, command)

    def fail_over(self, **how) -> None:
        self.check_lossless(self.change("failover", "--promote", NEW, **how), OLD, NEW)
        self.redis.ask(NEW, "SET", "after", "1")

    def heal(self, *arguments: str):
        healed = self.change("heal", "--apply", "--confirm", "my-redis", *arguments)
        self.assertEqual(healed.code, 0, healed)
        return healed

    def test_the_old_master_restarts_as_a_replica_until_return_home(self):
        self.fail_over()
        self.assertTrue(self.redis.has_patched_copy(OLD))
        self.assertEqual(self.findings()["HOME_DRIFT"]["severity"], "warning")
        self.redis.kill(OLD)
        eventually("it follows", lambda: self.redis.roles() == self.redis.settled(NEW), 60)
        eventually("it is ready", lambda: ready(pods(self.redis.namespace)[OLD]), 60)

        self.check_lossless(self.change("return-home"), NEW, OLD)
        self.assertEqual((self.redis.patched_scripts(), self.redis.ask(OLD, "GET", "after")), ([], b"1"))
        self.assertNotIn(PROMOTION, self.redis.service(SERVICES[0])["metadata"].get("annotations", {}))
        self.assertEqual(self.findings(), {})
        self.assertIn(f"redisctl restart {OLD}", self.findings("doctor")["START_STILL_REDIRECTED"]["hint"])

    def test_an_old_master_that_may_not_be_replaced_is_isolated_until_heal(self):
        self.fail_over(kubeconfig=people.with_token("switcher", self.redis.namespace))
        self.assertEqual(sorted(self.redis.isolating_services()), sorted([*SERVICES, "my-redis-headless"]))
        self.assertEqual(self.findings()["HOME_DRIFT"]["severity"], "warning")
        self.heal()
        self.assertEqual((self.redis.isolating_services(), self.redis.has_patched_copy(OLD)), ([], True))
        self.assertEqual(self.heal().result["outcome"], "noop")

    def test_a_failover_that_restarts_have_undone_is_reported_until_it_is_dismissed(self):
        self.fail_over()
        self.redis.remove_protection()
        self.assertIn("redisctl heal", self.findings()["HOME_DRIFT"]["hint"])
        for pod in PODS:
            self.redis.restart(pod)
        eventually("all follow the old master", lambda: self.redis.roles() == self.redis.settled(OLD), 90)
        self.assertIn("WRITES_LOST", [warning["code"] for warning in self.heal().result["warnings"]])
        dismissal = self.findings()["WRITES_LOST"]["hint"].rpartition("kubectl ")[2]
        kubectl(*shlex.split(dismissal))
        self.assertNotIn("WRITES_LOST", self.findings())

    def test_a_failed_master_does_not_resync_before_its_writes_are_saved(self):
        thaw = self.redis.freeze(OLD)
        self.addCleanup(thaw)
        self.let_replicas_notice()
        done = self.change("failover", "--accept-data-loss", "--confirm", "my-redis", "--promote", NEW)
        self.assertEqual(done.code, 0, done)
        self.redis.ask(NEW, "SET", "after", "1")
        thaw()
        self.redis.ask(OLD, "SET", "divergent", "1")
        self.redis.restart(OTHER)
        self.assertEqual(self.redis.roles()[OTHER], f"{OLD}?", "the old master has no DNS name")

        self.heal("--keep", NEW)
        self.assertTrue(any(b"divergent" in file.read_bytes() for file in Path(self.state).rglob("*.resp")))
        self.assertEqual((self.redis.ask(OLD, "GET", "after"), self.redis.isolating_services()), (b"1", []))

    def test_return_home_keeps_an_outdated_initial_master_isolated(self):
        self.fail_over(kubeconfig=people.with_token("switcher", self.redis.namespace))
        self.redis.restore_scripts()
        self.redis.restart(OLD)
        for pod in NEW, OTHER:  # as their own restarts would, but with their data
            self.redis.ask(pod, "REPLICAOF", f"{OLD}.my-redis-headless.{self.redis.namespace}.svc.cluster.local", 6379)
        self.check_result(self.change("return-home"), 6, "refused", False)
        self.assertEqual((len(self.redis.isolating_services()), self.redis.ask(NEW, "GET", "after")), (3, b"1"))


class StartScript(Switching):
    def test_an_upgrade_holds_the_old_master_back_until_return_home(self):
        shop, (old, new, _) = charts.shop(), SHOP_PODS
        shop.reset(old)
        self.check_lossless(shop.change("failover", "--promote", new, XDG_STATE_HOME=self.state), old, new)
        shop.ask(new, "SET", "after", "1")
        shop.restart(old)
        eventually("it follows", lambda: shop.roles() == shop.settled(new), 60)
        eventually("it is ready", lambda: ready(pods(shop.namespace)[old]), 60)

        template = json.dumps({"spec": {"template": {"metadata": {"annotations": {"changed": self.state}}}}})
        kubectl("patch", "statefulset", "shop-redis-master", "-n", shop.namespace, "--type=merge", "-p", template)
        eventually("status shows the pod", lambda: "POD_HELD_BACK" in findings(shop.namespace), 30)
        self.check_lossless(shop.change("return-home", XDG_STATE_HOME=self.state), new, old)
        self.assertEqual(get("pod", old, "-n", shop.namespace)["metadata"]["annotations"]["changed"], self.state)
        self.assertEqual((shop.ask(old, "GET", "after"), shop.patched_scripts(), shop.held_back_sets()), (b"1", [], []))
