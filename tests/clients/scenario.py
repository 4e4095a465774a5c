"""A master, two replicas and the applications, with Sentinels or behind the generated HAProxy. Shared by the tests and the benchmark."""
import time
from collections.abc import Iterable
from contextlib import ExitStack
from itertools import pairwise
from typing import NamedTuple

from applications import Application, Event, Totals
from haproxy import Haproxy, first_write, require_haproxy
from instance import Instance
from libraries import BUILDERS
from program import redisctl
from servers import eventually, free_port

PASSWORD = "pa55-of-clients"
ROUTES = ("sentinels", "haproxy")
# After a switch, before progress is checked: long enough to include the effects of a late disconnect.
SETTLE_SECONDS = 1


class Impact(NamedTuple):
    """What one application saw over all switches."""

    errors: list[Event]  # without `interrupted`
    interrupted: int  # transactions in flight that failed: at most one per switch
    gaps: list[float]  # seconds, one per switch
    totals: Totals


class Scenario:
    def __init__(self, route: str, libraries: Iterable[str] = BUILDERS):
        self.route, self.libraries = route, libraries
        self.switch_times: list[float] = []

    def __enter__(self) -> "Scenario":
        with ExitStack() as stack:
            self.instance = stack.enter_context(Instance(sentinels=3 if self.route == "sentinels" else 0, down_after=10000, password=PASSWORD,
                                                         master_options=(f"masterauth {PASSWORD}",)))
            self.master, self.nodes = self.instance.master, [self.instance.master, *self.instance.replicas]
            self.target = self.instance.flags() or [word for node in self.nodes for word in ("--host", node.address)]
            flags = ["--haproxy", self.start_haproxy(stack)] if self.route == "haproxy" else []
            self.applications = [stack.enter_context(Application(library, self.redisctl("uri", "--for", library, *flags), REDIS_PASSWORD=PASSWORD))
                                 for library in self.libraries]
            for application in self.applications:
                application.wait_for_progress(time.time(), seconds=120)
            self.initial_syncs = self.full_syncs()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_) -> None:
        self.stack.close()

    def redisctl(self, *arguments: str | int) -> str:
        answer = redisctl(*arguments, *self.target, env={"REDISCLI_AUTH": PASSWORD})
        assert answer.code == 0, answer
        return answer.out

    def start_haproxy(self, stack: ExitStack) -> str:
        require_haproxy()
        self.write_port, self.read_port = free_port(), free_port()
        self.haproxy = stack.enter_context(Haproxy(self.haproxy_configuration(), self.write_port, REDIS_PASSWORD=PASSWORD))
        first_write(self.write_port, PASSWORD)
        return f"127.0.0.1:{self.write_port}"

    def haproxy_configuration(self) -> str:
        return self.redisctl("haproxy", "generate", "--bind", "127.0.0.1", "--write-port", self.write_port, "--read-port", self.read_port)

    def full_syncs(self) -> int:
        return sum(int(node.info("stats")["sync_full"]) for node in self.nodes)

    def full_resyncs(self) -> int:
        return self.full_syncs() - self.initial_syncs

    def switch(self, *flags: str) -> None:
        """Promotes the next node, and waits until the instance and every application work again."""
        target = self.nodes[(self.nodes.index(self.master) + 1) % len(self.nodes)]
        self.switch_times.append(time.time())
        # The latency check would refuse on a busy test machine.
        self.redisctl("failover", "--promote", target.address, "--override", "latency", "--yes", *flags)
        self.master = target
        time.sleep(SETTLE_SECONDS)
        self.wait_for_progress()
        eventually("both replicas are online", lambda: sum("state=online" in value for value in target.info().values()) == 2)
        self.instance.wait_settled()

    def migrate(self) -> None:
        """The order of docs/migrate.md for hosts without Sentinels: start, add the new servers to HAProxy, switch, finish."""
        new = self.stack.enter_context(Instance(sentinels=0, password=PASSWORD, master_options=(f"masterauth {PASSWORD}",)))
        self.target = ["--host", self.master.address]
        flags = ["--to-host", new.master.address, "--yes"]
        self.redisctl("migrate", "start", *flags)
        self.haproxy.reload(self.haproxy_configuration())
        self.switch_times.append(time.time())
        self.redisctl("migrate", "switch", *flags, "--override", "latency")
        self.master = new.master
        time.sleep(SETTLE_SECONDS)
        self.redisctl("migrate", "finish", *flags)
        self.wait_for_progress()

    def wait_for_progress(self) -> None:
        since = time.time()
        for application in self.applications:
            application.wait_for_progress(since)

    def finish(self) -> dict[str, Impact]:
        """Stops the applications. Returns the impact by library."""
        periods = list(pairwise([*self.switch_times, time.time()]))
        impacts = {}
        for application in self.applications:
            totals = application.finish(self.master)
            errors, interrupted = [], 0
            for period in periods:
                found = application.errors(*period)
                if transaction := next((event for event in found if event.workload == "multi"), None):
                    found.remove(transaction)
                    interrupted += 1
                errors += found
            impacts[application.library] = Impact(errors, interrupted, [application.gap(*period) for period in periods], totals)
        return impacts
