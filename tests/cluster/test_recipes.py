"""Types the commands of docs/recipes.md, each recipe on its fixture.

Only the namespace, the chart's path and the placeholders are replaced. Helm is real: CHART is a chart made from the fixture, and the guard's pods
mount the program under test. test_hardened_charts.py has the real charts, and from_image_helm.py the real image.
"""
import json
import re
import subprocess
import unittest
from dataclasses import replace

import yaml
from failures import setting_up
from manual import DOCS, Reader
from testbed import helm
from testbed.places import ROOT
from testbed.worker import Worker
from world import guards, placed, systems, workers
from world.kubectl import OWN, eventually, pods, ready
from world.program import REDISCTL, environment, redisctl
from world.releases import Release

NAME = "redis"
VERSION = "1.1.0"
IMAGE = "docker.io/local/redisctl:recipes"
WORDS = {"RELEASE": NAME, "FULLNAME": NAME, "NAME": NAME, "REPLICAS": 3, "PASSWORD": systems.PASSWORD, **systems.image("redis:7.0")}


def commands_of(title: str) -> list[str]:
    section = (DOCS / "recipes.md").read_text(encoding="utf-8").split(f"\n## {title}\n")[1].split("\n## ")[0]
    return re.findall(r"^    (\S.*)$", re.sub(r"\\\n +", "", section), re.MULTILINE)


def named_as_in_recipes(kind: placed.Kind, nodes: list[str], *manifests: str) -> placed.Kind:
    system = replace(kind.system, parts=[(manifest, WORDS) for manifest in manifests])
    return replace(kind, system=system, instance=NAME, nodes=nodes)


class FixtureChart(Release):
    """A fixture as a Helm release."""

    def write_chart(self, objects: list[dict]) -> None:
        (self.folder / "chart/templates").mkdir(parents=True, exist_ok=True)
        (self.folder / "chart/Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": NAME, "version": VERSION}))
        (self.folder / "chart/objects.yaml").write_text(yaml.safe_dump_all(objects))
        (self.folder / "chart/templates/all.yaml").write_text('{{ .Files.Get "objects.yaml" }}')

    def apply(self) -> None:
        self.installed = self.objects()
        self.write_chart(self.installed)
        subprocess.run([helm.program(3), "install", NAME, self.folder / "chart", "-n", self.namespace], check=True, stdout=subprocess.DEVNULL)

    def render_hardened_chart(self) -> None:
        """Does with harden.yaml what the real charts' templates do."""
        values = yaml.safe_load(self.values.read_text())
        annotations = values.get("master", values)["service"]["annotations"]
        objects = list(yaml.safe_load_all(self.render()))
        for each in objects:
            if each["kind"] == "Service" and each["metadata"]["name"] in (NAME, f"{NAME}-master"):
                each["metadata"].setdefault("annotations", {}).update(annotations)
        self.write_chart(objects)


