"""Only the replicas were started with a replication login, as in Valkey's chart. Whatever attaches a node passes it on."""
from pathlib import Path

import dying
from changing import PASSWORD, Changing
from servers import Server, eventually

REPLICATOR = ("user replicator on >pa55-of-replication +psync +replconf +ping",)
AS_REPLICATOR = ("masteruser replicator", "masterauth pa55-of-replication")


def login_of(node):
    return tuple(node.command("CONFIG", "GET", name)[1].decode() for name in ("masteruser", "masterauth"))


class ReplicationLogin(Changing):
    def nodes(self, *replica_options):
        master = self.enterContext(Server(*REPLICATOR, password=PASSWORD))
        replicas = [self.enterContext(Server(*REPLICATOR, *replica_options, password=PASSWORD, replica_of=master))
                    for _ in range(2)]
        master.command("SET", "one", "1")
        for replica in replicas:
            replica.wait_linked()
        self.remember(master, *replicas)
        return [master, *replicas]

    def test_the_first_failover(self):
        for engine in ("failover-command", "fenced"):
            for options in ((), AS_REPLICATOR):
                with self.separate_case(engine=engine, options=options):
                    nodes = old, new, _ = self.nodes(*options)
                    writer = self.writing(nodes, writers=1)
                    self.change("failover", "--yes", "--engine", engine, "--promote", new.address, nodes=nodes)
                    self.assert_one_master(nodes, new)
                    self.assert_nothing_lost(writer, new)
                    self.assertEqual(login_of(old), login_of(new))

    def test_abort_takes_it_back(self):
        nodes = self.nodes(*AS_REPLICATOR)
        self.change("failover", "--yes", nodes=nodes, code=None, env=dying.at_intent("probe", "die", die_whole=1))
        self.assertEqual(login_of(nodes[0]), login_of(nodes[1]))
        self.change("abort", "--yes", nodes=nodes, outcome="rolled-back")
        self.assertEqual(login_of(nodes[0]), ("", ""))

    def test_a_login_that_the_new_master_rejects_is_not_passed_on(self):
        nodes = old, new, _ = self.nodes(*AS_REPLICATOR)
        new.command("ACL", "DELUSER", "replicator")
        refused = self.change("failover", "--yes", "--promote", new.address, nodes=nodes, code=6, outcome="refused")
        self.assertIn("MASTER_CANNOT_LOG_IN", refused.result["errors"][0]["message"])
        self.assertEqual(login_of(old), ("", ""))

    def test_heal_saves_the_writes_of_a_restarted_first_master(self):
        nodes = old, new, _ = self.nodes(*AS_REPLICATOR)
        self.change("failover", "--yes", "--promote", new.address, nodes=nodes)
        old.stop()
        self.assertTrue(old.start())
        old.command("SET", "only-here", "1")
        healed = self.change("heal", "--apply", "--keep", new.address, "--confirm", old.address, nodes=nodes)
        self.assert_one_master(nodes, new)
        saved, = healed.result["unshared"]
        self.assertIn(b"only-here", Path(saved["file"]).read_bytes())
        self.assertEqual((login_of(old), old.command("GET", "one")), (login_of(new), b"1"))

    def test_resync_replica(self):
        nodes = master, replica, other = self.nodes(*AS_REPLICATOR)
        replica.command("CONFIG", "SET", "masteruser", "", "masterauth", "")
        replica.command("CLIENT", "KILL", "TYPE", "master")
        eventually("the link is down", lambda: replica.info()["master_link_status"] == "down")
        self.change("resync-replica", replica.address, "--yes", nodes=nodes)
        self.assert_one_master(nodes, master)
        self.assertEqual(login_of(replica), login_of(other))
