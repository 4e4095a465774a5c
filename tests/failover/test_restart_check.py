"""A failover that a restart would undo needs the instance's name, and its loss is reported."""
import json
import shlex

from changing import is_master
from program import redisctl
from servers import Server, eventually
from test_migrate import Migrating

AOF = "appendonly yes"


class ServerWithFlags(Server):
    def arguments(self, _file) -> list:
        words = [shlex.split(line) for line in self.configuration()]
        return [word for name, *values in words for word in (f"--{name}", *values)]

    def restart(self) -> None:
        self.process.terminate()
        self.process.wait()
        assert self.start()


class RestartCheck(Migrating):
    def replicating(self, *options: str, kind=ServerWithFlags) -> list:
        master = self.enterContext(kind(*options))
        master.command("SET", "key", 1)
        return [master, self.enterContext(kind(*options, replica_of=master)).wait_linked()]

    def failover(self, nodes: list, *arguments, **how):
        return self.change("failover", *arguments, nodes=nodes, **how)

    def warnings(self, change) -> list:
        return [warning["code"] for warning in change.result["warnings"]]

    def findings(self, nodes: list) -> dict:
        answer = redisctl("status", "--json", *self.hosts(nodes), env=self.environment())
        return {finding["code"]: finding for finding in json.loads(answer.out)["findings"]}

    def test_yes_is_not_enough(self):
        master, replica = nodes = self.replicating(AOF)
        refused = self.failover(nodes, "--yes", code=6, outcome="refused")
        self.assertIn("--confirm", refused.result["errors"][0]["hint"])
        self.assertTrue(is_master(master))
        self.assertIn("RESTART_LOSES_WRITES", self.warnings(self.failover(nodes, "--confirm", master.address)))
        self.assertTrue(is_master(replica))

    def test_yes_is_enough_with_a_file_or_without_persistence(self):
        for nodes in self.replicating(AOF, kind=Server), self.replicating():
            self.assertEqual(self.warnings(self.failover(nodes, "--yes")), [])

    def test_an_emergency_only_warns(self):
        master, _ = nodes = self.replicating(AOF)
        master.stop()
        self.assertIn("RESTART_LOSES_WRITES", self.warnings(self.emergency(nodes)))

    def test_migrate_finish_needs_the_name(self):
        source, _ = pair = [self.enterContext(ServerWithFlags(AOF)), self.enterContext(Server(AOF))]
        source.command("SET", "key", 1)
        for verb in "start", "switch":
            self.migrate(verb, pair)
        refused = self.migrate("finish", pair, code=6, outcome="refused")
        self.assertIn("--confirm", refused.result["errors"][0]["hint"])

    def test_the_loss_is_reported_until_it_is_dismissed(self):
        master, replica = nodes = self.replicating(AOF)
        self.failover(nodes, "--confirm", master.address)
        self.assertEqual(self.findings(nodes), {})
        master.restart()
        replica.command("SET", "after", 1)
        replica.restart()
        eventually("it has resynced", lambda: replica.info().get("master_link_status") == "up")
        self.assertIsNone(replica.command("GET", "after"))

        healed = self.change("heal", "--apply", "--yes", nodes=nodes, outcome="noop")
        self.assertIn("WRITES_LOST", self.warnings(healed))
        dismissal = self.findings(nodes)["WRITES_LOST"]["hint"].rpartition("redisctl ")[2]
        self.assertEqual(redisctl(*shlex.split(dismissal), env=self.environment()).code, 0)
        self.assertEqual(self.findings(nodes), {})
