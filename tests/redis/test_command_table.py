"""For every command in the table: a command line that would not be carried out as typed does not exit with 0."""
import contextlib
import functools
import itertools
import re
import tempfile
import unittest
from pathlib import Path

from asking import Asking, problems, schema_of
from command_coverage import TABLE, changing_commands, command_table
from program import redisctl
from servers import Server

COMMANDS = list(command_table())
GROUPS = sorted({name.split()[0] for name in COMMANDS} - set(COMMANDS))
WITH_TARGET = re.findall(r'"([^"]+)", \w+, target,', TABLE.read_text())
VALID_VALUES = {("completion", "SHELL"): "bash", ("sentinel", "WHAT"): "masters", ("delete-check", "WHAT"): "instance", ("sentinel set", "NAME"): "quorum"}


@functools.cache
def help_of(command: str) -> str:
    return redisctl(*command.split(), "--help").out


def placeholders(command: str) -> list[str]:
    """The arguments in the usage line, such as NODE and [PATTERN...]."""
    usage = re.search(rf"Usage:\s+redisctl {command}(.*)", help_of(command))[1]
    return re.findall(r"\[?[A-Z][A-Z0-9-]*(?:\.\.\.)?\]?", usage.partition("-- ")[0])


def arguments(command: str, *, optional: bool = False) -> list[str]:
    names = [name for name in placeholders(command) if optional or not name.startswith("[")]
    return [VALID_VALUES.get((command, name.strip("[].")), "1") for name in names]


def spellings(command: str) -> list[str]:
    row = re.search(rf'\(\w+, "{command}", .*', TABLE.read_text())[0]
    aliases = re.findall(r'"([^"]*)"', row)[3:]
    return [command, "redis-" + command.replace(" ", "-"), *aliases]


