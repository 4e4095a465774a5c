"""`reach` with a real API server and its Jobs: the test plays the kubelet, and runs the client's own script, with the cluster's names in its /etc/hosts.
One fault for each step on the way, while `status` stays healthy."""
import base64
import json
import os
import shutil
import socket
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import later_client
from asking import PASSWORD, schema_of
from program import REDISCTL, environment, redisctl
from real_api import RealApi
from servers import Authority, Sentinel, Server, eventually, free_port
from versions import NEWEST_REDIS, program
from schema import problems

CONTROLLERS = "job-controller,ttl-after-finished-controller,garbage-collector-controller,resourcequota-controller"
ROLES = Path(__file__).resolve().parents[2] / "docs" / "rbac.yaml"
LABELS = {"app.kubernetes.io/name": "redis"}
POD_NAME = "statefulset.kubernetes.io/pod-name"


def setUpModule():
    global API, MASTER, REPLICA
    API = unittest.enterModuleContext(RealApi(controllers=CONTROLLERS, authorization="RBAC"))
    MASTER = unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD))
    REPLICA = unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=MASTER)).wait_linked()


class Kubelet(threading.Thread):
    """Runs what the Job's pod is told to, and reports its termination message."""

    def __init__(self, ns: str, hosts: dict):
        super().__init__(daemon=True)
        self.ns, self.hosts, self.over, self.seen = ns, hosts, threading.Event(), []
        self.folder = tempfile.TemporaryDirectory()

    def __enter__(self) -> "Kubelet":
        self.start()
        return self

    def __exit__(self, *_) -> None:
        self.over.set()
        self.join()
        self.folder.cleanup()

    def run(self) -> None:
        while not self.over.wait(0.1):
            for pod in API.get("pods", "-n", self.ns, "-l", "redisctl.io/temporary=reach")["items"]:
                if pod["metadata"]["uid"] not in [one["metadata"]["uid"] for one in self.seen]:
                    self.seen.append(pod)
                    self.carry_out(pod)

    def carry_out(self, pod: dict) -> None:
        container, = pod["spec"]["containers"]
        variables = {}
        for one in container["env"]:
            value = one.get("value", "")
            if "valueFrom" in one:
                value = self.held(**one["valueFrom"]["secretKeyRef"])
            variables[one["name"]] = value
        home = Path(self.folder.name)
        (home / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in self.hosts.items()))
        command = [word.replace("/dev/termination-log", str(home / "message")) for word in container["command"]]
        done = subprocess.run(["unshare", "--mount", "--map-root-user", "sh", "-c", f'mount --bind {home}/hosts /etc/hosts && exec "$@"', "sh", *command],
                              env=environment(**variables), capture_output=True, text=True, timeout=60)
        message = (home / "message").read_text() if done.returncode == 0 else done.stderr
        ended = {"terminated": {"exitCode": done.returncode, "reason": "Completed", "message": message}}
        container = {"name": container["name"], "image": "", "imageID": "", "ready": False, "restartCount": 0, "state": ended}
        status = {"phase": "Succeeded" if done.returncode == 0 else "Failed", "containerStatuses": [container]}
        API.kubectl("patch", "pod", pod["metadata"]["name"], "-n", self.ns, "--subresource", "status", "--type", "merge",
                    "-p", json.dumps({"status": status}), check=False)

    def held(self, name: str, key: str) -> str:
        """As the kubelet does, it waits for the Secret."""
        found = eventually("its Secret is there", lambda: API.kubectl("get", "secret", name, "-n", self.ns, "-o", "json", check=False).stdout)
        return base64.b64decode(json.loads(found)["data"].get(key, "")).decode()


