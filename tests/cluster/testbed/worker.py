"""A Kubernetes worker: containerd, the kubelet and kube-proxy."""
import json
import subprocess
import sys
from pathlib import Path

from . import components, ground, keys, own_mounts
from .components import Component, await_
from .control_plane import Delays
from .images import PAUSE
from .places import BIN, HOME, KUBECONFIG, LOG, NODE, NODE_IP, PKI, POD_RANGE, WORKERS, Broken

# Compiled-in directories that two kubelets or containerds on one machine would fight over. Each worker sees empty ones.
HIDDEN = ("/run/containerd", "/var/lib/kubelet", "/var/lib/cni", "/var/log/containers")

CONTAINERD = """version = 2
root = "{home}/containerd"
state = "{run}/containerd"
[grpc]
  address = "{socket}"
[plugins."io.containerd.internal.v1.opt"]
  path = "{home}/containerd/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{pause}"
  disable_apparmor = true
  restrict_oom_score_adj = true
  netns_mounts_under_state_dir = true
  # Each probe of a pod starts the runtime, and crun starts much faster than runc.
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      BinaryName = "crun"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "{home}/cni"
"""


class Worker:
    """It runs on the control plane's machine, as the only worker of a cluster does."""

    sync_frequency = "5s"

    def __init__(self, name: str = NODE, ip: str = NODE_IP, pod_range: str = POD_RANGE):
        self.name, self.ip, self.pod_range = name, ip, pod_range
        self.home = WORKERS / name
        self.socket = self.home / "run" / "containerd.sock"

    @property
    def cgroup(self) -> str:
        return ground.CGROUP_NAME.read_text()

    def start(self, name: str, *command: object) -> Component:
        return components.start(name, *command)

    def pid_of(self, program: str) -> int | None:
        return ground.runs(program)

    def in_mounts(self) -> list[str]:
        """The prefix for a command whose mounts the pods must see."""
        return ["nsenter", f"--mount=/proc/{self.pid_of('containerd')}/ns/mnt", "--"]

    def boot(self) -> None:
        """Starts containerd in its own mount namespace, so that the pods' mounts disappear with the last process."""
        containerd = self.start("containerd", sys.executable, own_mounts.__file__, *HIDDEN, "--", "containerd", "--config", self.home / "containerd.toml")
        await_(60, f"containerd of {self.name}", lambda: self.socket.exists() and self.ctr("version").returncode == 0, containerd)

    def ctr(self, *arguments: object) -> subprocess.CompletedProcess:
        return subprocess.run(["ctr", "--address", self.socket, "--namespace", "k8s.io", *arguments], capture_output=True, text=True)

    def import_image(self, archive: Path) -> None:
        done = self.ctr("images", "import", archive)
        if done.returncode != 0:
            raise Broken(f"image {archive} could not be imported: {done.stderr.strip()}")

    def start_kubelet(self) -> Component:
        return self.start("kubelet", *self.in_mounts(), BIN / "kubelet", "--config", self.home / "kubelet.json", "--kubeconfig", KUBECONFIG,
                          "--root-dir", self.home / "kubelet", "--hostname-override", self.name, "--node-ip", self.ip, "--housekeeping-interval", "1m")

    def start_proxy(self) -> None:
        self.start("proxy", *components.proxy_command(self.name))

    def is_ready(self) -> bool:
        return components.kubectl("wait", "--for", "condition=Ready", f"node/{self.name}", "--timeout", "5s").returncode == 0

    def configure(self, delays: Delays) -> None:
        keys.certificate(PKI, self.name, f"/CN={self.name}/O=system:nodes", f"extendedKeyUsage=serverAuth\nsubjectAltName=DNS:{self.name},IP:{self.ip}")
        (self.home / "cni").mkdir(parents=True)
        (self.home / "cni" / "10-pods.conflist").write_text(json.dumps(self.network_configuration()))
        (self.home / "containerd.toml").write_text(CONTAINERD.format(home=self.home, run=self.socket.parent, socket=self.socket, pause=PAUSE))
        (self.home / "kubelet.json").write_text(json.dumps(self.kubelet_configuration(delays), indent=1))

    def network_configuration(self) -> dict:
        addresses = {"type": "host-local", "dataDir": f"{self.home}/ipam", "ranges": [[{"subnet": self.pod_range}]], "routes": [{"dst": "0.0.0.0/0"}]}
        bridge = {"type": "bridge", "bridge": "cni0", "isGateway": True, "hairpinMode": True, "ipMasq": False, "ipam": addresses}
        return {"cniVersion": "0.4.0", "name": "pods", "plugins": [bridge]}

    def kubelet_configuration(self, delays: Delays) -> dict:
        """A kubelet removes the cgroups and logs of pods that it does not know, so workers share neither."""
        return {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "authentication": {"x509": {"clientCAFile": str(PKI / "ca.crt")}, "anonymous": {"enabled": False}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "containerRuntimeEndpoint": f"unix://{self.socket}",
            "cgroupDriver": "cgroupfs", "cgroupRoot": f"/{self.cgroup}", "enforceNodeAllocatable": [], "failCgroupV1": False,
            "failSwapOn": False,
            "clusterDNS": [NODE_IP], "clusterDomain": "cluster.local", "resolvConf": str(HOME / "resolv.conf"),
            "tlsCertFile": str(PKI / f"{self.name}.crt"), "tlsPrivateKeyFile": str(PKI / f"{self.name}.key"),
            "podLogsDir": str(LOG / "pods" / self.name), "volumePluginDir": str(self.home / "kubelet" / "flexvolumes"),
            "maxPods": 250, "syncFrequency": self.sync_frequency,
            # A Lease is renewed after a quarter of its duration, so a worker is NotReady after five missed renewals.
            "nodeLeaseDurationSeconds": delays.not_ready * 4 // 5,
            # A test machine's disk may be nearly full; that is no reason to evict what is under test or its images.
            "evictionHard": {"nodefs.available": "1%", "imagefs.available": "1%", "memory.available": "50Mi"},
            "imageGCHighThresholdPercent": 100,
        }
