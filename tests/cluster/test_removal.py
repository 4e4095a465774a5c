"""Protects a release of a real chart as docs/recipes.md says, and types docs/remove.md while an application writes.

Afterwards its namespace must equal that of a twin that redisctl never touched. Only the namespace, the paths and the
placeholders are replaced.
"""
import json
import re
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

import yaml
from failures import setting_up
from manual import DOCS, Reader
from resp import Client
from testbed import helm
from testbed.places import ROOT
from testbed.worker import Worker
from world import application, guards, real_charts, systems, volumes
from world.kubectl import eventually, get, kubectl, pods
from world.program import REDISCTL, environment, redisctl

IMAGE = "docker.io/local/redisctl:removal"
KINDS = ("services,statefulsets,deployments,pods,configmaps,secrets,serviceaccounts,roles,rolebindings,leases,"
         "poddisruptionbudgets,persistentvolumeclaims,networkpolicies")
# What Kubernetes assigns, and what differs with the name of the namespace.
ASSIGNED = re.compile(r"clusterIPs?|volumeName|controller-revision-hash|checksum/.*|pv\.kubernetes\.io/.*")


def commands_of(page, title):
    section = (DOCS / page).read_text(encoding="utf-8").split(f"\n## {title}")[1].split("\n## ")[0]
    return re.findall(r"^    (\S.*)$", re.sub(r"\\\n +", "", section), re.MULTILINE)


def nested(values):
    tree = {}
    for path, value in values.items():
        *parents, name = path.split(".")
        branch = tree
        for parent in parents:
            branch = branch.setdefault(parent, {})
        branch[name] = value if name in ("tag", "password") else yaml.safe_load(value)
    return tree


def without_assigned(value):
    if isinstance(value, dict):
        return {key: without_assigned(each) for key, each in value.items() if not ASSIGNED.fullmatch(key)}
    return [without_assigned(each) for each in value] if isinstance(value, list) else value


def contents_of(namespace):
    """Each object, and the files of each volume. A pod's spec follows from its StatefulSet."""
    contents = {}
    listed = kubectl("get", KINDS, "-n", namespace, "-o", "json", "--show-managed-fields")
    for each in json.loads(listed.replace(namespace, "NAMESPACE"))["items"]:
        meta = each["metadata"]
        if each.get("type") == "helm.sh/release.v1" and meta["labels"]["name"] == "redis":
            continue  # Helm's history has more revisions
        contents[f"{each['kind']}/{meta['name']}"] = without_assigned({
            "labels": meta.get("labels", {}), "annotations": meta.get("annotations", {}), "data": each.get("data"),
            "spec": None if each["kind"] == "Pod" else each.get("spec"),
            "has fields of redisctl": any(entry["manager"] == "redisctl" for entry in meta.get("managedFields", []))})
    for pod in pods(namespace):
        files = kubectl("exec", "-n", namespace, pod, "--", "sh", "-c", "cd /data && echo *").split()
        contents[f"files of {pod}"] = sorted(set(files) - {"*", "dump.rdb"})  # any resync or shutdown leaves an RDB
    return contents


