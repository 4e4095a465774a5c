"""A real API server on loopback, with etcd and the controllers that are asked for, but no machine: pods are objects that run nothing. For what
Kubernetes itself refuses or deletes. The programs are those that tests/cluster builds.

    with RealApi(controllers="garbage-collector-controller") as api:
        api.apply({...})
        redisctl("status", "--kubeconfig", api.kubeconfig)
"""
import json
import subprocess
import tempfile
from pathlib import Path

from failures import setting_up
from servers import end_with_parent, eventually, free_port

from testbed.programs import built  # noqa: E402, found by servers


class RealApi:
    def __init__(self, *first: dict, controllers: str = "", authorization: str = "AlwaysAllow"):
        """first: objects that the controllers see at their start; of kinds that come later they hear half a minute later."""
        self.first, self.controllers, self.processes = first, controllers, []
        self.authorization = authorization
        self.etcd, self.apiserver, self.manager = built("etcd") / "etcd", built("kube") / "apiserver", built("kube") / "controller-manager"
        self.kubectl_program = built("kube") / "kubectl"

    def __enter__(self) -> "RealApi":
        self.folder = tempfile.TemporaryDirectory(prefix="redisctl-api-")
        home, store, peers, port = Path(self.folder.name), free_port(), free_port(), free_port()
        self.kubeconfig = home / "kubeconfig"
        (home / "tokens").write_text("of-the-test,admin,1,system:masters\n")
        subprocess.run(["openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", home / "sa.key"], check=True, capture_output=True)
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{port}", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "admin", "user": {"token": "of-the-test"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin", "namespace": "default"}}]}))
        try:
            url = f"http://127.0.0.1:{store}"
            self.start(self.etcd, "--data-dir", home / "etcd", "--listen-client-urls", url, "--advertise-client-urls", url,
                       "--listen-peer-urls", f"http://127.0.0.1:{peers}", "--initial-advertise-peer-urls", f"http://127.0.0.1:{peers}",
                       "--initial-cluster", f"default=http://127.0.0.1:{peers}", "--unsafe-no-fsync", "--log-level", "error")
            self.start(self.apiserver, "--etcd-servers", url, "--bind-address", "127.0.0.1", "--secure-port", port, "--cert-dir", home / "certificates",
                       "--endpoint-reconciler-type", "none", "--service-cluster-ip-range", "10.96.0.0/16", "--token-auth-file", home / "tokens",
                       "--authorization-mode", self.authorization, "--disable-admission-plugins", "ServiceAccount", "--allow-privileged",
                       "--service-account-issuer", "https://kubernetes.default.svc",
                       "--service-account-key-file", home / "sa.key", "--service-account-signing-key-file", home / "sa.key")
            with setting_up():
                eventually("the API server is ready", lambda: self.kubectl("get", "namespace", "default", check=False).returncode == 0, 90, 0.3)
                # The controller manager exits if the start-up hooks take more than 10 s.
                eventually("the API server is healthy", lambda: self.kubectl("get", "--raw", "/healthz", check=False).returncode == 0, 90, 0.3)
            if self.first:
                self.apply(*self.first)
            if self.controllers:
                self.start(self.manager, "--kubeconfig", self.kubeconfig, "--leader-elect=false", "--controllers", self.controllers,
                           "--secure-port", free_port(), "--cert-dir", home / "certificates-of-the-controllers")
        except BaseException:
            self.__exit__()
            raise
        return self

    def start(self, *command) -> None:
        log = (Path(self.folder.name) / f"{command[0].name}.log").open("wb")
        self.processes.append(subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder.name,
                                               preexec_fn=end_with_parent))

    def __exit__(self, *_) -> None:
        for process in reversed(self.processes):
            process.terminate()
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.folder.cleanup()

    def kubectl(self, *words, check: bool = True, input: str = None) -> subprocess.CompletedProcess:
        done = subprocess.run([self.kubectl_program, "--kubeconfig", self.kubeconfig, *words], input=input, capture_output=True, text=True, timeout=60)
        if check and done.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(map(str, words))}: {done.stderr}")
        return done

    def apply(self, *things: dict) -> None:
        self.kubectl("apply", "--server-side", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": things}))

    def get(self, *words) -> dict:
        return json.loads(self.kubectl("get", *words, "-o", "json").stdout)

    def pod(self, name: str, port: int, labels: dict, owner: dict = None, claim: str = "", namespace: str = "default",
            secret: str = "", program: str = "redis-server", container: dict = None, spec: dict = None, **env) -> None:
        """One that is said to run; the server behind it is a process on loopback, reached with --via direct.

        The claim is mounted where the test servers keep their data. container, spec: more fields of those."""
        metadata = {"name": name, "namespace": namespace, "labels": labels, **({"ownerReferences": [owner]} if owner else {})}
        redis = {"name": "redis", "image": "redis:7", "command": [program], "args": ["--port", str(port)], "ports": [{"name": "redis", "containerPort": port}],
                 "env": [{"name": key, "value": value} for key, value in env.items()]}
        if secret:
            redis["env"].append({"name": "REDIS_PASSWORD", "valueFrom": {"secretKeyRef": {"name": secret, "key": "redis-password"}}})
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}] if claim else []
        redis |= {"volumeMounts": [{"name": "data", "mountPath": str(Path(tempfile.gettempdir()).resolve())}] if claim else [], **(container or {})}
        self.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [redis], "volumes": volumes, **(spec or {})}})
        status = {"phase": "Running", "podIP": "127.0.0.1", "podIPs": [{"ip": "127.0.0.1"}], "conditions": [{"type": "Ready", "status": "True"}],
                  "containerStatuses": [{"name": "redis", "image": "redis:7", "imageID": "", "ready": True, "restartCount": 0, "state": {"running": {}}}]}
        self.kubectl("patch", "pod", name, "-n", namespace, "--subresource", "status", "--type", "merge", "-p", json.dumps({"status": status}))
