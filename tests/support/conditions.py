"""What production has and three new servers on loopback do not. Any test can combine them:

    with Instance(conditions=(LongUptime(), DistantOperator())) as instance, instance.operator():
        redisctl("status", *instance.target())
"""
import contextlib
import functools
import resource
import subprocess
import tempfile
import threading
from pathlib import Path

from instance import Condition, Instance
from links import DOWN, Relay
from namespaces import SUBNET, TOOL, ServerNetwork
from program import REDISCTL, STATE, environment
from resp import ReplyError
from running import RunningProcess
from servers import Server, end_with_parent, eventually


@functools.cache
def backdating_library() -> Path:
    library = Path(tempfile.mkdtemp(dir=STATE.name)) / "backdate.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("backdate.c")], check=True)
    return library


def backdate(server: Server) -> Server:
    """Before its start: it will report an uptime of 90 days."""
    server.program = ["env", f"LD_PRELOAD={backdating_library()}", *server.program]
    return server


def add_old_errors(server: Server) -> None:
    """Errors that have stopped, and many fast calls of commands that a test may then make slow."""
    assert server.info("server")["uptime_in_days"] == "90", "the server is not old"
    history = [("AUTH", "app", "former")] * 30 + [("EVALSHA", "0" * 40, 0)] * 30 + [("NO.SUCH",)] * 150 + [("DEL", "missing")] * 30
    history += [("EVAL", "return 1", 0)] * 5_000
    with server.client() as client:
        for words in history:
            client.send(*words)
        for _ in history:
            with contextlib.suppress(ReplyError):
                client.reply()


class LongUptime(Condition):
    def prepare(self, node: Server) -> None:
        backdate(node)

    def apply(self, instance: Instance) -> None:
        for server in instance.servers:
            add_old_errors(server)


class SlowLoading(Condition):
    """From now on, loading the data in a full resync takes this long."""

    KEYS = 1_000

    def __init__(self, seconds: float = 65):
        self.seconds = seconds

    def apply(self, instance: Instance) -> None:
        instance.master.command("MSET", *(word for number in range(self.KEYS) for word in (f"slow:{number}", "x" * 1_024)))
        for server in instance.servers:
            self.slow_down(server)

    def slow_down(self, server: Server) -> None:
        server.command("CONFIG", "SET", "key-load-delay", int(self.seconds * 1e6 / self.KEYS), "rdbcompression", "no",
                       "loading-process-events-interval-bytes", 1_024)


class ManyClients(Condition):
    def __init__(self, idle: int = 3_000, blocked: int = 1_000):
        self.idle, self.blocked = idle, blocked

    def apply(self, instance: Instance) -> None:
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        for number in range(self.idle + self.blocked):
            client = instance.stack.enter_context(instance.master.client())
            client.command("PING")  # keeps the accept queue short
            if number < self.blocked:
                client.send("BLPOP", "empty-queue", 0)


class LaggingReplica(Condition):
    """The last replica receives a steady stream of writes late. Only on loopback."""

    def __init__(self, seconds: float = 2):
        self.seconds = seconds

    def apply(self, instance: Instance) -> None:
        link = instance.stack.enter_context(Relay(instance.master.address))
        instance.replicas[-1].command("REPLICAOF", "127.0.0.1", link.port)
        instance.replicas[-1].wait_linked()
        link.delay(self.seconds, DOWN)
        ended = threading.Event()

        def publish() -> None:
            # Messages are replicated, and leave the keys to the test.
            while not ended.wait(0.1):
                with contextlib.suppress(OSError, ReplyError):
                    instance.master.command("PUBLISH", "news", "x" * 10_000)

        publisher = threading.Thread(target=publish)
        publisher.start()
        instance.stack.callback(publisher.join)
        instance.stack.callback(ended.set)


class BrokenReplica(Condition):
    """The last replica runs, but cannot log in to any master."""

    def apply(self, instance: Instance) -> None:
        instance.replicas[-1].command("CONFIG", "SET", "masteruser", "deleted", "masterauth", "former")
        instance.replicas[-1].command("CLIENT", "KILL", "TYPE", "master")


class AttachedRecorder(Condition):
    """`backup aof --follow` reads from the master."""

    def apply(self, instance: Instance) -> None:
        directory = instance.stack.enter_context(tempfile.TemporaryDirectory())
        with instance.operator():
            process = subprocess.Popen([REDISCTL, "backup", "aof", "--follow", "--source", "master", "--dir", directory, *instance.target()],
                                       env=environment(REDISCLI_AUTH=instance.password or ""), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                       text=True, preexec_fn=end_with_parent)  # noqa: PLW1509
        recorder = instance.stack.enter_context(RunningProcess(process))
        eventually("the recorder is attached", lambda: "recording " in recorder.stderr())


class Tunnel(Relay):
    """Like `ssh -L`: it listens on the operator's machine, and connects from the machine of its server."""

    def __init__(self, instance: Instance, node: Server):
        super().__init__(node.address)
        self.far_side = instance.net.entered(node.host_name) if instance.net else contextlib.nullcontext()

    def serve(self) -> None:
        with self.far_side:
            super().serve()


def tunnel_to(instance: Instance, node: Server) -> Relay:
    if node not in instance.tunnels:
        with instance.operator():
            instance.tunnels[node] = instance.stack.enter_context(Tunnel(instance, node))
    return instance.tunnels[node]


class DistantOperator(Condition):
    def __init__(self, round_trip: float = 0.15):
        self.round_trip = round_trip

    def started(self, instance: Instance, node: Server) -> None:
        tunnel_to(instance, node).delay(self.round_trip / 2)


class SamePort(Condition):
    """Each process has its own host, and the default port."""

    network = ServerNetwork

    def prepare(self, node: Server) -> None:
        node.fixed_port = 26379 if node.sentinel else 6379


class TranslatedAddresses(SamePort):
    """The operator has a tunnel to each process, and no route to the addresses by which they know each other."""

    def started(self, instance: Instance, node: Server) -> None:
        tunnel_to(instance, node)

    def apply(self, instance: Instance) -> None:
        instance.net.ip(TOOL, f"route delete {SUBNET}")
