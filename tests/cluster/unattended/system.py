"""One release during the run: what an event does to it, and the account of its writes."""
import contextlib
import os
import secrets
import signal
import time

from world import workers
from world.guards import Guards, processes_of
from world.kubectl import eventually
from world.program import redisctl
from world.writers import Write, Writers, keys_in

from .report import Outcome, downtime_of
from .schedule import Event

SETTLE_SECONDS = 420  # the kubelet's longest back-off is 300 s
SENTINEL_SETTLE_SECONDS = 100
# A client logs the time after it has read the reply.
OVERLAP_TOLERANCE_SECONDS = 0.5


class System:
    def __init__(self, writers: Writers, guards: Guards | None):
        self.redis, self.writers, self.guards = writers.redis, writers, guards
        self.name = f"{self.redis.kind.name} with guards" if guards else "bitnami with Sentinel"
        self.kept: set[str] = set()  # the keys of earlier events, which must stay
        self.outcome = Outcome()
        self.master = self.redis.names[0]
        self.timeline = ""

    def keys_on(self, pod: str) -> set[str]:
        return keys_in(b"".join(self.redis.ask(pod, "KEYS", "*")))

    def pod_on(self, worker: str) -> str:
        [pod] = (name for name in self.redis.pods_on(worker) if name in self.redis.names)
        return pod

    def run_until_accepted(self, *words: str) -> None:
        """Repeats a command that is refused, as for a lock or for Sentinels in TILT mode.

        A switch is also rolled back while the controllers have not reconnected to a restarted API server.
        """
        deadline = time.monotonic() + 180
        while True:
            answer = redisctl(*words, "--yes", "-n", self.redis.namespace, XDG_STATE_HOME=str(self.redis.folder), timeout=600)
            if answer.code not in (6, 8) or time.monotonic() > deadline:
                break
            time.sleep(3)
        assert answer.code == 0, f"{' '.join(words)} exits with {answer.code}\n{answer}"

    def settle(self, seconds: int = SETTLE_SECONDS) -> None:
        """Waits until the release has recovered. It only observes."""
        def settled_master() -> str | None:
            since = time.monotonic()
            master = self.redis.settled_master()
            if not master or not (self.guards.leader() if self.guards else self.redis.sentinels_have_met()):
                return None
            time.sleep(0.5)
            return master if self.writers.have_written(since) and self.redis.settled_master() == master else None

        self.master = eventually("one master, all links up, and every client writes", settled_master, seconds, 1)

    def recover(self) -> None:
        """What the Sentinels leave broken counts against them, and is repaired so that the run can go on."""
        if self.guards:
            self.settle()
            return
        try:
            self.settle(SENTINEL_SETTLE_SECONDS)
        except AssertionError:
            status = redisctl("status", "-n", self.redis.namespace).out.partition("\n")[0]
            self.outcome.problems.append(f"needed a repair: {status}")
            self.run_until_accepted("heal", "--apply", "--confirm", self.redis.instance)
            self.settle()

    def move_master_to(self, worker: str) -> None:
        if (pod := self.pod_on(worker)) != self.master:
            self.run_until_accepted("switchover", "--promote", pod, "--override", "latency")
            self.settle()

    def begin(self, worker: str) -> None:
        self.outcome = Outcome()
        self.target = self.pod_on(worker)
        self.old_run_id = self.redis.field(self.master, "server", "run_id")
        self.replicated: set[str] | None = None
        self.began = time.monotonic()

    def record_replicated(self) -> None:
        """Call it at once after the target has failed. A silent replica is an error, because its keys would be excused."""
        self.replicated = set().union(*(self.keys_on(pod) for pod in self.redis.names if pod != self.target))

    def crash(self) -> None:
        self.redis.kill(self.target)
        self.record_replicated()

    def rotate_password(self) -> None:
        """The steps of docs/password.md."""
        file = self.redis.folder / "password"
        file.touch(0o600)
        file.write_text(secrets.token_hex(16))
        self.run_until_accepted("password", "rotate", "--new-password-file", str(file))
        self.redis.password = file.read_text()
        self.writers.change_password(self.redis.password)
        self.run_until_accepted("restart", "--override", "users", "--override", "latency")
        self.run_until_accepted("password", "rotate", "--finish")

    def kill_guard(self) -> None:
        """Or a Sentinel. Returns when the kubelet has restarted it, and another guard process is active."""
        pod = self.guards.wait_until_leading() if self.guards else self.redis.pod(self.master)
        killed = self.guards and self.guards.holder()
        [status] = (each for each in pod["status"]["containerStatuses"] if each["name"] != "redis")
        for process in processes_of(status):
            with contextlib.suppress(OSError):
                os.kill(int(process.name), signal.SIGKILL)

        def is_restarted() -> bool:
            statuses = self.redis.pod(pod["metadata"]["name"])["status"]["containerStatuses"]
            return any(each["name"] == status["name"] and each["restartCount"] > status["restartCount"] for each in statuses)

        eventually("the killed container is restarted", is_restarted, SETTLE_SECONDS, 1)
        if self.guards:
            eventually("another guard takes over", lambda: self.guards.holder() not in ("", killed))

    def account(self, event: Event, worker: str) -> None:
        ended = time.monotonic()
        self.timeline = self.writers.timeline(self.began)
        by_worker = self.writers.take_acknowledged()
        connected = [name for name in workers.NAMES if name != worker or not event.cuts_off_worker]
        self.outcome.downtime = max(downtime_of([write.at for write in by_worker[name]], self.began, ended) for name in connected)
        writes = [write for each in by_worker.values() for write in each]
        expected = self.kept | {write.key for write in writes}
        lost = expected - self.keys_on(self.master)
        self.kept = expected - lost
        self.outcome.acknowledged, self.outcome.lost = len(writes), len(lost)
        self.outcome.guard_memory_kb = self.guards.peak_memory_kb() if self.guards else 0
        if event.loses_master and self.replicated is not None:
            lost -= {write.key for write in writes if write.server == self.old_run_id} - self.replicated
            self.check_one_master_at_a_time(writes)
        if lost:
            self.outcome.problems.append(f"lost {len(lost)} writes that had to survive, such as {min(lost)}")

    def check_one_master_at_a_time(self, writes: list[Write]) -> None:
        old = [write.at for write in writes if write.server == self.old_run_id]
        new = [write.at for write in writes if write.server != self.old_run_id and write.at > self.began]
        if old and new and max(old) > min(new) + OVERLAP_TOLERANCE_SECONDS:
            self.outcome.problems.append(f"the old master accepted a write {max(old) - min(new):.1f} s after the new one")

    def logs(self) -> str:
        return self.guards.new_log_lines() + self.redis.hook_logs() if self.guards else ""
