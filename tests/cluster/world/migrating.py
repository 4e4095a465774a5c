"""Two systems while one moves to the other: what all tests of a migration do and check."""
import socket
from collections.abc import Callable

from . import systems
from .kubectl import eventually, pods
from .program import AskingCluster, redisctl
from .switching import Change, Client, Switched, Writer, change_of, state_folder

# How late this machine lets a server answer is no matter of these tests.
LATE = ["--override", "latency"]


class Side(Switched):
    """`lead`: its master before and after the migration; `sentinels`: how the names of their pods begin."""

    def __init__(self, system: systems.System, instance: str, lead: str, password: str = None, sentinels: str = None):
        super().__init__(system, instance, password)
        self.lead, self.sentinels = lead, sentinels
        self.names = [name for name in self.names if name.startswith(lead.rpartition("-")[0])]

    @property
    def address(self) -> str:
        return f"{self.ip(self.lead)}:6379"

    def is_healthy(self) -> bool:
        item = redisctl("status", "--json", "-n", self.namespace, "--instance", self.instance).document["items"][0]
        return (item["health"], item["master"]) == ("healthy", self.lead)

    def watched(self) -> list:
        """What each of its Sentinels says of its master; nothing of one that watches none."""
        said = []
        for name, pod in pods(self.namespace).items():
            if self.sentinels and name.startswith(self.sentinels):
                with Client(socket.create_connection((pod["status"]["podIP"], 26379), 5)) as client:
                    if not name.startswith("rfs-"):
                        client.command("AUTH", self.password)
                    said += [dict(zip(flat[::2], flat[1::2], strict=True)) for flat in client.command("SENTINEL", "MASTERS")]
        return said

    def names_master(self, side: "Side") -> bool:
        hosts = [one[b"ip"].decode() for one in self.watched()]
        return len(hosts) == 3 and all(host == side.ip(side.lead) or host.startswith(f"{side.lead}.") for host in hosts)

    def own(self) -> dict:
        """All that a migration may borrow of it."""
        return {name: [self.ask(name, "ACL", "LIST"), *(self.ask(name, "CONFIG", "GET", one) for one in ("replica-priority", "min-replicas-to-write"))]
                for name in self.names}


class Migrating(AskingCluster):
    maxDiff = None

    def setUp(self) -> None:
        self.state = state_folder("migrate")

    def needed(self, *all_of_them: systems.System) -> list:
        self.addCleanup(systems.end, *all_of_them)
        for each in all_of_them:
            systems.begin(each)
        return [systems.need(each) for each in all_of_them]

    def between(self, old: Side, new: Side) -> None:
        self.old, self.new = old, new
        self.target = ["-n", old.namespace, *(["--instance", old.instance, "--to-instance", new.instance] if old.namespace == new.namespace
                                              else ["--to-namespace", new.namespace])]
        for side in (old, new):
            eventually(f"{side.instance} is healthy", side.is_healthy, 120, 1)
        self.before = new.own()
        old.ask(old.lead, "SET", "one", "1")

    def migrate(self, verb: str, *more: str, code: int = 0, **how: str) -> Change:
        late = LATE if verb in ("switch", "back") else []
        change = change_of(redisctl("migrate", verb, *self.target, *more, "--json", "--yes", *late, timeout=150, XDG_STATE_HOME=self.state, **how))
        # No Service can select a pod in another namespace.
        expected = {"SERVICE_NOT_MOVED"} if verb == "switch" and "--to-instance" not in self.target else set()
        warnings = [warning for warning in change.run_warnings if warning["code"] not in expected]
        self.assertEqual((change.code, change.result["errors"] if code == 0 else [], warnings), (code, [], []), change)
        return change

    def progress(self) -> dict:
        return self.only(redisctl("migrate", "status", *self.target, "--json", XDG_STATE_HOME=self.state).document["items"])

    def move(self, verb: str) -> Change:
        """Nothing is lost, the master that it leaves follows without a copy, and who asks Sentinels finds the master."""
        master = self.new if verb == "switch" else self.old
        moved = self.migrate(verb)
        self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"][moved.result["from"]]), (0, "partial"), moved)
        self.assertEqual([(side, name) for side in (self.old, self.new) for name, role in side.roles().items() if role == "master"], [(master, master.lead)])
        for side in {self.old, master}:
            if side.sentinels:
                self.assertTrue(side.names_master(master), (side.watched(), str(moved)))
        return moved

    def there_back_and_there(self, meanwhile: Callable[[], object] = lambda: None) -> None:
        self.assertEqual(self.new.ask(self.new.lead, "GET", "one"), b"1")
        with Writer([self.old.address, self.new.address], password=self.old.password, timeout=3, rate=200) as writer:
            for verb in ("switch", "back"):
                self.move(verb)
            meanwhile()
            seen = writer.stop(master=self.old.address)
        self.assertEqual((seen.lost, seen.why), (0, None), seen)
        self.move("switch")

    def finish(self) -> None:
        self.migrate("finish", "--confirm", self.old.instance)
        eventually("the new system is on its own", self.new.is_healthy, 90, 1)
        self.assertEqual((self.new.own(), self.old.watched(), self.progress()["hints"]), (self.before, [], []))
        if self.new.sentinels:
            eventually("its Sentinels know only their own",
                       lambda: [(one[b"num-slaves"], one[b"num-other-sentinels"]) for one in self.new.watched()] == [(b"2", b"2")] * 3)
