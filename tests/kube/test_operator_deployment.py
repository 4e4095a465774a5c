"""What redisctl reports about the Spotahome operator's own Deployment.

It is searched for in all namespaces, so these tests need an API server of their own: in the shared cluster they would change other modules' findings.
"""
import json
import unittest

from instance import Instance
from program import redisctl
from real_api import RealApi
from servers import eventually

GROUP = "databases.spotahome.com"
CRD = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"redisfailovers.{GROUP}"},
       "spec": {"group": GROUP, "scope": "Namespaced", "names": {"kind": "RedisFailover", "plural": "redisfailovers"},
                "versions": [{"name": "v1", "served": True, "storage": True,
                              "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
LABELS = {"app.kubernetes.io/part-of": "redis-failover", "app.kubernetes.io/name": "cache", f"redisfailovers.{GROUP}/name": "cache"}


def setUpModule():
    global API
    API = unittest.enterModuleContext(RealApi(CRD, authorization="RBAC"))
    group = unittest.enterModuleContext(Instance())
    eventually("the CRD is served", lambda: API.kubectl("get", "redisfailovers", check=False).returncode == 0)
    API.apply({"apiVersion": f"{GROUP}/v1", "kind": "RedisFailover", "metadata": {"name": "cache"}, "spec": {}})
    for ordinal, server in enumerate([group.master, *group.replicas]):
        API.pod(f"rfr-cache-{ordinal}", server.port, LABELS | {"app.kubernetes.io/component": "redis"})
    for ordinal, server in enumerate(group.sentinels):
        API.pod(f"rfs-cache-{ordinal}", server.port, LABELS | {"app.kubernetes.io/component": "sentinel"}, program="redis-sentinel")


class OperatorDeployment(unittest.TestCase):
    def messages(self, command: str, code: str) -> list[str]:
        answer = redisctl(command, "--json", "--kubeconfig", API.kubeconfig, "--via", "direct")
        return [finding["message"] for finding in answer.document["findings"] if finding["code"] == code]

    def deploy(self, ready: int) -> None:
        labels = {"app.kubernetes.io/name": "redis-operator"}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "operator", "image": "operator:1"}]}}
        API.apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "redis-operator", "labels": labels},
                   "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}})
        self.addCleanup(API.kubectl, "delete", "deployment", "redis-operator")
        status = {"status": {"replicas": 1, "readyReplicas": ready}}
        API.kubectl("patch", "deployment", "redis-operator", "--subresource", "status", "--type", "merge", "-p", json.dumps(status))

    def test_it_runs_outside(self):
        self.assertTrue(self.messages("status", "OPERATOR_UNKNOWN"))

    def test_its_deployment_is_not_ready(self):
        self.deploy(ready=0)
        self.assertTrue(self.messages("status", "OPERATOR_NOT_READY"))

    def test_its_binding_is_missing(self):
        self.deploy(ready=1)
        message, = self.messages("doctor", "OPERATOR_FORBIDDEN")
        self.assertIn("list redisfailovers", message)
        API.kubectl("create", "clusterrolebinding", "redis-operator", "--clusterrole=cluster-admin", "--serviceaccount=default:default")
        self.addCleanup(API.kubectl, "delete", "clusterrolebinding", "redis-operator")
        eventually("the finding is gone", lambda: not self.messages("doctor", "OPERATOR_FORBIDDEN"), 30)
