"""Bitnami's chart without Sentinel, when something happens to it: its master's process is killed, its master's pod is gone, a replica strays. It gives out the
roles at every start, and its master's Service never moves by itself."""
import json
import os
import signal
import time
from pathlib import Path

from testbed.places import ROOT
from world import charts, looking, people, systems
from world.charts import SHOP_PODS, SHOP_SERVICE, Switching
from world.kubectl import eventually, get, kubectl, pods, ready
from world.program import environment
from world.switching import ORIGINAL_SELECTOR, PATCH_MARK, POD_NAME

from walking import Walk

MASTER, *REPLICAS = SHOP_PODS
LIVENESS_SECONDS = 60  # more than the probe's initial delay of 20 s and five failures 5 s apart


class Shop(Switching):
    def setUp(self):
        super().setUp()
        self.shop = charts.shop()
        self.scale(1)
        self.shop.reset(MASTER)

    def scale(self, count: int) -> None:
        kubectl("scale", "statefulset", "shop-redis-master", "-n", self.shop.namespace, f"--replicas={count}")
        if count == 0:
            eventually(f"{MASTER} is gone", lambda: MASTER not in pods(self.shop.namespace))

    def change(self, command: str, *arguments):
        return self.shop.change(command, *arguments, XDG_STATE_HOME=self.state)

    def codes(self, code: int) -> set:
        return {finding["code"] for finding in self.document("status", "Status", "-n", self.shop.namespace, code=code)["findings"]}

    def until(self, what: str, condition, seconds: float = 60) -> list:
        return looking.told_until(self, self.shop, what, condition, seconds)

    def until_healthy(self, master: str) -> list:
        return self.until("it is healthy", lambda item: (item["health"], item["master"]) == ("healthy", master))


class Healthy(Shop):
    def test_every_command_that_looks(self):
        self.shop.fresh(MASTER)
        with self.shop.writer_direct(MASTER, rate=200) as writer:
            looking.check_healthy(self, looking.Healthy(
                self.shop.namespace, "shop", "bitnami-replication", MASTER, REPLICAS, password=systems.PASSWORD,
                services={SHOP_SERVICE: "master", "shop-redis-replicas": "replicas", "shop-redis-headless": "headless"},
                doctor=[("PROBE_DEPENDS_ON_POD", ""), *(("DATA_WITHOUT_VOLUME", pod) for pod in SHOP_PODS)]))
            self.assertEqual(writer.stop(f"{self.shop.ip(MASTER)}:6379").lost, 0)


class Killed(Shop):
    def test_the_masters_process(self):
        """Its container is back within seconds, with its AOF: the same master, and whoever looks meanwhile is told the truth."""
        with self.shop.writer_direct(MASTER, rate=500) as writer:
            self.until_healthy(MASTER)
            os.kill(int(self.shop.process(MASTER)), signal.SIGKILL)
            eventually("its replicas have lost it", lambda: self.shop.roles() != self.shop.settled(MASTER), 10, 0.01)
            seen = self.until_healthy(MASTER)
            self.assertEqual({master for _, master in seen} - {None}, {MASTER}, "nobody else was ever called the master")
            written = writer.stop(f"{self.shop.ip(MASTER)}:6379")
        self.assertEqual((written.lost, self.shop.roles()), (0, self.shop.settled(MASTER)), written)
        self.assertEqual(self.change("heal", "--apply").result["outcome"], "noop")
        doctor = self.document("doctor", "Doctor", "-n", self.shop.namespace)
        self.assertIn(("CONTAINER_RESTARTED", MASTER), [(finding["code"], finding["node"]) for finding in doctor["findings"]])

    def test_the_masters_pod_is_gone_and_comes_back_empty(self):
        """Replaced, and the loss is not guessed; then it returns detached, not as a second master: attached again, and led home."""
        with self.shop.writer_direct(*SHOP_PODS, rate=500) as writer:
            self.until_healthy(MASTER)
            self.scale(0)
            self.until("it is gone", lambda item: item["health"] == "critical")
            eventually("both have noticed", lambda: {self.shop.field(pod, "replication", "master_link_status") for pod in REPLICAS} == {"down"}, 30)
            refused = self.change("failover")
            self.check_result(refused, 6, "refused", False)
            self.assertEqual(refused.result["errors"][0]["code"], "DATA_LOSS", refused)
            self.assertIn("--accept-data-loss", refused.result["errors"][0]["hint"], refused)
            done = self.change("failover", "--accept-data-loss", "--confirm", "shop")
            self.check_result(done, 0, "done", True)
            new = done.result["to"]
            self.assertEqual((done.result["mode"], done.result["engine"], done.result["lostBytes"]), ("emergency", "emergency", None), done)
            self.assertTrue(done.result["lostReason"], done)
            self.assertIn(new, REPLICAS)
            eventually("its Service leads there", lambda: self.shop.leads_to(SHOP_SERVICE) == [new])
            looking.told(self, self.shop)
            count = self.shop.ask(new, "DBSIZE")
            eventually("the writer goes on", lambda: self.shop.ask(new, "DBSIZE") > count)
            self.scale(1)
            self.until("it is back, detached", lambda item: self.shop.roles()[MASTER] == "127?" and item["health"] == "critical")
            self.assertIn("POD_ISOLATED", self.codes(1))
            healed = self.change("heal", "--apply")
            self.check_result(healed, 0, "done", True)
            eventually("all follow it", lambda: self.shop.roles() == self.shop.settled(new), 30)
            self.shop.wait_until_online(new)
            self.assertEqual(self.shop.leads_to(SHOP_SERVICE), [new])
            self.assertEqual(self.codes(0), {"HOME_DRIFT", "SCRIPTS_PATCHED"})
            eventually("its pod is ready", lambda: ready(pods(self.shop.namespace)[MASTER]), 60)
            self.check_lossless(self.change("return-home"), new, MASTER)
            self.until_healthy(MASTER)
            self.assertEqual((self.shop.selectors(SHOP_SERVICE), self.shop.patched_scripts()), (self.shop.home, []))
            written = writer.stop(f"{self.shop.ip(MASTER)}:6379")
        self.assertLessEqual(written.lost, 20, written)
        self.assertGreater(written.acked, 500)


