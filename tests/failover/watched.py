"""A master that Sentinels watch: real ones, whose clocks are set so that a test waits for half a second where an operator waits for ten."""
import os
import signal
import time

from changing import SWITCHING, Changing
from instance import NAME, master, sees_replicas
from servers import Sentinel, eventually
from versions import INSTALLED

# Only discovery is faster. Failure detection keeps its default periods.
PERIODS = ("info-period", 500, "publish-period", 500)
# A Sentinel reconnects once per ping period (1 s), also after a switch (redis src/sentinel.c sentinelReconnectInstance). With a down-after as short
# as that, it can mark the new master as down before it has connected to it, and start a second failover.
SHORTEST_DOWN_AFTER = 2_000


class Watched(Changing):
    """`system` also starts three Sentinels; what is started by `start` or `change` is told of them."""

    down_after = 5_000
    failover_timeout = 10_000
    sentinel_versions = (INSTALLED,)  # one after the other, and again from the front
    sentinel_options = ()
    engine = None  # of planned switches that name none

    def system(self, *options: str, sentinels: int = 3, **how) -> list:
        instance = self.start_instance(*options, sentinels=sentinels, down_after=self.down_after, failover_timeout=self.failover_timeout,
                                       sentinel_options=self.sentinel_options, sentinel_versions=self.sentinel_versions, periods=PERIODS, **how)
        self.sentinels = instance.sentinels
        return [instance.master, *instance.replicas]

    def await_seen(self, sentinel: Sentinel, nodes: list, sentinels: int) -> None:
        eventually("it knows all others", lambda: self.said(sentinel)["num-other-sentinels"] == str(sentinels - 1))
        eventually("it sees each replica linked", lambda: sees_replicas(sentinel, len(nodes) - 1))

    def said(self, sentinel: Sentinel) -> dict:
        return master(sentinel)

    def sentinels_logged(self, event: str) -> bool:
        return any(event in (sentinel.folder / "log").read_text(errors="replace") for sentinel in self.sentinels)

    def tilt(self, sentinel: Sentinel) -> None:
        """Its clock stands still for longer than it takes for granted."""
        os.kill(sentinel.process.pid, signal.SIGSTOP)
        time.sleep(3)
        os.kill(sentinel.process.pid, signal.SIGCONT)
        eventually("tilt", lambda: sentinel.info("sentinel")["sentinel_tilt"] == "1")

    def kill(self, nodes: list) -> None:
        super().kill(nodes)
        for sentinel in self.sentinels:
            if sentinel.process.poll() is None:
                eventually("it has noticed, or is of another mind", lambda: (self.said(sentinel)["flags"], self.said(sentinel)["port"]) != ("master", str(nodes[0].port)))

    def silence(self) -> None:
        """Nobody is told of them, and they say nothing themselves."""
        for sentinel in self.sentinels:
            os.kill(sentinel.process.pid, signal.SIGSTOP)
            self.addCleanup(os.kill, sentinel.process.pid, signal.SIGCONT)
        self.sentinels = []

    def mislead(self, sentinel: Sentinel, node) -> None:
        sentinel.command("SENTINEL", "REMOVE", NAME)
        sentinel.command("SENTINEL", "MONITOR", NAME, "127.0.0.1", node.port, 2)

    def start(self, command: str, *arguments, **how):
        told = [word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)] if how.get("nodes") else []
        if self.engine and command in SWITCHING and not {"--engine", "--accept-data-loss"} & set(arguments):
            told += ["--engine", self.engine]
        return super().start(command, *told, *arguments, **how)

    def assert_sentinels_name(self, node) -> None:
        """All that live."""
        named = {sentinel.address: self.said(sentinel)["port"] for sentinel in self.sentinels if sentinel.process.poll() is None}
        self.assertEqual(set(named.values()), {str(node.port)}, named)
