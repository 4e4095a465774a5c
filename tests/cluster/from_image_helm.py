"""The Helm chart with real Helm and the real container image. tests/packages/image builds the image, and runs this module."""
import json
import os
import subprocess
import tempfile
import urllib.request
from pathlib import Path

from from_image import IMAGE
from testbed import helm
from testbed.places import HOME, ROOT
from testbed.worker import Worker
from world import charts
from world.kubectl import KUBECONFIG, eventually, get, kubectl
from world.switching import Switched

ALONE = True  # it restricts namespaces that other modules share
RELEASE = "ops"
OF_RELEASE = f"app.kubernetes.io/instance={RELEASE}"
ARBITRARY_USER = 1_000_650_000
CLAIM = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "ops-files"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "100Mi"}}}}


def setUpModule() -> None:
    Worker().import_image(Path(os.environ["REDISCTL_TEST_IMAGE_ARCHIVE"]))


class HelmChart(charts.Switching):
    def helm(self, major: int, redis: Switched, *words: object) -> None:
        command = [helm.program(major), "--kubeconfig", KUBECONFIG, "-n", redis.namespace, *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300)
        logs = kubectl("logs", "-n", redis.namespace, "-l", OF_RELEASE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr + logs + kubectl("get", "pods,events", "-n", redis.namespace))

    def deploy(self, major: int, redis: Switched, instance: str, *settings: str) -> None:
        settings += (f"instance={instance}", f"image={IMAGE}", "imagePullPolicy=Never",
                     "rbac.allSecrets=true", "rbac.allPods=true",
                     f"podSecurityContext.runAsUser={ARBITRARY_USER}", f"podSecurityContext.fsGroup={ARBITRARY_USER}")
        self.helm(major, redis, "upgrade", "--install", RELEASE, ROOT / "packaging/helm", "--wait", "--timeout", "2m", "--set", ",".join(settings))

    def restrict(self, namespace: str) -> None:
        kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        self.addCleanup(kubectl, "label", "namespace", namespace, "pod-security.kubernetes.io/enforce-")
        kubectl("create", "quota", "ops", "-n", namespace, "--hard=limits.cpu=8,limits.memory=4Gi,requests.cpu=4,requests.memory=4Gi")
        self.addCleanup(kubectl, "delete", "quota", "ops", "-n", namespace)

    def claim_volume(self, namespace: str) -> None:
        """A local volume, because the kubelet applies no fsGroup to a hostPath."""
        anywhere = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}
        spec = {"capacity": {"storage": "100Mi"}, "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": anywhere},
                "local": {"path": tempfile.mkdtemp(dir=HOME)}}
        volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "ops-files"}, "spec": spec}
        for manifest in volume, CLAIM:
            kubectl("apply", "-n", namespace, "-f", "-", text_in=json.dumps(manifest))

    def scrape(self, redis: Switched, component: str) -> list[str]:
        pods = get("pods", "-n", redis.namespace, "-l", f"{OF_RELEASE},app.kubernetes.io/component={component}")["items"]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return [opener.open(f"http://{pod['status']['podIP']}:9121/metrics", timeout=20).read().decode() for pod in pods]

    def test_install_upgrade_and_uninstall_in_two_namespaces(self) -> None:
        sb = charts.my_redis()
        releases = [(3, sb, "my-redis"), (4, charts.shop(), "shop")]
        for major, redis, instance in releases:
            self.restrict(redis.namespace)
            self.deploy(major, redis, instance)
        for _, redis, _ in releases:
            active = [line[-1] for text in self.scrape(redis, "guard") for line in text.splitlines() if line.startswith("redisctl_guard_active")]
            self.assertEqual(sorted(active), ["0", "1"])
            self.assertEqual(kubectl("auth", "can-i", "get", "nodes", f"--as=system:serviceaccount:{redis.namespace}:ops-guard").strip(), "yes")

        self.claim_volume(sb.namespace)
        storage = [f"{component}.{setting}" for component in ("guard", "backup", "recorder") for setting in ("enabled=true", "existingClaim=ops-files")]
        self.deploy(3, sb, "my-redis", "guard.failoverAfter=30s", "exporter.enabled=true", "networkPolicy.enabled=true", *storage)
        self.assertRegex(self.scrape(sb, "exporter")[0], r'redis_up\{.*my-redis-0.*\} 1')
        kubectl("create", "job", "now", "--from=cronjob/ops-backup", "-n", sb.namespace)
        kubectl("wait", "job/now", "--for=condition=Complete", "--timeout=50s", "-n", sb.namespace)

        def files(component: str) -> str:
            return kubectl("exec", "-n", sb.namespace, "deployment/ops-recorder", "--", "ls", "-R", f"/data/{component}", check=False)

        self.assertIn(".rdb", files("backup"))
        eventually("a recording exists", lambda: "base" in files("recorder"), 60, 1)
        kubectl("patch", "service", "my-redis", "-n", sb.namespace, "-p", json.dumps({"spec": {"selector": {charts.POD_NAME: "my-redis-2"}}}))
        eventually("the guard repairs the Service", lambda: sb.selectors(*charts.SERVICES) == charts.leading_to("my-redis-0"), 60)

        for major, redis, _ in releases:
            self.helm(major, redis, "uninstall", RELEASE, "--wait")
            eventually("no budget of the guard is left", lambda redis=redis: "redisctl" not in kubectl("get", "pdb", "-n", redis.namespace), 60, 1)
        self.assertNotIn("redisctl:", kubectl("get", "clusterrolebindings"))