@unittest.skipUnless(real_charts.FOLDER, "REDISCTL_TEST_CHARTS is not set")
class Removal(unittest.TestCase):
    maxDiff = None

    def install(self, name, chart, values, helm_version):
        self.chart = Path(real_charts.FOLDER, chart)
        self.directory = Path(tempfile.mkdtemp(dir=systems.FOLDER))
        (self.directory / "values.yaml").write_text(yaml.safe_dump(nested(values)))
        for program, target in {"redisctl": REDISCTL, "helm": helm.program(helm_version)}.items():
            (self.directory / program).symlink_to(target)
        self.shell = self.enterContext(Reader(environment(HOME=str(self.directory)), "redis"))
        self.shell.run("cd && PATH=$PWD:$PATH")
        protected, twin = both = systems.System(name, 3), systems.System(f"{name}-twin", 3)
        self.addCleanup(systems.end, *both)
        self.namespace, self.twin = protected.namespace, twin.namespace
        with setting_up():
            volumes.serve()
            Worker().ctr("images", "tag", "--force", systems.image("redis:7.0")["IMAGE"], IMAGE).check_returncode()
            for system in both:
                systems.make_namespace(system)
                self.type(f"helm install redis CHART -n {system.namespace} -f values.yaml")
            for system in both:
                systems.need(system)
                systems.wait_until_linked(system)

    def type(self, *commands):
        version = yaml.safe_load((self.chart / "Chart.yaml").read_text())["version"]
        words = {"shop": self.namespace, "CHART": str(self.chart), "VERSION": version, "IMAGE": IMAGE}
        for command in commands:
            line = re.sub(r"\w+", lambda word: words.get(word[0], word[0]), command)
            line = line.replace("/usr/share/redisctl/chart", str(ROOT / "packaging/helm"))
            typed = self.shell.run(line)
            # One late reply of a busy machine refuses a switch, and changes nothing.
            if typed.code == 6 and re.search(r"preflight checks: latency\s*$", typed.screen, re.MULTILINE):
                typed = self.shell.run(line + " --override latency")
            self.assertEqual(typed.code, 0, typed.screen)

    def status(self):
        return redisctl("status", "-n", self.namespace, "--json").document

    def protection(self):
        protection = self.status()["items"][0]["protection"]
        return protection["permanent"], protection["automaticFailover"], protection["failoverAfterMs"]

    def protect(self, recipe):
        self.assertEqual(self.protection(), (False, "none", None))
        self.type(*commands_of("recipes.md", recipe))
        guards.mount_program_in_release(self.namespace, IMAGE)
        kubectl("rollout", "status", "deployment", guards.DEPLOYMENT, "-n", self.namespace, "--timeout=100s")
        eventually("status shows the guard", lambda: self.protection() == (True, "guard", 10_000), 180, 1)

    def start_application(self):
        address = get("service", "redis-master", "-n", self.namespace)["spec"]["clusterIP"]
        target = application.Target(address, real_charts.PASSWORD, False, False)
        self.log = self.directory / "application.jsonl"
        with self.log.open("w") as log:
            process = subprocess.Popen([sys.executable, application.__file__, json.dumps(target), "app"], stdout=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def assert_nothing_is_lost(self, master):
        def acknowledged():
            lines = [json.loads(line) for line in self.log.read_text().splitlines(keepends=True) if line[-1] == "\n"]
            return [(at, key) for at, key, _, failure in lines if not failure]

        since = time.monotonic()
        eventually("the application writes", lambda: any(at > since for at, _ in acknowledged()), 30, 0.2)
        times, keys = zip(*acknowledged(), strict=True)
        print(f"the longest gap between two writes: {max(b - a for a, b in zip(times, times[1:], strict=False)):.1f} s")
        with Client(socket.create_connection((pods(self.namespace)[master]["status"]["podIP"], 6379), 5)) as client:
            client.command("AUTH", real_charts.PASSWORD)
            self.assertEqual(client.command("EXISTS", *keys), len(keys))

    def remove(self, initial_master):
        self.start_application()
        for step in ("1.", "2.", "3.", "4."):
            self.type(*commands_of("remove.md", step))
        self.assert_nothing_is_lost(initial_master)
        self.assertEqual(contents_of(self.namespace), contents_of(self.twin))
        self.assertEqual(self.protection(), (False, "none", None))
        self.assertEqual(self.status()["findings"], [])
        self.assertFalse(f'"{self.namespace}"' in kubectl("get", "clusterroles,clusterrolebindings", "-o", "json"))
        self.type("helm upgrade redis CHART -n shop -f values.yaml")

    def check_scale_warning(self):
        def plan(count):
            return redisctl("scale", "replicas", str(count), "-n", self.namespace, "--dry-run").said

        self.assertIn("--print-values", " ".join(plan(7).split()))
        self.assertNotIn("--print-values", " ".join(plan(6).split()))
        for command in ("scale replicas 4", "restart", "upgrade run --image docker.io/local/redis:8.0"):
            planned = redisctl(*command.split(), "-n", self.namespace, "--dry-run")
            self.assertIn("without a guard", " ".join(planned.out.split()), planned)

    def check_that_the_guard_keeps_its_lease(self):
        """On one worker, a standby guard is no better placed."""
        def holder():
            return get("lease", "redisctl-guard-redis", "-n", self.namespace)["spec"].get("holderIdentity")

        first = holder()
        time.sleep(8)  # longer than a guard waits before it offers its Lease
        self.assertEqual(holder(), first)

    def test_sb_helm_charts_with_helm_3(self):
        self.install("remove-sb", "sb-redis", real_charts.SB, helm_version=3)
        self.protect("sb-helm-charts")
        self.check_that_the_guard_keeps_its_lease()
        self.check_scale_warning()
        self.remove("redis-0")

    def test_bitnami_with_helm_4(self):
        self.install("remove", "bitnami-redis", real_charts.BITNAMI | real_charts.TWO_REPLICAS, helm_version=4)
        self.protect("Bitnami without Sentinel")
        self.remove("redis-master-0")

    def test_a_protected_release_is_uninstalled(self):
        self.install("uninstall", "sb-redis", real_charts.SB, helm_version=3)
        self.protect("sb-helm-charts")
        self.type(*commands_of("remove.md", "2."), *commands_of("remove.md", "If you remove Redis too"))
        self.type(f"helm uninstall redis -n {self.twin} --wait")
        eventually("the pods are gone", lambda: not pods(self.namespace) and not pods(self.twin), 90, 1)
        self.assertEqual(contents_of(self.namespace), contents_of(self.twin))
