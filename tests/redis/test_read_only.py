"""--read-only and REDISCTL_READ_ONLY: every command that changes something refuses, also one that is written tomorrow."""
import re
import tempfile
import time
import unittest
from pathlib import Path

from asking import Asking
from command_coverage import changing_commands
from servers import Server

# What a command needs to be understood; a new one that needs something is to be added here.
ARGUMENTS = {"config set": ["hz", "20"], "flush": ["--all"], "heal": ["--apply"], "promote-replica": ["127.0.0.1:2"], "resync-replica": ["127.0.0.1:2"],
             "restore rdb": ["dump.rdb"], "restore all": ["20261122T033000Z-1a2b3c4d"], "restore aof": ["appendonlydir"], "restore config": ["20261122T033000Z-1a2b3c4d"], "snapshot restore": ["data-redis-0-1"],
             "evacuate": ["worker-1"], "rebuild": ["redis-1"], "harden": ["--apply"],
             "scale replicas": ["3"], "scale sentinels": ["3"], "sentinel set": ["quorum", "2"], "upgrade run": ["--image", "redis:7"]}


class ReadOnly(Asking):
    def test_every_changing_command_refuses(self):
        commands = changing_commands()
        self.assertGreater(len(commands), 15)
        self.assertEqual(set(ARGUMENTS) - set(commands), set())
        with Server() as server:
            server.command("SET", "key", "value")
            before = server.info("commandstats")
            for command in commands:
                for flags, env in ((["--read-only"], {}), ([], {"REDISCTL_READ_ONLY": "1"})):
                    with self.subTest(command=command, flags=flags):
                        words = [*command.split(), *ARGUMENTS.get(command, []), "--host", server.address, *flags]
                        answer = self.ask(*words, code=6, env=env)
                        self.assertIn("read-only mode: nothing was changed", answer.err)
                        self.assertIn("--read-only is set" if flags else "REDISCTL_READ_ONLY is set", answer.err)
                        document = self.ask(*words, "--json", code=6, env=env).document
                        errors = document["errors"] or document["items"][0]["errors"]
                        self.assertEqual(errors[0]["code"], "READ_ONLY")
            self.assertEqual(set(server.info("commandstats")) - set(before), {"cmdstat_info"} - set(before))

    def test_a_plan_is_no_change(self):
        with Server() as server:
            for words in (["flush", "--all", "--dry-run"], ["config", "set", "hz", "20", "--dry-run"], ["heal"]):
                self.ask(*words, "--host", server.address, "--read-only")

    def test_0_allows_it(self):
        with Server() as server:
            self.ask("config", "set", "hz", "20", "--yes", "--host", server.address, env={"REDISCTL_READ_ONLY": "0"})
            self.assertEqual(server.command("CONFIG", "GET", "hz")[1], b"20")

    def test_retention_deletes_nothing(self):
        with Server() as server, tempfile.TemporaryDirectory() as directory:
            server.command("SET", "key", "value")
            words = ["backup", "rdb", "--host", server.address, "--dir", directory, "--retain", "1", "--retain-for", "1ms"]
            for count, flags in enumerate(([], ["--read-only"], ["--read-only"]), 1):
                answer = self.ask(*words, *flags)
                self.assertEqual(len(list(Path(directory).glob("*.rdb"))), count, answer)
            self.assertIn("no older backup is deleted", answer.err)
            self.assertEqual(self.ask(*words, "--read-only", "--dry-run", "--json").document["items"][0]["deletes"], [])
            time.sleep(1)  # the age of a backup is counted in seconds
            self.ask(*words)
            self.assertEqual(len(list(Path(directory).glob("*.rdb"))), 1)

    def test_forward_says_that_it_carries_writes(self):
        with Server() as server:
            words = ["forward", "0", "--host", server.address, "--duration", "100ms"]
            self.assertIn("including writes", self.ask(*words, "--read-only").err)
            self.assertEqual(self.ask(*words).err, "")


class ReadOnlyExec(Asking):
    """The commands come from the servers' own tables."""

    CHANGING_SUBCOMMANDS = re.compile(r"reset|set|save|load|kill|flush|purge|del|rewrite|pause|block|restore|add|meet|forget|bump|no-|create|destroy")
    WITHOUT_KEYS = ("BGSAVE", "BGREWRITEAOF", "PUBLISH news 1", "ACL LOG RESET", "ACL SAVE", "SLOWLOG RESET", "LATENCY RESET", "CONFIG RESETSTAT",
                    "MEMORY PURGE", "SCRIPT LOAD return", "EVAL return 0", "EVAL_RO return 0", "NO.SUCH")
    READS = ("GET key", "dbsize", "SCAN 0", "PING", "INFO", "ROLE", "CONFIG GET hz", "ACL LOG", "ACL WHOAMI", "SLOWLOG GET", "LATENCY LATEST", "CLIENT LIST",
             "MEMORY USAGE key", "OBJECT ENCODING key", "PUBSUB CHANNELS", "COMMAND COUNT")

    def changing_commands(self, server):
        for name, _, flags, *rest in server.command("COMMAND"):
            if b"write" in flags:
                yield name.decode()
            for subcommand in rest[6] if len(rest) > 6 else []:
                container, _, word = subcommand[0].decode().partition("|")
                if self.CHANGING_SUBCOMMANDS.search(word) and word != "get":
                    yield f"{container} {word}"

    def check_version(self, version):
        with Server(version=version) as server:
            server.command("SET", "key", "value")
            exec_on_server = ["exec", "--read-only", "--host", server.address, "--"]
            commands = [*self.changing_commands(server), *self.WITHOUT_KEYS]
            self.assertGreater(len(commands), 80)
            for command in commands:
                with self.subTest(command=command):
                    self.ask(*exec_on_server, *command.split(), code=6)
            for command in self.READS:
                with self.subTest(command=command):
                    self.ask(*exec_on_server, *command.split())

    def test_6_0(self):
        self.check_version("6.0")

    def test_8_8(self):
        self.check_version("8.8")

    def test_valkey_9(self):
        self.check_version("valkey-9")

    def test_a_user_that_may_not_ask_about_commands(self):
        with Server() as server:
            server.command("ACL", "SETUSER", "default", "-command")
            exec_on_server = ["exec", "--read-only", "--host", server.address, "--"]
            self.ask(*exec_on_server, "PING")
            self.assertIn("redisctl keys PATTERN", self.ask(*exec_on_server, "KEYS", "*", code=6).err)
            self.assertIn("GET is not known to only read", self.ask(*exec_on_server, "GET", "key", code=6).err)


if __name__ == "__main__":
    unittest.main()
