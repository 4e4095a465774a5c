"""An instance includes the pods that should exist."""
from cluster import LABELS, NAME, refused
from switching import FIRST, Switching

CHECKS = ("status --fail-on warning", "replica-lag --max-bytes 10MiB", "wait --for healthy --timeout 2s", "wait --for lag<=10MiB --timeout 2s")


class MissingPods(Switching):
    def ask(self, command):
        return self.start(command, "--kubeconfig", self.config, "--via", "port-forward").finish()

    def codes(self, command="status"):
        return [finding["code"] for finding in self.ask(command).document["findings"]]

    def test_every_check_fails_while_a_pod_is_missing(self):
        self.assertEqual(self.codes(), [])
        self.cluster.change("statefulsets", NAME, lambda workload: workload["spec"].update(replicas=4))
        self.assertEqual(self.codes(), ["PODS_MISSING"])
        self.assertIn("PODS_MISSING", self.codes("doctor"))
        self.assertEqual([check for check in CHECKS if self.ask(check).code == 0], [])

    def test_a_stateful_set_without_pods_counts_only_for_its_own_application(self):
        self.cluster.change("statefulsets", NAME, lambda workload: workload["metadata"].update(labels=LABELS))
        for application, expected in (("postgresql", []), ("redis", ["PODS_MISSING"])):
            metadata = {"name": f"{application}-replicas", "labels": {**LABELS, "app.kubernetes.io/name": application}}
            self.cluster.store("statefulsets", {"metadata": metadata, "spec": {"replicas": 2}, "status": {}})
            self.assertEqual(self.codes(), expected)

    def test_a_pod_that_the_selector_excludes_is_not_missing(self):
        self.assertNotIn("PODS_MISSING", self.codes(f"status -l statefulset.kubernetes.io/pod-name={FIRST}"))

    def test_an_unreadable_count_is_reported(self):
        self.cluster.on("GET", r"/statefulsets\?", refused(403, "Forbidden"), for_ever=True)
        self.assertEqual(self.codes(), ["POD_COUNT_UNKNOWN"])
