"""The help and the hints present one name for each job, and every flag reads names, sizes and durations alike."""
import json
import re
import tempfile
import unittest
from pathlib import Path

from command_coverage import TABLE
from instance import Instance
from program import redisctl
from servers import Server
from test_terminal import on_terminal

ROWS = re.findall(r'^(COMMAND|VARIANT|TWIN)\(\w+, "([^"]+)", \w+, \w+, "\w*", "[^"]+"(.*)\)$', TABLE.read_text(), re.MULTILINE)
PRESENTED = [name for kind, name, _ in ROWS if kind != "TWIN"]
TWINS = [name for kind, name, _ in ROWS if kind == "TWIN"]
ALIASES = [alias for *_, aliases in ROWS for alias in re.findall(r'"([^"]+)"', aliases)]
# heal cannot do all of their work, so a hint may name them.
REPAIRS = ["resync-replica", "rebuild", "label sync"]


def words_of(text):
    return " ".join(text.split())


class Help(unittest.TestCase):
    def test_it_begins_with_the_five_main_commands(self):
        self.assertEqual(re.findall(r"(?m)^  ([a-z-]+)  ", redisctl("--help").out)[:5], ["replication-info", "status", "failover", "heal", "doctor"])

    def test_twins_and_aliases_are_only_in_the_reference(self):
        texts = [redisctl("help", "all").out, *(redisctl(*name.split(), "--help").out for name in PRESENTED)]
        listed = {name for text in texts for line in re.findall(r"(?:[Aa]lso|names): ((?:.*,\n)*.*)", text) for name in words_of(line).split(", ")}
        listed |= set(re.findall(r"(?m)^  ([a-z0-9-]+(?: [a-z]+)?)(?:  |$)", texts[0]))
        self.assertEqual(set(PRESENTED) - listed, set())
        self.assertEqual(listed & {*TWINS, *ALIASES}, set())
        reference = redisctl("man", "commands.md").out
        self.assertEqual([name for name in TWINS + ALIASES if name not in reference], [])

    def test_no_example_explanation_or_hint_runs_a_twin(self):
        twins = "|".join(name for name in TWINS if name not in REPAIRS)
        texts = [redisctl("explain", "--json").out, *(redisctl(*name.split(), "--help").out for name in PRESENTED)]
        self.assertEqual(re.findall(rf"redisctl (?:{twins})(?![\w-]).*", "".join(texts)), [])
        root = TABLE.parents[1]
        sources = [path for directory in ("cli", "commands", "lib", "kube") for path in (root / directory).rglob("*.cpp")]
        self.assertEqual([path.name for path in sources if re.search(rf'(?:Hint|\.command)\(\s*"(?:{twins})"', path.read_text())], [])


class ManualPages(unittest.TestCase):
    def test_a_main_commands_page_has_the_description_of_its_help(self):
        for name in re.findall(r"(?m)^  (?!redisctl)([a-z-]+(?: [a-z]+)?)  ", redisctl("--help").out):
            with self.subTest(name):
                description = redisctl(*name.split(), "--help").out.split("\n\n")[1]
                self.assertNotIn("Usage:", description)
                self.assertIn(words_of(description), redisctl("man", *name.split()).out.replace("\\-", "-"))

    def test_a_terminal_gets_the_pager(self):
        paged = Path(self.enterContext(tempfile.TemporaryDirectory())) / "paged"
        for words, title in (("failover",), "REDISCTL-FAILOVER(1)"), ((), "REDISCTL(1)"), (("backup", "all"), "REDISCTL-BACKUP-ALL(1)"):
            with self.subTest(words):
                code, screen = on_terminal("man", *words, MANPAGER=f"tee {paged}", MAN_DISABLE_SECCOMP="1")
                self.assertEqual(code, 0, screen)
                self.assertIn(title, paged.read_text())
                self.assertNotIn(".SH", screen)

    def test_without_man_a_terminal_gets_the_help(self):
        code, screen = on_terminal("man", "failover", PATH="/nonexistent")
        self.assertEqual(code, 0, screen)
        self.assertIn("Usage: redisctl failover", screen)


class SameWords(unittest.TestCase):
    def test_explain_ignore_and_override_accept_each_name_of_a_problem(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1))
        instance.replicas[0].command("CONFIG", "SET", "replica-read-only", "no")
        target = ["--host", instance.master.address]
        env = {"XDG_STATE_HOME": self.enterContext(tempfile.TemporaryDirectory())}
        refused = redisctl("failover", "--dry-run", *target, env=env)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("--override WRITABLE_REPLICA", refused.err)
        self.assertNotIn("target-read-only", refused.out + refused.err)
        for name in ("WRITABLE_REPLICA", "writable-replica", "target-read-only"):
            with self.subTest(name):
                self.assertEqual(redisctl("explain", name, "-o", "name").out, "WRITABLE_REPLICA\n")
                self.assertNotIn("WRITABLE_REPLICA ", redisctl("doctor", "--ignore", name, *target, env=env).out)
                self.assertEqual(redisctl("failover", "--dry-run", "--override", name, "--override", "latency", *target, env=env).code, 0)
        self.assertIn("WRITABLE_REPLICA ", redisctl("doctor", *target, env=env).out)

    def test_config_set_reads_a_kubernetes_size(self):
        server = self.enterContext(Server())
        answer = redisctl("config", "set", "maxmemory", "100Mi", "--yes", "--host", server.address, env={"XDG_STATE_HOME": str(server.folder)})
        self.assertEqual((answer.code, server.command("CONFIG", "GET", "maxmemory")[1]), (0, b"104857600"), answer)

    def test_every_alarm_of_the_guard_is_explained(self):
        alarms = re.findall(r"(?m)^\| `([A-Z_]+)` \|", (TABLE.parents[1] / "docs/reference/guard.md").read_text())
        self.assertIn("NOT_GONE", alarms)
        self.assertEqual([redisctl("explain", code, "-o", "name").out.strip() for code in alarms], alarms)

    def test_a_check_without_a_finding_is_explained(self):
        self.assertEqual(json.loads(redisctl("explain", "k8s-node", "--json").out)["items"][0]["code"], "k8s-node")
        self.assertIn("--override k8s-node", redisctl("status", "--ignore", "k8s-node").err)

    def test_every_flag_reads_the_same_sizes_and_durations(self):
        values = {"DURATION": "30", "SIZE": "1Mi"}
        tried = set()
        for name in ["flags", *PRESENTED]:
            for flag, kind in re.findall(r"(--[a-z-]+) (DURATION|SIZE)\b", redisctl("help", *name.split()).out):
                command = ["status"] if name == "flags" else name.split()
                arguments = {"BACKUP": "latest", "IMAGE": "redis:7"}
                usage = redisctl("help", *command).out.partition("[flags]")[2].split("\n")[0]
                required = [arguments.get(word, "1") for word in usage.split() if word[0].isupper()]
                with self.subTest(name=name, flag=flag):
                    answer = redisctl(*command, *required, flag, values[kind], env={"KUBECONFIG": "/nonexistent"})
                    self.assertNotRegex(answer.err, "invalid (duration|size)|unknown flag|missing argument")
                    self.assertEqual("needs a unit" in answer.err, flag == "--retain-for")
                    tried.add(flag)
        self.assertLessEqual({"--timeout", "--max-bytes", "--retain-for", "--failover-after"}, tried)


if __name__ == "__main__":
    unittest.main()
