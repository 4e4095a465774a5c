"""A lab: three servers, optionally three Sentinels and an API server, writers, and two machines that run redisctl."""
import contextlib
import fcntl
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import command_coverage
import hints
import versions
from clients import Writers, ask, connect, port_of
from failures import SetupError
from hosts import COLLEAGUE, HOST_AT, IP, OPERATOR, ROUTER, SENTINELS, SERVERS, LabNetwork, require_tun
from instance import Instance
from namespaces import require_namespaces
from nodes import LabNodes
from pods import HOST_OF_POD, POD, Pods
from program import REDISCTL, Answer, environment
from resp import ReplyError
from servers import wait_until
from uplink import Request, Uplink

DOWN_AFTER_MS, FAILOVER_TIMEOUT_MS = 5000, 10000  # the Spotahome operator's values
LONGEST_RUN = 120
# A lab needs the processor mostly at its start, and on a starved machine healthy nodes miss their deadlines. So labs start one at a time,
# each after a second with a short run queue, or after this many seconds without one.
LONGEST_WAIT_FOR_TURN = 8
RUNNABLE_PER_PROCESSOR = 12
ADDRESS = re.compile("|".join([*(rf"{re.escape(ip)}(?::\d+)?" for ip in HOST_AT), *HOST_OF_POD]))


@dataclass(frozen=True)
class Setup:
    name: str
    flags: tuple[str, ...]
    sentinels: bool = False
    version: str = versions.INSTALLED
    port_forward: bool = False


def with_host_names(text: str) -> str:
    """Replaces addresses and pod names, so that logs and the names of combinations read the same on every route."""
    return ADDRESS.sub(lambda found: HOST_OF_POD.get(found[0]) or HOST_AT[found[0].partition(":")[0]], text)


def info(host: str, section: str = "replication") -> dict[str, str]:
    return dict(line.split(":", 1) for line in ask(host, "INFO", section).decode().splitlines() if ":" in line)


def wait_in_setup(what: str, condition: Callable[[], object], seconds: float = 30) -> None:
    def holds() -> object:
        with contextlib.suppress(OSError, ReplyError):
            return condition()

    if not wait_until(holds, seconds):
        raise SetupError(f"not within {seconds} s: {what}")


def is_calm_for_a_second() -> bool:
    runnable = []
    for _ in range(10):
        time.sleep(0.1)
        runnable.append(int(Path("/proc/loadavg").read_text().split()[3].partition("/")[0]))
    return sum(runnable) / len(runnable) <= RUNNABLE_PER_PROCESSOR * os.cpu_count()


def wait_for_turn() -> None:
    with open(__file__) as shared:
        fcntl.flock(shared, fcntl.LOCK_EX)
        wait_until(is_calm_for_a_second, LONGEST_WAIT_FOR_TURN, every=0)


class Run:
    """One redisctl process. It prints to files, so the uplink can read which step had begun when a request was sent."""

    def __init__(self, arguments: list[str], env: dict[str, str], stem: Path):
        self.arguments, self.started = arguments, time.monotonic()
        self.out, self.err = stem.with_suffix(".out"), stem.with_suffix(".err")
        self.parsed, self.lock, self.documents = 0, threading.Lock(), []
        with self.out.open("w") as out, self.err.open("w") as err:
            self.process = subprocess.Popen([REDISCTL, *arguments], env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=err)

    def printed(self, kind: str) -> list[dict]:
        """The one-line JSON documents of this kind so far."""
        with self.lock:
            if self.out.stat().st_size > self.parsed:
                complete = self.out.read_bytes()[self.parsed:].rpartition(b"\n")
                self.parsed += len(complete[0] + complete[1])
                self.documents += [json.loads(line) for line in complete[0].splitlines() if line.startswith(b'{"')]
            return [document for document in self.documents if document.get("kind") == kind]

    def current_step(self) -> str:
        return next((with_host_names(event["step"]) for event in reversed(self.printed("Event"))), "")

    def has_reached(self, step: str) -> bool:
        return any(with_host_names(event["step"]) == step for event in self.printed("Event"))

    @property
    def result(self) -> dict | None:
        return next(iter(self.printed("OperationResult")), None)

    def finish(self) -> Answer:
        # Not a ProcessTimeout, which would be retried: a hang under a fault is a finding.
        ended = wait_until(lambda: self.process.poll() is not None, LONGEST_RUN, every=0.1)
        answer = Answer(self.process.returncode, self.out.read_text(), self.err.read_text(), time.monotonic() - self.started,
                        " ".join(["redisctl", *self.arguments]))
        assert ended, f"did not end within {LONGEST_RUN} s\n{answer}"
        command_coverage.record(self.arguments, answer.code, answer.out)
        hints.record(self.arguments, answer.code, answer.out, answer.err)
        return answer


