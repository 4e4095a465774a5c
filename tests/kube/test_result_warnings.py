"""A pipeline learns what a person would read. test_contract.py checks that for every changing command."""
import re
import unittest
from pathlib import Path

from cluster import NAME
from program import redisctl
from switching import FIRST, SECOND, Switching
from test_reversal import OWNERS, WRITE

ROOT = Path(__file__).resolve().parents[2]


def codes(result: dict) -> list:
    return [warning["code"] for warning in result["warnings"]]


class ResultWarnings(Switching):
    def run_command(self, *words: str):
        switch = ["--yes", "--override", "latency", "--settle", "50ms"] if words[0] in ("failover", "return-home") else []
        target = [] if "verify" in words else ["--kubeconfig", self.config, "--via", "port-forward"]
        answer = redisctl(*words, *switch, *target, env=self.environment())
        self.assertEqual(answer.code, 0, answer)
        return answer

    def result(self, *words: str) -> dict:
        answer = self.run_command(*words, "-o", "result")
        self.fits(answer.document, "ChangeResult", answer)
        return answer.document

    def manage_by_argo(self) -> None:
        _, annotations, managers, _ = OWNERS["Argo CD 3"]
        self.cluster.change("services", WRITE, lambda service: service["metadata"].update(annotations=dict(annotations), managedFields=managers))

    def test_a_failover_that_is_not_permanent(self):
        for flags, outcome in (["--dry-run"], "planned"), ([], "done"), ([], "noop"):
            result = self.result("failover", "--promote", SECOND, "--from", FIRST, *flags)
            self.assertEqual((result["outcome"], result["to"], codes(result)[:1]), (outcome, SECOND, ["HOME_DRIFT"]), result)
            # These pods have no volumes, so harden would refuse.
            self.assertEqual(re.findall(r"redisctl ([\w-]+)", result["warnings"][0]["hint"]), ["return-home"])
        repeated = self.result("failover", "--from", FIRST)
        self.assertEqual((repeated["outcome"], repeated["to"]), ("noop", SECOND))
        self.assertNotIn("HOME_DRIFT", codes(self.result("return-home")))

    def test_json_has_each_warning_once_also_when_quiet(self):
        self.manage_by_argo()
        self.server(SECOND).command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        result = self.finished(self.switch("-q", "--override", "maxmemory-policy")).result
        self.assertEqual(codes(result)[:2], ["HOME_DRIFT", "GITOPS_UNDOES_FAILOVER"])
        messages = [warning["message"] for warning in result["warnings"]]
        self.assertEqual(len([message for message in messages if "resets the selector" in message]), 1, messages)
        self.assertTrue(any(message.startswith("maxmemory-policy") for message in messages), messages)

    def test_a_hint_of_several_lines(self):
        self.manage_by_argo()
        answer = self.run_command("failover", "--promote", SECOND)
        self.assertNotIn("\\n", answer.out + answer.err)
        self.assertRegex(answer.err, r"hint: +add to the Application.*\n(?: .*\n)+ .*RespectIgnoreDifferences")

    def test_backups(self):
        for kind in "rdb", "aof", "config", "k8s", "all":
            with self.subTest(kind):
                directory = self.state / kind
                planned = self.result("backup", kind, "--dir", directory, "--dry-run")
                self.assertEqual((planned["outcome"], planned["changed"], planned["backups"]), ("planned", False, []))
                done = self.result("backup", kind, "--dir", directory)
                self.assertEqual((done["outcome"], done["changed"], done["namespace"], done["instance"]), ("done", True, "default", NAME))
                backup, = done["backups"]
                self.assertTrue(Path(backup["path"]).exists(), backup)
                verified = self.result("backup", "verify", backup["id"], "--dir", directory)
                self.assertEqual((verified["outcome"], verified["changed"], verified["errors"]), ("done", False, []))


class Sources(unittest.TestCase):
    def test_no_warning_is_printed_as_a_note(self):
        """Only Messages::warn() also records it for the result."""
        sources = [path for directory in ("lib", "cli", "commands") for path in (ROOT / directory).rglob("*.cpp") if path.name != "messages.cpp"]
        self.assertEqual([path.name for path in sources if re.search(r'\bnote\([^;]*"warning: ', path.read_text())], [])
