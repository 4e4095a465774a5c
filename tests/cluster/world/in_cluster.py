"""The manifests of docs/kubernetes as they are, but for the image: the program of this build, and its libraries, are mounted from the machine."""
import json
import platform
from pathlib import Path

from testbed.places import ROOT

from . import systems
from .kubectl import kubectl
from .program import REDISCTL

MANIFESTS = ROOT / "docs/kubernetes"


def mounted(manifest: str, namespace: str) -> dict:
    """Of one Job, CronJob or Deployment."""
    made = json.loads(kubectl("create", "--dry-run=client", "-n", namespace, "-o", "json", "-f", "-", text_in=manifest))
    spec = made["spec"].get("jobTemplate", made)["spec"]["template"]["spec"]
    spec["securityContext"] |= {"runAsUser": 65532, "runAsGroup": 65532}  # as the image has it
    libraries = f"/usr/lib/{platform.machine()}-linux-gnu"
    loader = next(Path(libraries).glob("ld-linux-*.so.*")).name
    for container in (*spec.get("initContainers", []), *spec["containers"]):
        container["command"] = [f"/host/lib/{loader}", "--library-path", "/host/lib", "/host/redisctl"]
        container["image"], container["imagePullPolicy"] = systems.image("redis:7.0")["IMAGE"], "Never"
        container["env"] = [{"name": "XDG_STATE_HOME", "value": "/state"}, *container.get("env", [])]  # as the image has it
        container["volumeMounts"] = [*container.get("volumeMounts", []), {"name": "lib", "mountPath": "/host/lib", "readOnly": True},
                                     {"name": "program", "mountPath": "/host/redisctl", "readOnly": True}]
    spec["volumes"] = [*spec.get("volumes", []), {"name": "lib", "hostPath": {"path": libraries}},
                       {"name": "program", "hostPath": {"path": str(REDISCTL.resolve())}}]
    return made
