"""`upgrade manifests` beside a real API server: it foretells what `kubectl apply` is told, and what breaks Redis although Kubernetes takes it."""
import copy
import json
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, schema_of
from program import redisctl
from real_api import RealApi
from servers import Server, eventually
from schema import problems

SELECT = {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "redis"}
LABELS = {**SELECT, "app.kubernetes.io/managed-by": "Helm", "helm.sh/chart": "redis-0.3.0"}
POD_NAME = "statefulset.kubernetes.io/pod-name"


def chart(mode: str = "replica", version: str = "0.3.0", password: bool = True, replicas: int = 2) -> list:
    """What the sb chart prints for its two modes: a StatefulSet and its Services."""
    labels = {**LABELS, "helm.sh/chart": f"redis-{version}"}
    container = {"name": "redis", "image": "redis:7", "command": ["redis-server"], "ports": [{"name": "redis", "containerPort": 6379}]}
    if password:
        container["env"] = [{"name": "REDIS_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "redis", "key": "redis-password"}}}]
    spec = {"containers": [container]}
    if mode == "replica":
        spec["initContainers"] = [{"name": "setup-replication", "image": "redis:7", "command": ["sh", "-c", "true"]}]
    claim = {"metadata": {"name": "redis-data", "labels": labels}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    workload = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "redis", "labels": labels},
                "spec": {"serviceName": "redis-headless" if mode == "replica" else "redis", "replicas": replicas, "selector": {"matchLabels": SELECT},
                         "template": {"metadata": {"labels": LABELS}, "spec": spec}, "volumeClaimTemplates": [claim]}}

    def service(name: str, selector: dict, **more) -> dict:
        return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "labels": labels},
                "spec": {"selector": selector, "ports": [{"name": "redis", "port": 6379}], **more}}

    if mode != "replica":
        return [workload, service("redis", SELECT)]
    return [workload, service("redis-headless", SELECT, clusterIP="None"), service("redis-master", {**SELECT, POD_NAME: "redis-0"})]


def setUpModule():
    global API, SERVERS
    API = unittest.enterModuleContext(RealApi())
    master = unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD))
    SERVERS = [master, unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=master)).wait_linked()]