@unittest.skipUnless(OWN, "the guard's pods mount the program from this machine")
class Recipes(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        # Under its own name, the Redis image would make the guard's pods look like servers.
        Worker().ctr("images", "tag", "--force", WORDS["IMAGE"], IMAGE).check_returncode()

    def install(self, redis: Release) -> None:
        self.redis = redis
        self.addCleanup(systems.end, redis.system)

        def has_all_pods() -> bool:
            return redis.provision_volumes() and len(pods(redis.namespace)) == redis.system.pods

        with setting_up():
            systems.make_namespace(redis.system)
            redis.apply()
            eventually("all pods exist", has_all_pods, 180, 1)
            redis.wait_until_installed()
        redis.ask(redis.names[0], "SET", "kept", "1")

    def open_shell(self) -> Reader:
        directory = self.redis.folder
        for name, target in {"redisctl": REDISCTL, "helm": helm.program(3), "packaging": ROOT / "packaging"}.items():
            (directory / name).symlink_to(target)
        reader = self.enterContext(Reader(environment(HOME=str(directory)), NAME))
        reader.run("cd && PATH=$PWD:$PATH")
        return reader

    def start_guard(self) -> None:
        namespace = self.redis.namespace
        self.addCleanup(subprocess.run, [helm.program(3), "uninstall", "redisctl", "-n", namespace], check=True, stdout=subprocess.DEVNULL)
        guards.mount_program_in_release(namespace, IMAGE)

        def are_guards_ready() -> bool:
            return sum(ready(pod) for name, pod in pods(namespace).items() if name.startswith(guards.DEPLOYMENT)) == 2

        eventually("the guard and its standby are ready", are_guards_ready, 180, 1)

    def is_guarded(self) -> bool:
        """With the printed lists, the guard lacks no permission."""
        document = redisctl("status", "-n", self.redis.namespace, "--json").document
        has_alarm = any(finding["code"] in ("GUARD_ALARM", "GUARD_BLIND") for finding in document["findings"])
        return not has_alarm and document["items"][0]["protection"]["automaticFailover"] in ("guard", "sentinel")

    def follow(self, title: str, master_service: str | None = None) -> None:
        redis, reader = self.redis, self.open_shell()
        placeholders = {"shop": redis.namespace, "CHART": "./chart", "VERSION": VERSION, "IMAGE": IMAGE}
        for command in commands_of(title):
            if command.startswith("helm upgrade"):
                redis.render_hardened_chart()
            in_checkout = command.replace("/usr/share/redisctl/chart", "packaging/helm")
            typed = reader.run(re.sub(r"\w+", lambda word: placeholders.get(word[0], word[0]), in_checkout))
            self.assertEqual(typed.code, 0, typed.screen)
        self.start_guard()

        promoted = redis.names[1]
        redis.wait_until_master(promoted)
        self.assertEqual(redis.ask(promoted, "GET", "kept"), b"1")
        if master_service:
            eventually(f"{master_service} leads to {promoted}", lambda: redis.leads_to(master_service) == [promoted])
        redis.run("status")
        eventually("status shows a guard without alarms", self.is_guarded, 30, 1)

        # A drain needs this failover, so the names in the recipe must allow it.
        account = f"system:serviceaccount:{redis.namespace}:{guards.DEPLOYMENT}"
        typed = reader.run(f"redisctl failover -n {redis.namespace} --promote {redis.names[2]} --as {account} --via direct --override latency --yes")
        self.assertEqual(typed.code, 0, typed.screen)

    def test_sb_helm_charts(self) -> None:
        nodes = [f"redis-{i}" for i in range(3)]
        self.install(FixtureChart(named_as_in_recipes(placed.SB, nodes, "sb-replica.yaml")))
        self.follow("sb-helm-charts", "redis-master")

    def test_bitnami_without_sentinel(self) -> None:
        nodes = ["redis-master-0", "redis-replicas-0", "redis-replicas-1"]
        self.install(FixtureChart(named_as_in_recipes(placed.BITNAMI, nodes, "bitnami-replication.yaml")))
        self.follow("Bitnami without Sentinel", "redis-master")

    def test_bitnami_with_sentinel(self) -> None:
        nodes = [f"redis-node-{i}" for i in range(3)]
        self.install(Release(named_as_in_recipes(placed.ISMASTER, nodes, "bitnami-sentinel.yaml", "bitnami-ismaster.yaml")))
        self.follow("Bitnami with Sentinel", "redis-master")

    def test_sentinel_manifests(self) -> None:
        self.install(Release(placed.MANIFESTS))
        self.follow("Hand-written Sentinel manifests", "redis-writes")

    def test_spotahome(self) -> None:
        subprocess.run([*workers.CLUSTER, "operator"], check=True)
        nodes = [f"rfr-redis-{i}" for i in range(3)]
        self.install(Release(named_as_in_recipes(placed.SPOTAHOME, nodes, "spotahome.yaml")))
        self.follow("Spotahome operator")
