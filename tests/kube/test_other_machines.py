"""Another machine and the guard see the unfinished changes that the first machine sees."""
import json
import time

import dying
from cluster import NAME, POD_NAME, SERVICES, refused
from program import redisctl
from servers import eventually
from switching import FIRST, SECOND, Switching


class OtherMachines(Switching):
    def setUp(self):
        super().setUp()
        self.flags = ["--kubeconfig", self.config, "--via", "port-forward"]
        self.colleague = {"XDG_STATE_HOME": str(self.state / "colleague")}

    def ask(self, *words, env=None):
        return redisctl(*words, *self.flags, "--json", env=env or {"XDG_STATE_HOME": str(self.state)})

    def codes(self, env=None):
        return [finding["code"] for finding in self.ask("status", env=env).document["findings"]]

    def failover_of_colleague(self, step, how):
        env = dying.at_intent(step, how, die_whole=1) | self.colleague
        return self.start("failover", *self.flags, "--promote", SECOND, "--engine", "fenced", "--settle", "0ms", "--yes", env=env)

    def kill_failover_of_colleague(self, step="probe"):
        self.assertEqual(self.failover_of_colleague(step, "die").finish().code, dying.KILLED)
        hour_ago = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() - 3600))
        self.cluster.change("leases", f"redisctl-{NAME}", lambda lease: lease["spec"].update(renewTime=hour_ago, leaseDurationSeconds=1))
        return self.ask("history", env=self.colleague).document["items"][0]["operation"]

    def test_a_running_change(self):
        running = self.failover_of_colleague("probe", "stop").until_stopped()
        for env in (self.colleague, None):
            self.assertEqual(self.codes(env), ["CHANGE_UNDER_WAY"])
        self.assertEqual(self.ask("wait", "--for", "healthy", "--timeout", "1s").code, 4)
        self.assertEqual([item["running"] for item in self.ask("history").document["items"]], [True])
        for words in (["status"], ["config", "set", "timeout", "300", "--yes"]):
            self.assertIn("oidc:on-call", self.ask(*words).said, words)
        self.assertEqual(running.go_on().finish().code, 0)
        self.assertEqual(self.codes(), ["HOME_DRIFT"])

    def test_an_interrupted_change_is_reported_and_resumed(self):
        operation = self.kill_failover_of_colleague()
        for env in (self.colleague, None):
            finding, = self.ask("status", env=env).document["findings"]
            self.assertEqual((finding["code"], finding["hint"].split()[1:3]), ("CHANGE_UNFINISHED", ["resume", operation]))
        for words in (["report"], ["report", operation]):
            item, = self.ask(*words).document["items"]
            self.assertEqual((item["operation"], item["to"], item["outcome"]), (operation, SECOND, None))
        self.ended(self.begin("resume", operation), 0, "done", SECOND)
        for env in (self.colleague, None):
            self.assertEqual(self.codes(env), ["HOME_DRIFT"])

    def test_a_repair_from_elsewhere_unblocks_the_first_machine(self):
        self.kill_failover_of_colleague("park")
        self.assertEqual(self.ask("heal", "--apply", "--yes").code, 0)
        self.assertEqual(self.codes(self.colleague), [])
        answer = self.ask("config", "set", "timeout", "300", "--yes", env=self.colleague)
        self.assertEqual(answer.code, 0, answer)
        self.assertNotIn(None, [item["outcome"] for item in self.ask("history", env=self.colleague).document["items"]])

    def test_either_machine_can_forget_it(self):
        for env in (self.colleague, None):
            with self.subTest(env=env):
                answer = self.ask("abort", self.kill_failover_of_colleague(), "--forget", env=env)
                self.assertEqual(answer.code, 0, answer)
                self.assertEqual((self.codes(), self.codes(self.colleague)), ([], []))

    def test_many_instances_cost_one_request(self):
        self.kill_failover_of_colleague()
        for number in range(12):
            pod = self.cluster.pod_of(0, self.servers[0])
            pod["metadata"] = {"name": f"cache{number}", "labels": {"app.kubernetes.io/instance": f"cache{number}"}}
            pod["status"]["phase"] = "Pending"
            self.cluster.store("pods", pod)
        self.cluster.asked.clear()
        self.assertIn("CHANGE_UNFINISHED", self.codes())
        self.assertEqual(sum("/leases" in path for _, path, _ in self.cluster.asked), 1)

    def test_the_guard_raises_an_alarm(self):
        self.kill_failover_of_colleague()
        guard = self.begin("guard", "--interval", "300ms")
        eventually("the alarm", lambda: "CHANGE_UNFINISHED" in str(guard.events()), 30)

    def test_a_change_that_the_guard_has_abandoned(self):
        self.assertEqual(self.ask("config", "set", "timeout", "300", "--yes").code, 0)
        record = json.dumps({"version": 1, "holder": "guard", "abandonedChange": True})
        now = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())
        self.cluster.store("leases", {"metadata": {"name": f"redisctl-guard-{NAME}", "annotations": {"redisctl.io/guard": record}},
                                      "spec": {"holderIdentity": "guard", "renewTime": now, "leaseDurationSeconds": 600}})
        self.server(SECOND).command("REPLICAOF", "NO", "ONE")
        self.assertIn("CHANGE_LEFTOVER", self.codes())

    def test_every_command_has_the_hint_of_an_unfinished_upgrade(self):
        self.cluster.change("statefulsets", NAME, lambda workload: workload["metadata"].update(annotations={"redisctl.io/upgrade": "{"}))
        for words in (["status"], ["replication-info"], ["wait", "--for", "healthy", "--timeout", "1s"]):
            self.assertIn("redisctl upgrade rollback", self.ask(*words).said, words)

    def test_the_plan_of_an_uninstalled_release_is_ignored(self):
        self.kill_failover_of_colleague()
        for pod in self.cluster.names:
            self.cluster.change("pods", pod, lambda thing: thing["metadata"].update(uid="new-" + thing["metadata"]["uid"]))
        self.assertEqual(self.codes(), [])

    def test_an_unreadable_lease_is_unknown_and_fails_nothing(self):
        self.cluster.on("GET", "/leases", refused(403, "Forbidden"), for_ever=True)
        self.assertEqual(self.codes(), ["CONDITION_UNKNOWN"])
        self.assertEqual([self.ask(*words).code for words in (["status", "--fail-on", "warning"], ["wait", "--for", "healthy"], ["history"])], [0, 0, 0])

    def test_two_denials_give_one_error_whichever_comes_first(self):
        secret = {"name": "REDIS_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "other", "key": "password"}}}
        for pod in self.cluster.names:
            self.cluster.change("pods", pod, lambda thing: thing["spec"]["containers"][0].update(env=[secret]))
        deny = refused(403, "Forbidden")
        for late in ("/secrets", "/portforward"):
            self.cluster.rules.clear()
            self.cluster.on("GET", late, lambda request: time.sleep(0.3) or deny(request), for_ever=True)
            self.cluster.on("GET", "/secrets|/portforward", deny, for_ever=True)
            hint, = {finding["hint"] for finding in self.ask("status").document["findings"]}
            self.assertRegex(hint, r"(?s)resources: \[secrets\].*resources: \[pods/portforward\]")


class RevertedService(Switching):
    def revert(self):
        for name in SERVICES:
            self.cluster.change("services", name, lambda service: service["spec"]["selector"].update({POD_NAME: FIRST}))

    def test_heal_repairs_it(self):
        running = self.start("failover", "--kubeconfig", self.config, "--via", "port-forward", "--promote", SECOND, "--settle", "0ms", "--yes",
                             env=dying.at_intent("repoint", "stop")).until_stopped()
        self.revert()
        self.assertEqual(self.finished(running.go_on(), 9, "incomplete").result["errors"][0]["code"], "OTHER_MASTER")
        self.assert_journals_closed()
        self.assertIsNone(self.cluster.lease()["note"])
        self.ended(self.begin("heal", "--apply", "--yes"), 0, "done", SECOND)
