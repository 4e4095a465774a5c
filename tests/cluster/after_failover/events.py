"""The graceful events that may follow a failover. None of them repairs anything."""
import os
import signal

from world import api
from world.kubectl import KUBECONFIG, eventually

from .observation import POLL_SECONDS, Node, nodes_of
from .release import Release
from .user import LOAD_FLAGS, User

STOP_TIMEOUT_SECONDS = 120


def wait_for_restart(release: Release, before: Node) -> None:
    def has_restarted() -> bool:
        return (before.uid, before.restarts) not in {(node.uid, node.restarts) for node in nodes_of(release)}

    eventually(f"{before.name} restarts", has_restarted, STOP_TIMEOUT_SECONDS, POLL_SECONDS)


def restart(release: Release, name: str) -> bool:
    running = [node for node in nodes_of(release) if node.name == name and node.run_id]
    if not running:
        return False
    os.kill(release.process(name), signal.SIGTERM)
    wait_for_restart(release, running[0])
    return True


def delete(release: Release, *names: str) -> bool:
    def uids() -> set[str]:
        return {pod["metadata"]["uid"] for name, pod in release.pods().items() if name in names}

    deleted = uids()
    for name in names:
        api.change(KUBECONFIG, "DELETE", "pod", name, release.namespace)
    eventually(f"{', '.join(names)} are deleted", lambda: not deleted & uids(), STOP_TIMEOUT_SECONDS, POLL_SECONDS)
    return bool(deleted)


def apply(event: str, release: Release, user: User) -> bool:
    """False if it was refused or has failed, or if its pod is not running. All these are legal outcomes."""
    pods = {"old": [release.old], "new": [release.new], "all": release.chart.pods}
    match event.split("-"):
        case ["restart", which]:
            return restart(release, *pods[which])
        case ["delete", which]:
            return delete(release, *pods[which])
        case ["return", "home"]:
            code = user.run("return-home", "--yes", *LOAD_FLAGS).code
            assert code >= 0, f"return-home dies of signal {-code}"
            return code == 0
        case ["helm3" | "helm4", *changed]:
            release.template_version += bool(changed)
            return release.helm("upgrade")
    raise ValueError(event)
