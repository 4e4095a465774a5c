"""Installs Bitnami's chart and sb-helm-charts from REDISCTL_TEST_CHARTS. Only images, storage and passwords differ from their defaults."""
import os
import subprocess
from pathlib import Path

from testbed import helm

from . import systems, volumes
from .kubectl import KUBECONFIG

FOLDER = os.environ.get("REDISCTL_TEST_CHARTS")
PASSWORD = "pa55-of-a-chart"
IMAGE = {"registry": "docker.io", "repository": "local/chart-redis", "tag": "7.0", "pullPolicy": "Never"}
BITNAMI = {f"{part}image.{key}": value for part in ("", "sentinel.", "kubectl.") for key, value in IMAGE.items()} | {
    "global.security.allowInsecureImages": "true", "global.storageClass": volumes.CLASS, "global.defaultStorageClass": volumes.CLASS,
    "auth.password": PASSWORD, "master.persistence.size": "100Mi", "replica.persistence.size": "100Mi", "sentinel.persistence.size": "100Mi"}
TWO_REPLICAS = {"replica.replicaCount": "2"}
WITH_SENTINEL = {"sentinel.enabled": "true"}
SB = {"image.repository": "docker.io/local/redis", "image.tag": "7.0", "image.pullPolicy": "Never", "mode": "replica", "redis.password": PASSWORD,
      "persistence.storageClass": volumes.CLASS, "persistence.size": "100Mi"}


def flags_for(values: dict[str, str]) -> list[str]:
    return [f"{'--set-string' if key.endswith(('.tag', 'password')) else '--set'}={key}={value}" for key, value in values.items()]


def install(system: systems.System, release: str, chart: Path, values: dict[str, str]) -> None:
    """Returns when the pods are ready. `systems.end` removes the release."""
    volumes.serve()
    systems.make_namespace(system)
    command = [helm.program(3), "--kubeconfig", KUBECONFIG, "install", release, chart, "-n", system.namespace, *flags_for(values)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, f"helm cannot install {chart}: {done.stderr.strip()}"
    systems.need(system)
    systems.wait_until_linked(system)
