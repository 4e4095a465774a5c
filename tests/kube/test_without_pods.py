"""An instance without pods is still an instance."""
import exposition
from cluster import LABELS, NAME
from program import redisctl
from switching import Switching

QUEUE = {**LABELS, "app.kubernetes.io/instance": "queue"}


class WithoutPods(Switching):
    def add_stateful_set(self, name, replicas, labels=QUEUE, container=None):
        container = container or {"name": "redis", "image": "redis:7", "command": ["redis-server"]}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        self.cluster.store("statefulsets", {"metadata": {"name": name, "labels": labels}, "spec": {"replicas": replicas, "template": template}, "status": {}})

    def ask(self, *words):
        return redisctl(words[0], "--kubeconfig", self.config, "--via", "port-forward", *words[1:])

    def health(self, *words):
        answer = self.ask(*words, "--json")
        return answer.code, {item.get("name") or item["instance"]: item["health"] for item in answer.document["items"]}

    def exported(self, *flags):
        findings = exposition.parse(self.ask("metrics", *flags).out).get("redisctl_finding", [])
        return [(labels["code"], labels["severity"]) for labels, _ in findings]

    def test_pods_that_a_quota_rejects_are_critical_everywhere(self):
        self.add_stateful_set("queue", 2)
        both = {NAME: "healthy", "queue": "critical"}
        self.assertEqual(self.health("status"), (1, both))
        self.assertEqual(self.health("status", "queue"), (1, {"queue": "critical"}))
        self.assertEqual(self.health("replication-info", "--fail-on", "critical"), (1, both))
        self.assertEqual(self.health("wait", "--for", "healthy", "--timeout", "2s"), (4, both))
        self.assertEqual(self.health("doctor", "queue"), (1, {"queue": "critical"}))
        self.assertEqual(self.exported(), [("PODS_MISSING", "critical")])
        self.assertEqual(self.exported("--instance", "queue"), [("PODS_MISSING", "critical")])
        self.assertIn("PODS_MISSING", self.ask("metrics", "--json").out)
        self.assertIn("critical", self.ask("watch", "queue", "--duration", "100ms").out)
        for words in (["status"], ["status", "queue"], ["status", "--mermaid"], ["status", "queue", "-o", "wide"], ["doctor"]):
            self.assertEqual(self.ask(*words).code, 1, words)

    def test_a_label_selector_matches_the_stateful_set(self):
        self.add_stateful_set("queue", 2)
        label = "app.kubernetes.io/instance"
        self.assertEqual(self.health("status", "-l", f"{label}=queue"), (1, {"queue": "critical"}))
        self.assertEqual(self.health("status", "-l", f"{label}={LABELS[label]}"), (0, {NAME: "healthy"}))

    def test_the_only_instance_of_a_namespace(self):
        for pod in self.cluster.names:
            self.cluster.delete("pods", pod, {})
        self.cluster.delete("statefulsets", NAME, {})
        self.add_stateful_set(NAME, 3, LABELS)
        self.assertEqual(self.health("status"), (1, {NAME: "critical"}))

    def test_one_that_is_scaled_to_zero_is_listed_and_fails_nothing(self):
        self.add_stateful_set("queue", 0)
        self.assertEqual(self.health("status", "--fail-on", "warning"), (0, {NAME: "healthy", "queue": "healthy"}))
        self.assertEqual(self.exported(), [("SCALED_TO_ZERO", "info")])
        for words in (["wait", "--for", "healthy", "--for", "replicas=2", "--for", f"master={NAME}-0"], ["wait", "queue", "--for", "healthy"],
                      ["doctor", "queue"], ["exec", "--", "SET", "key", "1"]):
            self.assertEqual(self.ask(*words).code, 0, words)

    def test_another_program_is_no_instance(self):
        self.add_stateful_set("postgres", 1, {"app": "postgres"}, {"name": "postgres", "image": "postgres:16"})
        self.assertEqual(self.health("status"), (0, {NAME: "healthy"}))

    def test_a_stateful_set_of_a_running_instance_is_no_second_one(self):
        self.add_stateful_set(f"{NAME}-replicas", 2, LABELS)
        self.assertEqual(self.health("status"), (0, {NAME: "degraded"}))
