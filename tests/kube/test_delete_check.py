"""`delete-check` beside a real API server and its garbage collector: what it names is gone after the deletion, and nothing else."""
import json
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, schema_of
from program import redisctl
from real_api import RealApi
from servers import Server, eventually
from schema import problems

GROUP = "databases.spotahome.com"
CRD = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"redisfailovers.{GROUP}"},
       "spec": {"group": GROUP, "scope": "Namespaced", "names": {"kind": "RedisFailover", "plural": "redisfailovers", "singular": "redisfailover"},
                "versions": [{"name": "v1", "served": True, "storage": True,
                              "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
CONTROLLERS = "garbage-collector-controller,persistentvolumeclaim-protection-controller,namespace-controller"


def owner(thing: dict) -> dict:
    return {"apiVersion": thing["apiVersion"], "kind": thing["kind"], "name": thing["metadata"]["name"], "uid": thing["metadata"]["uid"], "controller": True}


def setUpModule():
    global API, SERVERS
    API = unittest.enterModuleContext(RealApi(CRD, controllers=CONTROLLERS))
    eventually("the CRD is served", lambda: API.kubectl("get", "redisfailovers", check=False).returncode == 0)
    master = unittest.enterModuleContext(Server(password=PASSWORD))
    SERVERS = [master, unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=master)).wait_linked()]


class Deleting(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.ns = f"ns-{self.id().rsplit('.', 1)[1].replace('_', '-')[5:45].strip('-')}"
        API.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.ns}})
        self.addCleanup(API.kubectl, "delete", "namespace", self.ns, "--wait=false", check=False)
        self.backups = self.enterContext(tempfile.TemporaryDirectory())

    def made(self, kind: str, name: str, version: str, owners: list = (), annotations: dict = None, **rest) -> dict:
        metadata = {"name": name, "namespace": self.ns, "ownerReferences": list(owners), "annotations": annotations or {}}
        API.apply({"apiVersion": version, "kind": kind, "metadata": metadata, **rest})
        return API.get(kind.lower(), name, "-n", self.ns)

    def workload(self, name: str, **how) -> dict:
        labels = {"app.kubernetes.io/name": name}
        return self.made("StatefulSet", name, "apps/v1", spec={"serviceName": name, "selector": {"matchLabels": labels}, "replicas": 2,
                         "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "redis", "image": "redis:7"}]}}}, **how)

    def volume(self, claim: str, policy: str, owners: list = (), annotations: dict = None) -> None:
        volume = f"{self.ns}-{claim}"
        size = {"storage": "1Gi"}
        API.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": volume},
                   "spec": {"capacity": size, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": policy, "hostPath": {"path": "/nowhere"}}})
        self.made("PersistentVolumeClaim", claim, "v1", owners, annotations,
                  spec={"volumeName": volume, "accessModes": ["ReadWriteOnce"], "storageClassName": "", "resources": {"requests": size}})

    def pods(self, set_: dict, labels: dict, claims: list) -> None:
        for i, (server, claim) in enumerate(zip(SERVERS, claims, strict=True)):
            API.pod(f"{set_['metadata']['name']}-{i}", server.port, labels, owner(set_), claim, self.ns, REDIS_PASSWORD=PASSWORD)

    def failover(self, keep: bool = False) -> dict:
        """As the operator makes it: keepAfterDeletion leaves the claims without an owner."""
        failover = self.made("RedisFailover", "cache", f"{GROUP}/v1", spec={"redis": {"replicas": 2}, "sentinel": {"replicas": 0}})
        workload = self.workload("rfr-cache", owners=[owner(failover)])
        claims = [f"data-rfr-cache-{i}" for i in range(2)]
        for claim, policy in zip(claims, ("Delete", "Retain"), strict=True):
            self.volume(claim, policy, [] if keep else [owner(failover)])
        self.volume("somebody-elses", "Delete")
        self.pods(workload, {"app.kubernetes.io/name": "cache", "app.kubernetes.io/part-of": "redis-failover", "app.kubernetes.io/component": "redis",
                             f"redisfailovers.{GROUP}/name": "cache"}, claims)
        return failover

    def check(self, *words, code: int = 1):
        answer = redisctl("delete-check", *words, "--kubeconfig", API.kubeconfig, "--via", "direct", "--dir", self.backups, "-n", self.ns, "--json")
        self.assertEqual(answer.code, code, answer)
        self.assertNotIn(PASSWORD, answer.out + answer.err)
        self.assertEqual(problems(answer.document, schema_of("DeleteCheck")), [], answer)
        item, = answer.document["items"]
        return item, {finding["code"]: finding for finding in answer.document["findings"]}

    def claims(self) -> set:
        return {claim["metadata"]["name"] for claim in API.get("pvc", "-n", self.ns)["items"] if "deletionTimestamp" not in claim["metadata"]}

    def deleted_by(self, item: dict) -> None:
        """Does what the command in it says, and compares: of the claims those are gone that it named."""
        before = self.claims()
        named = {volume["claim"] for volume in item["volumes"] if volume["why"].startswith("RedisFailover")}
        API.kubectl(*item["command"].split()[1:])
        eventually("the garbage collector has been there", lambda: self.claims() == before - named, 30)

    def test_a_redisfailover_takes_its_volumes(self):
        self.failover()
        item, found = self.check("--instance", "cache")
        self.assertEqual(item["command"], f"kubectl --kubeconfig {API.kubeconfig} delete redisfailover cache -n {self.ns}")
        self.assertEqual([(volume["claim"], volume["pod"], volume["policy"], volume["data"], volume["why"]) for volume in item["volumes"]],
                         [("data-rfr-cache-0", "rfr-cache-0", "Delete", "lost", "RedisFailover cache owns the PVC"),
                          ("data-rfr-cache-1", "rfr-cache-1", "Retain", "kept", "RedisFailover cache owns the PVC")])
        self.assertEqual(set(found) & {"DELETE_WITHOUT_BACKUP", "DELETE_LOSES_DATA", "DELETE_TAKES_OTHERS"}, {"DELETE_WITHOUT_BACKUP", "DELETE_LOSES_DATA"})
        self.assertIn(f"kubectl patch pv {self.ns}-data-rfr-cache-0", found["DELETE_LOSES_DATA"]["hint"].replace(f"--kubeconfig {API.kubeconfig} ", ""))
        self.deleted_by(item)

    def test_with_keep_after_deletion_no_volume_goes(self):
        self.failover(keep=True)
        item, found = self.check("--instance", "cache")
        self.assertEqual({(volume["data"], volume["why"]) for volume in item["volumes"]}, {("kept", "the PVC is not owned by a deleted object")})
        self.assertNotIn("DELETE_LOSES_DATA", found)
        self.deleted_by(item)

    def test_the_crd_takes_those_of_all_namespaces(self):
        self.failover()
        API.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "elsewhere"}},
                  {"apiVersion": f"{GROUP}/v1", "kind": "RedisFailover", "metadata": {"name": "other", "namespace": "elsewhere"}})
        self.addCleanup(API.kubectl, "delete", "redisfailover", "other", "-n", "elsewhere")
        item, found = self.check("crd")
        self.assertLessEqual({f"{self.ns}/cache", "elsewhere/other"}, set(item["systems"]))
        self.assertIn("elsewhere/other", found["DELETE_TAKES_OTHERS"]["message"])
        self.assertIn("data-rfr-cache-0", [volume["claim"] for volume in item["volumes"]])

    def test_a_release_of_helm(self):
        marks = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": self.ns}
        workload = self.workload("redis", annotations=marks)
        self.volume("redis-data-redis-0", "Delete")
        self.volume("of-the-chart", "Delete", annotations=marks)
        self.volume("kept-by-helm", "Delete", annotations={**marks, "helm.sh/resource-policy": "keep"})
        self.pods(workload, {"app.kubernetes.io/name": "redis"}, ["redis-data-redis-0", ""])
        item, _ = self.check("--instance", "redis")
        self.assertEqual(item["command"], f"helm --kubeconfig {API.kubeconfig} uninstall shop -n {self.ns}")
        self.assertEqual({volume["claim"] or volume["pod"]: (volume["data"], volume["why"]) for volume in item["volumes"]},
                         {"redis-1": ("lost", "the pod has no volume"), "of-the-chart": ("lost", "the Helm release created the PVC"),
                          "redis-data-redis-0": ("kept", "the PVC is not owned by a deleted object")})

    def test_a_backup_of_today_and_clients(self):
        workload = self.workload("redis")
        self.volume("redis-data-redis-0", "Retain")
        self.pods(workload, {"app.kubernetes.io/name": "redis"}, ["redis-data-redis-0", ""])
        way = ["--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns]
        self.assertEqual(redisctl("backup", "rdb", *way, "--dir", self.backups).code, 0)
        with SERVERS[0].client():
            item, found = self.check("--instance", "redis", code=0)
        self.assertEqual((item["command"], item["backups"][0]["ok"]),
                         (f"kubectl --kubeconfig {API.kubeconfig} delete statefulset/redis -n {self.ns}", True))
        self.assertGreaterEqual(item["clients"], 1)
        self.assertIn("DELETE_HAS_CLIENTS", found)
        self.assertNotIn("DELETE_WITHOUT_BACKUP", found)
        item, _ = self.check("namespace", code=0)
        self.assertEqual(item["command"], f"kubectl --kubeconfig {API.kubeconfig} delete namespace {self.ns}")
        self.assertEqual({volume["why"] for volume in item["volumes"]}, {"the namespace is deleted", "the pod has no volume"})

    def test_only_the_volume_with_the_data_counts(self):
        workload = self.workload("redis")
        for i, server in enumerate(SERVERS):
            self.volume(f"logs-{i}", "Retain")
            volumes = [{"name": "logs", "persistentVolumeClaim": {"claimName": f"logs-{i}"}}, {"name": "data", "emptyDir": {}}]
            mounts = [{"name": "logs", "mountPath": "/data"}, {"name": "data", "mountPath": "/elsewhere" if i else str(server.folder)}]
            API.pod(f"redis-{i}", server.port, {"app.kubernetes.io/name": "redis"}, owner(workload), namespace=self.ns,
                    container={"volumeMounts": mounts}, spec={"volumes": volumes}, REDIS_PASSWORD=PASSWORD)
        item, found = self.check("--instance", "redis")
        self.assertEqual([(volume["pod"], volume["data"], volume["why"]) for volume in item["volumes"]],
                         [("redis-0", "lost", f"{SERVERS[0].folder} is on a volume of type emptyDir"),
                          ("redis-1", "lost", f"no volume is mounted at {SERVERS[1].folder}")])
        self.assertIn("DELETE_LOSES_DATA", found)

    def test_a_backup_of_another_cluster_does_not_count(self):
        self.pods(self.workload("redis"), {"app.kubernetes.io/name": "redis"}, ["", ""])
        self.assertEqual(redisctl("backup", "rdb", "--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns, "--dir", self.backups).code, 0)
        self.assertNotIn("DELETE_WITHOUT_BACKUP", self.check("--instance", "redis", code=0)[1])
        manifest, = Path(self.backups).glob("*.json")
        manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"context": "staging", "identity": ["uid-in-another-cluster"]}))
        self.assertIn("DELETE_WITHOUT_BACKUP", self.check("--instance", "redis")[1])

    def test_what_cannot_be_asked(self):
        answer = redisctl("delete-check", "--host", SERVERS[0].address)
        self.assertEqual(answer.code, 2)
        self.assertIn("delete-check needs Kubernetes", answer.err)
        answer = redisctl("delete-check", "galaxy")
        self.assertEqual(answer.code, 2)
        self.assertIn("instance, crd, namespace", answer.err)


if __name__ == "__main__":
    unittest.main()


class WithoutTheOperator(unittest.TestCase):
    def test_a_cluster_that_has_no_redisfailovers(self):
        api = self.enterContext(RealApi())
        for i, server in enumerate(SERVERS):
            api.pod(f"cache-{i}", server.port, {"app": "cache"}, REDIS_PASSWORD=PASSWORD)
        backups = self.enterContext(tempfile.TemporaryDirectory())
        answer = redisctl("delete-check", "namespace", "--kubeconfig", api.kubeconfig, "--via", "direct", "--dir", backups, "--json")
        self.assertEqual((answer.code, answer.document["errors"]), (1, []), answer)
        self.assertIn("DELETE_WITHOUT_BACKUP", [finding["code"] for finding in answer.document["findings"]])
