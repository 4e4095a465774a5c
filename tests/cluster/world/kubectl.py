"""The cluster as its administrator sees it: through kubectl and $KUBECONFIG, independent of the program under test."""
import json
import os
import shutil
import subprocess

import servers

from . import api

KUBECONFIG = os.environ["KUBECONFIG"]
# The cluster of the tests' own can do what a stranger's cannot be asked for: images of every version, 1,000 fake pods.
OWN = "REDISCTL_TEST_KUBECONFIG" not in os.environ


def kubectl(*arguments: str, text_in: str = None, check: bool = True) -> str:
    command = [shutil.which("kubectl") or "kubectl", "--kubeconfig", KUBECONFIG, *arguments]
    # A process this short needs no garbage collection.
    environment = os.environ | {"GOGC": "off", "GOMAXPROCS": "1"}
    done = subprocess.run(command, input=text_in, env=environment, capture_output=True, text=True, timeout=120)
    if check and done.returncode != 0:
        raise AssertionError(f"kubectl {' '.join(arguments)}: {done.stderr.strip()}")
    return done.stdout


def get(*arguments: str) -> dict:
    """As `kubectl get … -o json`."""
    match arguments:
        case [kinds, "-n", namespace]:
            name = selector = ""
        case [kinds, "-n", namespace, "-l", selector]:
            name = ""
        case [kinds, name, "-n", namespace]:
            selector = ""
        case _:
            kinds = namespace = name = selector = ""
    if all(kind.removesuffix("s") in api.PLACES for kind in kinds.split(",")):
        found = [api.read(KUBECONFIG, kind, name, namespace, selector) for kind in kinds.split(",")]
        if len(found) == 1 and found[0]:
            return found[0]
        if all(found):
            return {"kind": "List", "apiVersion": "v1", "items": [item for each in found for item in each["items"]]}
    return json.loads(kubectl("get", *arguments, "-o", "json"))


def pods(namespace: str) -> dict:
    return {pod["metadata"]["name"]: pod for pod in get("pods", "-n", namespace)["items"]}


def terminating(pod: dict) -> bool:
    return "deletionTimestamp" in pod["metadata"]


def ready(pod: dict) -> bool:
    """A terminating pod keeps its Ready condition for a while, but does not count."""
    if terminating(pod):
        return False
    return any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))


def delete_pods(namespace: str, *names: str, flags: tuple[str, ...] = ()) -> None:
    """Waits itself, because kubectl can wait forever for a StatefulSet's next pod (kubernetes/kubernetes#135562)."""
    def uids() -> set[str]:
        return {pod["metadata"]["uid"] for name, pod in pods(namespace).items() if name in names}

    deleted = uids()
    kubectl("delete", "pod", *names, "-n", namespace, "--wait=false", *flags)
    eventually(f"the pods {', '.join(names)} are gone", lambda: not deleted & uids(), 120)


def delete_namespaces(*names: str, wait: bool = False) -> None:
    """Skips the pods' grace periods, in which a preStop hook would wait for a failover that cannot happen."""
    kubectl("delete", "namespace", "--wait=false", "--ignore-not-found", *names, check=False)
    for name in names:
        kubectl("delete", "pods", "--all", "-n", name, "--grace-period=0", "--force", "--wait=false", check=False)
    if wait:
        kubectl("delete", "namespace", "--ignore-not-found", *names)


def redis_cli(namespace: str, pod: str, *arguments: str, password: str = None) -> str:
    """One command of redis-cli inside the pod: the truth that the program's answers are compared with."""
    prefix = ["env", f"REDISCLI_AUTH={password}"] if password else []
    return kubectl("exec", "-n", namespace, pod, "-c", "redis", "--", *prefix, "redis-cli", *arguments).strip()


def eventually(what: str, condition, seconds: float = 60, every: float = 0.3):
    """With the cluster's defaults: pods take longer than local servers, and a poll often costs an API request."""
    return servers.eventually(what, condition, seconds, every)
