"""What a pipeline reads: one ChangeResult, whatever the outcome. kube/test_contract runs every changing command that way."""
from pathlib import Path

import dying
from changing import PASSWORD, Changing
from program import redisctl


class Results(Changing):
    def result(self, command, *arguments, code=0):
        answer = redisctl(*command.split(), *arguments, "-o", "result", env=self.environment())
        self.fits(answer.document, "ChangeResult", answer)
        self.assertEqual((answer.code, answer.document["exitCode"]), (code, code), answer)
        return answer.document

    def test_a_failover_is_planned_refused_done_and_repeated(self):
        nodes = self.system()
        flags = [*self.hosts(nodes), "--override", "latency", "--promote", nodes[1].address]
        runs = (["--dry-run"], 0, "planned"), ([], 6, "refused"), (["--yes"], 0, "done"), (["--yes"], 0, "noop"), (["--dry-run"], 0, "noop")
        for more, code, outcome in runs:
            result = self.result("failover", *flags, *more, code=code)
            self.assertEqual((result["outcome"], result["changed"], result["to"]), (outcome, outcome == "done", nodes[1].address), result)
            self.assertEqual(bool(result["errors"]), outcome == "refused")

    def test_a_repeated_setting_changes_nothing(self):
        hosts = self.hosts(self.system())
        results = [self.result("config set", "maxmemory", "100mb", *hosts, "--yes") for _ in range(2)]
        self.assertEqual([(one["outcome"], one["changed"]) for one in results], [("done", True), ("noop", False)])
        self.assertEqual(results[1]["details"][0]["items"][0]["outcome"], "done")

    def test_errors_before_the_change_have_the_same_shape(self):
        hosts = self.hosts(self.system(password=PASSWORD))
        for words, code in (["failover", "--yes"], 5), (["flush", "--all"], 6), (["flush"], 2), (["failover", "--unknown"], 2), (["status"], 2):
            result = self.result(*words, *hosts, code=code)
            self.assertEqual((result["outcome"], result["changed"], len(result["errors"])), ("refused", False, 1), result)

    def test_a_backup_has_its_findings_and_its_damage_is_an_error(self):
        hosts = self.hosts(self.system("rdbchecksum no"))
        result = self.result("backup rdb", *hosts, "--dir", self.state)
        self.assertIn("BACKUP_NO_CHECKSUM", [warning["code"] for warning in result["warnings"]])
        Path(result["backups"][0]["path"]).write_text("damaged")
        verified = self.result("backup verify", "--dir", self.state, code=1)
        self.assertEqual((verified["outcome"], verified["changed"], verified["errors"][0]["code"]), ("failed", False, "CHECK_FAILED"))
        self.assertEqual(self.result("backup rdb", *hosts, "--stdout", code=2)["outcome"], "refused")


class DefaultSystem(Changing):
    def setUp(self):
        super().setUp()
        self.nodes = self.system(f"masterauth {PASSWORD}", password=PASSWORD)
        killed = self.start("switchover", "--yes", nodes=self.nodes, env=dying.at_intent("probe", "die", die_whole=1)).finish()
        self.assertEqual(killed.code, dying.KILLED, killed)

    def default_is(self, system):
        (self.state / "config.yaml").write_text(f"default: orders\nsystems:\n  orders: {system}\n")
        return {"REDISCTL_CONFIG": str(self.state / "config.yaml")}

    def test_resume_uses_its_password(self):
        (self.state / "password").write_text(PASSWORD)
        env = self.default_is({"host": self.nodes[0].address, "password-file": str(self.state / "password")})
        self.change("resume", "--yes", env=env)
        self.change("resume", "--yes", env=env, code=3, outcome="refused")

    def test_the_journal_of_another_instance_is_still_resumed(self):
        self.change("resume", "--yes", env=self.default_is({"host": self.system()[0].address}) | {"REDISCLI_AUTH": PASSWORD})
