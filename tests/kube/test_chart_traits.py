"""The fixtures in tests/cluster/manifests have the traits of the real charts that they stand for.

Needs `helm` on the PATH and these directories in REDISCTL_TEST_CHARTS, but no cluster:

    bitnami-redis         bitnami/charts, bitnami/redis, with the chart `common` in charts/
    sb-redis              ScriptonBasestar-containers/sb-helm-charts, charts/redis
    valkey                valkey-io/valkey-helm, valkey
    redis-ha              DandyDeveloper/charts, charts/redis-ha
    cloudpirates-redis    CloudPirates-io/helm-charts, charts/redis, with the chart `common` in charts/

A fixture differs from its chart in three ways. Its pods are ready sooner: see `probe_traits`. Sidecars are not compared. Most have an emptyDir
where the chart has a PVC, because the CSI driver is an add-on that CI does not build. The life cycles run with both: see `with_pvcs` in world/systems.py.
"""
import os
import re
import shlex
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

import yaml

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from fixtures import render  # noqa: E402

CHARTS = os.environ.get("REDISCTL_TEST_CHARTS")
WORDS = {"RELEASE": "shop", "NAMESPACE": "default", "PASSWORD": "secret", "REPLICAS": 3, "IMAGE": "redis", "PULL": "Never"}
SIDECARS = ("haproxy", "split-brain-fix")
SCRIPT = re.compile(r"[\w-]+\.sh")


def reachable_text(start: str, files: dict[str, str]) -> str:
    """`start`, followed by every script of a ConfigMap that it names directly or indirectly."""
    text, seen = start, set()
    while names := (set(SCRIPT.findall(text)) & set(files)) - seen:
        seen |= names
        text += "".join(f"\n{files[name]}" for name in sorted(names))
    return text


def accepted_replies(script: str) -> list[str]:
    return sorted(set(re.findall(r"PONG|LOADING|MASTERDOWN", script)))


def probe_action(probe: dict, files: dict[str, str]) -> dict:
    if "exec" not in probe:
        return {"tcp": probe["tcpSocket"]["port"]}
    command = " ".join(probe["exec"]["command"])
    text = reachable_text(command, files)
    return {
        "script": re.findall(r"/health/.*", command),
        "pings": bool(re.search(r"\bping\b", text)),
        "pings the configured master": "REDIS_MASTER_HOST" in text,
        "accepts": accepted_replies(text),
        "accepts from the master": [accepted_replies(files[name]) for name in sorted(set(re.findall(r"ping_[a-z]+_master\.sh", text)))],
    }


def probe_traits(container: dict, files: dict[str, str]) -> dict:
    """What each probe does, and when it gives up.

    Two things only decide how soon a pod is ready, and are not compared: the readiness probe's initial delay, and how the startup probe's total
    time is divided into a delay and periods.
    """
    traits = {}
    for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
        if not (probe := container.get(kind)):
            continue
        delay, period, failures = probe.get("initialDelaySeconds", 0), probe.get("periodSeconds", 10), probe.get("failureThreshold", 3)
        timing = {
            "startupProbe": {"total seconds": delay + period * failures},
            "livenessProbe": {"delay": delay, "period": period, "failures": failures},
            "readinessProbe": {"period": period, "failures": failures},
        }
        traits[kind] = probe_action(probe, files) | timing[kind] | {"timeout": probe.get("timeoutSeconds", 1), "successes": probe.get("successThreshold", 1)}
    return traits


def setting(name: str, text: str) -> list[str]:
    """The values of a Redis setting, as a line of a configuration file or as a command-line option."""
    lines = re.findall(rf"^\s*{name} (.+)$", text, re.MULTILINE)
    options = re.findall(rf"--{name} (.+?)(?= --| \\$|$)", text, re.MULTILINE)
    return sorted({" ".join(shlex.split(value)) for value in lines + options})


def data_volume(spec: dict) -> str:
    mounts = spec["template"]["spec"]["containers"][0].get("volumeMounts", [])
    mounted = {mount["name"] for mount in mounts if mount["mountPath"] == "/data"}
    if mounted & {claim["metadata"]["name"] for claim in spec.get("volumeClaimTemplates", [])}:
        return "PVC"
    if mounted & {volume["name"] for volume in spec["template"]["spec"].get("volumes", []) if "emptyDir" in volume}:
        return "emptyDir"
    return "none"


