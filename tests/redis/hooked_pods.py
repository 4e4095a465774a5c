"""Real servers that start as a hardened release starts them, each with the start hook, on a host of its own.

A hosts file stands for the cluster's DNS, and for the master Service.
"""
import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from namespaces import HostedServer, ServerNetwork
from servers import Authority, Server, end_with_parent, eventually
from versions import INSTALLED, environment, program

HOOK = Path(__file__).resolve().parents[2] / "lib" / "features" / "harden" / "start_hook.sh"
SETTINGS = HOOK.with_name("hook_settings.sh")
POSITIONS = HOOK.with_name("data_position.sh")
SERVICE, HEADLESS, STATEFULSET = "redis-master", "redis-headless", "redis"
PORT = 6379
PASSWORD = "pa55-with-$dollar"
RDB, AOF = ("save 3600 1",), ("appendonly yes",)


class Pod(HostedServer):
    has_flags = True

    def __init__(self, release: "Release", name: str):
        super().__init__(release.net, *release.options, version=release.version, password=PASSWORD, tls=release.tls)
        self.release, self.name, self.port, self.hook = release, name, PORT, None
        self.folder = release.folder / name
        self.folder.mkdir()
        self.program = [*self.container(), *program(release.version)]

    def container(self) -> list[str]:
        script = f'mount --bind {self.release.hosts} /etc/hosts && hostname {self.name} && exec "$@"'
        return [*self.net.inside(self), "unshare", "--mount", "--uts", "sh", "-c", script, "sh"]

    def configuration(self) -> list:
        hardened = [f"replicaof {SERVICE} {1 if self.tls and self.release.flags_know_tls else PORT}", f"pidfile {self.folder}/redisctl.pid"]
        stock = [] if self is self.release.pods[0] else [f"replicaof {STATEFULSET}-0.{HEADLESS} {PORT}"]
        lines = [f"masterauth {PASSWORD}", *(hardened if self.has_flags else stock)]
        return super().configuration() + lines + (["tls-replication yes"] if self.tls else [])

    def start_script(self, script: Path, *user_hook: str, **settings: object) -> subprocess.Popen:
        release = self.release
        settings = {"service": SERVICE, "headless": HEADLESS, "statefulsets": f"{STATEFULSET}:{len(release.pods)}", "dir": self.folder,
                    "password_variable": "REDIS_PASSWORD", "timeout": 600} | release.settings | settings
        if tls := self.tls:
            settings.setdefault("cli_options", f"--tls --cacert {tls['ca.crt']} --cert {tls['client.crt']} --key {tls['client.key']}")
        text = "".join(part.read_text() for part in ([SETTINGS, POSITIONS, HOOK] if script == HOOK else [SETTINGS, script]))
        command = [*release.shell, "-c", text, script.stem, *(f"{name}={value}" for name, value in settings.items())]
        return subprocess.Popen([*self.container(), *command, *(["--", *user_hook] if user_hook else [])], env=release.environment,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True, preexec_fn=end_with_parent)

    def run(self, *user_hook: str, **settings: object) -> "Pod":
        assert self.start()
        return self.run_hook(*user_hook, **settings)

    def run_hook(self, *user_hook: str, **settings: object) -> "Pod":
        self.hook = self.start_script(HOOK, *user_hook, **settings)
        # As the kubelet does, which starts no probe until the output has ended.
        output, _ = self.hook.communicate(timeout=30)
        assert self.hook.returncode == 0, output
        return self

    def stop(self) -> None:
        """A crash, which also ends the container's other processes."""
        if self.hook:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.hook.pid, signal.SIGKILL)
            self.hook = None
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGSTOP)
            for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
                os.kill(int(child), signal.SIGKILL)
        super().stop()

    def shut_down(self) -> None:
        self.process.terminate()
        self.process.wait(60)
        self.stop()

    def lose_power(self) -> None:
        self.stop()
        (self.folder / "redisctl" / "boot").write_text("of an earlier boot\n")

    def hook_log(self) -> str:
        with contextlib.suppress(FileNotFoundError):
            return (self.folder / "redisctl" / "start-hook.log").read_text()
        return ""

    def wait_for_log(self, text: str) -> None:
        try:
            eventually(f"{self.name} logs '{text}'", lambda: text in self.hook_log(), 60, 0.1)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.hook_log()}\n{self.log()}") from None

    def has_recorded_position(self) -> bool:
        with contextlib.suppress(FileNotFoundError):
            return (self.folder / "redisctl" / "position").read_text().startswith(self.info()["master_replid"])
        return False

    def is_master(self) -> bool:
        return self.info()["role"] == "master"

    def keys(self) -> set[bytes]:
        return set(self.command("KEYS", "*"))


