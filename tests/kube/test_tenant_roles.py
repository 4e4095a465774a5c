"""What the `admin` of one namespace can apply, on a real API server. cluster/test_tenant runs such a guard."""
import subprocess
import tempfile
import unittest

from program import redisctl
from real_api import RealApi
from servers import Server, eventually
from test_delete_check import CRD, GROUP
from test_helm_chart import ROOT, documented, permissions
from testbed import helm

TENANT = "team"
FILES = ROOT / "docs/kubernetes"
ADMINISTRATORS_ROLES = {"redisctl-rebuild", "redisctl-snapshot"}


def permissions_by_role(*files: str) -> dict[str, set]:
    return {role["metadata"]["name"]: permissions([role]) for role in documented(*files)}


class Files(unittest.TestCase):
    def test_the_separate_roles_have_what_the_tenants_lack(self):
        full, tenant = permissions_by_role("rbac.yaml"), permissions_by_role("kubernetes/tenant-roles.yaml")
        separate = permissions(documented("kubernetes/operator-role.yaml", "kubernetes/cluster-roles.yaml"))
        self.assertEqual(tenant, {name: full[name] - separate for name in full.keys() - ADMINISTRATORS_ROLES})

    def test_applying_rbac_yaml_again_keeps_the_operators_rules(self):
        full = permissions_by_role("rbac.yaml")
        rules = ("view", "get"), ("view", "list"), ("switch", "watch"), ("upgrade", "patch"), ("backup", "get")
        for role, verb in rules:
            self.assertIn(("redisfailovers", verb), full[f"redisctl-{role}"])


class Tenant(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(RealApi(controllers="clusterrole-aggregation-controller", authorization="RBAC"))
        self.api.kubectl("create", "rolebinding", TENANT, "--clusterrole=admin", "--user", TENANT)
        for action in ("create", "roles"), ("delete", "pods"), ("list", "pods"):
            eventually("admin is aggregated", lambda action=action: self.may(*action), 90)

    def may(self, *action: str) -> bool:
        return self.api.kubectl("auth", "can-i", *action, "--as", TENANT, check=False).returncode == 0

    def helm(self, major: int, *words: object, user: str = TENANT) -> subprocess.CompletedProcess:
        cache = self.enterContext(tempfile.TemporaryDirectory())
        identity = ["--kube-as-user", user] if user else []
        command = [helm.program(major), *words, "--kubeconfig", self.api.kubeconfig, *identity]
        return subprocess.run(command, env={"HOME": cache}, capture_output=True, text=True, timeout=120)

    def install(self, major: int, *settings: str, user: str = TENANT) -> subprocess.CompletedProcess:
        lists = ("redisSecrets={redis}", "redisPods={redis-0}")
        values = ",".join(("instance=redis", "image=redisctl", "exporter.enabled=true", *lists, *settings))
        return self.helm(major, "install", "ops", ROOT / "packaging/helm", "--set", values, user=user)

    def assert_refused(self, major: int, *settings: str, remedy: str) -> None:
        done = self.install(major, *settings)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"set {remedy}", done.stderr)
        self.assertEqual(self.api.get("deployments,roles,secrets")["items"], [])

    def installed_resources(self, major: int, *settings: str, user: str = TENANT) -> set[str]:
        done = self.install(major, *settings, user=user)
        self.assertEqual(done.returncode, 0, done.stderr)
        granted = permissions([self.api.get("role", "ops-guard")])
        done = self.helm(major, "uninstall", "ops", user=user)
        self.assertEqual(done.returncode, 0, done.stderr)
        return {resource for resource, _ in granted}

    def test_the_chart_applies_or_names_the_value(self):
        for major in helm.VERSIONS:
            self.assert_refused(major, remedy="rbac.cluster=false")
            self.assertNotIn("redisfailovers", self.installed_resources(major, "rbac.cluster=false"))
            self.assertNotIn("redisfailovers", self.installed_resources(major, "guard.evacuate=false"))

        self.api.apply(CRD)
        eventually("the CRD is served", lambda: GROUP in self.api.kubectl("api-versions").stdout)
        for major in helm.VERSIONS:
            self.assertNotIn("redisfailovers", self.installed_resources(major, "rbac.cluster=false"))
            self.assert_refused(major, "guard.evacuate=false", remedy="rbac.operator=false")
            granted = self.installed_resources(major, "guard.evacuate=false", "rbac.operator=false")
            self.assertNotIn("redisfailovers", granted)
            self.assertIn("redisfailovers", self.installed_resources(major, user=""))

    def test_the_roles_apply_and_suffice_to_read(self):
        self.api.kubectl("apply", "--as", TENANT, "-f", FILES / "tenant-roles.yaml", "-f", FILES / "account.yaml",
                         "-f", FILES / "read-only.yaml", "-f", FILES / "backup.yaml")
        master = self.enterContext(Server())
        replica = self.enterContext(Server(replica_of=master)).wait_linked()
        for ordinal, server in enumerate([master, replica]):
            self.api.pod(f"cache-{ordinal}", server.port, {"app": "cache"})
        account = "system:serviceaccount:default:redisctl"
        target = ["--kubeconfig", self.api.kubeconfig, "--as", account, "--via", "direct", "--json"]
        status = redisctl("status", *target)
        self.assertEqual(status.code, 0, status)

        check = ["delete-check", "namespace", "--dir", self.enterContext(tempfile.TemporaryDirectory()), *target]
        answer = redisctl(*check)
        self.assertEqual(answer.document["errors"], [], answer)
        self.assertIn("DELETE_WITHOUT_BACKUP", [finding["code"] for finding in answer.document["findings"]])

        # Now the answer depends on a RedisFailover, which the account may not list.
        owner = {"apiVersion": f"{GROUP}/v1", "kind": "RedisFailover", "name": "cache", "uid": "1"}
        self.api.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                        "metadata": {"name": "data", "ownerReferences": [owner]},
                        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
        self.assertIn("not permitted to list redisfailovers", redisctl(*check).said)
        self.api.kubectl("apply", "-f", FILES / "operator-role.yaml", "-f", FILES / "cluster-roles.yaml")
        self.api.kubectl("create", "rolebinding", "operator", "--role=redisctl-operator", "--user", account)
        eventually("the operator's Role suffices", lambda: redisctl(*check).document["errors"] == [])
