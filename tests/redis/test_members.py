"""Who belongs to a system: whoever is named, each command finds all the others, and one that is known and silent is shown as such."""
import os
import signal
import unittest

from asking import Asking, by_name, codes
from instance import Instance
from servers import Server, eventually, free_port

# Those that draw no picture and ask each node something of their own.
EACH = ("stats --over 100ms", "dbsize", "memory", "persistence", "clients", "slowlog", "info server", "ping", "version", "role",
        "config get hz", "config diff", "pods")


class Members(Asking):
    def nodes_of(self, answer) -> set:
        document = answer.document
        return {node["name"] for item in document["items"] for node in item["nodes"] if node["name"] not in self.sentinel_names()}

    def sentinel_names(self) -> set:
        return {sentinel.address for sentinel in getattr(self, "sentinels", [])}


class OfPlainHosts(Members):
    @classmethod
    def setUpClass(cls):
        cls.master = cls.enterClassContext(Server())
        cls.replicas = [cls.enterClassContext(Server(replica_of=cls.master)).wait_linked() for _ in range(2)]

    def test_each_command_asks_all_of_them(self):
        wanted = {self.master.address, *(replica.address for replica in self.replicas)}
        for command in EACH:
            with self.subTest(command=command):
                answer = self.ask(*command.split(), "--host", self.replicas[0].address, "--json", code=int(command == "config diff"))
                self.assertEqual(self.nodes_of(answer), wanted, answer)


class OfSentinels(Members):
    @classmethod
    def setUpClass(cls):
        cls.council = cls.enterClassContext(Instance(down_after=60_000))
        cls.sentinels = cls.council.sentinels

    def test_each_command_asks_all_of_them(self):
        wanted = {self.council.master.address, *(replica.address for replica in self.council.replicas)}
        for command in EACH:
            with self.subTest(command=command):
                answer = self.ask(*command.split(), "--sentinel", self.sentinels[0].address, "--json", code=int(command == "config diff"))
                self.assertEqual(self.nodes_of(answer), wanted, answer)

    def test_one_sentinel_leads_to_the_others(self):
        item = self.only(self.document("status", "Status", "--sentinel", self.sentinels[0].address)["items"])
        self.assertEqual({sentinel["name"] for sentinel in item["sentinels"]}, self.sentinel_names())

    def test_a_sentinel_that_does_not_answer_is_no_empty_answer(self):
        answer = self.ask("stats", "--sentinel", f"127.0.0.1:{free_port()}", "--json", code=4)
        self.assertEqual(self.error(answer)["code"], "UNREACHABLE", answer)


class BehindAnotherAddress(Members):
    """A replica in a container, or behind NAT, announces an address that leads to it only from elsewhere."""

    def setUp(self):
        self.master = self.enterContext(Server())
        self.replica = self.enterContext(Server("replica-announce-ip 127.7.7.7", "replica-announce-port 7777", replica_of=self.master))
        eventually("the replica is linked", lambda: b"master_link_status:up" in self.replica.command("INFO", "replication"))

    def test_by_the_address_that_was_named_it_is_one_node(self):
        named = ["--host", self.master.address, "--host", self.replica.address]
        self.assertEqual(self.nodes_of(self.ask("status", "--json", *named)), {self.master.address, self.replica.address})
        self.ask("failover", "--dry-run", "--override", "latency", *named)

    def test_unnamed_it_is_up_and_out_of_reach(self):
        eventually("its master hears from it", lambda: b"state=online" in self.master.command("INFO", "replication"))
        answer = self.ask("status", "--host", self.master.address, code=7)
        self.assertIn("127.7.7.7:7777 is connected to its master, but unreachable from this machine", answer.out)


class Silent(Members):
    def setUp(self):
        self.council = self.enterContext(Instance(down_after=60_000))
        self.sentinels = self.council.sentinels

    def test_a_replica_that_only_sentinels_remember(self):
        """The master has forgotten it, and the Sentinels do not."""
        gone, kept = self.council.replicas
        gone.stop()
        eventually("the master has noticed", lambda: self.council.master.info()["connected_slaves"] == "1")
        document = self.document("status", "Status", "--sentinel", self.sentinels[0].address, code=7)
        item = self.only(document["items"])
        self.assertEqual((item["health"], item["master"]), ("degraded", self.council.master.address), document)
        self.assertIn("1 of 2 replicas", item["verdict"])
        self.assertEqual(by_name(item["nodes"])[gone.address]["error"]["code"], "UNREACHABLE")
        self.assertIn(("NODE_UNREACHABLE", "warning"), codes(document))
        self.assertIsNone(by_name(item["nodes"])[kept.address]["error"])

    def test_a_replica_without_a_link(self):
        """As an old master without masterauth: it lives, follows nobody, and no server lists it."""
        lost = self.council.replicas[0]
        lost.command("CONFIG", "SET", "masteruser", "nobody")
        lost.command("CONFIG", "SET", "masterauth", "wrong")
        lost.command("CLIENT", "KILL", "TYPE", "master")
        eventually("the master has noticed", lambda: self.council.master.info()["connected_slaves"] == "1")
        document = self.document("status", "Status", "--sentinel", self.sentinels[0].address, code=1)
        self.assertIn(lost.address, by_name(self.only(document["items"])["nodes"]))
        self.assertIn(("REPLICA_LINK_DOWN", "critical"), codes(document))

    def test_a_frozen_sentinel_hides_nobody(self):
        """It is waited for until the time is over; those whom the others name still have theirs."""
        frozen = self.sentinels[2].process.pid
        os.kill(frozen, signal.SIGSTOP)
        self.addCleanup(os.kill, frozen, signal.SIGCONT)
        named = [word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)]
        document = self.document("status", "Status", *named, "--timeout", "1s", code=1)
        item = self.only(document["items"])
        self.assertEqual((item["master"], [node["error"] for node in item["nodes"]]), (self.council.master.address, [None] * 3), document)
        self.assertEqual([code for code, _ in codes(document)], ["NODE_UNREACHABLE"], document)

    def test_a_dead_master_hides_nobody(self):
        self.council.master.stop()
        document = self.document("status", "Status", "--sentinel", self.sentinels[0].address, code=1)
        nodes = by_name(self.only(document["items"])["nodes"])
        self.assertEqual({name for name, node in nodes.items() if not node["error"]}, {replica.address for replica in self.council.replicas})
        self.assertIn(("NO_MASTER", "critical"), codes(document))


if __name__ == "__main__":
    unittest.main()
