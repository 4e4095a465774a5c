"""Starts a program of the cluster, and waits for it."""
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from .ground import inside, share_processors
from .places import BIN, KUBECONFIG, LOG, NETNS_FILE, POD_RANGE, Broken

# Less garbage collection and no spinning threads leave more processor time to the tests.
GO_RUNTIME = {"GOGC": "300", "GOMAXPROCS": "1"}


class Component(subprocess.Popen):
    """A program inside a network namespace, its output in a log of its own."""

    def __init__(self, name: str, command: list, network: Path = NETNS_FILE):
        self.log = LOG / f"{name}.log"
        with self.log.open("wb") as log:
            super().__init__(inside(*command, network=network), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True, cwd="/",
                             env=os.environ | GO_RUNTIME)

    def last_words(self) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-5:])


def start(name: str, *command: object) -> Component:
    """On the control plane's machine."""
    component = Component(name, list(command))
    share_processors("components", component.pid)
    return component


def kubectl(*arguments, **options) -> subprocess.CompletedProcess:
    return subprocess.run(inside(BIN / "kubectl", "--kubeconfig", KUBECONFIG, *arguments), capture_output=True, text=True, **options)


def await_(seconds: float, what: str, ready: Callable[[], object], process: Component = None) -> None:
    deadline = time.monotonic() + seconds
    while not ready():
        if process and process.poll() is not None:
            raise Broken(f"{what} ended at once; the logs in {LOG} say why\n{process.last_words()}")
        if time.monotonic() > deadline:
            raise Broken(f"{what} was not ready after {seconds} s; the logs in {LOG} say why")
        time.sleep(0.1)


def proxy_command(node: str) -> list:
    return [BIN / "proxy", "--kubeconfig", KUBECONFIG, "--proxy-mode", "nftables", "--hostname-override", node, "--cluster-cidr", POD_RANGE,
            "--conntrack-max-per-core", "0", "--conntrack-tcp-timeout-established", "0", "--conntrack-tcp-timeout-close-wait", "0"]
