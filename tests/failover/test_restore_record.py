"""An unfinished restore as other machines see it: they have no journal of it."""
import shlex

import dying
from program import redisctl
from restoring import Restoring, debug
from running import run_warnings
from servers import eventually
from versions import INSTALLED


class Elsewhere(Restoring):
    def setUp(self):
        super().setUp()
        self.path = self.backed_up(keys=50)
        self.nodes = self.system(*debug(INSTALLED), replicas=1)
        self.master = self.nodes[0]

    def elsewhere(self, *words):
        return redisctl(*words, env={"XDG_STATE_HOME": str(self.folder / "colleague")})

    def findings(self, code: int, command: str = "status") -> dict:
        answer = self.elsewhere(command, *self.hosts(self.nodes), "--json")
        self.assertEqual(answer.code, code, answer)
        return {finding["code"]: finding for finding in answer.document["findings"]}

    def interrupt(self, *mode: str):
        how = dying.at_send("FLUSHALL\r\n$5\r\nASYNC", "die") if "--replace-all" in mode else dying.env(die_at_send=1, sending="ABSTTL\r\n*6")
        change = self.restore(self.path, *mode, "--no-safety-backup", nodes=self.nodes, env=how, code=None)
        eventually("it is recorded", lambda: "db15" in self.master.info("keyspace"))
        self.nodes[1].wait_linked()
        return change

    def test_critical_until_it_is_finished(self):
        self.interrupt("--replace-all")
        self.assertIn(self.path.stem[-25:], self.findings(1)["RESTORE_UNFINISHED"]["message"])
        self.assertIn("RESTORE_UNFINISHED", self.findings(1, "doctor"))
        self.restore(self.path, "--resume", nodes=self.nodes)
        self.assertEqual(self.findings(0), {})
        for node in self.nodes:
            self.assert_holds(node)

    def test_it_survives_a_failover_and_a_colleague_restores_again(self):
        self.interrupt("--merge")
        self.nodes[1].command("REPLICAOF", "NO", "ONE")
        self.master.stop()
        del self.nodes[0]
        self.assertIn("RESTORE_UNFINISHED", self.findings(1))
        self.nodes[0].command("DEL", "redisctl:lock")
        again = self.elsewhere("restore", "rdb", self.path, "--merge", *self.hosts(self.nodes), "--confirm", self.nodes[0].address)
        self.assertEqual(again.code, 0, again)
        self.assert_holds(self.nodes[0])

    def test_a_colleague_accepts_the_data(self):
        self.interrupt("--replace-all")
        line = shlex.split(self.findings(1)["RESTORE_UNFINISHED"]["hint"].rpartition(": redisctl ")[2])
        self.assertEqual(self.elsewhere("abort", "0123456789ab", "--forget", *self.hosts(self.nodes)).code, 3)
        self.assertEqual(self.elsewhere(*line, "--dry-run").code, 0)
        self.assertIn("RESTORE_UNFINISHED", self.findings(1))
        self.assertEqual(self.elsewhere(*line).code, 0)
        self.assertEqual((self.findings(0), self.keys(self.master), "db15" in self.master.info("keyspace")), ({}, 0, False))

    def test_its_backup_is_no_success_and_displaces_nothing(self):
        words = ["backup", "rdb", *self.hosts(self.nodes), "--dir", self.folder / "nightly", "--retain", 1, "--json"]
        self.assertEqual(self.elsewhere(*words).code, 0)
        self.interrupt("--replace-all")
        answer = self.elsewhere(*words)
        item, = answer.document["items"]
        self.assertEqual((answer.code, answer.document["errors"][0]["code"], item["deleted"]), (7, "NOT_RESTORABLE", []), answer)
        self.assertIn("only part of the data", item["notRestorable"])
        self.assertEqual(self.elsewhere("backup", "verify", item["path"]).code, 1)
        gate = self.elsewhere("upgrade", "check", *self.hosts(self.nodes), "--dir", self.folder / "nightly")
        self.assertEqual((gate.code, "only part of the data" in gate.out), (1, True), gate)
        other = self.server()
        self.restore(item["path"], nodes=[other])
        self.assertEqual(other.info("keyspace"), {}, "the record is not restored")

    def test_a_running_restore_is_not_called_interrupted(self):
        running = self.start("restore rdb", self.path, "--confirm", self.master.address, nodes=self.nodes, env=dying.at_send("ABSTTL\r\n*6")).until_stopped()
        operation = running.until_event("replay", "started")["operation"]
        with self.master.client() as client:  # the stopped process cannot keep its own connections busy
            client.command("CLIENT", "SETNAME", f"redisctl:{operation}")
            self.assertEqual(list(self.findings(0)), ["CHANGE_UNDER_WAY"])
        self.finished(running.go_on(), 0, "done")

    def test_a_healthy_instance_is_not_asked_for_the_record(self):
        self.restore(self.path, nodes=self.nodes)
        self.master.command("CONFIG", "RESETSTAT")
        self.findings(0)
        self.assertFalse({"cmdstat_get", "cmdstat_select"} & set(self.master.info("commandstats")))

    def test_without_an_unused_database_the_plan_warns(self):
        target = self.server("databases 1")
        checks = {check["name"]: check for check in self.plan("restore rdb", self.path, nodes=[target])["checks"]}
        self.assertEqual(checks["record"]["verdict"], "warn")
        self.restore(self.path, nodes=[target])
        self.assert_holds(target)

    def test_merge_waits_for_a_replica_that_already_has_as_many_keys(self):
        self.restore(self.path, nodes=self.nodes)
        self.nodes[1].command("CLIENT", "PAUSE", 2500, "WRITE")
        result = self.restore(self.path, "--merge", "--no-safety-backup", "--wait", "20s", nodes=self.nodes).result
        self.assertEqual((run_warnings(result), result["proof"]["replicas"][self.nodes[1].address]["caughtUp"]), ([], True))