class Release:
    """Three pods that are not running yet. The Service leads to the first."""

    flags_know_tls = True

    def __init__(self, *options: str, version: str = INSTALLED, tls: Authority = None, shell: tuple = ("sh",), **settings: object):
        self.options, self.version, self.tls, self.shell, self.settings = options, version, tls, shell, settings

    def __enter__(self) -> "Release":
        with contextlib.ExitStack() as stack:
            self.net = stack.enter_context(ServerNetwork())
            self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="redisctl-test-")))
            self.hosts = self.folder / "hosts"
            self.environment = environment() | {"PATH": f"{self.install_client()}:{os.environ['PATH']}", "REDIS_PASSWORD": PASSWORD}
            self.pods = [Pod(self, f"{STATEFULSET}-{ordinal}") for ordinal in range(3)]
            for pod in self.pods:
                stack.callback(pod.stop)
            self.route_to(self.pods[0])
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def install_client(self) -> Path:
        """The hook uses the client of the server's own version."""
        *loader, server = program(self.version)
        client = str(Path(server).with_name(Path(server).name.replace("-server", "-cli")))
        wrapper = self.folder / "bin" / "redis-cli"
        wrapper.parent.mkdir()
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join([*loader, shutil.which(client)])} "$@"\n')
        wrapper.chmod(0o755)
        return wrapper.parent

    def route_to(self, master: Pod) -> None:
        lines = [f"{master.host} {SERVICE}", *(f"{pod.host} {pod.name}.{HEADLESS}" for pod in self.pods)]
        # In place and at once: the file is mounted, and is being read.
        descriptor = os.open(self.hosts, os.O_WRONLY | os.O_CREAT)
        os.write(descriptor, "\n".join(["127.0.0.1 localhost", *lines]).ljust(300).encode() + b"\n")
        os.close(descriptor)

    def start(self) -> list[Pod]:
        for pod in self.pods:
            pod.run()
        self.wait_until_settled(self.pods[0])
        if "appendonly yes" in self.options:
            self.wait_for_positions(*self.pods)
        return self.pods

    def wait_for_positions(self, *pods: Pod) -> None:
        for pod in pods:
            eventually(f"{pod.name} has recorded its history", pod.has_recorded_position, 60, 0.1)

    def wait_until_settled(self, master: Pod, *replicas: Pod) -> None:
        replicas = replicas or [pod for pod in self.pods if pod is not master]
        eventually(f"{master.name} is the master", master.is_master, 60, 0.1)
        for pod in (master, *replicas):
            eventually(f"the hook of {pod.name} has finished", lambda pod=pod: has_finished(pod), 60, 0.1)
        for replica in replicas:
            eventually(f"{replica.name} follows the Service", lambda replica=replica: is_in_sync(replica, master), 60, 0.1)

    def write(self, master: Pod, prefix: str, replicas: int = 2) -> None:
        with master.client() as client:
            for number in range(20):
                client.command("SET", f"{prefix}:{number}", number)
            eventually("the writes are replicated", lambda: client.command("WAIT", replicas, 1000) >= replicas)


def has_finished(pod: Pod) -> bool:
    return "previous stop" in pod.hook_log() and not (pod.folder / "redisctl" / "stop").exists()


def is_in_sync(replica: Server, master: Server) -> bool:
    own = replica.info()
    link = (own.get("master_host"), own.get("master_link_status"), own["master_replid"])
    return link == (SERVICE, "up", master.info()["master_replid"])