class CommandTable(Asking):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server())
        cls.host = ["--host", cls.server.address]
        cls.enterClassContext(contextlib.chdir(cls.enterClassContext(tempfile.TemporaryDirectory())))

    def check_refused(self, command: str, *words: str, naming: str) -> None:
        """A missing kubeconfig also exits with 2, so the error must name the offending word."""
        with self.subTest(command=command, words=words):
            answer = self.ask(*command.split(), *words, code=2)
            if "--json" in words:
                self.assertEqual(answer.document["kind"], "UsageError")
            else:
                self.assertEqual(answer.out, "")
            self.assertIn(naming, answer.err.partition("error:")[2])

    def test_a_bare_group_prints_its_help(self):
        self.assertIn("backup", GROUPS)
        for group in GROUPS:
            for words in ([group], [group, "--help"], ["-h", group], [group, *self.host, "-h"]):
                self.assertEqual(self.ask(*words).out, self.ask("help", group).out)

    def test_a_group_with_flags_or_arguments_needs_a_subcommand(self):
        for group in GROUPS:
            for words in (self.host, ["--json"], ["--yes"], ["--unknown"], ["--dir"], ["orders"], ["--", "orders"], ["-h", "localhost"]):
                self.check_refused(group, *words, naming=f"redisctl {group} ")
            self.check_refused("-q", group, naming=f"redisctl {group} ")

    def test_the_likely_subcommand_is_suggested_without_consent(self):
        for typed, hint in {"backup --dir d --retain 7": "backup rdb --dir d --retain 7",
                            "backup --follow": "backup aof --follow",
                            "backup create": "backup rdb --help",
                            "upgrade --image redis:8 --yes": "upgrade run --image redis:8",
                            "restore latest --replace-all --confirm x": "restore rdb latest --replace-all",
                            "scale 3": "scale replicas 3",
                            "scale --sentinels=3": "scale sentinels --help",
                            "drill -y": "drill switch",
                            "config requirepass pa55 --rewrite": "config set --help"}.items():
            self.check_refused(typed, naming=f"redisctl {hint}\n")

    def test_a_surplus_argument(self):
        for command in COMMANDS:
            if any("..." in name for name in placeholders(command)):
                continue
            for spelling in spellings(command):
                self.check_refused(spelling, *arguments(command, optional=True), "surplus", naming="'surplus'")

    def test_an_empty_argument(self):
        for command in filter(placeholders, COMMANDS):
            self.check_refused(command, "", naming="is empty")

    def test_an_instance_argument_next_to_hosts(self):
        commands = [command for command in COMMANDS if placeholders(command) == ["[INSTANCE]"]]
        self.assertIn("failover", commands)
        for command in commands:
            self.check_refused(command, "./backups", *self.host, naming="'./backups'")
            self.check_refused(spellings(command)[1], "UNKNOWN=pa55", *self.host, naming="unexpected argument")
            self.check_refused(command, "one", "--instance", "two", naming="'one'")
            if command in changing_commands():
                self.check_refused(command, "localhost:1", *self.host, naming="'localhost:1'")
        self.check_refused("backup rdb", "./backups", *self.host, naming="--dir ./backups")

    def test_two_instances_or_an_empty_one(self):
        for command in WITH_TARGET:
            self.check_refused(spellings(command)[1], "RELEASE=one", "--instance", "two", naming="'one' and 'two'")
            self.check_refused(command, "--instance=", naming="--instance is empty")
        self.ask("ping", *self.host, "--instance", "one", "--instance", "one")

    def test_two_nodes_or_an_empty_one(self):
        flags = [(command, flag) for command in COMMANDS for flag in re.findall(r"(?m)^ +(--[a-z-]+) NODE\b", help_of(command))]
        self.assertIn(("heal", "--keep"), flags)
        for command, flag in flags:
            self.check_refused(command, flag, "", naming=f"{flag} is empty")
            if flag not in ("--node", "--avoid", "--discard"):
                self.check_refused(command, flag, "one", flag, "two", naming="'one' and 'two'")
        for typed in ("promote one --node two", "redis-failover --promote one POD=two", "redis-force-failover POD=one POD=two"):
            self.check_refused(typed, *self.host, naming="one and two")

    def test_other_values_that_would_be_dropped(self):
        self.check_refused("flush --db 1 --db 2", *self.host, naming="'1' and '2'")
        self.check_refused("sentinel failover one --master-name two", *self.host, naming="'one' and 'two'")
        self.check_refused("backup rdb --dir=", *self.host, naming="--dir")
        self.check_refused("restore aof latest --until=", *self.host, naming="--until")
        self.check_refused("redis-cli CMD=PING CMD=TIME", *self.host, naming="CMD")
        self.check_refused("--version backup rdb", naming="--version")
        self.check_refused("-h redis-master ping", naming="--host redis-master")

    def test_node_is_looked_up_or_refused(self):
        valid = {"exec": ["--", "PING"], "cli": ["--", "PING"], "flush": ["--all"], "config set": ["hz", "20"]}
        need_pods_or_backups = {"logs", "events", "shell", "restart", "snapshot create", "config origin", "restore config"}
        for command in WITH_TARGET:
            with self.subTest(command=command):
                answer = redisctl(*command.split(), *self.host, "--node", "nobody", *valid.get(command, arguments(command)))
                self.assertIn(answer.code, (2, 3, 6), answer)
                if command in need_pods_or_backups:
                    self.assertNotIn("--node cannot be used", answer.err)
                else:
                    self.assertRegex(answer.err, "nobody|--node cannot be used")

    def test_a_usage_error_is_a_document_if_one_was_requested(self):
        formats = itertools.cycle([["--json"], ["-o", "json"], ["-ojson"], ["--output=json"]])
        for command in [*COMMANDS, "no-such-command"]:
            with self.subTest(command=command):
                answer = redisctl(*command.split(), "--no-such-flag", *next(formats))
                self.assertEqual((answer.code, problems(answer.document, schema_of("UsageError"))), (2, []), answer)
                self.assertIn("no-such", answer.document["errors"][0]["message"])
        self.assertEqual(redisctl("exec", "--no-such-flag", "--", "GET", "--json").out, "")

    def test_flags_a_named_system_and_the_default_select_the_same_target(self):
        """The system's password file is missing, so each command stops as soon as it uses the target."""
        Path("named.yaml").write_text(f"systems:\n  orders: {{host: '{self.server.address}', password-file: missing-password}}\n")
        Path("default.yaml").write_text(Path("named.yaml").read_text() + "default: orders\n")
        targets = [[*self.host, "--instance", "orders", "--password-file", "missing-password"], ["--config", "named.yaml", "--instance", "orders"],
                   ["--config", "named.yaml", "orders"], ["--config", "default.yaml"]]
        valid = {"exec": ["--", "PING"], "cli": ["--", "PING"], "flush": ["--all"], "config set": ["hz", "20"], "wait": ["--for", "healthy"]}
        have_used_it = set()
        for command in WITH_TARGET:
            with self.subTest(command=command):
                answers = [redisctl(*command.split(), *target, *valid.get(command, arguments(command))) for target in targets]
                self.assertEqual(len({(answer.code, answer.err.partition("\n")[0]) for answer in answers}), 1, "\n".join(map(str, answers)))
                if "missing-password" in answers[-1].err:
                    have_used_it.add(command)
        self.assertLessEqual({"status", "failover", "heal", "resume", "abort", "backup rdb"}, have_used_it)

    def test_every_node_argument_is_looked_up(self):
        commands = [command for command in COMMANDS if placeholders(command) == ["[NODE...]"]]
        self.assertIn("ping", commands)
        for command in commands:
            with self.subTest(command=command):
                self.ask(*command.split(), self.server.address, "nobody", *self.host, code=3)


if __name__ == "__main__":
    unittest.main()
