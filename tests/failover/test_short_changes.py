"""Short tests of commands whose other tests are too slow for tests/run."""
import shlex
import signal

from drilled import Drilled
from servers import eventually
from test_migrate import Migrating

BRIEFLY = ["--baseline", "1s", "--hold", "1s", "--settle", "1s"]


class Drills(Drilled):
    def assert_outage_measured(self, report):
        client, = report["clients"]
        self.assertEqual((client["lost"], client["cameBack"]), (0, True), report)
        self.assertGreater(client["writesAwayMs"], 500, report)

    def check_restart(self, fault):
        nodes, flags = self.marked("appendonly yes")
        master = nodes[0]
        self.addCleanup(self.shut_down, master)
        again = shlex.join([*master.program, str(master.folder / "server.conf"), "--daemonize", "yes"])
        run_id = master.info("server")["run_id"]
        killing = ["--fault-command", f"kill -KILL {master.process.pid}"] if fault == "kill" else []
        self.assert_outage_measured(self.report(fault, *flags, *BRIEFLY, "--override", "backup", *killing, "--undo-command", again))
        self.assertNotEqual(master.info("server")["run_id"], run_id)

    def shut_down(self, server):
        with self.assertRaises(ConnectionError):
            server.command("SHUTDOWN", "NOSAVE")

    def test_kill(self):
        self.check_restart("kill")

    def test_stop(self):
        self.check_restart("stop")

    def test_isolate(self):
        """The replicas get no data for a second. The master keeps accepting writes, and they catch up."""
        nodes, flags = self.marked()
        replicas = " ".join(str(node.process.pid) for node in nodes[1:])
        report = self.report("isolate", *flags, *BRIEFLY, "--fault-command", f"kill -STOP {replicas}", "--undo-command", f"kill -CONT {replicas}")
        self.assertEqual(([client["lost"] for client in report["clients"]], report["master"]), ([0], nodes[0].address), report)
        self.assert_one_master(nodes, nodes[0])

    def test_switch(self):
        nodes, flags = self.marked()
        report = self.report("switch", *flags, "--baseline", "1s", "--settle", "1s")
        self.assertEqual([client["lost"] for client in report["clients"]], [0], report)
        self.assert_one_master(nodes, next(node for node in nodes[1:] if node.address == report["master"]))

    def test_hang(self):
        nodes, flags = self.marked()
        self.assert_outage_measured(self.report("hang", *flags, *BRIEFLY))
        self.assert_one_master(nodes, nodes[0])


class Others(Migrating):
    def test_promote_replica(self):
        nodes = self.written()
        writer = self.writing(nodes)
        self.change("promote-replica", nodes[2].address, "--yes", nodes=nodes)
        self.assert_one_master(nodes, nodes[2])
        self.assert_nothing_lost(writer, nodes[2])

    def test_a_migration_through_the_relay(self):
        self.take_the_relays_ports()
        source, target = pair = self.pair()
        relay = self.relay(pair)
        self.migrate("start", pair, "--link", "relay")
        source.command("SET", "later", "1")
        eventually("the write arrives through the relay", lambda: target.command("GET", "later") == b"1")
        self.migrate("cancel", pair)
        relay.send(signal.SIGTERM)
        answer = relay.finish()
        self.assertEqual(answer.code, 0, answer)
