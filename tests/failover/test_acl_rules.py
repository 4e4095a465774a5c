"""One request to the administrator is enough for a command, and the manual lists the same rules."""
import re
from pathlib import Path

from changing import PASSWORD, Changing
from program import redisctl

MANUAL = Path(__file__).resolve().parents[2] / "docs" / "reference" / "acl-rules.md"
READING = "-@all +info +role +ping +client|setname +slowlog|get +latency|latest"


def documented_rules(command):
    [section] = (text for text in MANUAL.read_text().split("\n## ") if f"`{command}`" in text)
    base = re.findall(r"^    (.*)", section, re.MULTILINE)
    more = re.findall(rf"^\|.*`{command}`.* \| `(.*)` \|$", section, re.MULTILINE)
    return set(" ".join(base + more).replace("\\|", "|").split())


class AclRules(Changing):
    def setUp(self):
        super().setUp()
        self.nodes = self.written(f"user ops on >{PASSWORD} {READING}")
        self.consent = ["--yes", "--confirm", self.nodes[0].address]

    def as_ops(self, *words):
        return redisctl(*words, *self.hosts(self.nodes), "--user", "ops", env={"REDISCLI_AUTH": PASSWORD, "XDG_STATE_HOME": str(self.state)})

    def grant_after_refusal(self, command, *words):
        for node in self.nodes:
            node.command("ACL", "SETUSER", "ops", "resetkeys", *READING.split())
        refusal = self.as_ops(*command.split(), *words)
        self.assertRegex(refusal.said, "ACL SETUSER")
        rules = re.search(r"run: ACL SETUSER \S+ ([^(\n]+)", refusal.said)[1].split()
        # The missing rule comes first, also if a category in the list covers it.
        self.assertEqual(set(rules), documented_rules(command) | {rules[0]}, refusal)
        for node in self.nodes:
            node.command("ACL", "SETUSER", "ops", *rules)

    def check(self, command, *words):
        with self.subTest(command):
            self.grant_after_refusal(command, *words)
            answer = self.as_ops(*command.split(), *words)
            self.assertEqual((answer.code, "run: ACL SETUSER" in answer.said), (0, False), answer)

    def test_a_failover(self):
        self.grant_after_refusal("failover", "--yes")
        for engine in ("failover-command", "fenced"):
            change = self.change("failover", "--yes", "--user", "ops", "--engine", engine, nodes=self.nodes, env={"REDISCLI_AUTH": PASSWORD})
            self.assertEqual(change.run_warnings, [], change)
        self.assertEqual([node.command("EXISTS", "redisctl:switch") for node in self.nodes], [0, 0, 0])

    def test_repairs(self):
        master, stray, replica = self.nodes
        self.check("resync-replica", replica.address, "--full", *self.consent)
        stray.command("REPLICAOF", "NO", "ONE")
        stray.command("SET", "own", 1)
        self.check("heal", "--apply", "--keep", master.address, *self.consent)

    def test_heal_sets_no_fence_that_it_cannot_undo(self):
        master, stray, _ = self.nodes
        stray.command("REPLICAOF", "NO", "ONE")
        for node in self.nodes:
            node.command("ACL", "SETUSER", "ops", "+@all", "~*", "-config|get")
        self.assertEqual(self.as_ops("heal", "--apply", "--keep", master.address, *self.consent).code, 6)
        self.assertEqual(stray.command("SET", "still-writable", 1), b"OK")

    def test_data(self):
        self.check("bigkeys")
        self.check("bgsave", "--until-done", "--yes")
        self.check("backup", "all", "--dir", self.state / "backups")
        self.check("restore", "rdb", "latest", "--dir", self.state / "backups", "--replace-all", *self.consent)
        self.check("flush", "--all", *self.consent)

    def test_settings(self):
        self.check("config set", "maxmemory", "1gb", "--rewrite", "--yes")
        self.check("password", "rotate", "--new-password-file", self.state / "new", "--yes")
