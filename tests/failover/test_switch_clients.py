"""What the clients of the old master notice during a planned switch, with each engine."""
import contextlib
import functools
import threading
import time

from changing import is_master
from resp import ReplyError
from servers import eventually
from versions import INSTALLED
from watched import NAME, Watched


class Clients(Watched):
    def switch(self, nodes, *flags):
        return self.change("failover", "--promote", nodes[1].address, *flags, "--yes", nodes=nodes)

    def in_background(self, work):
        stop = threading.Event()
        thread = threading.Thread(target=work, args=(stop,))
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)

    def test_the_default_with_sentinels_is_failover_inside_a_pause(self):
        nodes = self.system()
        change = self.switch(nodes)
        self.assertEqual((change.result["engine"], change.result["lostBytes"]), ("sentinel-ahead", 0), change)
        self.assert_sentinels_name(nodes[1])
        self.assertEqual(nodes[1].command("EXISTS", "redisctl:switch"), 0)

    def test_blocked_clients_are_closed_and_not_unblocked(self):
        for sentinels in (0, 3):
            with self.subTest(sentinels=sentinels):
                nodes = self.system(sentinels=sentinels)
                nodes[0].command("XGROUP", "CREATE", "events", "group", "$", "MKSTREAM")
                commands = (b"BLPOP jobs 0", b"BZPOPMIN scores 0", b"XREADGROUP GROUP group one BLOCK 0 STREAMS events >", b"XREAD BLOCK 0 STREAMS events $")
                clients = [self.enterContext(nodes[0].client()) for _ in commands]
                for client, command in zip(clients, commands, strict=True):
                    client.connection.sendall(command + b"\r\n")
                eventually("all are blocked", lambda nodes=nodes: nodes[0].info("clients")["blocked_clients"] == "4")
                self.switch(nodes)
                self.assertEqual([client.connection.recv(100) for client in clients], [b""] * 4)

    def test_a_client_that_asks_only_when_it_reconnects_finds_the_new_master(self):
        for flags in ((), ("--engine", "sentinel"), ("--hold",)):
            with self.subTest(flags=flags):
                nodes = self.system()
                self.in_background(lambda stop, nodes=nodes, sentinel=self.sentinels[0]: self.count(nodes, sentinel, stop))
                eventually("it writes", lambda nodes=nodes: nodes[0].command("GET", "counter"))
                self.switch(nodes, *flags)
                before = nodes[1].command("GET", "counter")
                eventually("it writes to the new master", lambda nodes=nodes, before=before: nodes[1].command("GET", "counter") != before, 5)

    def count(self, nodes, sentinel, stop):
        """As Lettuce does: READONLY is no reason to leave a connection."""
        while not stop.is_set():
            with contextlib.suppress(OSError):
                port = int(sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)[1])
                with next(node for node in nodes if node.port == port).client() as client:
                    while not stop.wait(0.02):
                        with contextlib.suppress(ReplyError):
                            client.command("INCR", "counter")

    def test_a_publisher_causes_no_full_resync(self):
        for version, sentinels, engine in ((INSTALLED, 3, "sentinel"), (INSTALLED, 3, "sentinel-ahead"), (INSTALLED, 0, "fenced"), ("6.0", 3, "sentinel")):
            with self.subTest(version=version, engine=engine):
                nodes = self.system(version=version, sentinels=sentinels)
                published = threading.Event()
                self.in_background(functools.partial(self.publish, nodes[0], published))
                eventually("the publisher runs", published.is_set)
                change = self.switch(nodes, "--engine", engine)
                self.assertTrue(is_master(nodes[1]), change)
                self.assertEqual(nodes[1].info("stats")["sync_full"], "0", change)

    def publish(self, master, published, stop):
        with contextlib.suppress(OSError), master.client() as client:
            while not stop.is_set():
                client.command("PUBLISH", "news", "hello")
                published.set()
                time.sleep(0.02)


class Modules(Watched):
    def test_vector_sets_rule_out_failover_once_they_are_used(self):
        """VADD … CAS writes from a thread, and Redis 8.8 crashes if that falls into a pause."""
        nodes = self.system(version="8.8", sentinels=0, replicas=1)
        self.assertEqual(self.plan("failover", nodes=nodes)["engine"], "failover-command")
        nodes[0].command("VADD", "vectors", "VALUES", 2, 1, 1, "one", "CAS")
        self.assertEqual(self.plan("failover", nodes=nodes)["engine"], "fenced")
