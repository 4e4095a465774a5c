"""A switch between servers of every version that tests/support/versions.py provides. Redis 5.0, 7.2 and Valkey 7.2 are not tested."""
from changing import Changing
from program import redisctl
from servers import Server
from versions import INSTALLED, VERSIONS

# The servers that have no FAILOVER are fenced, whatever is asked for.
BEFORE_6_2 = ("6.0",)


class Versions(Changing):
    def test_row_34_each_version_with_each_engine(self):
        """Row 34: there and back."""
        for version in (INSTALLED, *VERSIONS):
            with self.subTest(version=version):
                self.there_and_back(version)

    def there_and_back(self, version: str) -> None:
        nodes = self.system(version=version)
        for engine in ("fenced",) if version in BEFORE_6_2 else ("failover-command", "fenced"):
            for _ in range(2):
                with self.subTest(version=version, engine=engine):
                    writer = self.writing(nodes, writers=1)
                    change = self.change("failover", "--promote", nodes[1].address, *([] if version in BEFORE_6_2 else ["--engine", engine]), "--yes", nodes=nodes)
                    self.assertEqual((change.result["engine"], change.result["lostBytes"], change.result["proof"]["nothingLost"]), (engine, 0, True), change)
                    self.assertEqual(set(change.result["proof"]["resyncs"].values()), {"partial"}, change)
                    self.assert_one_master(nodes, nodes[1], seconds=5)
                    self.assert_nothing_lost(writer, nodes[1])
                    nodes = [nodes[1], nodes[0], *nodes[2:]]

    def test_old_replicas_leave_before_the_clients_are_closed(self):
        """Redis 6 discards its history if CLIENT KILL hits it while it reconnects to the old master."""
        nodes = self.written(version="6.2")
        for engine in ("failover-command", "fenced"):
            with self.subTest(engine=engine):
                plan = redisctl("failover", *self.hosts(nodes), "--promote", nodes[1].address, "--engine", engine, "--override", "latency", "--dry-run", "-v").out
                self.assertLess(plan.index(f"{nodes[2].address}> REPLICAOF 127.0.0.1 {nodes[1].port}"), plan.index(f"{nodes[0].address}> CLIENT KILL TYPE normal"), plan)

    def test_row_34_failover_where_there_is_none(self):
        """Row 34: asked for by name it is refused."""
        nodes = self.system(version="6.0", replicas=1)
        change = self.change("failover", "--engine", "failover-command", "--yes", nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "the failover was refused by preflight checks: engine", "FAILOVER needs 6.2|does not support FAILOVER", "omit --engine: the fenced engine also prevents write loss")
        self.assert_untouched(nodes)

    def test_the_probe_does_not_make_an_old_replica_differ(self):
        """Redis 6.0 drops a SET with an expiry that Redis 7 replicates. Without a writer, no lag hides the missing key."""
        master = self.enterContext(Server(version="6.0"))
        target = self.enterContext(Server(replica_of=master)).wait_linked()
        self.remember(master, target)
        plan = redisctl("failover", *self.hosts([master, target]), "--override", "latency", "--dry-run", "--json")
        self.assertIn("it will drop every SET with an expiry", plan.out)
        self.change("failover", "--yes", nodes=[master, target])
        self.assertEqual(sorted(master.command("KEYS", "*")), sorted(target.command("KEYS", "*")))

    def test_row_34_to_a_newer_one(self):
        """Row 34: as in a rolling upgrade: the way there is open, the way back is not."""
        for old, new, engine in (("6.0", INSTALLED, "fenced"), (INSTALLED, "8.0", "failover-command"), (INSTALLED, "valkey-8.1", "failover-command"),
                                 ("valkey-8.1", "valkey-9", "failover-command"), ("6.2", "7.4", "failover-command"), ("7.4", "8.8", "failover-command")):
            with self.subTest(old=old, new=new):
                master = self.enterContext(Server("repl-backlog-size 64mb", version=old))
                target = self.enterContext(Server("repl-backlog-size 64mb", version=new, replica_of=master)).wait_linked()
                nodes = [master, target]
                self.remember(*nodes)
                writer = self.writing(nodes, writers=1)
                change = self.change("failover", "--promote", target.address, "--yes", nodes=nodes)
                self.assertEqual((change.result["engine"], change.result["lostBytes"]), (engine, 0), change)
                # An old master of an older version may not be able to read what a newer one sends; it can where the two share a format.
                result = writer.stop(master=target.address)
                self.assertEqual((result.lost, result.why), (0, None), result)
                back = self.change("failover", "--promote", master.address, "--yes", nodes=nodes, code=6, outcome="refused")
                self.assertRegex(back.answer.err, f"{master.address} cannot become the master|refused by preflight checks: .*version|refused by preflight checks: .*target-", back)