def traits_of(manifest: str) -> dict[str, dict]:
    """The traits of each StatefulSet, by name."""
    # Valkey's chart renders a trailing tab, which PyYAML rejects.
    objects = [each for each in yaml.safe_load_all(manifest.replace("\t", " ")) if each]
    files = {name: text for each in objects if each["kind"] == "ConfigMap" for name, text in each["data"].items()}
    services = {each["metadata"]["name"]: each["spec"] for each in objects if each["kind"] == "Service"}
    config_files = [text for name, text in files.items() if name.endswith(".conf")]
    traits = {}
    for each in objects:
        if each["kind"] != "StatefulSet":
            continue
        spec = each["spec"]
        pod = spec["template"]["spec"]
        init_containers = pod.get("initContainers", [])
        words = [word for container in init_containers + pod["containers"] for word in container.get("command", []) + container.get("args", [])]
        config = "\n".join([reachable_text("\n".join(words), files), *config_files])
        traits[each["metadata"]["name"]] = {
            "pod management policy": spec.get("podManagementPolicy", "OrderedReady"),
            "unready pods are in DNS": services[spec["serviceName"]].get("publishNotReadyAddresses", False),
            "init containers": [container["name"] for container in init_containers],
            "probes": {container["name"]: probe_traits(container, files) for container in pod["containers"] if container["name"] not in SIDECARS},
            "health ConfigMap": [volume["configMap"]["name"] for volume in pod["volumes"] if volume["name"] == "health"],
            "disabled commands": setting("rename-command", config),
            "appendonly": setting("appendonly", config),
            "save": setting("save", config),
            "saves to /data": "/data" in (setting("dir", config) or ["/data"]),  # the images' working directory
            "data volume": data_volume(spec),
        }
    return traits


class Traits(unittest.TestCase):
    maxDiff = None

    def compare(self, fixture: str, chart: str, *values: str, fullname: str = "shop-redis", volume: str = "emptyDir") -> None:
        self.assertTrue(not CHARTS or Path(CHARTS).is_dir(), f"REDISCTL_TEST_CHARTS names no directory: {CHARTS}")
        if not CHARTS or not (Path(CHARTS) / chart).is_dir():
            self.skipTest(f"REDISCTL_TEST_CHARTS has no directory {chart}")
        self.assertTrue(shutil.which("helm"), "REDISCTL_TEST_CHARTS needs helm on the PATH")
        command = ["helm", "template", "shop", Path(CHARTS) / chart, "--namespace", "default", "--skip-schema-validation"]
        command += [f"--set={value}" for value in values]
        rendered = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual(rendered.returncode, 0, rendered.stderr)

        expected = traits_of(rendered.stdout)
        self.assertEqual({traits["data volume"] for traits in expected.values()}, {"PVC"})
        for traits in expected.values():
            traits["data volume"] = volume
        self.assertEqual(traits_of(render(fixture, WORDS | {"FULLNAME": fullname})), expected)

    def test_bitnami_replication(self):
        self.compare("bitnami-replication.yaml", "bitnami-redis")

    def test_bitnami_tls(self):
        self.compare("bitnami-tls.yaml", "bitnami-redis", "tls.enabled=true", "tls.autoGenerated=true")

    def test_bitnami_sentinel(self):
        self.compare("bitnami-sentinel.yaml", "bitnami-redis", "sentinel.enabled=true")

    def test_bitnami_standalone(self):
        self.compare("bitnami-standalone.yaml", "bitnami-redis", "architecture=standalone")

    def test_sb_replica(self):
        self.compare("sb-replica.yaml", "sb-redis", "mode=replica", "redis.password=secret")

    def test_sb_standalone(self):
        self.compare("sb-standalone.yaml", "sb-redis", "mode=standalone", "redis.password=secret")

    def test_valkey_replica(self):
        user = ["auth.enabled=true", "auth.aclUsers.default.password=secret", "auth.aclUsers.default.permissions=~* &* +@all"]
        self.compare("valkey-replica.yaml", "valkey", "replica.enabled=true", "replica.persistence.size=1Gi", *user, fullname="shop-valkey")

    def test_announced(self):
        self.compare("announced.yaml", "redis-ha", "fullnameOverride=shop-ha", "auth=true", "redisPassword=secret", "haproxy.enabled=true", volume="PVC")

    def test_pinned_sentinel(self):
        self.compare("pinned-sentinel.yaml", "cloudpirates-redis", "fullnameOverride=shop", "architecture=replication", "sentinel.enabled=true", volume="PVC")
