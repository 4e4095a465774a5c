"""Whoever owns a workload is named by every change, whatever its kind. A real API server keeps the ownerReferences and managedFields."""
import json
import os
import tempfile
import unittest
from pathlib import Path

from instance import Instance
from program import redisctl
from real_api import RealApi
from servers import eventually

GROUP = "db.example.com"
# The plural cannot be guessed from the kind.
CRD = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"keystoria.{GROUP}"},
       "spec": {"group": GROUP, "scope": "Namespaced", "names": {"kind": "KeyStore", "plural": "keystoria", "singular": "keystore"},
                "versions": [{"name": "v1beta2", "served": True, "storage": True,
                              "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
# These pods run on no machine, and the one that runs the test may be busy.
ANYWAY = ("--override", "k8s-node", "--override", "latency")
CHANGES = [("config", "set", "hz", "20"), ("sentinel", "set", "parallel-syncs", "3"), ("failover", *ANYWAY), ("scale", "replicas", "4"),
           ("scale", "sentinels", "5"), ("restart", *ANYWAY)]


def setUpModule():
    global API, GROUP_OF_SERVERS
    API = unittest.enterModuleContext(RealApi(CRD))
    GROUP_OF_SERVERS = unittest.enterModuleContext(Instance())
    eventually("the CRD is served", lambda: API.kubectl("get", "keystoria", check=False).returncode == 0)


class Owners(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.ns = f"owners-{os.urandom(3).hex()}"
        API.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.ns}})

    def create(self, api: str, kind: str, name: str, spec: dict, owners: list = (), manager: str = "helm") -> dict:
        """Returns an ownerReference to it."""
        thing = {"apiVersion": api, "kind": kind, "metadata": {"name": name, "namespace": self.ns, "ownerReferences": list(owners)}, "spec": spec}
        made = json.loads(API.kubectl("create", "--field-manager", manager, "-f", "-", "-o", "json", input=json.dumps(thing)).stdout)
        return {"apiVersion": api, "kind": kind, "name": name, "uid": made["metadata"]["uid"], "controller": True}

    def install(self, owners: list = (), manager: str = "helm", **more) -> None:
        """Two StatefulSets, where the name of one begins with that of the other."""
        for name, program, servers in (("redis", "redis-server", [GROUP_OF_SERVERS.master, *GROUP_OF_SERVERS.replicas]),
                                       ("redis-sentinel", "redis-sentinel", GROUP_OF_SERVERS.sentinels)):
            template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "redis", "image": "redis:7"}]}}
            spec = {"serviceName": name, "selector": {"matchLabels": {"app": name}}, "replicas": 3, "template": template, **more}
            workload = self.create("apps/v1", "StatefulSet", name, spec, owners, manager)
            status = {"observedGeneration": 1, "replicas": 3, "readyReplicas": 3, "updatedReplicas": 3}
            API.kubectl("patch", "statefulset", name, "-n", self.ns, "--subresource", "status", "--type", "merge", "-p", json.dumps({"status": status}))
            for i, server in enumerate(servers, more.get("ordinals", {}).get("start", 0)):
                API.pod(f"{name}-{i}", server.port, {"app": name}, workload, namespace=self.ns, program=program)

    def run_redisctl(self, *words):
        return redisctl(*words, "--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns)

    def plan(self, *words, code: int = 0) -> str:
        answer = self.run_redisctl(*words, "--dry-run")
        self.assertEqual(answer.code, code, answer)
        return " ".join((answer.out + answer.err).split())

    def test_an_empty_number_of_pods_is_a_usage_error(self):
        self.install()
        self.plan("scale", "replicas", "", code=2)

    def test_an_unknown_operator(self):
        self.install([self.create(f"{GROUP}/v1beta2", "KeyStore", "cache", {"size": 3})])
        for words in CHANGES:
            with self.subTest(words):
                plan = self.plan(*words, code=6 if words[0] in ("scale", "restart") else 0)
                self.assertIn("belongs to KeyStore cache", plan)
                self.assertNotIn("change the image", plan)
                if words[0] != "failover":
                    self.assertIn(f"edit keystore.{GROUP} cache -n {self.ns}", plan)
        API.kubectl("get", f"keystore.{GROUP}", "cache", "-n", self.ns)
        self.plan("scale", "replicas", "4", "--override", "operator")

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual(self.run_redisctl("backup", "k8s", "--dir", folder).code, 0)
        saved, = folder.glob("*.keystoria.k8s.json")
        API.kubectl("delete", "keystore", "cache", "-n", self.ns)
        API.kubectl("apply", "-f", saved)
        self.assertEqual(API.get("keystore", "cache", "-n", self.ns)["spec"], {"size": 3})

    def test_a_foreign_field_manager(self):
        self.install(manager="some-controller")
        for words in CHANGES:
            with self.subTest(words):
                self.assertIn("is managed by field manager some-controller", self.plan(*words))

    def test_helm_is_no_owner_and_sentinels_scale_in_their_statefulset(self):
        self.install()
        self.assertIn("Set replicas of statefulset redis-sentinel to 5", self.plan("scale", "sentinels", "5"))
        self.assertNotRegex(self.plan("scale", "replicas", "2"), "managed by|belongs to|DELETED|utoscaler")

    def test_an_autoscaler_volumes_and_ordinals(self):
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        self.install(volumeClaimTemplates=[claim], persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"}, ordinals={"start": 5})
        target = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "redis"}
        self.create("autoscaling/v2", "HorizontalPodAutoscaler", "by-load", {"scaleTargetRef": target, "maxReplicas": 5})
        plan = self.plan("scale", "replicas", "2")
        self.assertIn("HorizontalPodAutoscaler by-load also sets the replica count", plan)
        self.assertIn("the volumes of 1 removed pod will be DELETED", plan)
        self.assertNotIn("Switch from", plan, "the master's pod has the lowest ordinal, and stays")
        self.assertNotRegex(self.plan("scale", "sentinels", "5"), "DELETED|utoscaler")
