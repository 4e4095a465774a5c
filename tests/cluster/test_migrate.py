"""A living system moves to another one in Kubernetes, and back, while clients write."""
import signal
import subprocess
import time

from onenode.places import SOURCE
from world import systems
from world.kubectl import eventually
from world.program import Asking, redisctl, start
from world.switching import Running, Switched, change_of, state_folder

# How late this machine lets a server answer is no matter of these tests.
LATE = ["--override", "latency"]


class Migrate(Asking):
    @classmethod
    def setUpClass(cls):
        cls.state = state_folder("migrate")

    def migrate(self, verb: str, *target, code: int = 0, **how):
        late = LATE if verb in ("switch", "back") else []
        change = change_of(redisctl("migrate", verb, *target, "--json", "--yes", *late, timeout=150, XDG_STATE_HOME=self.state, **how))
        self.assertEqual(change.code, code, change)
        return change

    def needed(self, *all_of_them: systems.System) -> list:
        self.addCleanup(systems.end, *all_of_them)
        return [systems.need(each) for each in all_of_them]

    def health(self, namespace: str, instance: str) -> tuple:
        item = self.only(redisctl("status", "--json", "-n", namespace, "--instance", instance).document["items"])
        return item["health"], item["master"]

    def test_from_bitnami_with_sentinels_to_another_chart(self):
        """In another namespace, with another password. The old system is an older version: it can follow only where it misses no byte of the stream."""
        left, entered = self.needed(systems.LEFT, systems.ENTERED)
        old, new = Switched(left, "elm", systems.PASSWORD), Switched(entered, "oak", systems.OTHER_PASSWORD)
        target = ["-n", old.namespace, "--to-namespace", new.namespace]
        first, other = "elm-redis-node-0", "oak-valkey-0"
        new_name = f"{new.namespace}/{other}"
        for system, master in ((old, first), (new, other)):
            eventually("it is healthy", lambda system=system, master=master: self.health(system.namespace, system.instance) == ("healthy", master), 90)
        old.ask(first, "SET", "one", "1")
        self.migrate("start", *target)
        self.assertEqual(new.ask(other, "GET", "one"), b"1")
        # It is no trouble of its own that all of it follows the old system.
        eventually("the new system is at most degraded", lambda: self.health(new.namespace, "oak")[0] == "degraded")

        with Switched.writer_direct(Both(old, new), first, other) as writer:
            moved = self.migrate("switch", *target)
            self.assertEqual((moved.result["to"], moved.result["lostBytes"], set(moved.result["proof"]["resyncs"].values())), (new_name, 0, {"partial"}), moved)
            self.assertEqual(redisctl("migrate", "status", *target, "--json").document["items"][0]["stage"], "moved")
            back = self.migrate("back", *target)
            self.assertEqual((back.result["from"], back.result["lostBytes"], set(back.result["proof"]["resyncs"].values())), (new_name, 0, {"partial"}), back)
            last = self.migrate("switch", *target)
            self.assertEqual((last.result["to"], last.result["lostBytes"]), (new_name, 0), last)
            seen = writer.stop(master=f"{new.ip(other)}:6379")
        self.assertEqual((seen.lost, seen.why), (0, None), seen)

        self.migrate("finish", *target)
        eventually("the new system is on its own", lambda: self.health(new.namespace, "oak") == ("healthy", other), 60)
        self.assertEqual(len(new.ask(other, "ACL", "GETUSER", "default")[3]), 1)

    def test_to_the_operator_and_away_from_it(self):
        """It looks every 30 s, and would take the master back."""
        looked = 35
        subprocess.run([SOURCE / "cluster", "operator"], check=True)
        unled, led = self.needed(systems.UNLED, systems.LED)
        old, new = Switched(unled, "fir", systems.PASSWORD), Switched(led, "ash", systems.PASSWORD)
        target = ["-n", old.namespace, "--to-namespace", new.namespace]
        first, other = "fir-redis-0", "rfr-ash-0"
        eventually("the operator has made a master", lambda: self.health(new.namespace, "ash") == ("healthy", other), 120)
        with Switched.writer_direct(Both(old, new), first, other) as writer:
            self.migrate("start", *target)
            time.sleep(looked)
            for verb, system, master in (("switch", new, other), ("back", old, first), ("switch", new, other)):
                moved = self.migrate(verb, *target)
                self.assertEqual((moved.result["lostBytes"], set(moved.result["proof"]["resyncs"].values())), (0, {"partial"}), moved)
                self.assertEqual(system.ask(master, "ROLE")[0], b"master")
            time.sleep(looked)
            self.assertEqual((new.ask(other, "ROLE")[0], old.ask(first, "ROLE")[0]), (b"master", b"slave"))
            seen = writer.stop(master=f"{new.ip(other)}:6379")
        self.assertEqual((seen.lost, seen.why), (0, None), seen)
        # As the operator leaves it that looked between two moves.
        new.ask("rfr-ash-1", "REPLICAOF", old.ip(first), 6379)
        self.migrate("finish", *target)
        eventually("its own Sentinels watch it", lambda: self.health(new.namespace, "ash") == ("healthy", other), 90)

    def test_where_neither_reaches_the_other(self):
        """redisctl reaches both, and carries the replication: there, back, and after it was killed in the middle."""
        subprocess.run([SOURCE / "cluster", "policies"], check=True)
        secluded, enclosed = self.needed(systems.SECLUDED, systems.ENCLOSED)
        old, new = Switched(secluded, "yew", systems.PASSWORD), Switched(enclosed, "fig", systems.PASSWORD)
        target = ["-n", old.namespace, "--to-namespace", new.namespace]
        first, other = "yew-redis-0", "fig-valkey-0"
        old.ask(first, "SET", "one", "1")
        refused = self.migrate("start", *target, code=8)
        self.assertIn("redisctl migrate relay", refused.answer.err)

        relay = self.enterContext(Running(start("migrate", "relay", *target)))
        eventually("both doors are open", lambda: len(relay.out) == 2, 30)
        new_name = f"{new.namespace}/{other}"
        self.assertEqual(sorted(relay.out), [f"{new_name} reaches {first} at 127.0.0.1:16378\n", f"{first} reaches {new_name} at 127.0.0.1:16379\n"])
        self.migrate("start", *target, "--link", "relay")
        self.assertEqual(new.ask(other, "GET", "one"), b"1")
        with Switched.writer_direct(Both(old, new), first, other) as writer:
            for verb, system, master in (("switch", new, other), ("back", old, first)):
                moved = self.migrate(verb, *target)
                self.assertEqual((moved.result["lostBytes"], set(moved.result["proof"]["resyncs"].values())), (0, {"partial"}), moved)
                self.assertEqual(system.ask(master, "ROLE")[0], b"master")
            relay.send(signal.SIGKILL)
            eventually("the link is down", lambda: redisctl("migrate", "status", *target, "--json").document["items"][0]["linkUp"] is False, 30)
            self.enterContext(Running(start("migrate", "relay", *target)))
            eventually("it is up again", lambda: redisctl("migrate", "status", *target, "--json").document["items"][0]["linkUp"], 30)
            self.migrate("switch", *target)
            seen = writer.stop(master=f"{new.ip(other)}:6379")
        self.assertEqual((seen.lost, seen.why), (0, None), seen)
        self.migrate("finish", *target)
        eventually("the new system is on its own", lambda: self.health(new.namespace, "fig") == ("healthy", other), 60)

    def test_within_one_namespace_from_redis_8_to_valkey(self):
        """Valkey cannot load the copy of Redis 8, so that redisctl translates it: from where the pods reach it."""
        system = Switched(*self.needed(systems.NEIGHBOURS), "old")
        target = ["-n", system.namespace, "--instance", "old", "--to-instance", "new"]
        system.ask("old-0", "HSET", "hash", *(word for i in range(300) for word in (f"f{i}", i)))
        refused = self.migrate("start", *target, "--via", "port-forward", code=6)
        self.assertIn("run this command in the cluster", refused.answer.err)
        self.migrate("start", *target, "--via", "direct")
        self.assertEqual(system.ask("new-0", "HGET", "hash", "f299"), b"299")
        moved = self.migrate("switch", *target)
        self.assertEqual((moved.result["to"], moved.result["lostBytes"], moved.result["proof"]["resyncs"]), ("new-0", 0, {"old-0": "partial"}), moved)
        self.migrate("back", *target)
        self.migrate("cancel", *target)
        self.assertEqual((system.ask("new-0", "DBSIZE"), system.ask("old-0", "HLEN", "hash")), (0, 300))


class Both:
    """The pods of two systems, for a client that knows both."""

    def __init__(self, *systems: Switched):
        self.systems, self.password = systems, systems[0].password

    def ip(self, pod: str) -> str:
        return next(system.ip(pod) for system in self.systems if pod in system.names)
