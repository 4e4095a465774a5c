"""A rotation names every pod of the namespace that reads the Secret, and --finish waits for their restart."""
import json
import time

from cluster import NAME
from switching import Switching

KEY = "redis-password"
READERS = {
    "haproxy": {"containers": [{"name": "main", "env": [{"name": "P", "valueFrom": {"secretKeyRef": {"name": NAME, "key": KEY}}}]}]},
    "worker": {"containers": [{"name": "main", "envFrom": [{"secretRef": {"name": NAME}}]}]},
    "web": {"containers": [{"name": "main"}], "volumes": [{"name": "auth", "secret": {"secretName": NAME}}]},
}
OTHER_KEY = {"containers": [{"name": "main", "env": [{"name": "P", "valueFrom": {"secretKeyRef": {"name": NAME, "key": "other"}}}]}]}


class SecretReaders(Switching):
    def add_pod(self, name: str, spec: dict, phase: str = "Running") -> None:
        self.cluster.store("pods", {"metadata": {"name": name, "labels": {}, "creationTimestamp": "2020-01-01T00:00:00Z"}, "spec": spec,
                                    "status": {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}})

    def restart(self, *pods: str) -> None:
        created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 5))
        for pod in pods:
            self.cluster.change("pods", pod, lambda thing: thing["metadata"].update(creationTimestamp=created))

    def pending(self, code: int) -> list:
        answer = self.start("password rotate", "--finish", "--dry-run", "--kubeconfig", self.config, "--via", "port-forward").finish()
        self.assertEqual(answer.code, code, answer)
        plan = json.loads(answer.out.splitlines()[0])  # a refusal follows it
        check, = (one for one in plan["checks"] if one["name"] == "pods-restarted")
        return [] if check["verdict"] == "ok" else sorted(check["value"].partition(": ")[2].split(", "))

    def test_finish_names_the_pods_that_still_have_the_old_password(self):
        for name, spec in READERS.items():
            self.add_pod(name, spec)
        self.add_pod("exporter", OTHER_KEY)
        self.add_pod("old-job", READERS["worker"], phase="Succeeded")
        readers = sorted([*self.cluster.names, *READERS])

        notes = self.plan("password rotate", "--kubeconfig", self.config, "--via", "port-forward")["notes"]
        note, = (one for one in notes if one.startswith(f"these pods read Secret {NAME}: "))
        self.assertEqual(sorted(note.partition(": ")[2].split(", ")), readers)
        self.finished(self.begin("password rotate"))

        self.assertEqual(self.pending(code=6), readers)
        self.restart(*self.cluster.names, "worker")
        self.assertEqual(self.pending(code=6), ["haproxy", "web"])
        self.restart("haproxy", "web")
        self.assertEqual(self.pending(code=0), [])
