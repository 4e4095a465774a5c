"""One Redis or Sentinel process that starts from a config file, is subject to file permissions, and can be restarted."""
import contextlib
import os
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path

from failures import SetupError
from ports import free_port
from resp import Client, ReplyError
from servers import START_SECONDS, Server
from versions import environment
from waiting import NotMet, wait_for

HOST = Server.host
STOP_SECONDS = 15
REPLY_SECONDS = 20
# Root without capabilities obeys file permissions, and can still read the servers in root's cache directory.
UNPRIVILEGED = ["setpriv", "--pdeathsig=KILL", *(["--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else [])]
# Shorter periods for SENTINEL DEBUG. A replica is promoted only if its INFO, read once a second, is newer than five ping periods.
# TILT is out of reach, because a stall of the test machine would otherwise suspend failovers for 30 s.
SENTINEL_PERIODS = ("info-period", 500, "publish-period", 400, "ask-period", 500, "ping-period", 600, "tilt-trigger", 600_000)


class Node(Server):
    """The harness reaches a node through a Unix socket, so that a mutation of its address or TLS settings does not lock the harness out."""

    def __init__(self, name: str, root: Path, version: str, logins: list[tuple[str, ...]], is_sentinel: bool = False):
        """logins: arguments of AUTH for the harness, tried in order."""
        super().__init__(version=version)
        self.name, self.logins, self.sentinel = name, logins, is_sentinel
        self.folder = root / name
        self.data_dir, self.config_dir = self.folder / "data", self.folder / "etc"
        self.config_file = self.config_dir / ("sentinel.conf" if is_sentinel else "redis.conf")
        self.socket_file, self.log_file = self.folder / "socket", self.folder / "log"
        self.data_dir.mkdir(parents=True)
        self.config_dir.mkdir()
        self.port, self.spare_port = free_port(), free_port()
        self.connection: Client | None = None

    def configure(self, lines: list[str]) -> None:
        common = [f"bind {HOST}", f"dir {self.data_dir}", f"unixsocket {self.socket_file}", f"logfile {self.log_file}"]
        self.config_file.write_text("\n".join([*common, *lines]) + "\n")

    def start(self) -> None:
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen([*UNPRIVILEGED, *self.program, self.config_file, *(["--sentinel"] if self.sentinel else [])],
                                            cwd=self.folder, env=environment(), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        if problem := wait_for(self.check_started, START_SECONDS, every=0.01):
            raise SetupError(f"{self.name} did not start: {problem}\n{self.log()[-1000:]}")
        if self.process.poll() is not None:
            raise NotMet(f"{self.name} exited at its start: {self.log()[-400:]}")
        if self.sentinel:
            self.command("SENTINEL", "DEBUG", *SENTINEL_PERIODS)

    def check_started(self) -> None:
        if self.process.poll() is None:
            try:
                self.command("PING")
            except ReplyError as reply:
                if reply.word == "LOADING":
                    raise

    def restart(self, edit: Callable[[list[str]], list[str]]) -> None:
        """Stops the node as a service manager does, edits the lines of its config file, and starts it."""
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(STOP_SECONDS)
        self.stop()
        self.config_file.write_text("\n".join(edit(self.config_file.read_text().splitlines())) + "\n")
        self.start()

    def stop(self) -> None:
        super().stop()
        self.disconnect()

    def children(self) -> list[int]:
        """The process ids of its forks."""
        found = []
        for status in Path("/proc").glob("[0-9]*/status"):
            with contextlib.suppress(OSError):
                if f"\nPPid:\t{self.process.pid}\n" in status.read_text(errors="replace"):
                    found.append(int(status.parent.name))
        return found

    def connect(self) -> Client:
        raw = socket.socket(socket.AF_UNIX)
        raw.settimeout(REPLY_SECONDS)
        client = Client(raw)
        try:
            raw.connect(str(self.socket_file))
            for login in list(self.logins):
                try:
                    client.command("AUTH", *login)
                    break
                except ReplyError:
                    # Move the refused login to the end, so that the harness adds few entries to ACL LOG.
                    self.logins = [*self.logins[1:], login]
        except OSError:
            client.close()
            raise
        return client

    def disconnect(self) -> None:
        if self.connection:
            self.connection.close()
            self.connection = None

    def command(self, *words: object) -> object:
        """Reconnects once if the connection was closed: a failover kills the clients of a node."""
        if self.connection:
            try:
                return self.connection.command(*words)
            except OSError:
                self.disconnect()
        self.connection = self.connect()
        return self.connection.command(*words)

    def log(self) -> str:
        return self.log_file.read_text(errors="replace")
