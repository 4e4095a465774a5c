"""etcd, the API server, the controllers, the scheduler and DNS."""
import os
import signal
import time
from pathlib import Path
from typing import NamedTuple

from . import ground
from .components import Component, await_, kubectl, start
from .places import API, BIN, HOME, KUBECONFIG, NODE_IP, PKI, SERVICE_RANGE

API_OUTAGE_SECONDS = 15
ETCD = "http://127.0.0.1:2379"
COREFILE = """cluster.local:53 {{
  bind {ip}
  errors
  kubernetes cluster.local {{
    kubeconfig {kubeconfig}
    ttl 1
  }}
}}
"""


class Delays(NamedTuple):
    """How long Kubernetes waits for a silent worker, in seconds. The defaults are its own."""

    not_ready: int = 50
    eviction: int = 300  # from NotReady until the pods are Terminating


def start_all(delays: Delays) -> None:
    (HOME / "resolv.conf").write_text(f"nameserver {NODE_IP}\n")
    (HOME / "Corefile").write_text(COREFILE.format(ip=NODE_IP, kubeconfig=KUBECONFIG))
    start("etcd", BIN / "etcd", "--data-dir", HOME / "etcd", "--listen-client-urls", ETCD, "--advertise-client-urls", ETCD,
          "--listen-peer-urls", "http://127.0.0.1:2380", "--unsafe-no-fsync", "--log-level", "warn")
    wait_until_ready(start_apiserver(delays.eviction))
    # With the default rate limits, 1,000 pods would wait for these two clients.
    client = ["--kubeconfig", KUBECONFIG, "--leader-elect=false", "--kube-api-qps", "500", "--kube-api-burst", "1000"]
    start("controller-manager", BIN / "controller-manager", *client, "--service-account-private-key-file", PKI / "sa.key",
          "--root-ca-file", PKI / "ca.crt", "--concurrent-statefulset-syncs", "10",
          "--node-monitor-grace-period", f"{delays.not_ready}s", "--node-monitor-period", f"{delays.not_ready / 10}s")
    start("scheduler", BIN / "scheduler", *client)
    start("coredns", BIN / "coredns", "-conf", HOME / "Corefile")


def wait_until_ready(apiserver: Component) -> None:
    await_(120, "the API server", lambda: kubectl("get", "--raw", "/readyz").returncode == 0, apiserver)


def restart_apiserver() -> None:
    pid = ground.named("apiserver")
    command = Path(f"/proc/{pid}/cmdline").read_text().split("\0")[:-1]
    os.kill(pid, signal.SIGKILL)
    time.sleep(API_OUTAGE_SECONDS)
    wait_until_ready(start("apiserver", *command))


def start_apiserver(eviction_seconds: int) -> Component:
    return start(
        "apiserver", BIN / "apiserver", "--etcd-servers", ETCD, "--advertise-address", NODE_IP, "--bind-address", NODE_IP,
        "--secure-port", API.rpartition(":")[2], "--service-cluster-ip-range", SERVICE_RANGE, "--client-ca-file", PKI / "ca.crt",
        "--tls-cert-file", PKI / "apiserver.crt", "--tls-private-key-file", PKI / "apiserver.key",
        "--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", PKI / "sa.key",
        "--service-account-signing-key-file", PKI / "sa.key", "--kubelet-client-certificate", PKI / "admin.crt",
        "--kubelet-client-key", PKI / "admin.key", "--kubelet-certificate-authority", PKI / "ca.crt",
        "--kubelet-preferred-address-types", "InternalIP", "--authorization-mode", "RBAC", "--allow-privileged",
        "--default-not-ready-toleration-seconds", eviction_seconds, "--default-unreachable-toleration-seconds", eviction_seconds,
        "--feature-gates", "SizeBasedListCostEstimate=false")
