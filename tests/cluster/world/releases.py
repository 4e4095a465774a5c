"""Releases on three workers that take more values later: a fixture, or a real chart from REDISCTL_TEST_CHARTS."""
import copy
import json
import os
import re
import subprocess
import tempfile
import unittest
from dataclasses import dataclass, replace
from pathlib import Path

import yaml
from resp import ReplyError
from testbed import helm

from . import placed, real_charts, systems
from .kubectl import KUBECONFIG, eventually, get, kubectl, pods, ready
from .program import redisctl


class Release(placed.Placed):
    """A fixture, deployed as rendered manifests."""

    def __init__(self, kind: placed.Kind):
        super().__init__(kind)
        self.folder = Path(tempfile.mkdtemp(dir=systems.FOLDER))
        self.values, self.kustomization = self.folder / "harden.yaml", self.folder / "kustomization.yaml"

    def apply(self) -> None:
        self.installed = self.objects()  # later, they would include the live objects' fields
        super().apply()

    def run(self, *arguments: str, code: int = 0) -> str:
        answer = redisctl(*arguments, "-n", self.namespace, XDG_STATE_HOME=str(self.folder), timeout=300)
        assert answer.code == code, answer
        return answer.out

    def harden(self, *flags: str) -> None:
        """Follows the steps that `harden` prints."""
        self.values.write_text(self.run("harden", *flags))
        self.kustomization.write_text(self.run("harden", "--kustomize"))
        self.run("harden", "--apply", "--yes")
        self.sync()

    def render(self) -> str:
        objects, values = copy.deepcopy(self.installed), yaml.safe_load(self.values.read_text())
        for each in objects:
            if each["kind"] == "StatefulSet":
                add_values_to_pod(each["spec"]["template"], values)
                part = each["spec"]["template"]["metadata"]["labels"].get("app.kubernetes.io/component")
                if strategy := values.get(part, {}).get("updateStrategy"):
                    each["spec"]["updateStrategy"] = each["spec"].get("updateStrategy", {}) | strategy
            if "start-master.sh" in each.get("data", {}):
                for part in ("master", "replica"):
                    script = each["data"][f"start-{part}.sh"].rstrip()
                    flags = " ".join(map(json.dumps, values[part]["extraFlags"]))  # in double quotes, as the chart has them
                    each["data"][f"start-{part}.sh"] = f"{script} {flags}\n"
        return yaml.safe_dump_all(objects)

    def sync(self, *flags: str) -> None:
        (self.folder / "rendered.yaml").write_text(self.render())
        kubectl("apply", "-k", str(self.folder), "-n", self.namespace, *flags)

    def following(self) -> dict[str, str | None]:
        """By pod: "master", or the replication ID of a connected replica's master."""
        found = {}
        for name in self.names:
            self.addresses.pop(name, None)
            try:
                info = dict(line.split(":", 1) for line in self.ask(name, "INFO", "replication").decode().splitlines() if ":" in line)
            except (OSError, ReplyError, KeyError):
                info = {}
            found[name] = "master" if info.get("role") == "master" else info["master_replid"] if info.get("master_link_status") == "up" else None
        return found

    def is_rolled_out(self) -> bool:
        def is_current(each: dict) -> bool:
            status = each["status"]
            return status.get("observedGeneration") == each["metadata"]["generation"] and status.get("updatedReplicas") == each["spec"]["replicas"]

        found = pods(self.namespace)
        are_ready = all(name in found and ready(found[name]) for name in self.names)
        return are_ready and all(map(is_current, get("statefulsets", "-n", self.namespace)["items"]))

    def settled_master(self) -> str | None:
        """The only master, if all pods are current and ready, and the others are linked to it."""
        if not self.is_rolled_out():
            return None
        links = self.following()
        master = next((name for name, link in links.items() if link == "master"), None)
        if not master:
            return None
        del links[master]
        try:
            return master if set(links.values()) == {self.field(master, "replication", "master_replid")} else None
        except OSError:
            return None

    def wait_until_master(self, master: str) -> None:
        try:
            eventually(f"all pods are ready and follow {master}", lambda: self.settled_master() == master, 300, 1)
        except AssertionError as failure:
            raise AssertionError(f"{failure}: {self.following()}\n{self.hook_logs()}") from None

    def hook_logs(self) -> str:
        logs = [(name, log) for name in self.names for log in sorted(self.volume_of(name).glob("redisctl/*-hook.log"))]
        return "\n".join(f"{name}, {log.name}:\n{log.read_text()}" for name, log in logs)


