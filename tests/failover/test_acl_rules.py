"""One request to the administrator is enough for a failover, and the manual lists the same rules."""
import re
from pathlib import Path

from changing import PASSWORD, Changing

MANUAL = Path(__file__).resolve().parents[2] / "docs" / "failover.md"
READING = "-@all +info +role +ping +client|setname +slowlog|get +latency|latest"


class AclRules(Changing):
    def test_the_rules_of_the_first_refusal_are_enough(self):
        nodes = self.written(f"user ops on >{PASSWORD} {READING}")
        login = {"nodes": nodes, "env": {"REDISCLI_AUTH": PASSWORD}}
        refusal = self.change("failover", "--yes", "--user", "ops", code=6, outcome="refused", **login)
        rules = re.search(r"ACL SETUSER \S+ ([^(\n]+)", refusal.result["errors"][0]["hint"])[1].split()
        self.assertEqual(rules, re.search(r"^    (\+replicaof .*?)\n\n", MANUAL.read_text(), re.MULTILINE | re.DOTALL)[1].split())
        for node in nodes:
            node.command("ACL", "SETUSER", "ops", *rules)
        for engine in ("failover-command", "fenced"):
            change = self.change("failover", "--yes", "--user", "ops", "--engine", engine, **login)
            self.assertEqual(change.run_warnings, [], change)
        self.assertEqual([node.command("EXISTS", "redisctl:switch") for node in nodes], [0, 0, 0])
