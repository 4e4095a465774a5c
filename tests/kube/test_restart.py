"""`restart` before a fake cluster whose StatefulSet makes deleted pods again, as the chart does: real servers that start empty, a writer that never stops."""
import json

from changing import Change
from cluster import NAME, refused
from servers import eventually
from switching import FIRST, SECOND, THIRD, Switching
from workloads import Workloads

LATE = ["--override", "latency", "--wait", "30s"]


class Restart(Switching):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Workloads(self.servers))
        self.config = self.cluster.kubeconfig()

    def restart(self, *arguments, code: int = 0, outcome: str = "done") -> Change:
        return self.finished(self.begin("restart", *arguments, *LATE), code, outcome)

    def replaced(self, change: Change) -> list:
        return [step for step in change.steps() if step.startswith("replace-")]

    def test_all_of_them_the_master_last(self):
        before = self.cluster.get("statefulsets", NAME)["spec"]
        self.write()
        answer = self.begin("restart", *LATE).finish()
        self.assertEqual(answer.code, 0, answer)
        # Each switch ends with a result of its own.
        away, home, result = (document for document in map(json.loads, answer.out.splitlines()) if document["kind"] == "OperationResult")
        self.assertEqual([(one["command"], one["from"], one["to"], one["lostBytes"]) for one in (away, home)],
                         [("switchover", FIRST, away["to"], 0), ("switchover", away["to"], FIRST, 0)])
        self.assertNotRegex(str(away["achieved"]), "redisctl (harden|return-home)")
        self.assertEqual(self.cluster.deleted, [THIRD, SECOND, FIRST])
        self.check_state(FIRST)
        self.assertEqual(self.cluster.get("statefulsets", NAME)["spec"], before, "nothing of the StatefulSet was changed")
        self.assertEqual((result["command"], result["outcome"], result["to"]), ("restart", "done", FIRST), answer)
        self.assertEqual({gate["ok"] for gate in result["proof"]["gates"]}, {True})

    def test_one_replica(self):
        change = self.restart(SECOND)
        self.assertEqual((self.replaced(change), self.cluster.deleted), ([f"replace-{SECOND}"], [SECOND]))
        self.check_state(FIRST)

    def test_a_replica_with_writes_of_its_own_is_not_restarted(self):
        master, replica = self.server(FIRST), self.server(SECOND)
        for words in (["REPLICAOF", "NO", "ONE"], ["SET", "order", 1], ["CONFIG", "SET", "masterauth", ""], ["REPLICAOF", master.host, master.port]):
            replica.command(*words)
        change = self.restart(SECOND, "--override", "findings", code=6, outcome="refused")
        self.assertEqual((change.result["errors"][0]["code"], self.cluster.deleted), ("DATA_AT_RISK", []), change)

    def fail_to_pull(self, name: str) -> None:
        def wait_for_image(pod: dict) -> None:
            pod["status"]["conditions"][0]["status"] = "False"
            pod["status"]["containerStatuses"][0].update(ready=False, state={"waiting": {"reason": "ImagePullBackOff"}})

        self.server(name).stop()
        self.cluster.change("pods", name, wait_for_image)

    def test_a_pod_that_cannot_pull_its_image_is_replaced(self):
        self.fail_to_pull(THIRD)
        self.restart(THIRD)
        self.assertEqual(self.cluster.deleted, [THIRD])
        self.check_state(FIRST)

    def test_one_of_two_pods_that_cannot_pull_the_image(self):
        self.fail_to_pull(SECOND)
        self.fail_to_pull(THIRD)
        self.restart(SECOND)
        self.assertEqual(self.cluster.deleted, [SECOND])

    def test_both_pods_that_cannot_pull_the_image(self):
        self.fail_to_pull(SECOND)
        self.fail_to_pull(THIRD)
        self.restart(SECOND, THIRD)
        self.assertEqual(sorted(self.cluster.deleted), [SECOND, THIRD])
        self.check_state(FIRST)

    def test_a_running_pod_stays_while_another_cannot_pull_the_image(self):
        self.fail_to_pull(THIRD)
        self.restart(SECOND, code=6, outcome="refused")
        self.assertEqual(self.cluster.deleted, [])

    def test_a_dry_run_shows_the_way(self):
        plan = self.plan("restart", "--kubeconfig", self.config, "--via", "port-forward", *LATE)
        self.assertEqual([step["id"] for step in plan["steps"]],
                         [f"replace-{THIRD}", f"replace-{SECOND}", "switch", f"replace-{FIRST}", "return-home", "verify"])
        self.assertEqual(self.cluster.deleted, [])

    def test_permissions_that_cannot_be_reviewed_are_unknown(self):
        self.cluster.on("POST", "/selfsubjectaccessreviews", refused(500, "InternalError"), for_ever=True)
        answer = self.begin("restart", SECOND, "--dry-run", *LATE).finish()
        self.assertEqual(answer.code, 6, answer)
        plan = json.loads(answer.out.splitlines()[0])
        self.assertEqual([check["verdict"] for check in plan["checks"] if check["name"] == "permissions"], ["unknown"])

    def test_no_other_node_holds_the_data(self):
        """The master saves nothing, and its replicas cannot log in: restarted it would be empty."""
        self.servers[0].command("SET", "only-here", "1")
        for replica in self.servers[1:]:
            replica.command("CONFIG", "SET", "masterauth", "wrong")
            replica.command("CLIENT", "KILL", "TYPE", "master")
        eventually("they are cut off", lambda: all(replica.info()["master_link_status"] == "down" for replica in self.servers[1:]))
        change = self.restart(FIRST, code=6, outcome="refused")
        self.assertIn("the restart was refused by", change.result["errors"][0]["message"])
        self.assertEqual((self.cluster.deleted, self.servers[0].command("GET", "only-here")), ([], b"1"))

    def test_a_node_that_is_not_there(self):
        answer = self.start("restart", "other-0", "--kubeconfig", self.config, "--via", "port-forward", "--yes").finish()
        self.assertEqual(answer.code, 3, answer)
        self.assertIn(f"available nodes: {FIRST}, {SECOND}, {THIRD}", answer.err)

    def test_plain_hosts_have_no_pods(self):
        answer = self.start("restart", nodes=self.servers).finish()
        self.assertEqual(answer.code, 3, answer)
        self.assertIn("a restart works only in Kubernetes", answer.err)