def outcome_of(result: dict | None) -> str:
    """The lab's writers stay on every server on purpose, so a switch that reports only them is done."""
    if not result:
        return "killed"
    only_writers = result["outcome"] == "incomplete" and {error["code"] for error in result["errors"]} == {"CLIENTS_ON_REPLICA"}
    return "done" if only_writers else result["outcome"]


class Lab:
    """Inside `with`, the calling thread is on the router, from where it reaches every node whatever is cut."""

    def __init__(self, setup: Setup, title: str, writers: bool = True):
        self.setup, self.title, self.wants_writers = setup, title, writers
        self.sentinels = SENTINELS if setup.sentinels else ()
        self.pods: Pods | None = None
        self.runs: list[Run] = []
        self.requests: list[tuple[str, Request]] = []  # each with the step that sent it
        self.background: list[threading.Thread] = []
        self.background_errors: list[Exception] = []
        self.closing = threading.Event()

    def __enter__(self) -> "Lab":
        require_tun()
        require_namespaces()
        versions.program(self.setup.version)  # may download it, which is impossible from the router
        wait_for_turn()
        with contextlib.ExitStack() as self.cleanup:
            self.cleanup.enter_context(self.keeping_logs())
            self.network = self.cleanup.enter_context(LabNetwork((*SERVERS, *self.sentinels, COLLEAGUE)))
            self.cleanup.enter_context(self.network.entered(ROUTER))
            self.uplink = Uplink(self.network, self.log)
            self.uplink.on_request = self.record
            self.cleanup.callback(self.uplink.close)
            self.start_instance()
            if self.setup.port_forward:
                self.start_api_server()
            if self.wants_writers:
                self.writers = Writers(self.sentinels)
                self.cleanup.callback(self.writers.stop)
                # A switch sends additional commands for a client that is blocked.
                self.cleanup.enter_context(connect("master")).send("BLPOP", "queue", 0)
                wait_in_setup("a write is acknowledged", lambda: self.writers.writes)
            self.cleanup.callback(self.end_background)
            self.cleanup = self.cleanup.pop_all()
        return self

    def __exit__(self, *error: object) -> None:
        self.cleanup.__exit__(*error)

    # Logs

    @contextlib.contextmanager
    def keeping_logs(self) -> Iterator[None]:
        self.directory, self.created = Path(tempfile.mkdtemp(prefix="redisctl-network.")), time.monotonic()
        self.wire = (self.directory / "wire.log").open("w", buffering=1)
        self.log(self.title)
        keep = os.environ.get("REDISCTL_NETWORK_KEEP") == "1"
        try:
            yield
        except Exception as error:
            keep = keep or not isinstance(error, unittest.SkipTest)
            raise
        finally:
            self.wire.close()
            if keep:
                print(f"\nlogs of {self.title}: {self.directory}", file=sys.stderr)
            else:
                shutil.rmtree(self.directory)

    def log(self, text: str) -> None:
        """With the time of day, as in the servers' logs."""
        now = time.time()
        self.wire.write(f"{time.strftime('%H:%M:%S', time.localtime(now))}.{int(now % 1 * 1000):03} {with_host_names(text)}\n")

    def record(self, request: Request) -> None:
        step = self.runs[-1].current_step() if self.runs else ""
        self.requests.append((step, request))
        self.log(f"{request.connection.port} -> {request.node} [{step}]: {' '.join(' '.join(request.words).split())[:200]}")

    # Set-up

    def config_file(self, host: str) -> Path:
        return self.directory / host / "server.conf"

    def start_instance(self) -> None:
        options = ("repl-diskless-sync no", "hz 4")  # idle timers are most of a waiting lab's load
        self.cleanup.enter_context(Instance(sentinels=len(self.sentinels), down_after=DOWN_AFTER_MS, failover_timeout=FAILOVER_TIMEOUT_MS,
                                            server_options=options, version=self.setup.version, sentinel_versions=(self.setup.version,),
                                            periods=(), net=LabNodes(self.network, self.directory)))
        # A replica that has applied nothing is no candidate.
        ask("master", "SET", "first", 1)

    def start_api_server(self) -> None:
        self.pods = self.cleanup.enter_context(Pods(self.network, self.sentinels))
        # The fake listens on loopback, which the other hosts cannot reach. Its handlers also serve a socket on the router's address.
        listener = self.cleanup.enter_context(socket.create_server((IP[ROUTER], 0)))
        self.cleanup.callback(listener.shutdown, socket.SHUT_RDWR)
        self.kubeconfig = self.pods.kubeconfig(server=f"http://{IP[ROUTER]}:{listener.getsockname()[1]}")

        def accept() -> None:
            with contextlib.suppress(OSError):
                while True:
                    self.pods.server.process_request(*listener.accept())

        threading.Thread(target=accept, daemon=True).start()

    # The parts of a fault that happen later

    def in_background(self, action: Callable[[], None], delay: float = 0) -> None:
        def run() -> None:
            try:
                if not self.closing.wait(delay):
                    action()
            except Exception as error:  # end_background raises it in the test's thread
                self.background_errors.append(error)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self.background.append(thread)

    def fault_has_ended(self) -> bool:
        return not any(thread.is_alive() for thread in self.background)

    def end_background(self) -> None:
        self.closing.set()
        for thread in self.background:
            thread.join()
        if self.background_errors:
            raise self.background_errors[0]

    # redisctl

    def name_of(self, host: str) -> str:
        return POD[host] if self.pods else f"{IP[host]}:{port_of(host)}"

    def target_flags(self) -> list[str]:
        if self.pods:
            return ["--kubeconfig", self.kubeconfig, "--via", "port-forward"]
        flag, hosts = ("--sentinel", self.sentinels) if self.sentinels else ("--host", SERVERS)
        return [word for host in hosts for word in (flag, self.name_of(host))]

    def start(self, *arguments: str, machine: str = OPERATOR) -> Run:
        self.log(f"{machine}$ redisctl {' '.join(arguments)}")
        env = environment(XDG_STATE_HOME=str(self.directory / machine), USER=machine)
        with self.network.entered(machine):
            self.runs.append(Run([*arguments, *self.target_flags()], env, self.directory / f"{len(self.runs) + 1}-{arguments[0]}"))
        return self.runs[-1]

    def start_switch(self, *flags: str) -> Run:
        # One hiccup of a busy machine would fail the latency check. The fake cluster has no kube-proxy to wait for.
        settle = ["--settle", "50ms"] if self.pods else []
        return self.start("failover", "--promote", self.name_of("target"), *self.setup.flags, "--override", "latency", *settle, *flags)

    def plan(self) -> dict:
        answer = self.start_switch("--dry-run", "--json").finish()
        assert answer.code == 0, f"the plan of {self.setup.name} is refused\n{answer}"
        return answer.document
