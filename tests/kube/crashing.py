"""The fake cluster with a kubelet that reports crash loops, serves logs, and runs an ephemeral container's command on a real server's directory."""
import json
import subprocess
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qs, urlsplit

from api_server import Answer
from servers import Server
from workloads import Workloads


class Crashing(Workloads):
    """Each server's directory is a PVC."""

    def __init__(self, servers: list[Server]):
        super().__init__(servers)
        self.logs: dict[str, str] = {}
        self.images_without_shell: set[str] = set()
        self.on_container = lambda: None  # runs before each ephemeral container

    def pod_of(self, ordinal: int, server: Server) -> dict:
        pod = super().pod_of(ordinal, server)
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": f"data-{ordinal}"}}]
        pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        return pod

    def damage(self, name: str, pattern: str) -> bytes:
        """Overwrites the middle of a file, and lets the server fail on it. Returns the damaged content."""
        server = self.servers[name]
        server.stop()
        file, = server.folder.glob(pattern)
        content = file.read_bytes()
        middle = len(content) // 2
        file.write_bytes(content[:middle] + b"?" * 60 + content[middle + 60:])
        subprocess.run([*server.program, server.folder / "server.conf", "--logfile", server.folder / "crash"], timeout=20, check=False)
        self.logs[name] = (server.folder / "crash").read_text(errors="replace")

        def crash(pod: dict) -> None:
            pod["status"]["conditions"][0]["status"] = "False"
            pod["status"]["containerStatuses"][0].update(ready=False, restartCount=4, state={"waiting": {"reason": "CrashLoopBackOff"}})

        self.change("pods", name, crash)
        return file.read_bytes()

    def handle(self, request: BaseHTTPRequestHandler) -> None:
        url = urlsplit(request.path)
        *_, pod, subresource = url.path.split("/")
        if subresource == "log":
            container = parse_qs(url.query)["container"][0]
            return self.say(request, Answer(200, self.logs.get(container, self.logs.get(pod, ""))))
        if subresource != "ephemeralcontainers":
            return super().handle(request)
        container, = json.loads(request.content)["spec"]["ephemeralContainers"]
        self.on_container()
        status = {"name": container["name"], "state": {"terminated": self.run_container(pod, container)}}
        self.change("pods", pod, lambda one: one["status"].update(ephemeralContainerStatuses=[status]))
        return self.say(request, Answer(200, self.get("pods", pod)))

    def run_container(self, pod: str, container: dict) -> dict:
        if container["image"] in self.images_without_shell:
            return {"exitCode": 128, "reason": "StartError", "message": 'exec: "sh": executable file not found in $PATH'}
        mount_path = container["volumeMounts"][0]["mountPath"]
        command = [word.replace(mount_path, str(self.servers[pod].folder)) for word in container["command"]]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=20, check=False)
        self.logs[container["name"]] = done.stdout
        return {"exitCode": done.returncode}
