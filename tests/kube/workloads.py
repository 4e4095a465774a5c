"""The fake cluster with a StatefulSet controller and a kubelet: pods are replaced, removed and entered, and a real server stands behind each."""
import json
import re
import subprocess
import threading
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qs, urlsplit

from api_server import Answer, frame
from cluster import NAME, Cluster
from servers import Server
from versions import program

REVISION = "controller-revision-hash"
FIRST_IMAGE = "redis:7"


def installed_image() -> str:
    """Its tag names the version that the pods really run, which differs between Debian 12 and 13."""
    version = subprocess.check_output([*program(), "--version"], text=True)
    return "redis:" + re.search(r"v=(\d+\.\d+)", version)[1]


def revision_of(image: str) -> str:
    return "a" if image == FIRST_IMAGE else image.replace(":", "-")


class Workloads(Cluster):
    """As in the chart, pod 0 starts as the master and the others as its replicas. No pod has a volume."""

    permits_exec = True

    def __init__(self, servers: list[Server]):
        super().__init__(servers)
        self.deleted: list[str] = []
        self.closed = threading.Event()
        template = {"spec": {"containers": self.get("pods", self.names[0])["spec"]["containers"]}}

        def complete(workload: dict) -> None:
            workload["metadata"]["uid"] = f"uid-of-{NAME}"
            workload["spec"]["template"] = template

        self.change("statefulsets", NAME, complete)
        for name in self.names:
            self.change("pods", name, lambda pod: pod["metadata"]["labels"].update({REVISION: revision_of(FIRST_IMAGE)}))

    def __exit__(self, *error: object) -> None:
        self.closed.set()
        super().__exit__(*error)

    def image(self) -> str:
        return self.get("statefulsets", NAME)["spec"]["template"]["spec"]["containers"][0]["image"]

    def add_sentinels(self, sentinels: list[Server]) -> None:
        """As the pods of a Deployment."""
        deployment = f"{NAME}-sentinel"
        self.store("deployments", {"metadata": {"name": deployment}, "spec": {"replicas": len(sentinels)}})
        for number, sentinel in enumerate(sentinels):
            name, pod = f"{deployment}-5d4f8-{number}", self.pod_of(0, sentinel)
            labels = {key: value for key, value in pod["metadata"]["labels"].items() if key.startswith("app.")} | {"pod-template-hash": "5d4f8"}
            pod["metadata"] = {"name": name, "uid": f"uid-of-{name}", "labels": labels,
                               "ownerReferences": [{"kind": "ReplicaSet", "name": f"{deployment}-5d4f8", "controller": True}]}
            pod["spec"] = {"nodeName": "machine-0", "containers": [
                {"name": "sentinel", "image": FIRST_IMAGE, "command": ["redis-sentinel"], "ports": [{"name": "sentinel", "containerPort": sentinel.port}]}]}
            pod["status"]["containerStatuses"][0]["name"] = "sentinel"
            self.servers[name] = sentinel
            self.store("pods", pod)
        self.reconcile()

    def patch(self, kind: str, name: str, operations: list) -> Answer:
        answer = super().patch(kind, name, operations)
        if kind in ("statefulsets", "deployments"):
            owned = [pod for pod in self.servers if pod.rpartition("-")[0].removesuffix("-5d4f8") == name and self.get("pods", pod)]
            for pod in owned[self.get(kind, name)["spec"]["replicas"]:]:
                self.remove("pods", pod)
                self.servers[pod].stop()
            self.update_status()
        return answer

    def update_status(self) -> None:
        revision = revision_of(self.image())
        pods = [pod for pod in self.all("pods") if pod["metadata"]["name"] in self.names]
        updated = sum(pod["metadata"]["labels"][REVISION] == revision for pod in pods)
        status = {"updateRevision": revision, "updatedReplicas": updated} | ({"currentRevision": revision} if updated == len(pods) else {})
        self.change("statefulsets", NAME, lambda workload: workload["status"].update(status))

    def delete(self, kind: str, name: str, options: dict) -> Answer:
        answer = super().delete(kind, name, options)
        if kind == "pods" and not self.get(kind, name):
            self.deleted.append(name)
            self.reconcile()
            threading.Thread(target=self.recreate, args=[name], daemon=True).start()
        return answer

    def recreate(self, name: str) -> None:
        server, ordinal = self.servers[name], self.names.index(name)
        server.stop()
        self.cut(name)
        server.master = self.servers[self.names[0]] if ordinal else None
        assert server.start(), "its port was taken meanwhile"
        pod = self.pod_of(ordinal, server)
        pod["metadata"]["uid"] += f"-{len(self.deleted)}"
        pod["metadata"]["labels"][REVISION] = revision_of(self.image())
        pod["spec"]["containers"][0]["image"] = self.image()
        with self.changed:
            self.store("pods", pod)
            self.update_status()
        self.closed.wait()  # a server ends with the thread that started it

    def execute(self, pod: str, command: list[str]) -> bytes:
        """Runs redis-cli against the pod's server."""
        program, *arguments = command
        assert program == "redis-cli", program
        server = self.servers[pod]
        return subprocess.check_output([program, "-p", str(server.port), "-a", server.password, "--no-auth-warning", *arguments], timeout=10)

    def handle(self, request: BaseHTTPRequestHandler) -> None:
        """Channel 1 of an exec is its output, and channel 3 its exit status."""
        url = urlsplit(request.path)
        if not url.path.endswith("/exec") or not self.permits_exec:
            return super().handle(request)
        output = self.execute(url.path.split("/")[-2], parse_qs(url.query)["command"])
        request.close_connection = True
        self.accept_upgrade(request, "v5.channel.k8s.io, v4.channel.k8s.io")
        request.connection.sendall(frame(2, b"\1" + output) + frame(2, b"\3" + json.dumps({"status": "Success"}).encode()) + frame(8, b"\x03\xe8"))
        return None
