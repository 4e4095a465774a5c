"""A planned switch from a master that persists to a node that does not is refused, and its hint repairs that."""
import shlex

from changing import is_master
from program import redisctl
from servers import Server
from test_migrate import Migrating


class PersistenceCheck(Migrating):
    def replicating(self, of_master: str, *of_replica: str) -> list:
        master = self.enterContext(Server(of_master))
        master.command("SET", "key", 1)
        return [master, self.enterContext(Server(*of_replica, replica_of=master)).wait_linked()]

    def failover(self, nodes: list, *arguments, **how):
        return self.change("failover", "--yes", "--override", "latency", *arguments, nodes=nodes, **how)

    def follow_hint(self, refusal) -> None:
        self.assert_says(refusal, "CHECK_FAILED", "persistence$", hint="--override persistence")
        for line in refusal.result["errors"][0]["hint"].splitlines()[0].split(" && "):
            words = shlex.split(line)[1:]
            answer = redisctl(*words, *(["--yes"] if words[0] == "config" else []))
            self.assertEqual(answer.code, 0, answer)

    def test_the_hint_makes_the_replica_persist_for_good(self):
        for setting in "appendonly yes", "save 3600 1":
            with self.subTest(setting):
                _, replica = nodes = self.replicating(setting)
                self.follow_hint(self.failover(nodes, code=6, outcome="refused"))
                self.assertIn(setting, (replica.folder / "server.conf").read_text())
                self.failover(nodes)
                self.assertTrue(is_master(replica))

    def test_it_can_be_overridden(self):
        change = self.failover(self.replicating("appendonly yes"), "--override", "persistence")
        self.assertIn("OVERRIDDEN", [warning["code"] for warning in change.result["warnings"]])

    def test_another_kind_of_persistence_only_warns(self):
        plan = self.plan("failover", "--override", "latency", nodes=self.replicating("appendonly yes", "save 3600 1"))
        self.assertEqual([check["verdict"] for check in plan["checks"] if check["name"] == "persistence"], ["warn"])

    def test_an_emergency_goes_ahead(self):
        master, replica = nodes = self.replicating("appendonly yes")
        master.stop()
        self.emergency(nodes)
        self.assertTrue(is_master(replica))

    def test_a_migration_starts_but_does_not_switch(self):
        _, target = pair = self.pair(options=("appendonly yes",))
        self.migrate("start", pair)
        self.follow_hint(self.migrate("switch", pair, code=6, outcome="refused"))
        self.migrate("switch", pair)
        self.assertTrue(is_master(target))
