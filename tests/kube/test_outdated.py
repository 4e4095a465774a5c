"""Pods that run an older template than their StatefulSet: `status` shows them, and `restart --outdated` replaces only them."""
import json

from cluster import NAME, refused
from switching import FIRST, SECOND, THIRD, Switching
from workloads import REVISION, Workloads, revision_of

NEW_IMAGE = "redis:7-new"


class Outdated(Switching):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Workloads(self.servers))
        self.config = self.cluster.kubeconfig()

    def change_template(self, strategy: str = "OnDelete", updated: tuple = ()) -> None:
        def change(workload: dict) -> None:
            workload["spec"]["updateStrategy"] = {"type": strategy}
            workload["spec"]["template"] = {"spec": {"containers": [workload["spec"]["template"]["spec"]["containers"][0] | {"image": NEW_IMAGE}]}}

        self.cluster.change("statefulsets", NAME, change)
        for name in updated:
            self.cluster.change("pods", name, lambda pod: pod["metadata"]["labels"].update({REVISION: revision_of(NEW_IMAGE)}))
        self.cluster.update_status()

    def restart(self, *arguments, code: int = 0) -> dict:
        answer = self.begin("restart", "--outdated", "--override", "latency", "--wait", "30s", *arguments).finish()
        self.assertEqual(answer.code, code, answer)
        return json.loads(answer.out.splitlines()[-1])

    def status(self) -> dict:
        answer = self.start("status", "--kubeconfig", self.config, "--via", "port-forward", "--fail-on", "warning").finish()
        self.assertEqual(answer.code, 0, answer)
        return answer.document

    def outdated(self) -> list:
        return [node["name"] for node in self.status()["items"][0]["nodes"] if node["outdated"]]

    def test_status_shows_them_and_stays_healthy(self):
        self.assertEqual((self.outdated(), self.status()["findings"]), ([], []))
        self.change_template(updated=(THIRD,))
        self.assertEqual(self.outdated(), [FIRST, SECOND])
        document = self.status()
        finding, = document["findings"]
        self.assertEqual((document["items"][0]["health"], finding["code"], finding["severity"]), ("healthy", "PODS_OUTDATED", "info"))
        self.assertRegex(finding["hint"], r"^redisctl restart --outdated ")

    def hint_while_pending(self, pod) -> str:
        waiting = [{"name": "redis", "ready": False, "state": {"waiting": {"reason": "ImagePullBackOff"}}}]
        unready = [{"type": "Ready", "status": "False"}]
        status = {"phase": "Pending", "conditions": unready, "containerStatuses": waiting}
        self.cluster.change("pods", pod, lambda found: found["status"].update(status))
        self.server(pod).stop()
        answer = self.start("status", "--kubeconfig", self.config, "--via", "port-forward").finish()
        return next(each["hint"] for each in answer.document["findings"] if each["code"] == "PODS_OUTDATED")

    def test_a_pod_that_cannot_start_has_a_hint_that_is_not_refused(self):
        self.change_template("RollingUpdate", updated=(THIRD,))
        self.assertNotIn("restart", self.hint_while_pending(THIRD))
        self.assertIn(f"redisctl restart {SECOND}", self.hint_while_pending(SECOND))
        self.assertRegex(self.hint_while_pending(FIRST), f"kubectl .*delete pod .*{FIRST}")

    def test_with_a_guard_the_hint_takes_no_lock(self):
        guard = self.begin("guard")
        self.addCleanup(guard.finish)
        self.addCleanup(guard.process.terminate)
        guard.until_event("watch", "started", seconds=60)
        self.change_template("RollingUpdate")
        self.assertRegex(self.hint_while_pending(THIRD), f"kubectl .*delete pod .*{THIRD}")

    def test_a_label_that_holds_an_operator_back_hides_nothing(self):
        self.change_template(updated=(FIRST, SECOND, THIRD))
        self.cluster.change("pods", FIRST, lambda pod: pod["metadata"].update(annotations={"redisctl.io/revision": "a"}))
        self.assertEqual(self.outdated(), [FIRST])

    def test_only_they_are_replaced_and_then_there_is_nothing_to_do(self):
        self.change_template(updated=(THIRD,))
        self.write()
        self.assertEqual(self.restart()["outcome"], "done")
        self.check_state(FIRST)
        self.assertEqual((self.restart()["outcome"], self.cluster.deleted, self.outdated()), ("noop", [SECOND, FIRST], []))

    def test_nothing_to_do_needs_no_healthy_instance(self):
        self.server(THIRD).stop()
        self.assertEqual((self.restart()["outcome"], self.cluster.deleted), ("noop", []))

    def test_a_broken_pod_is_repaired_only_if_it_is_outdated(self):
        self.change_template(updated=(THIRD,))
        self.server(THIRD).command("CONFIG", "SET", "masterauth", "wrong")
        self.server(THIRD).command("CLIENT", "KILL", "TYPE", "master")
        self.assertEqual((self.restart(code=6)["outcome"], self.cluster.deleted), ("refused", []))
        self.cluster.change("pods", THIRD, lambda pod: pod["metadata"]["labels"].update({REVISION: "a"}))
        self.cluster.change("pods", FIRST, lambda pod: pod["metadata"]["labels"].update({REVISION: revision_of(NEW_IMAGE)}))
        self.assertEqual((self.restart()["outcome"], self.cluster.deleted), ("done", [THIRD, SECOND]))

    def test_a_rolling_update_is_left_to_kubernetes(self):
        self.change_template("RollingUpdate")
        finding, = self.status()["findings"]
        self.assertRegex(finding["hint"], f"kubectl .*rollout status statefulset .*{NAME}")
        error, = self.restart(code=6)["errors"]
        self.assertRegex(error["hint"], r"kubectl .*patch statefulset .*OnDelete")
        self.assertEqual(self.cluster.deleted, [])

    def test_an_unknown_template_is_not_nothing_to_do(self):
        self.cluster.change("statefulsets", NAME, lambda workload: workload["metadata"].update(generation=2))
        self.assertEqual(self.begin("restart", "--outdated", "--wait", "1s").finish().code, 6)
        self.cluster.on("GET", "/statefulsets", refused(403, "Forbidden"), for_ever=True)
        self.assertEqual(self.begin("restart", "--outdated").finish().code, 5)

    def test_names_are_a_usage_error(self):
        self.assertEqual(self.begin("restart", "--outdated", SECOND).finish().code, 2)
