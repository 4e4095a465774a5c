"""What may happen to a hardened release after a failover, each under a writer on every worker."""
import contextlib
import itertools
import json
import time
from collections.abc import Callable, Iterator

import speed

from . import placed, workers
from .charts import Switching
from .kubectl import delete_pods, eventually, pods
from .releases import Release
from .writers import Writers

LONGEST_PAUSE_SECONDS = 10


class Hardened(Switching):
    def install(self, kind: placed.Kind, make: Callable[[placed.Kind], Release] = Release) -> None:
        """Leaves the release as its chart makes it, but after a failover."""
        [self.redis] = self.enterContext(placed.install(kind, make=make))
        self.initial, self.promoted, self.third = kind.nodes
        self.writers = self.enterContext(Writers(self.redis))
        self.fail_over(self.promoted)

    def fail_over(self, target: str, *flags: str) -> None:
        change = self.redis.change("failover", "--promote", target, *flags, XDG_STATE_HOME=self.state)
        self.check_result(change, 0, "done", True)

    def findings(self, command: str) -> set[str]:
        answer = self.redisctl(command, "-n", self.redis.namespace, "--json", XDG_STATE_HOME=self.state)
        return {finding["code"] for finding in json.loads(answer.out)["findings"] if finding["severity"] != "info"}

    @contextlib.contextmanager
    def unharmed_by(self, what: str, master: str | None = None, pause_limit: float | None = None) -> Iterator[None]:
        """Afterwards the promoted pod is the only master and has every acknowledged write, without a repair."""
        master = master or self.promoted
        self.writers.wait_until_writing()
        since = time.monotonic()
        yield
        self.redis.wait_until_master(master)
        self.writers.wait_until_writing()
        lost = self.writers.missing_on(master)
        pause = self.longest_pause(since - 1)
        print(f"{self.id()}: {what}: {len(lost)} lost, longest pause {pause:.1f} s", flush=True)
        self.assertEqual(lost, set(), f"{what}\n{self.redis.hook_logs()}")
        self.assertEqual(self.redis.leads_to(self.redis.kind.service), [master], what)
        if pause_limit:
            speed.at_most(pause, pause_limit, what)

    def longest_pause(self, since: float) -> float:
        def pause_on(worker: str) -> float:
            times = [write.at for write in self.writers.acknowledged(worker) if write.at > since]
            return max(later - earlier for earlier, later in itertools.pairwise([since, *times]))

        return max(map(pause_on, workers.NAMES))

    def adopt(self, *flags: str) -> None:
        self.assertIn("HOME_DRIFT", self.findings("status"))
        with self.unharmed_by("adopt after a failover"):
            self.redis.harden(*flags)
        self.assertEqual(self.redis.patched_scripts(), [])
        self.check_healthy()

    def check_healthy(self) -> None:
        self.assertEqual(self.findings("status"), set())
        self.assertEqual(self.findings("doctor") & {"HARDENING_INCOMPLETE", "HOME_DRIFT", "PROBE_DEPENDS_ON_POD", "FAILOVER_REFUSED"}, set())

    def delete(self, *names: str) -> None:
        delete_pods(self.redis.namespace, *names)

    def delete_new_master(self) -> None:
        with self.unharmed_by("delete the new master", pause_limit=LONGEST_PAUSE_SECONDS):
            self.delete(self.promoted)

    def delete_pods(self) -> None:
        with self.unharmed_by("delete the old master"):
            self.delete(self.initial)
        self.delete_new_master()
        with self.unharmed_by("delete all pods"):
            self.delete(*self.redis.names)

    def fail_over_again(self) -> None:
        with self.unharmed_by("failover", self.third):
            self.fail_over(self.third)
        self.promoted, self.third = self.third, self.promoted
        followed = {self.redis.field(pod, "replication", "master_host") for pod in (self.initial, self.third)}
        self.assertEqual(followed, {self.redis.kind.service})
        self.assertEqual(self.redis.patched_scripts(), [])
        self.check_healthy()

    def sync(self) -> None:
        with self.unharmed_by("client-side apply"):
            self.redis.sync()
        with self.unharmed_by("forced server-side apply"):
            self.redis.sync("--server-side", "--force-conflicts")

    def crash_with_older_files(self) -> None:
        """Like a machine that loses its page cache. The last writes are only on the replicas."""
        if self.redis.field(self.promoted, "persistence", "aof_enabled") == "1":
            self.redis.ask(self.promoted, "CONFIG", "SET", "appendonly", "no")
        for _ in range(5):
            self.writers.wait_until_writing()
        # A write that is acknowledged but not yet replicated would be lost with any design.
        self.redis.ask(self.promoted, "CLIENT", "PAUSE", 10_000, "WRITE")
        self.wait_until_replicated()
        self.redis.kill(self.promoted)

    def wait_until_replicated(self) -> None:
        offset = int(self.redis.field(self.promoted, "replication", "master_repl_offset"))
        for pod in (self.initial, self.third):
            eventually(f"{pod} has all writes", lambda pod=pod: int(self.redis.field(pod, "replication", "master_repl_offset")) >= offset)

    def crash(self) -> None:
        with self.unharmed_by("crash of the master"):
            self.crash_with_older_files()
        self.assertIn("copied the newer data", self.redis.hook_logs())

    def restart(self) -> None:
        before = {name: pod["metadata"]["uid"] for name, pod in pods(self.redis.namespace).items()}
        change = self.redis.change("restart", "--override", "latency", XDG_STATE_HOME=self.state, timeout=600)
        self.check_result(change, 0, "done", True)
        self.assertEqual([name for name, pod in pods(self.redis.namespace).items() if pod["metadata"]["uid"] == before[name]], [])
        self.assertEqual([step["step"] for step in change.result["steps"] if step["step"] in ("switch", "return-home")], ["switch"])
        master = change.result["to"] or next(pod for pod, link in self.redis.following().items() if link == "master")
        with self.unharmed_by("after restart", master):
            self.check_healthy()
