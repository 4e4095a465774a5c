"""Guards in pods, from docs/kubernetes/guard.yaml and with only its permissions."""
import contextlib
import json
import platform
import re
import shutil
from pathlib import Path
from typing import BinaryIO

import yaml
from testbed.places import LOG, ROOT

from . import api, systems
from .in_cluster import MANIFESTS
from .kubectl import KUBECONFIG, eventually, get, kubectl, pods, ready
from .placed import Placed
from .program import REDISCTL

DEPLOYMENT = "redisctl-guard"


def one_per_worker(labels: dict[str, str]) -> dict:
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": labels}}
    return {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}


def mount_program(pod: dict) -> None:
    """in_cluster.mounted() starts the program through the loader, but a guard runs /proc/self/exe again."""
    libraries = f"/lib/{platform.machine()}-linux-gnu"
    program = systems.FOLDER / "redisctl"  # a rebuild must not change a running test
    if not program.exists():
        shutil.copy(REDISCTL, program)
    [container] = pod["containers"]
    container |= {"command": ["/host/redisctl"], "image": systems.image("redis:7.0")["IMAGE"], "imagePullPolicy": "Never"}
    container.setdefault("env", []).append({"name": "XDG_STATE_HOME", "value": "/state"})
    pod["securityContext"] |= {"runAsUser": 65532, "runAsGroup": 65532}
    for name, source, target in (("libraries", libraries, libraries), ("program", str(program), "/host/redisctl")):
        pod["volumes"].append({"name": name, "hostPath": {"path": source}})
        container["volumeMounts"].append({"name": name, "mountPath": target, "readOnly": True})


def mount_program_in_release(namespace: str, image: str) -> None:
    """The image of a release of redisctl's chart lacks the program, so its Deployment mounts it from this machine."""
    pod = get("deployment", DEPLOYMENT, "-n", namespace)["spec"]["template"]["spec"]
    mount_program(pod)
    pod["containers"][0]["image"] = image
    patch = [{"op": "replace", "path": "/spec/template/spec", "value": pod}]
    kubectl("patch", "deployment", DEPLOYMENT, "-n", namespace, "--type=json", "-p", json.dumps(patch))


def processes_of(container_status: dict) -> list[Path]:
    """Their directories in /proc."""
    container = container_status["containerID"].rpartition("/")[2]
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if container in (process / "cgroup").read_text():
                found.append(process)
    return found


class Guards:
    def __init__(self, redis: Placed, count: int, failover_after: int):
        self.redis, self.count, self.failover_after = redis, count, failover_after
        self.open_logs: dict[Path, BinaryIO] = {}
        self.objects = list(yaml.safe_load_all((MANIFESTS / "guard.yaml").read_text()))
        for each in self.objects:
            for subject in each.get("subjects", []):
                subject["namespace"] = redis.namespace
            if each["kind"] == "ClusterRoleBinding":
                each["metadata"]["name"] += f"-{redis.namespace}"
            if each["kind"] == "Deployment":
                self.configure(each["spec"])

    def configure(self, deployment: dict) -> None:
        deployment["replicas"] = self.count
        pod = deployment["template"]["spec"]
        pod["affinity"] = one_per_worker(deployment["selector"]["matchLabels"])
        mount_program(pod)
        # All workers share the same cores, on which the manifest's request lets a guard starve for seconds.
        pod["containers"][0]["resources"]["requests"]["cpu"] = "300m"
        arguments = pod["containers"][0]["args"]
        for flag, value in (("--instance", self.redis.instance), ("--failover-after", f"{self.failover_after}s")):
            arguments[arguments.index(flag) + 1] = value
        arguments += ["--override", "latency"]
        if self.count > 1 and "--standby" not in arguments:
            arguments.append("--standby")

    def __enter__(self) -> "Guards":
        kubectl("apply", "-n", self.redis.namespace, "-f", str(ROOT / "docs" / "rbac.yaml"), "-f", "-", text_in=systems.items(self.objects))
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()
        for log in self.open_logs.values():
            log.close()

    def remove(self) -> None:
        """In the manifest's order, so the guard loses its permissions before it is stopped."""
        own = [each for each in self.objects if each["kind"] != "ClusterRole"]
        kubectl("delete", "-n", self.redis.namespace, "--ignore-not-found", "--wait=false", "-f", "-", text_in=systems.items(own))

    def holder(self) -> str:
        lease = api.read(KUBECONFIG, "lease", f"{DEPLOYMENT}-{self.redis.instance}", self.redis.namespace, "")
        return lease["spec"].get("holderIdentity", "") if lease else ""

    def leader(self) -> dict | None:
        """The pod that holds the Lease, once all guards are ready."""
        holder = self.holder()
        running = {name: pod for name, pod in pods(self.redis.namespace).items() if name.startswith(DEPLOYMENT) and ready(pod)}
        if len(running) != self.count:
            return None
        return next((pod for name, pod in running.items() if name in holder), None)

    def wait_until_leading(self) -> dict:
        return eventually(f"a guard leads in {self.redis.namespace}", self.leader, 180, 1)

    def peak_memory_kb(self) -> int:
        """The largest resident set that the active guard has had."""
        [container] = self.wait_until_leading()["status"]["containerStatuses"]
        peaks = []
        for process in processes_of(container):
            with contextlib.suppress(OSError):
                peaks += re.findall(r"VmHWM:\s*(\d+)", (process / "status").read_text())
        return max(map(int, peaks), default=0)

    def new_log_lines(self) -> str:
        """Since the previous call. An open log stays readable when the kubelet deletes its pod."""
        for path in (LOG / "pods").glob(f"*/{self.redis.namespace}_{DEPLOYMENT}*/*/*.log"):
            if path not in self.open_logs:
                self.open_logs[path] = path.open("rb")
        texts = {path.relative_to(LOG): log.read().decode(errors="replace") for path, log in self.open_logs.items()}
        return "".join(f"{path}:\n{text}" for path, text in texts.items() if text)
