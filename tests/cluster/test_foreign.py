"""Charts and operators that redisctl has no marks for. Four proofs on each, with no flag but the namespace.

The first three classes run on own manifests. The others need these folders in REDISCTL_TEST_CHARTS:

    opstree/operator, opstree/crd    OT-CONTAINER-KIT/redis-operator: the compiled program, and config/crd/bases
    opstree/images                   OT-CONTAINER-KIT/redis
"""
import contextlib
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path

from world import foreign, systems, volumes
from world.kubectl import delete_namespaces, eventually, get, kubectl, pods, ready
from world.program import REDISCTL, AskingCluster, environment, redisctl
from world.switching import ReplyError, Writer, change_of, state_folder

from asking import by_name
from walking import COMMAND, Walk  # of tests/support, which world has put on the path

KEYS = 50


class Proofs:
    """The tests of a class share one install, in the order of their names."""

    pods: int
    services: tuple  # that clients write to
    system_name = "sentinel"
    proxy = None  # its Service
    true_warnings = ()  # of doctor: what the install really lacks
    hold_seconds = 60  # the longest period of the install's own loops

    @classmethod
    def setUpClass(cls):
        volumes.serve()
        cls.system = systems.System(cls.__name__.lower(), cls.pods)
        cls.namespace, cls.target = cls.system.namespace, ["-n", cls.system.namespace]
        kubectl("create", "namespace", cls.namespace)
        cls.addClassCleanup(delete_namespaces, cls.namespace)
        cls.enterClassContext(cls.install(cls.system))

    def setUp(self):
        self.state = state_folder("foreign")
        self.settle()

    def all_ready(self) -> bool:
        return sum(ready(pod) for pod in pods(self.namespace).values()) == self.pods

    def settle(self, meanwhile=lambda status: None) -> None:
        """Until the pods are ready and `status` finds nothing. `meanwhile` gets each other answer."""
        last = []

        def healthy() -> bool:
            last[:] = [redisctl("status", "--fail-on", "warning", *self.target)]
            if last[0].code:
                meanwhile(last[0])
            return last[0].code == 0 and self.all_ready()

        try:
            eventually("status is healthy", healthy, 240, 2)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{last[0]}\n{kubectl('get', 'pods', *self.target)}") from None

    def servers(self) -> dict:
        """By the servers' own word: the IP and the ROLE reply of each."""
        found = {}
        for name, pod in pods(self.namespace).items():
            if pod["metadata"]["ownerReferences"][0]["kind"] == "StatefulSet":
                with contextlib.suppress(ConnectionRefusedError):  # a pod with only a Sentinel
                    found[name] = (pod["status"]["podIP"], foreign.ask(pod["status"]["podIP"], 6379, "ROLE"))
        return found

    def master(self) -> tuple:
        """Its name and its IP."""
        return self.only([(name, ip) for name, (ip, role) in self.servers().items() if role[0] == b"master"], "master")

    def writer(self) -> Writer:
        addresses = [f"{get('service', name, *self.target)['spec']['clusterIP']}:6379" for name in self.services]
        return Writer(addresses, password=systems.PASSWORD, rate=100, timeout=3)

    def lost_by(self, writer: Writer, what: str) -> int:
        name, ip = self.master()
        size = foreign.ask(ip, 6379, "DBSIZE")
        eventually(f"the writer reaches {name} again", lambda: foreign.ask(ip, 6379, "DBSIZE") > size)
        written = writer.stop(f"{ip}:6379")
        self.assertIsNone(written.why, written)
        print(f"{type(self).__name__}, {what}: {written.lost} of {written.acked} writes lost, longest gap {written.longest_gap_ms:.0f} ms")
        return written.lost

    def test_1_status_and_doctor_find_nothing_false(self):
        item = self.only(self.document("status", "Status", *self.target)["items"])
        self.assertEqual((item["system"], item["master"], len(item["nodes"])), (self.system_name, self.master()[0], 3))
        named = self.only(self.document("status", "Status", *self.target, "--instance", item["name"])["items"])
        self.assertEqual(len(named["sentinels"]), 3 if self.system_name == "sentinel" else 0)
        doctor = redisctl("doctor", "--json", *self.target)
        loud = [one for one in doctor.document["findings"] if one["severity"] != "info" and one["code"] not in self.true_warnings]
        self.assertEqual((doctor.code, loud), (0, []))
        if self.proxy:
            service = by_name(item["services"])[self.proxy]
            self.assertEqual((service["type"], service["routesTo"]), ("proxy", "master"))
            self.assertIn(f"@{self.proxy}.{self.namespace}.svc:6379", self.ask("uri", *self.target).out)

    def test_2_a_planned_switch_loses_nothing_and_lasts(self):
        old = self.master()[0]
        with self.writer() as writer:
            # The latency check judges this machine's load, not the install.
            switch = change_of(redisctl("failover", "--json", "--yes", "--override", "latency", *self.target, XDG_STATE_HOME=self.state, timeout=150))
            self.assertEqual((switch.code, switch.result["outcome"]), (0, "done"), switch)
            new = self.master()[0]
            self.assertNotEqual(new, old)
            time.sleep(self.hold_seconds)
            self.assertEqual(self.master()[0], new)
            status = redisctl("status", "--json", *self.target).document
            away = ["HOME_DRIFT"] if self.system_name == "fixed-master" else []
            self.assertEqual([one["code"] for one in status["findings"] if one["severity"] != "info"], away, status["findings"])
            self.assertEqual(self.lost_by(writer, "switch"), 0)
        if away:
            self.ask("return-home", "--yes", "--override", "latency", *self.target, XDG_STATE_HOME=self.state, timeout=150)

    def lost_by_deletion(self, what: str, meanwhile) -> int:
        with self.writer() as writer:
            master = self.master()[0]
            kubectl("delete", "pod", master, *self.target, "--wait=false")
            self.settle(meanwhile)
            return self.lost_by(writer, what)

    def keys_of_masters(self) -> dict:
        """By pod, for the masters that respond."""
        found = {}
        for name, pod in pods(self.namespace).items():
            metadata, ip = pod["metadata"], pod["status"].get("podIP")
            if ip and metadata["ownerReferences"][0]["kind"] == "StatefulSet" and not metadata.get("deletionTimestamp"):
                with contextlib.suppress(OSError, ReplyError):
                    if foreign.ask(ip, 6379, "ROLE")[0] == b"master":
                        found[name] = set(foreign.ask(ip, 6379, "KEYS", "writer:*"))
        return found

    def has_changed(self, walk: Walk) -> bool:
        """Whether a pasted command has changed more than min-replicas-to-write."""
        history = redisctl("history", "--json", *self.target, XDG_STATE_HOME=self.state).document["items"]
        changes = {item["command"] for item in history if item["journal"]}
        if all("config set min-replicas-to-write " in pasted.line for pasted in walk.seen if "config set" in pasted.line):
            changes.discard("config set")
        return bool(changes)

    def test_3_hints_lose_no_more_than_waiting(self):
        by_waiting = self.lost_by_deletion("master deleted", lambda status: None)
        walk, deleted = Walk(self.target, environment(XDG_STATE_HOME=self.state)), self.master()[0]
        kept_by_waiting = set()

        def note_split_brain() -> None:
            """The deleted pod sometimes returns as a second master. Waiting then keeps only what the elected master has."""
            masters = self.keys_of_masters()
            if masters.pop(deleted, None) is not None and masters and (kept_by_waiting or not self.has_changed(walk)):
                kept_by_waiting.update(*masters.values())

        def follow(text: str, pasted: set) -> None:
            """Also the hints that a hint prints: `heal` only shows its plan, and then names `heal --apply`."""
            for line in COMMAND.findall(text):
                if line not in pasted and "--override" not in line:
                    pasted.add(line)
                    note_split_brain()
                    follow(walk.paste(line).text, pasted)

        by_hints = self.lost_by_deletion("master deleted, hints followed", lambda status: follow(status.said, set()))
        print("pasted:", sorted({(pasted.line.partition(" -n ")[0], pasted.code) for pasted in walk.seen}))
        self.assertEqual(len(kept_by_waiting - self.keys_of_masters()[self.master()[0]]), 0, walk)
        # Losses in a split brain depend on its duration, so they cannot be compared between two deletions.
        if self.has_changed(walk) and not kept_by_waiting:
            self.assertLessEqual(by_hints, by_waiting, walk)

    def test_4_a_backup_brings_the_namespace_back(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "passphrase").write_text("of a test")
        where = [*self.target, "--dir", folder / "backups", "--passphrase-file", folder / "passphrase"]
        master = self.master()[1]
        for number in range(KEYS):
            foreign.ask(master, 6379, "SET", f"kept:{number}", number)
        size, before = foreign.ask(master, 6379, "DBSIZE"), self.objects()
        eventually("the replicas have every key", lambda: self.sizes() == [size] * 3)
        saved = self.only(self.document("backup all", "Backup", "--with-secrets", *where, timeout=120)["items"])
        restore = ["restore", "all", saved["id"], *where, "--confirm", saved["instance"]]

        delete_namespaces(self.namespace, wait=True)
        kubectl("create", "namespace", self.namespace)
        refused = redisctl(*restore, XDG_STATE_HOME=self.state)
        lines = re.findall(r"redisctl backup show [^;\n]+", refused.said)
        self.assertTrue(lines, refused)
        for line in lines:
            done = subprocess.run(["bash", "-o", "pipefail", "-c", line], env=environment() | {"PATH": f"{REDISCTL.parent}:{os.environ['PATH']}"},
                                  capture_output=True, text=True, timeout=120)
            self.assertEqual(done.returncode, 0, f"$ {line}\n{done.stdout}{done.stderr}")
        self.settle()
        self.ask(*restore, XDG_STATE_HOME=self.state, timeout=180)
        self.settle()
        self.assertEqual(self.sizes(), [size] * 3)
        self.assertEqual(self.objects(), before)
        with self.writer() as writer:
            self.assertEqual(self.lost_by(writer, "restored"), 0)

    def sizes(self) -> list:
        return [foreign.ask(ip, 6379, "DBSIZE") for ip, _ in self.servers().values()]

    def objects(self) -> list:
        return kubectl("get", "statefulsets,deployments,services", *self.target, "-o", "name").split()


class Announced(Proofs, AskingCluster):
    install = staticmethod(foreign.announced)
    pods, services, proxy, hold_seconds = 4, ("shop-ha-haproxy",), "shop-ha-haproxy", 10


class PinnedSentinel(Proofs, AskingCluster):
    install = staticmethod(foreign.pinned_sentinel)
    pods, services, proxy, hold_seconds = 4, ("shop-master",), "shop-proxy", 10


class Operated(Proofs, AskingCluster):
    install = staticmethod(foreign.operated)
    pods, services, hold_seconds = 6, ("shop-master",), 10


class Opstree(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.opstree(system, sentinel=False))
    pods, services, system_name = 3, ("shop-master",), "generic"


class OpstreeSentinel(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.opstree(system, sentinel=True))
    pods, services = 6, ("shop-master",)