class Promoted(Shop):
    def test_it_stays_the_master_while_the_old_pod_is_away(self):
        self.remove_master()
        done = self.change("failover", "--accept-data-loss", "--confirm", "shop")
        self.check_result(done, 0, "done", True)
        new = done.result["to"]
        restarts = self.restarts(new)
        end = time.monotonic() + LIVENESS_SECONDS
        while time.monotonic() < end:
            self.assertEqual(self.restarts(new), restarts, f"the kubelet restarted {new}")
            time.sleep(1)
        self.assertEqual((self.shop.roles()[new], self.shop.leads_to(SHOP_SERVICE)), ("master", [new]))
        self.assertEqual(self.change("return-home").result["errors"][0]["code"], "HOME_MISSING")

    def test_the_engineer_arrives_when_the_replicas_are_in_a_crash_loop(self):
        self.remove_master()
        # The probes take minutes to cause a back-off that is long enough.
        for _ in range(3):
            eventually("both replicas run", lambda: all(self.shop.roles()[pod] for pod in REPLICAS), 90)
            for pod in REPLICAS:
                self.shop.kill(pod)
        refused = self.change("failover")
        self.check_result(refused, 6, "refused", False)
        self.assertIn("--accept-data-loss", refused.result["errors"][0]["hint"], refused)
        Walk(["-n", self.shop.namespace], environment(XDG_STATE_HOME=self.state)).follow(refused.result["errors"][0]["hint"])
        new = self.only(self.shop.leads_to(SHOP_SERVICE))
        self.assertEqual((self.shop.roles()[new], self.shop.ask(new, "GET", "kept")), ("master", b"1"))

    def test_the_guard_promotes_and_reattaches(self):
        self.shop.fresh(MASTER)
        with self.shop.begin("guard", "--failover-after", "10s", XDG_STATE_HOME=self.state) as guard:
            guard.until_event("watch", "started", MASTER)
            self.remove_master()
            new = eventually("a replica is promoted", lambda: next((pod for pod in REPLICAS if self.shop.roles()[pod] == "master"), None), 120)
            restarts = self.restarts(new)
            self.shop.ask(new, "SET", "later", "1")
            time.sleep(LIVENESS_SECONDS)
            self.scale(1)
            eventually("all follow it", lambda: self.shop.roles() == self.shop.settled(new), 90)
        self.assertEqual((self.restarts(new), self.shop.leads_to(SHOP_SERVICE)), (restarts, [new]))
        self.assertEqual(self.shop.ask(MASTER, "MGET", "kept", "later"), [b"1", b"1"])

    def test_the_guard_promotes_a_replica_that_has_restarted(self):
        self.shop.fresh(MASTER)
        with self.shop.begin("guard", "--failover-after", "20s", XDG_STATE_HOME=self.state) as guard:
            guard.until_event("watch", "started", MASTER)
            self.remove_master()
            for pod in REPLICAS:
                self.shop.kill(pod)
            self.check_promoted_by_guard(guard)

    def test_the_guard_replaces_a_promoted_pod_that_restarts(self):
        self.shop.fresh(MASTER)
        self.addCleanup(self.restore)
        self.shop.ask(MASTER, "SET", "kept", "1")
        self.check_lossless(self.change("failover", "--promote", REPLICAS[0]), MASTER, REPLICAS[0])
        self.await_patched_start_script(REPLICAS[0])
        with self.shop.begin("guard", "--failover-after", "20s", XDG_STATE_HOME=self.state) as guard:
            guard.until_event("watch", "started", REPLICAS[0])
            self.shop.kill(REPLICAS[0])
            self.check_promoted_by_guard(guard)

    def check_promoted_by_guard(self, guard) -> None:
        self.addCleanup(lambda: print(guard.finish()))  # shown if the test fails

        def routed_master() -> str | None:
            return next((pod for pod in self.shop.leads_to(SHOP_SERVICE) if self.shop.roles()[pod] == "master"), None)

        new = eventually("the Service routes to a master", routed_master, 180, 1)
        self.assertEqual(self.shop.ask(new, "GET", "kept"), b"1")
        eventually("the change has ended", lambda: not self.shop.lease()["holder"], 120, 1)

    def test_a_drill_that_moves_the_master(self):
        self.shop.fresh(MASTER)
        flags = ["-n", self.shop.namespace, "--context", "test", "--via", "direct", "--confirm", "shop"]
        self.ask("drill", "allow", *flags, XDG_STATE_HOME=self.state)
        self.ask("drill", "switch", "--baseline", "1s", "--settle", "3s", *flags, XDG_STATE_HOME=self.state)
        self.assertEqual(self.codes(0), {"HOME_DRIFT", "SCRIPTS_PATCHED"})

    def test_its_writes_survive_its_own_restart(self):
        """It must not resync from master-0, which has returned empty."""
        new = REPLICAS[0]
        self.addCleanup(self.restore)
        self.check_lossless(self.change("failover", "--promote", new), MASTER, new)
        self.await_patched_start_script(new)
        self.shop.ask(new, "SET", "kept", "1")
        self.shop.restart(MASTER)
        eventually("the empty master has its name", lambda: ready(pods(self.shop.namespace)[MASTER]))
        self.shop.kill(new)
        eventually("it is back", lambda: self.shop.roles()[new], 90)
        self.assertEqual((self.shop.roles()[new], self.shop.ask(new, "GET", "kept")), (f"{new}?", b"1"))
        patched = self.shop.patched_scripts()
        self.check_result(self.change("return-home"), 6, "refused", False)
        self.assertEqual(self.shop.patched_scripts(), patched)

    def test_a_patch_after_a_reset_of_the_scripts_changes_the_pod(self):
        """Otherwise the kubelet updates the files only at its next sync, by default a minute later."""
        self.addCleanup(self.restore)
        values = []
        for _ in range(2):
            self.check_lossless(self.change("failover", "--promote", REPLICAS[0]), MASTER, REPLICAS[0])
            values.append(pods(self.shop.namespace)[REPLICAS[0]]["metadata"]["annotations"]["redisctl.io/starts-as-replica-of"])
            self.shop.restore_scripts()
            self.check_lossless(self.change("return-home"), REPLICAS[0], MASTER)
        self.assertNotEqual(*values)

    def await_patched_start_script(self, pod: str) -> None:
        script = ["exec", "-n", self.shop.namespace, pod, "--", "cat", "/opt/bitnami/scripts/start-scripts/start-replica.sh"]
        eventually("the pod has the patched script", lambda: PATCH_MARK in kubectl(*script), 90, 1)

    def test_a_failover_goes_back_if_argo_cd_resets_only_the_scripts(self):
        """The Application cannot be read, and its self-heal reaches the selector later."""
        namespace, mark = self.shop.namespace, "argocd.argoproj.io/tracking-id"
        objects = ["configmap/shop-redis-health", f"service/{SHOP_SERVICE}"]
        kubectl("annotate", *objects, "-n", namespace, f"{mark}=elsewhere:/Kind:shop/redis")
        self.addCleanup(kubectl, "annotate", *objects, "-n", namespace, f"{mark}-")
        source = get("configmap", "shop-redis-health", "-n", namespace)["data"]
        running = self.enterContext(self.shop.begin("failover", "--promote", SHOP_PODS[1], "--override", "latency", XDG_STATE_HOME=self.state))
        eventually("the scripts are patched", lambda: get("configmap", "shop-redis-health", "-n", namespace)["data"] != source)
        eventually("the replica is promoted", lambda: self.shop.leads_to(SHOP_SERVICE) == [SHOP_PODS[1]])
        kubectl("patch", objects[0], "-n", namespace, "-p", json.dumps({"data": source}))
        answer = running.finish()
        self.assertEqual(answer.code, 8, answer)
        self.assertIn("GITOPS_REVERTED", answer.out)
        self.assertEqual((self.shop.roles(), self.shop.leads_to(SHOP_SERVICE)), (self.shop.settled(MASTER), [MASTER]))

    def test_without_the_permission_to_patch_the_probes(self):
        namespace = self.shop.namespace
        kubectl("apply", "-n", namespace, "-f", str(ROOT / "docs" / "rbac.yaml"))
        kubectl("create", "serviceaccount", "switcher", "-n", namespace)
        for role in ("redisctl-view", "redisctl-switch", "redisctl-upgrade"):
            kubectl("create", "rolebinding", role, "-n", namespace, f"--role={role}", f"--serviceaccount={namespace}:switcher")
        rules = get("role", "redisctl-switch", "-n", namespace)["rules"]

        def change_with(rules: list, *words):
            kubectl("patch", "role", "redisctl-switch", "-n", namespace, "--type=merge", "-p", json.dumps({"rules": rules}))
            return self.shop.change(*words, kubeconfig=people.with_token("switcher", namespace), XDG_STATE_HOME=self.state)

        for command in ("failover", "restart"):
            refused = change_with([rule for rule in rules if rule["resources"] != ["configmaps"]], command)
            self.check_result(refused, 6, "refused", False)
            for way_out in ("resources: [configmaps], verbs: [patch]", "customLivenessProbe"):
                self.assertIn(way_out, self.only(refused.result["errors"])["hint"], refused)
        self.assertEqual((self.shop.roles(), self.shop.selectors(SHOP_SERVICE)), (self.shop.settled(MASTER), self.shop.home))

        self.check_lossless(change_with(rules, "failover", "--promote", REPLICAS[0]), MASTER, REPLICAS[0])
        self.assertEqual(self.shop.patched_scripts(), ["ping_liveness_master.sh", "ping_readiness_master.sh", "start-master.sh", "start-replica.sh"])
        self.check_backup_is_unpatched()
        self.check_lossless(change_with(rules, "return-home"), REPLICAS[0], MASTER)
        self.assertEqual(self.shop.patched_scripts(), [])

    def check_backup_is_unpatched(self) -> None:
        folder = Path(self.state) / "backups"
        self.ask("backup", "k8s", "-n", self.shop.namespace, "--dir", folder)
        saved = "".join(file.read_text() for file in folder.rglob("*.json"))
        self.assertIn("ping_liveness_master.sh", saved)
        for trace in (PATCH_MARK, ORIGINAL_SELECTOR, POD_NAME):
            self.assertNotIn(trace, saved)

    def remove_master(self) -> None:
        self.addCleanup(self.restore)
        self.shop.ask(MASTER, "SET", "kept", "1")
        eventually("both have the key", lambda: all(self.shop.ask(pod, "GET", "kept") for pod in REPLICAS))
        self.scale(0)
        eventually("both have noticed", lambda: {self.shop.field(pod, "replication", "master_link_status") for pod in REPLICAS} == {"down"}, 30)

    def restarts(self, pod: str) -> int:
        return pods(self.shop.namespace)[pod]["status"]["containerStatuses"][0]["restartCount"]

    def restore(self) -> None:
        """New pods, because the kubelet remembers a crash loop for ten minutes."""
        self.scale(1)
        self.shop.remove_protection()
        for pod in REPLICAS:
            if self.restarts(pod):
                self.shop.restart(pod)
        self.shop.reset(MASTER)


class Astray(Shop):
    def test_a_replica_that_follows_a_dead_address(self):
        astray = REPLICAS[0]
        self.shop.ask(astray, "REPLICAOF", "10.241.255.254", 6379)
        found = {finding["code"] for finding in self.document("status", "Status", "-n", self.shop.namespace, code=1)["findings"] if finding["node"] == astray}
        self.assertLessEqual({"ORPHAN"}, found)
        with self.shop.writer_direct(MASTER, rate=500) as writer:
            done = self.change("resync-replica", astray)
            self.check_result(done, 0, "done", True)
            self.assertEqual(self.shop.roles(), self.shop.settled(MASTER))
            self.until_healthy(MASTER)
            self.assertEqual(writer.stop(f"{self.shop.ip(MASTER)}:6379").lost, 0)
