"""Persistence that a command turns on survives a restart, or the result and `doctor` say that it does not."""
import os
import resource
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

from asking import Asking
from program import REDISCTL, environment
from servers import Server, eventually

KEYS = 100


class ServerWithoutFile(Server):
    """Reads its settings from stdin, so it has no configuration file, like a server that is given only flags."""

    def __init__(self, *options: str, **how):
        super().__init__(*options, **how)
        self.program = ["sh", "-c", f'exec {shlex.join(map(str, self.program))} - <"$0"']


def config_file(server: Server) -> str:
    return (server.folder / "server.conf").read_text()


def crash_and_restart(server: Server) -> None:
    """From its configuration file as it is now."""
    lines = config_file(server).splitlines()
    server.configuration = lambda: lines
    server.stop()
    server.start()


class Persistence(Asking):
    server_type = Server

    def setUp(self):
        self.master = self.enterContext(self.server_type())
        self.replica = self.enterContext(self.server_type(replica_of=self.master)).wait_linked()
        self.master.command("MSET", *(word for i in range(KEYS) for word in (f"key:{i}", i)))
        self.host = "--host", self.master.address

    def set(self, *arguments, code: int = 0) -> dict:
        return self.document("config set", "ConfigChange", *self.host, *arguments, code=code)

    def findings(self) -> dict:
        answer = self.redisctl("doctor", *self.host, "--json")
        return {(one["code"], one["node"]): one for one in answer.document["findings"] if "PERSIST" in one["code"]}

    def rewritten(self, document: dict) -> list:
        return [node["rewritten"] for node in document["items"][0]["nodes"]]


class WithFiles(Persistence):
    def test_the_file_is_rewritten_only_once_the_aof_is_complete(self):
        self.master.command("CONFIG", "SET", "rdb-key-save-delay", 20_000)
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.set, "appendonly", "yes", "--yes")
            eventually("the AOF is on", lambda: self.master.info("persistence")["aof_enabled"] == "1")
            while True:
                text = config_file(self.master)
                if self.master.info("persistence")["aof_rewrite_in_progress"] == "0":
                    break
                self.assertNotIn("appendonly yes", text)
        self.assertEqual(self.rewritten(running.result()), [True, True])
        self.assertEqual(self.findings(), {})
        crash_and_restart(self.master)
        self.assertEqual(self.master.command("EXISTS", *(f"key:{i}" for i in range(KEYS))), KEYS)

    def test_an_aof_that_fails_is_rolled_back_and_never_reaches_the_file(self):
        self.master.command("SET", "large", os.urandom(2_000_000))
        self.replica.wait_linked()
        resource.prlimit(self.master.process.pid, resource.RLIMIT_CORE, (0, 0))
        resource.prlimit(self.master.process.pid, resource.RLIMIT_FSIZE, (1_000_000, 1_000_000))
        self.master.command("CONFIG", "SET", "repl-backlog-size", "16kb")
        document = self.set("appendonly", "yes", "--yes", code=8)
        self.assertEqual([error["code"] for error in document["errors"]], ["AOF_REWRITE_FAILED"])
        for server in self.master, self.replica:
            self.assertEqual(server.info("persistence")["aof_enabled"], "0")
            self.assertNotIn("appendonly yes", config_file(server))

    def test_the_finding_stays_if_the_command_is_killed_before_its_rewrite(self):
        self.master.command("CONFIG", "SET", "rdb-key-save-delay", 20_000)
        words = [REDISCTL, "config", "set", "appendonly", "yes", "--yes", *self.host]
        with subprocess.Popen(words, env=environment()) as running:
            eventually("the AOF is on", lambda: self.master.info("persistence")["aof_enabled"] == "1")
            running.kill()
        self.assertIn(("MASTER_NOT_PERSISTENT", self.master.address), self.findings())

    def test_the_hint_of_doctor_lasts(self):
        for line in self.findings()["MASTER_NOT_PERSISTENT", self.master.address]["hint"].split(" && "):
            words = shlex.split(line)[1:]
            self.ask(*words, *(["--yes"] if words[0] == "config" else []))
        crash_and_restart(self.master)
        self.assertNotEqual(self.master.command("CONFIG", "GET", "save")[1], b"")

    def test_the_plan_shows_config_rewrite_only_if_it_is_sent(self):
        for words, is_sent in (("appendonly yes", True), ("save '60 1'", True), ("hz 20 --rewrite", True),
                               ("appendonly no", False), ("save ''", False), ("hz 20", False)):
            with self.subTest(words):
                plan = self.ask("config", "set", *shlex.split(words), *self.host, "--dry-run").out
                self.assertEqual("CONFIG REWRITE" in plan, is_sent, plan)

    def test_restore_config_rewrites_too(self):
        directory = "--dir", self.enterContext(tempfile.TemporaryDirectory())
        self.master.command("CONFIG", "SET", "appendonly", "yes")
        self.ask("backup", "config", *self.host, *directory)
        self.master.command("CONFIG", "SET", "appendonly", "no")
        restore = "restore", "config", "latest", *self.host, *directory
        self.assertIn("CONFIG REWRITE", self.ask(*restore, "--dry-run").out)
        self.ask(*restore, "--yes")
        self.assertIn("appendonly yes", config_file(self.master))
        self.assertNotIn("Generated by CONFIG REWRITE", config_file(self.replica))

    def test_the_finding_stays_if_the_file_cannot_be_written(self):
        (self.master.folder / "server.conf").unlink()
        (self.master.folder / "server.conf").mkdir()
        document = self.set("appendonly", "yes", "--yes", code=9)
        self.assertEqual([error["code"] for error in document["errors"]], ["NOT_REWRITTEN"])
        self.assertEqual(set(self.findings()), {("MASTER_NOT_PERSISTENT", self.master.address)})


class WithoutFiles(Persistence):
    server_type = ServerWithoutFile

    def test_the_finding_stays_until_the_server_starts_with_the_setting(self):
        document = self.set("appendonly", "yes", "--yes")
        self.assertEqual(self.rewritten(document), [None, None])
        self.assertIn('"appendonly yes"', self.only(document["items"][0]["notes"]))
        # A repetition finds the AOF on, which must not hide that the server started without it.
        self.assertIn('"appendonly yes"', self.ask("config", "set", "appendonly", "yes", *self.host, "--yes").err)
        master, replica = self.master.address, self.replica.address
        self.assertEqual({key: finding["severity"] for key, finding in self.findings().items()},
                         {("MASTER_NOT_PERSISTENT", master): "critical",
                          ("PERSISTENCE_NOT_PERMANENT", replica): "warning"})
        self.master.stop()
        self.master.options.append("appendonly yes")
        self.master.start()
        self.assertEqual(self.master.command("EXISTS", "key:0"), 1)
        self.assertNotIn(("MASTER_NOT_PERSISTENT", master), self.findings())

    def test_a_setting_from_the_start_is_no_finding(self):
        server = self.enterContext(ServerWithoutFile("appendonly yes"))
        self.host = "--host", server.address
        self.set("hz", "20", "--yes")
        self.set("appendonly", "yes", "--yes")
        self.assertEqual(self.findings(), {})
