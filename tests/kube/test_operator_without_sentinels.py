"""A RedisFailover of the Saremox fork, whose operator elects the master. Real servers behind the fake cluster."""
from api_server import Answer
from changing import PASSWORD, Changing
from five_systems import SystemCluster
from instance import Instance
from program import redisctl
from servers import eventually

GROUP = "redisfailovers.databases.spotahome.com"


class WithoutSentinels(Changing):
    def setUp(self):
        super().setUp()
        self.instance = self.enterContext(Instance(sentinels=0, password=PASSWORD))
        self.cluster = self.enterContext(SystemCluster("spotahome", self.instance))
        self.failover = self.cluster.failover
        self.failover["spec"]["sentinel"] = {"enabled": False}

    def ask(self, *words):
        return redisctl(*words, "--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward", "--json")

    def problems(self, command="status"):
        findings = self.ask(command).document["findings"]
        return {finding["code"]: finding for finding in findings if finding["severity"] != "info"}

    def protection(self):
        protection = self.ask("status").document["items"][0]["protection"]
        return protection["permanent"], protection["automaticFailover"], protection["failoverAfterMs"]

    def check_refused(self, reason, *words):
        answer = self.ask(*words)
        self.assertEqual(answer.code, 6, answer)
        error = answer.document.get("error") or answer.document["errors"][0]
        self.assertEqual(error["code"], reason, answer)
        self.assertNotIn("--sentinel", answer.out + answer.err)
        self.assertEqual(self.cluster.changes, [])
        return error["hint"]

    def stop_operator(self):
        """The fake cluster does not evaluate the set-based selector that finds the operator's Deployment."""
        stopped = {"metadata": {"name": "redis-operator", "namespace": "operators"}, "spec": {"replicas": 1}}

        def send_list(request):
            self.cluster.say(request, Answer(200, {"kind": "DeploymentList", "metadata": {}, "items": [stopped]}))
            return True

        self.cluster.on("GET", "/apis/apps/v1/deployments", send_list, for_ever=True)

    def test_it_is_healthy(self):
        status = self.ask("status")
        self.assertEqual((status.code, status.document["items"][0]["system"]), (0, "spotahome-no-sentinel"), status)
        self.assertEqual(self.protection(), (True, "operator", 10_000))
        self.assertEqual(self.ask("wait", "--for", "healthy", "--timeout", "20s").code, 0)
        self.assertEqual([code for code in self.problems("doctor") if code.startswith(("OPERATOR", "FAILOVER"))], [])
        self.assertEqual(self.ask("heal", "--apply", "--yes").code, 0)
        uri = self.ask("uri")
        self.assertEqual((uri.code, uri.document["items"][0]["way"]), (0, "service"), uri)

    def test_the_fork_is_recognized_without_the_field(self):
        del self.failover["spec"]["sentinel"]
        self.failover["status"] = {"state": "Healthy"}
        self.assertEqual(self.problems(), {})
        self.failover["status"] = {"state": "NotHealthy"}
        self.failover["metadata"]["finalizers"] = [f"{GROUP}/finalizer"]
        self.assertEqual(self.problems(), {})

    def test_missing_sentinels_are_still_reported(self):
        del self.failover["spec"]["sentinel"]
        with self.subTest("the original operator"):
            self.assertIn("OPERATOR_COUNT", self.problems())
        with self.subTest("the fork before 4.0"):
            self.failover["status"] = {"state": "NotHealthy"}
            self.assertIn("OPERATOR_COUNT", self.problems())
        with self.subTest("the fork with Sentinels enabled"):
            self.failover["metadata"]["finalizers"] = [f"{GROUP}/finalizer"]
            self.failover["spec"]["sentinel"] = {"enabled": True}
            self.assertIn("OPERATOR_COUNT", self.problems())

    def test_the_protection_follows_the_operator(self):
        self.failover["spec"]["sentinel"]["failoverTimeout"] = "1m30s"
        self.assertEqual(self.protection(), (True, "operator", 90_000))

        self.failover["metadata"]["annotations"] = {f"{GROUP}/skip-reconcile": "true"}
        self.assertEqual(list(self.problems()), ["OPERATOR_PAUSED"])
        self.assertEqual(self.protection(), (True, "none", None))

        del self.failover["metadata"]["annotations"]
        self.stop_operator()
        self.assertEqual(list(self.problems()), ["OPERATOR_NOT_READY"])
        self.assertEqual(self.protection(), (True, "none", None))

    def test_whatever_moves_the_master_is_refused_and_names_the_setting(self):
        for words in (["failover"], ["failover", "--accept-data-loss"], ["evacuate", "machine-0"], ["restart"],
                      ["upgrade", "run", "--image", "redis:8"]):
            with self.subTest(words):
                self.assertIn("spec.sentinel.enabled: true", self.check_refused("OPERATOR_ELECTS", *words, "--yes"))
        self.assertIn("spec.sentinel.enabled: true", self.check_refused("NO_OWNER", "scale", "sentinels", "3", "--yes"))
        self.assertEqual(self.instance.master.command("ROLE")[0], b"master")

    def test_what_leaves_the_master_alone_is_allowed(self):
        for words in ["evacuate", "machine-1", "--dry-run"], ["scale", "replicas", "4", "--dry-run"], ["harden"]:
            with self.subTest(words):
                answer = self.ask(*words)
                self.assertEqual(answer.code, 0, answer)

    def test_it_needs_no_guard(self):
        self.check_refused("ELECTED", "guard", "--dry-run")
        self.check_refused("ELECTED", "guard", "--failover-after", "10s", "--dry-run")

    def test_a_second_master_is_left_to_the_operator(self):
        self.instance.replicas[0].command("REPLICAOF", "NO", "ONE")
        problems = self.problems()
        self.assertIn("SPLIT_BRAIN", problems)
        self.assertNotIn("OPERATOR_STANDS_STILL", problems)
        self.assertEqual([code for code, finding in problems.items() if "redisctl heal" in finding["hint"]], [])
        hint = self.check_refused("OPERATOR_ELECTS", "heal", "--apply", "--yes")
        self.assertRegex(hint, "redisctl logs.* --operator")
        self.assertEqual(self.instance.replicas[0].command("ROLE")[0], b"master")

    def test_a_dead_master_is_left_to_the_operator(self):
        self.instance.master.stop()
        eventually("status notices it", lambda: self.problems())
        hints = [finding["hint"] for finding in self.problems().values()]
        self.assertEqual([hint for hint in hints if "redisctl failover" in hint or "redisctl heal" in hint], [])
        hint = self.check_refused("OPERATOR_ELECTS", "failover", "--accept-data-loss", "--yes")
        self.assertRegex(hint, "redisctl logs.* --operator")

    def test_a_missing_master_is_left_to_the_operator(self):
        for server in self.instance.master, *self.instance.replicas:
            server.command("REPLICAOF", "127.0.0.1", 2)
        self.assertRegex(self.problems()["NO_MASTER"]["hint"], "redisctl logs.* --operator")

    def test_a_migration_needs_no_sentinels(self):
        target = self.enterContext(Instance(sentinels=0))
        answer = self.ask("migrate", "start", "--to-host", target.master.address, "--dry-run")
        self.assertEqual(answer.code, 0, answer)