class Reaching(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        if not shutil.which("redis-cli") or subprocess.run(["unshare", "--mount", "--map-root-user", "true"], capture_output=True).returncode != 0:
            self.skipTest("redis-cli and mount namespaces are needed")
        self.ns, self.shop = (f"{name}-{os.urandom(3).hex()}" for name in ("redis", "shop"))
        for name in (self.ns, self.shop):
            API.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        API.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "redis", "namespace": self.ns}, "stringData": {"redis-password": PASSWORD}})
        for i, server in enumerate((MASTER, REPLICA)):
            API.pod(f"redis-{i}", server.port, {**LABELS, POD_NAME: f"redis-{i}"}, namespace=self.ns, secret="redis")
        self.service("redis-master", "redis-0", MASTER.port)
        self.name = f"redis-master.{self.ns}.svc"

    def service(self, name: str, pod: str, port: int) -> None:
        API.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": self.ns},
                   "spec": {"selector": {**LABELS, POD_NAME: pod}, "ports": [{"name": "redis", "port": port, "targetPort": "redis"}]}},
                  {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
                   "metadata": {"name": name, "namespace": self.ns, "labels": {"kubernetes.io/service-name": name}},
                   "endpoints": [{"addresses": ["192.0.2.1"], "conditions": {"ready": True}, "targetRef": {"kind": "Pod", "name": pod, "namespace": self.ns}}]})

    def way(self) -> list:
        return ["--kubeconfig", API.kubeconfig, "--via", "direct", "-n", self.ns]

    def reach(self, hosts: dict, *arguments, code: int = 0) -> dict:
        with Kubelet(self.shop, hosts) as kubelet:
            answer = redisctl("reach", "--from", self.shop, *self.way(), *arguments, "--json")
        self.assertEqual(answer.code, code, answer)
        self.assertNotIn(PASSWORD, answer.out + answer.err + json.dumps(kubelet.seen))
        self.assertEqual(problems(answer.document, schema_of("Reach")), [], answer)
        self.kubelet, self.findings, self.errors = kubelet, answer.document["findings"], answer.document["errors"]
        self.verification = answer.document["items"][0]["tlsVerification"]
        self.nothing_stays()
        return {address["for"]: address for address in answer.document["items"][0]["addresses"]}

    def nothing_stays(self, seconds: float = 20) -> None:
        eventually("all of it is gone", lambda: not API.get("jobs,secrets,pods", "-n", self.shop)["items"], seconds, 0.3)

    def test_all_is_well(self):
        found = self.reach({self.name: "127.0.0.1"}, "--label", "app=checkout")
        self.assertEqual((found["writes"]["reached"], found["writes"]["says"], found["writes"]["failedAt"]), (True, "the master", None))
        self.assertEqual((found["reads"]["reached"], found["reads"]["says"]), (True, "a replica"))
        self.assertEqual(self.kubelet.seen[0]["metadata"]["labels"]["app"], "checkout")
        self.assertTrue(self.kubelet.seen[0]["spec"]["readinessGates"])

    def test_a_node_that_redisctl_cannot_read_is_named(self):
        API.pod("redis-2", free_port(), {**LABELS, POD_NAME: "redis-2"}, namespace=self.ns, secret="redis")
        self.reach({self.name: "127.0.0.1"}, code=7)
        self.assertEqual([error["node"] for error in self.errors], ["redis-2"])

    def test_certificates_are_verified_with_a_ca(self):
        ours, theirs = (self.enterContext(Authority()) for _ in range(2))
        server, other = (self.enterContext(Server("tls-auth-clients no", password=PASSWORD, tls=ca)) for ca in (ours, theirs))
        API.kubectl("delete", "pods", "--all", "-n", self.ns, "--force")
        API.pod("redis-0", server.port, {**LABELS, POD_NAME: "redis-0"}, namespace=self.ns, secret="redis")
        verified = ["--cacert", ours["ca.crt"], "--sni", "redis.test"]
        for endpoint, flags, expected in (server, verified, ("chain", None)), (other, verified, ("chain", "tls")), (other, ["--insecure"], ("none", None)):
            self.service("redis-master", "redis-0", endpoint.port)
            found = self.reach({self.name: "127.0.0.1"}, "--tls", *flags, code=1 if expected[1] else 0)
            self.assertEqual((self.verification, found["writes"]["failedAt"]), expected)

    def check_certificates_with_client_in(self, directory: Path) -> None:
        with mock.patch.dict(os.environ, PATH=f"{directory}:{os.environ['PATH']}"):
            self.test_certificates_are_verified_with_a_ca()

    def test_a_client_with_other_defaults(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        later_client.install(directory)
        self.check_certificates_with_client_in(directory)

    def test_the_newest_client(self):
        self.check_certificates_with_client_in(Path(program(NEWEST_REDIS)[0]).parent)

    def add_to_shop(self, kind: str, spec: dict) -> None:
        API.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": "checkout", "namespace": self.shop}, "spec": spec})

    def set_quota(self, hard: dict) -> None:
        self.add_to_shop("ResourceQuota", {"hard": hard})
        eventually("the quota is in force", lambda: API.get("resourcequota", "checkout", "-n", self.shop)["status"].get("used"), 60)

    def set_server_resources(self, limits: dict) -> None:
        API.kubectl("delete", "pod", "redis-0", "-n", self.ns, "--force")
        API.pod("redis-0", MASTER.port, {**LABELS, POD_NAME: "redis-0"}, namespace=self.ns, secret="redis", container={"resources": {"limits": limits}})

    def client_resources(self, *arguments) -> dict:
        self.reach({self.name: "127.0.0.1"}, *arguments)
        return self.kubelet.seen[0]["spec"]["containers"][0]["resources"]

    def refusal(self, *arguments) -> dict:
        answer = redisctl("reach", "--from", self.shop, *self.way(), "--wait", "10m", "--json", *arguments)
        self.assertEqual(answer.code, 6, answer)
        self.nothing_stays()
        return answer.document["errors"][0]

    def as_user(self, *shop_rules: dict) -> list:
        """The flags for a user with the documented Roles, or with these rules in the application's namespace."""
        for namespace, role in ((self.ns, "redisctl-view"), (self.shop, "redisctl-reach")):
            API.kubectl("apply", "-n", namespace, "-f", ROLES)
            API.kubectl("create", "rolebinding", "jane", "-n", namespace, "--role", role, "--user", "jane")
        if shop_rules:
            API.kubectl("patch", "role", "redisctl-reach", "-n", self.shop, "-p", json.dumps({"rules": shop_rules}))
        return ["--as", "jane"]

    def test_a_service_that_publishes_unready_pods(self):
        self.add_to_shop("Service", {"selector": {"app": "checkout"}, "publishNotReadyAddresses": True, "ports": [{"port": 80}]})
        error = self.refusal("--label", "app=checkout", "--label", "redis-client=true", *self.as_user())
        self.assertEqual(error["code"], "WOULD_RECEIVE_TRAFFIC")
        self.assertRegex(error["hint"], "redisctl reach .*--label redis-client=true")
        self.assertNotIn("app=checkout", error["hint"])
        self.reach({self.name: "127.0.0.1"}, "--label", "redis-client=true")

    def test_the_client_fits_a_quota_that_the_server_would_exceed(self):
        self.set_server_resources({"cpu": "2", "memory": "8Gi"})
        self.set_quota({"limits.cpu": "250m", "limits.memory": "100Mi", "requests.cpu": "50m", "requests.memory": "50Mi"})
        self.assertEqual(self.client_resources()["limits"], {"cpu": "200m", "memory": "64Mi"})

    def test_the_client_fits_a_limit_range(self):
        self.add_to_shop("LimitRange", {"limits": [{"type": "Container", "min": {"memory": "100Mi"}, "maxLimitRequestRatio": {"cpu": "2"}},
                                                   {"type": "Pod", "max": {"cpu": "150m"}}]})
        fitted = {"cpu": "150m", "memory": "100Mi"}
        self.assertEqual(self.client_resources(*self.as_user()), {"requests": fitted, "limits": fitted})

    def test_a_role_that_cannot_read_the_limit_range_is_enough(self):
        self.set_server_resources({"memory": "1Gi"})
        self.add_to_shop("LimitRange", {"limits": [{"type": "Container", "min": {"memory": "100Mi"}}]})
        user = self.as_user({"apiGroups": ["batch"], "resources": ["jobs"], "verbs": ["get", "create", "delete"]},
                            {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]},
                            {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]})
        self.assertEqual(self.client_resources("--label", "app=checkout", *user)["limits"], {"memory": "1Gi"})

    def test_a_rejection_is_quoted_without_waiting(self):
        self.set_quota({"limits.memory": "1Mi"})
        error = self.refusal(*self.as_user())
        self.assertEqual(error["code"], "POD_REJECTED")
        self.assertIn("exceeded quota: checkout", error["cause"])

    def test_the_client_is_made_after_the_instances_pod(self):
        """The quota refuses a pod without resources, and the restricted standard one with the server's capability."""
        API.kubectl("label", "namespace", self.shop, "pod-security.kubernetes.io/enforce=restricted")
        self.set_quota({"limits.memory": "1Gi"})
        API.kubectl("delete", "pod", "redis-0", "-n", self.ns, "--force")
        toleration = {"key": "redis", "operator": "Exists"}
        API.pod("redis-0", MASTER.port, {**LABELS, POD_NAME: "redis-0"}, namespace=self.ns, secret="redis",
                container={"resources": {"limits": {"memory": "64Mi"}}, "securityContext": {"runAsUser": 1001, "capabilities": {"add": ["SYS_RESOURCE"]}}},
                spec={"imagePullSecrets": [{"name": "registry"}], "tolerations": [toleration], "serviceAccountName": "redis"})
        self.assertTrue(self.reach({self.name: "127.0.0.1"}, "--wait", "30s")["writes"]["reached"])
        spec = self.kubelet.seen[0]["spec"]
        self.assertEqual((spec["imagePullSecrets"], spec["securityContext"]["runAsUser"]), ([{"name": "registry"}], 1001))
        self.assertIn(toleration, spec["tolerations"])
        self.assertNotIn("serviceAccountName", spec, "that account is in another namespace")

    def test_a_name_that_is_not_in_dns_while_status_is_healthy(self):
        found = self.reach({}, code=1)
        self.assertEqual((found["writes"]["reached"], found["writes"]["failedAt"]), (False, "name"))
        finding, = (one for one in self.findings if one["code"] == "CLIENTS_CANNOT_REACH")
        self.assertIn(f"clients in namespace {self.shop} cannot reach {self.name}:{MASTER.port}", finding["message"])
        self.assertEqual(redisctl("status", *self.way()).code, 0)

    def test_nobody_behind_the_service(self):
        found = self.reach({self.name: "127.0.0.77"}, code=1)
        self.assertEqual((found["writes"]["failedAt"], found["writes"]["says"][:25]), ("connection", "the connection is refused"))

    def test_somebody_who_takes_the_connection_and_says_nothing(self):
        with socket.create_server(("127.0.0.88", MASTER.port)):
            found = self.reach({self.name: "127.0.0.88"}, code=1)
        self.assertEqual((found["writes"]["failedAt"], found["writes"]["says"][:15]), ("connection", "the connection "))

    def test_another_password(self):
        with Server(password="another") as other:
            self.service("redis-master", "redis-0", other.port)
            found = self.reach({self.name: "127.0.0.1"}, code=1)
        self.assertEqual((found["writes"]["failedAt"], found["writes"]["says"]), ("login", "the password is wrong"))

    def test_sentinels_name_a_master_that_is_reached_or_not(self):
        with Sentinel(monitors={"mymaster": MASTER}) as sentinel:
            API.pod("sentinel-0", sentinel.port, {"app.kubernetes.io/name": "sentinel"}, namespace=self.ns, program="redis-sentinel")
            found = self.reach({})
            self.assertEqual(found["sentinel"]["address"], sentinel.address)
            self.assertEqual(found["sentinel"]["says"], f"it reports 127.0.0.1:{MASTER.port} as the master: reached")
            self.assertNotIn("writes", found)

    def test_the_service_leads_to_a_replica(self):
        self.service("redis-master", "redis-0", REPLICA.port)
        found = self.reach({self.name: "127.0.0.1"}, code=1)
        self.assertEqual((found["writes"]["failedAt"], found["writes"]["says"]), ("role", "it routes to a replica, which refuses writes"))

    def test_killed_at_work_nothing_stays(self):
        process = subprocess.Popen([REDISCTL, "reach", "--from", self.shop, *map(str, self.way()), "--wait", "2s"], env=environment(), stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        eventually("its pod is there", lambda: API.get("pods", "-n", self.shop)["items"])
        process.kill()
        process.wait()
        self.nothing_stays(60)

    def test_ctrl_c_and_a_pod_that_does_not_start(self):
        answer = redisctl("reach", "--from", self.shop, *self.way(), interrupt_after=2)
        self.assertEqual(answer.code, 130, answer)
        self.nothing_stays()
        answer = redisctl("reach", "--from", self.shop, *self.way(), "--wait", "1s", "--json")
        self.assertEqual(answer.code, 4, answer)
        self.assertEqual(answer.document["errors"][0]["code"], "NOT_STARTED")
        self.nothing_stays()

    def test_read_only_and_no_such_namespace(self):
        answer = redisctl("reach", *self.way(), "--read-only")
        self.assertEqual(answer.code, 6, answer)
        answer = redisctl("reach", "--from", "nowhere", *self.way())
        self.assertIn("nowhere", answer.err)
        self.assertNotEqual(answer.code, 0)
        self.assertIn("--label: invalid label 'x'", redisctl("reach", *self.way(), "--label", "x").err)


if __name__ == "__main__":
    unittest.main()