class Manifests(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.ns = f"ns-{abs(hash(self.id())) % 100000}"
        API.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.ns}})
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def install(self, things: list) -> None:
        """Through Helm's eyes: created, not applied. The pods that controllers would make are processes here."""
        API.kubectl("create", "-n", self.ns, "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": things}))
        API.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "redis", "namespace": self.ns}, "stringData": {"redis-password": PASSWORD}})
        workload = API.get("statefulset", "redis", "-n", self.ns)
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "redis", "uid": workload["metadata"]["uid"], "controller": True}
        for i, server in enumerate(SERVERS):
            API.pod(f"redis-{i}", server.port, {**LABELS, POD_NAME: f"redis-{i}"}, owner, "", self.ns, secret="redis")
        for service in (each for each in things if each["kind"] == "Service"):
            selector = service["spec"]["selector"]
            endpoints = [{"addresses": [f"192.0.2.{i + 1}"], "conditions": {"ready": True},
                          "targetRef": {"kind": "Pod", "name": f"redis-{i}", "namespace": self.ns}}
                         for i in range(2) if selector.get(POD_NAME, f"redis-{i}") == f"redis-{i}"]
            name = service["metadata"]["name"]
            API.apply({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4", "endpoints": endpoints,
                       "metadata": {"name": name, "namespace": self.ns, "labels": {"kubernetes.io/service-name": name}}})

    def check(self, things: list, code: int) -> tuple:
        text = "\n---\n".join(json.dumps(thing, indent=1) for thing in things)
        answer = redisctl("upgrade", "manifests", "-", "--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns, "--json", input=text)
        self.assertEqual(answer.code, code, answer)
        self.assertEqual(problems(answer.document, schema_of("ManifestCheck")), [], answer)
        return answer.document["items"], {finding["code"]: finding for finding in answer.document["findings"] if finding["severity"] != "info"}

    def kubectl_says(self, things: list) -> str:
        done = API.kubectl("apply", "--server-side", "--force-conflicts", "--dry-run=server", "-n", self.ns, "-f", "-", check=False,
                           input=json.dumps({"apiVersion": "v1", "kind": "List", "items": things}))
        return done.stderr

    def test_the_same_again_and_a_first_installation_give_nothing(self):
        for mode in ("standalone", "replica"):
            with self.subTest(mode):
                items, found = self.check(chart(mode, replicas=1 if mode == "standalone" else 3), code=0)
                self.assertEqual(({item["accepted"] for item in items}, found), ({True}, {}))
        self.install(chart())
        self.assertEqual(self.check(chart(), code=0)[1], {})

    def test_from_standalone_to_replica_the_service_name_is_refused(self):
        self.install(chart("standalone"))
        new = chart("replica")
        items, found = self.check(new, code=1)
        refused, = (item for item in items if not item["accepted"])
        self.assertEqual((refused["kind"], refused["name"]), ("StatefulSet", "redis"))
        self.assertIn("updates to statefulset spec for fields other than", refused["reason"])
        self.assertIn(refused["reason"].partition(" is invalid: ")[2], self.kubectl_says(new))
        self.assertIn("serviceName (redis → redis-headless) cannot be changed", found["MANIFEST_REFUSED"]["message"])
        self.assertIn(f"delete statefulset redis -n {self.ns} --cascade=orphan", found["MANIFEST_REFUSED"]["hint"])

    def test_another_version_of_the_chart_changes_the_labels_of_the_claims(self):
        self.install(chart())
        items, found = self.check(chart(version="0.4.0"), code=1)
        self.assertEqual([item["accepted"] for item in items], [False, True, True])
        self.assertIn(items[0]["reason"].partition(" is invalid: ")[2], self.kubectl_says(chart(version="0.4.0")))
        self.assertTrue(found["MANIFEST_REFUSED"]["message"].endswith("volumeClaimTemplates cannot be changed"), found)

    def test_what_kubernetes_takes_and_redis_does_not_bear(self):
        self.install(chart())
        scaler = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "redis"},
                  "spec": {"maxReplicas": 5, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "redis"}}}
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "only-shop"},
                  "spec": {"podSelector": {"matchLabels": SELECT}, "policyTypes": ["Ingress"],
                           "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "shop"}}}]}]}}
        _, found = self.check([*chart(password=False), scaler, policy], code=1)
        self.assertEqual(set(found), {"MANIFEST_DROPS_PASSWORD", "MANIFEST_AUTOSCALES", "POLICY_FORBIDS_LINK"})

    def test_several_masters_behind_one_service(self):
        _, found = self.check(chart("standalone", replicas=3), code=1)
        self.assertIn("3 pods without replication", found["MANIFEST_SEVERAL_MASTERS"]["message"])

    def test_the_master_is_away_from_home(self):
        things = chart()
        things[2]["spec"]["selector"][POD_NAME] = "redis-1"
        self.install(things)
        self.addCleanup(SERVERS[1].wait_linked)
        self.addCleanup(SERVERS[1].command, "REPLICAOF", "127.0.0.1", str(SERVERS[0].port))
        self.addCleanup(SERVERS[0].command, "REPLICAOF", "NO", "ONE")
        SERVERS[1].command("REPLICAOF", "NO", "ONE")
        SERVERS[0].command("REPLICAOF", "127.0.0.1", str(SERVERS[1].port))
        eventually("it follows", lambda: SERVERS[0].info()["master_link_status"] == "up")
        _, found = self.check(chart(replicas=1), code=1)
        self.assertEqual(set(found), {"MANIFEST_MOVES_SERVICE", "MANIFEST_REMOVES_MASTER"})
        self.assertIn("Service redis-master would route to redis-0, but the master is redis-1", found["MANIFEST_MOVES_SERVICE"]["message"])
        self.assertIn("redisctl return-home", found["MANIFEST_MOVES_SERVICE"]["hint"])

    def test_yaml_as_people_write_it(self):
        file = self.folder / "redis.yaml"
        config = ("# Source: redis/templates/config.yaml\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: redis\n"
                  "data:\n  redis.conf: |\n    appendonly yes\n")
        pod = ("apiVersion: v1\nkind: Pod\nmetadata: {name: once}\nspec:\n  containers: [{name: a, image: b}]\n"
               "  volumes:\n  - name: scripts\n    configMap: {name: redis, defaultMode: 0755}\n")
        file.write_text(f"---\n# nothing\n---\n{config}--- # next\n{pod}")
        answer = redisctl("upgrade", "manifests", file, "--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns)
        self.assertEqual((answer.code, answer.err), (0, ""), answer)
        self.assertEqual([line.split() for line in answer.out.splitlines()],
                         [["KIND", "NAME", "ACCEPTED"], ["ConfigMap", "redis", "yes"], ["Pod", "once", "yes"]])
        for text, cause in (("a: [", "it is not valid YAML"), ("a: 1", "it is missing kind or apiVersion"), ("", "it is empty")):
            file.write_text(text)
            answer = redisctl("upgrade", "manifests", file, "--kubeconfig", API.kubeconfig)
            self.assertEqual(answer.code, 2, answer)
            self.assertIn(cause, answer.err)

    def test_a_kind_that_the_cluster_does_not_have(self):
        monitor = {"apiVersion": "monitoring.coreos.com/v1", "kind": "ServiceMonitor", "metadata": {"name": "redis"}}
        items, found = self.check([*copy.deepcopy(chart()), monitor], code=1)
        self.assertEqual([item["accepted"] for item in items], [True, True, True, False])
        self.assertIn("the cluster does not recognize kind ServiceMonitor in API version monitoring.coreos.com/v1", found["MANIFEST_REFUSED"]["message"])


if __name__ == "__main__":
    unittest.main()