def add_values_to_pod(template: dict, values: dict) -> None:
    """As the charts' templates do."""
    container = template["spec"]["containers"][0]
    component = template["metadata"]["labels"].get("app.kubernetes.io/component")
    if not component:
        container |= {"args": values["redis"]["args"], "lifecycle": values["lifecycle"]}
        return
    fields = {"lifecycleHooks": "lifecycle", "customLivenessProbe": "livenessProbe", "customReadinessProbe": "readinessProbe"}
    container |= {field: values[component][key] for key, field in fields.items() if key in values[component]}


@dataclass(frozen=True)
class Chart:
    directory: str
    kind: placed.Kind
    values: dict

    def require(self) -> None:
        if not real_charts.FOLDER or not Path(real_charts.FOLDER, self.directory).is_dir():
            raise unittest.SkipTest(f"REDISCTL_TEST_CHARTS has no directory {self.directory}")


BITNAMI_VALUES = real_charts.BITNAMI | real_charts.TWO_REPLICAS
VALKEY_PODS = ["shop-valkey-primary-0", "shop-valkey-replicas-0", "shop-valkey-replicas-1"]
SB = Chart("sb-redis", replace(placed.SB, password=real_charts.PASSWORD), real_charts.SB)
BITNAMI = Chart("bitnami-redis", replace(placed.BITNAMI, password=real_charts.PASSWORD), BITNAMI_VALUES)
BITNAMI_17 = replace(BITNAMI, directory="bitnami-redis-17")
VALKEY = Chart("bitnami-valkey", replace(BITNAMI.kind, name="valkey", nodes=VALKEY_PODS, service="shop-valkey-primary"),
               BITNAMI_VALUES | {"image.repository": "local/valkey", "image.tag": "charts", "primary.persistence.size": "100Mi"})


class HelmRelease(Release):
    major = 3  # of the Helm that installs and hardens it

    def __init__(self, chart: Chart, values: dict | None = None):
        super().__init__(chart.kind)
        self.chart = chart
        self.own_values = self.folder / "values.json"
        self.own_values.write_text(json.dumps(values or {}))

    def helm(self, major: int, command: str, *flags: object) -> str:
        words = [helm.program(major), command, self.instance, Path(real_charts.FOLDER, self.chart.directory), "-n", self.namespace]
        words += [*real_charts.flags_for(self.chart.values), "-f", self.own_values, *flags]
        done = subprocess.run(words, env=os.environ | {"KUBECONFIG": KUBECONFIG}, capture_output=True, text=True, timeout=180)
        assert done.returncode == 0, f"helm {command}: {done.stderr}"
        return done.stdout

    def apply(self) -> None:
        self.helm(self.major, "install")

    def harden(self, *flags: str) -> None:
        self.values.write_text(self.run("harden", *flags))
        next_step = self.run("harden", "--apply", "--yes")
        self.helm(self.major, "upgrade", "--reuse-values", "-f", self.values, *re.findall("--force-conflicts", next_step))

    def upgrade(self, major: int, marker: str) -> None:
        """A new marker replaces every pod."""
        keys = ["podAnnotations"] if self.chart is SB else [f"{part}.podAnnotations" for part in ("master", "primary", "replica")]
        self.helm(major, "upgrade", "-f", self.values, *(f"--set-string={key}.marker={marker}" for key in keys))


class Helm4Release(HelmRelease):
    """Helm 4 uses server-side apply only for the releases that it has installed."""

    major = 4


class RenderedRelease(HelmRelease):
    """`helm template`, applied with kubectl."""

    harden = Release.harden

    def render(self) -> str:
        return self.helm(3, "template", "--skip-tests", *(["-f", self.values] if self.values.exists() else []))

    def apply(self) -> None:
        kubectl("apply", "-f", "-", "-n", self.namespace, text_in=self.render())
