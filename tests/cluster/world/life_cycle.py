"""One system's life under a writer that connects as its applications do: through the master's Service, or the Sentinels."""
import contextlib
import json
import os
import time
from typing import Iterator

from aware import Aware
from running import Change
from walking import Walk
from writer import Writer

from . import looking, systems
from .kubectl import eventually, kubectl, pods, ready
from .program import environment, redisctl
from .switching import Switched

AWAY_SECONDS = int(os.environ.get("AWAY_SECONDS", "120"))
WRITES_PER_SECOND = 50
# The fixtures have no backup, and some keep nothing on a volume.
UPGRADE_OVERRIDES = ["--override", "findings", "--override", "backup"]
NO_NEW_PODS = {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "no-new-pods"},
               "spec": {"limits": [{"type": "Pod", "min": {"memory": "1Ti"}}]}}


class LifeCycle:
    """A mixin for charts.Switching."""

    system: systems.System
    instance: str
    nodes: list
    password = systems.PASSWORD
    service: str  # of the master, or of the Sentinels
    has_sentinels = False
    change_seconds = 400
    new_image = "docker.io/local/redis:8.0"

    def test_life_cycle(self) -> None:
        self.addCleanup(systems.end, self.system)
        self.redis = Switched(systems.need(self.system), self.instance, self.password)
        self.redis.names = self.nodes
        # The output of a test is shown if it fails.
        self.addCleanup(lambda: print(redisctl("status", "-v", "-n", self.redis.namespace)))
        first = self.settle()
        self.redis.ask(first, "SET", "first-write", "1")
        with self.writing():
            target = next(name for name in self.nodes if name != first)
            self.check_lossless(self.change("failover", "--promote", target), first, target)
            self.redis.restart(first)
            eventually(f"{first} is Ready again", lambda: ready(pods(self.redis.namespace)[first]), 90, 1)
            away = self.settle()
        # Replication is asynchronous, so a master that dies can take its last writes with it.
        with self.writing(may_lose=5):
            self.keep_away(away)
            end = time.monotonic() + AWAY_SECONDS
            if not self.has_sentinels:
                eventually("the replicas have noticed", lambda: all(role.endswith("?") for role in self.redis.roles().values() if role), 30)
                walk = self.walk()
                walk.follow(walk.paste(walk.status).text)
                self.assertTrue(self.masters(), str(walk))
            new = eventually("a replica is promoted", lambda: next((name for name in self.masters() if name != away), None), 90)
        with self.writing():
            while time.monotonic() < end:
                self.assertEqual(self.masters(), [new])
                time.sleep(2)
            self.let_return()
            self.settle()
            self.roll_out()
        self.assertEqual(self.redis.ask(self.settle(), "GET", "first-write"), b"1")
        self.assertEqual(self.redis.patched_scripts(), [])

    def roll_out(self) -> None:
        self.check_result(self.change("restart"), 0, "done", True)
        self.settle()
        self.check_result(self.change("upgrade", "run", "--image", self.new_image, *UPGRADE_OVERRIDES), 0, "done", True)
        self.settle()

    def change(self, *words: str) -> Change:
        if self.has_sentinels:
            looking.steady(self.redis)
        return self.redis.change(*words, timeout=self.change_seconds, XDG_STATE_HOME=self.state)

    def walk(self) -> Walk:
        return Walk(["-n", self.redis.namespace], environment(XDG_STATE_HOME=self.state))

    def masters(self) -> list:
        self.redis.addresses.clear()
        return [name for name, role in self.redis.roles().items() if role == "master"]

    def settle(self) -> str:
        """Waits for the pods, and then for the Sentinels, or follows the hints. Returns the master."""
        eventually("all pods answer", lambda: self.masters() is not None and all(self.redis.roles().values()), 120, 1)
        if not self.has_sentinels:
            self.walk().go()
        master = eventually("all follow one master", self.followed_master, 120, 1)
        eventually("all pods are ready", lambda: sum(map(ready, pods(self.redis.namespace).values())) == self.system.pods, 90, 1)
        if self.has_sentinels:
            self.ask("wait", "-n", self.redis.namespace, "--for", "healthy", "--timeout", "90s", timeout=100)
        return master

    def followed_master(self) -> str | None:
        return next((name for name in self.masters() if self.redis.roles() == self.redis.settled(name)), None)

    def keep_away(self, pod: str) -> None:
        """No pod meets the LimitRange, so the StatefulSet cannot replace one."""
        kubectl("apply", "-n", self.redis.namespace, "-f", "-", text_in=json.dumps(NO_NEW_PODS))
        # As when its machine fails. A master that shuts down can accept writes after its successor's promotion.
        self.addCleanup(self.redis.freeze(pod))
        self.redis.delete(pod, "--grace-period=1")
        eventually(f"{pod} is gone", lambda: pod not in pods(self.redis.namespace))

    def let_return(self) -> None:
        kubectl("delete", "-n", self.redis.namespace, "-f", "-", text_in=json.dumps(NO_NEW_PODS))
        # A change ends the controller's back-off.
        kubectl("annotate", "statefulsets", "--all", "-n", self.redis.namespace, "returns=now")

    @contextlib.contextmanager
    def writing(self, may_lose: int = 0) -> Iterator[None]:
        """Afterwards the client can write, and the master has what was acknowledged."""
        address = self.redis.service(self.service)["spec"]["clusterIP"]
        if self.has_sentinels:
            writer = Aware([f"{address}:26379"], "mymaster", self.password, 1 / WRITES_PER_SECOND, self.sentinel_password())
        else:
            writer = Writer([f"{address}:6379"], password=self.password, timeout=3, rate=WRITES_PER_SECOND)
        with writer:
            yield
            master = self.only(self.masters())
            keys = self.redis.ask(master, "DBSIZE")
            eventually("the client writes", lambda: self.redis.ask(master, "DBSIZE") > keys + 10, 90)
            if self.has_sentinels:
                with self.redis.client(master) as client:
                    lost = writer.stop().lost(client)
                    client.command("DEL", *client.command("KEYS", "test:aware:*"))  # the next writer uses the same keys
            else:
                lost = writer.stop(f"{self.redis.ip(master)}:6379").lost
        self.assertLessEqual(lost, may_lose)

    def sentinel_password(self) -> str | None:
        return None
