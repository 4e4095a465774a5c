"""A server that refuses PSYNC is backed up key by key, and every command says that this is not from one instant."""
import json
import os
import shutil
import subprocess
import threading
from pathlib import Path

from asking import codes
from datasets import fill
from links import Relay
from memory import measured
from program import REDISCTL, environment
from servers import Server
from test_backup import Backup, debug
from versions import INSTALLED

NO_PSYNC = 'rename-command PSYNC ""', 'rename-command SYNC ""'
MANAGED = *NO_PSYNC, *(f'rename-command {name} ""' for name in ("REPLCONF", "CONFIG", "REPLICAOF", "SLAVEOF"))
NOT_ONE_INSTANT = "BACKUP_NOT_ONE_INSTANT", "warning"
LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"


def deny(server: Server, *commands: str) -> None:
    server.command("ACL", "SETUSER", "default", *(f"-{name}" for name in commands))


class Tap(Relay):
    """Passes each piece of the traffic through `change`."""

    def __init__(self, server: Server, change):
        super().__init__(server.address)
        self.change = change

    def rewrite(self, data: bytes) -> bytes:
        return self.change(data)


class Scanning(Backup):
    def server(self, *options: str, **how) -> Server:
        return self.enterContext(Server(*options, **how))

    def save(self, server, *arguments, command: str = "backup rdb", kind: str = "Backup", code: int = 0) -> dict:
        return self.document(command, kind, "--dir", self.folder, "--host", server.address, *arguments, code=code)

    def item(self, server, *arguments) -> dict:
        return self.only(self.save(server, *arguments)["items"])

    def restore(self, what, server: Server, *arguments, command: str = "rdb", code: int = 0) -> dict:
        target = "--host", server.address, "--confirm", server.address
        answer = self.ask("restore", command, what, "--dir", self.folder, *target, *arguments, "--json", code=code)
        return json.loads(answer.out.splitlines()[-1])

    def warnings(self, result: dict) -> list:
        return [warning["code"] for warning in result["warnings"]]


class Contents(Scanning):
    def assert_equal_copy(self, version: str, *options: str) -> None:
        server = self.server(*options, *debug(version), version=version)
        counted = fill(server)
        if not options:
            deny(server, "psync", "sync")
        document = self.save(server)
        item = self.only(document["items"])
        self.assertEqual(codes(document), {NOT_ONE_INSTANT})
        self.assertEqual((item["replid"], item["scan"]["functionsNotRead"]), (None, None))
        self.assertLessEqual(item["time"], item["scan"]["until"])
        self.assertEqual({name: (db["keys"], db["expiring"]) for name, db in item["keys"].items()}, counted)
        self.assertEqual(item["functions"], 0 if version == "6.0" else 2)
        loaded = self.server(*debug(version), version=version, dump=Path(item["path"]).read_bytes())
        self.assertEqual(loaded.command("DEBUG", "DIGEST"), server.command("DEBUG", "DIGEST"))
        self.assertAlmostEqual(loaded.command("PTTL", "expires"), server.command("PTTL", "expires"), delta=60_000)
        if version != "6.0":
            libraries = [sorted(map(str, each.command("FUNCTION", "LIST", "WITHCODE"))) for each in (loaded, server)]
            self.assertEqual(*libraries)

    def test_renamed(self):
        self.assert_equal_copy(INSTALLED, *NO_PSYNC)

    def test_denied(self):
        self.assert_equal_copy(INSTALLED)

    def test_other_versions_of_a_managed_service(self):
        for version in "6.0", "8.8", "valkey-9":
            with self.subTest(version):
                self.assert_equal_copy(version, *MANAGED)

    def test_an_empty_server(self):
        server = self.server(*MANAGED)
        for functions in 0, 1:
            item = self.item(server)
            self.assertEqual((item["keys"], item["functions"]), ({}, functions))
            loaded = self.server(dump=Path(item["path"]).read_bytes())
            self.assertEqual(len(loaded.command("FUNCTION", "LIST")), functions)
            server.command("FUNCTION", "LOAD", "REPLACE", LIBRARY)

    def test_a_replica_is_preferred(self):
        master = self.server()
        replica = self.server(*NO_PSYNC, replica_of=master)
        master.command("SET", "a", 1)
        replica.wait_linked()
        item = self.item(master)
        self.assertEqual((item["node"], item["keys"]["db0"]["keys"]), (replica.address, 1))
        self.assertIsNotNone(item["scan"])

    def test_a_replica_without_a_link_is_from_one_instant(self):
        master = self.server()
        replica = self.server(*debug(INSTALLED), replica_of=master)
        fill(master)
        replica.wait_linked()
        replica.command("REPLICAOF", "127.0.0.1", 1)
        item = self.item(replica, "--node", replica.address)
        self.assertEqual((item["scan"], item["functions"]), (None, 2))
        loaded = self.server(*debug(INSTALLED), dump=Path(item["path"]).read_bytes())
        self.assertEqual(loaded.command("DEBUG", "DIGEST"), replica.command("DEBUG", "DIGEST"))

    def test_optional_commands_are_denied(self):
        server = self.server(*NO_PSYNC)
        server.command("MSET", *range(200))
        deny(server, "function", "memory", "select")
        document = self.save(server)
        item = self.only(document["items"])
        self.assertEqual(codes(document), {NOT_ONE_INSTANT, ("BACKUP_FUNCTIONS_UNREAD", "warning")})
        self.assertEqual(item["keys"]["db0"]["keys"], 100)
        self.assertIsNotNone(item["scan"]["functionsNotRead"])

    def test_a_key_or_a_database_that_cannot_be_read_fails_the_backup(self):
        for rules in ("resetkeys", "~app:*"), ("-select",), ("-dump",):
            with self.subTest(rules), Server() as server:
                server.command("MSET", "app:1", 1, "other", 2)
                server.command("COPY", "other", "other", "DB", 3)
                server.command("ACL", "SETUSER", "default", "-psync", *rules)
                error = self.failed("--host", server.address, code=5)
                self.assertEqual(error["code"], "NOPERM")
                self.assertRegex(error["hint"], r"(?s)\+psync.*\+dump")

    def test_keys_that_do_not_change_survive_a_writer(self):
        server = self.server(*MANAGED, *debug(INSTALLED))
        server.command("DEBUG", "POPULATE", 20_000, "stable")
        done = threading.Event()

        def churn():
            with server.client() as client:
                while not done.is_set():
                    client.command("EVAL", "for i = 1, 500 do redis.call('SET', 'brief:' .. i, i, 'PX', 5) end", 0)

        writer = threading.Thread(target=churn)
        writer.start()
        try:
            item = self.item(server)
        finally:
            done.set()
            writer.join()
        self.assertEqual(item["keys"]["db0"]["keys"] - item["keys"]["db0"]["expiring"], 20_000)

    def test_a_change_of_role_fails_the_backup(self):
        server = self.server(*NO_PSYNC)
        server.command("SET", "a", 1)

        def demote(data: bytes) -> bytes:
            if b"\r\nDUMP\r\n" in data:
                server.command("REPLICAOF", "127.0.0.1", 1)
            return data

        error = self.failed("--host", self.enterContext(Tap(server, demote)).address, code=6)
        self.assertEqual(error["code"], "CONFLICT")

    def measure(self, server) -> tuple[int, int]:
        """The number of saved keys, and the peak memory in KB."""
        command = [REDISCTL, "backup", "rdb", "--dir", self.folder, "--host", server.address, "--json"]
        done, peak = measured(command, env=environment())
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.only(json.loads(done.stdout)["items"])["keys"]["db0"]["keys"], peak

    def filled(self, *populate) -> Server:
        server = self.server(*MANAGED, *debug(INSTALLED), "rdbcompression no")
        server.command("DEBUG", "POPULATE", *populate)
        return server

    def test_repeated_keys_are_saved_once_in_constant_memory(self):
        """A relay sets the cursor back once, when the digests no longer fit into memory."""
        scans = []

        def rewind(data: bytes) -> bytes:
            head, scan, arguments = data.partition(b"$4\r\nSCAN\r\n")
            if scan:
                scans.append(data)
                if len(scans) == 1_400:
                    return head + scan + b"$1\r\n0\r\n" + arguments[arguments.index(b"$5\r\nCOUNT"):]
            return data

        # Both backups are large enough to fill the buffers of the file.
        _, few = self.measure(self.filled(4_000, "key", 5_000))
        keys, many = self.measure(self.enterContext(Tap(self.filled(400_000), rewind)))
        self.assertGreater(len(scans), 2_800)
        self.assertEqual(keys, 400_000)
        self.assertLess(many, few + 4_000)

    def test_memory_does_not_grow_with_the_number_of_large_values(self):
        _, few = self.measure(self.filled(20, "large", 1_000_000))
        keys, many = self.measure(self.filled(150, "large", 1_000_000))
        self.assertEqual(keys, 150)
        self.assertLess(many, few + 10_000)


class Reported(Scanning):
    def setUp(self):
        super().setUp()
        self.source = self.server(*NO_PSYNC)
        self.source.command("MSET", "a", 1, "b", 2)

    def test_backup_all_list_verify_and_restore(self):
        document = self.save(self.source, command="backup all")
        item = self.only(document["items"])
        self.assertEqual(codes(document), {NOT_ONE_INSTANT})
        self.assertEqual(json.loads(Path(item["manifest"]).read_text())["scan"], item["scan"])
        listed = self.document("backup list", "BackupList", "--dir", self.folder)
        self.assertEqual(self.only(listed["items"])["scan"], item["scan"])
        self.assertIn("not one instant", self.ask("backup", "list", "--dir", self.folder).out)
        self.assertEqual(codes(self.document("backup verify", "BackupCheck", "--dir", self.folder)), {NOT_ONE_INSTANT})
        target = self.server()
        self.assertIn(NOT_ONE_INSTANT[0], self.warnings(self.restore(item["id"], target)))
        self.assertEqual(target.command("MGET", "a", "b"), [b"1", b"2"])

    def test_the_text_and_the_plan(self):
        self.assertEqual(codes(self.save(self.source, "--dry-run", kind="BackupPlan")), {NOT_ONE_INSTANT})
        answer = self.ask("backup", "rdb", "--dir", self.folder, "--host", self.source.address)
        self.assertIn(NOT_ONE_INSTANT[0], answer.said)

    def test_a_stream_has_the_mark_without_a_manifest(self):
        file = self.folder.with_name("stream.rdb")
        with file.open("wb") as out:
            command = [REDISCTL, "backup", "rdb", "--stdout", "--host", self.source.address]
            done = subprocess.run(command, env=environment(), stdout=out, stderr=subprocess.PIPE, text=True, check=True)
        self.assertIn("not from one instant", done.stderr)
        self.assertEqual(codes(self.document("backup verify", "BackupCheck", file)), {NOT_ONE_INSTANT})
        self.assertIn(NOT_ONE_INSTANT[0], self.warnings(self.restore(file, self.server())))

    def test_the_safety_backup_undoes_a_restore(self):
        item = self.item(self.server())
        for version in INSTALLED, "6.0":
            with self.subTest(version):
                target = self.server(*MANAGED, *debug(version), version=version)
                fill(target)
                digest = target.command("DEBUG", "DIGEST")
                before = set(self.folder.glob("*.rdb"))
                self.assertIn(NOT_ONE_INSTANT[0], self.warnings(self.restore(item["path"], target, "--replace-all")))
                self.assertEqual(target.command("DEBUG", "DIGEST"), b"0" * 40)
                self.restore(self.only(list(map(str, set(self.folder.glob("*.rdb")) - before))), target)
                self.assertEqual(target.command("DEBUG", "DIGEST"), digest)

    def test_an_unfinished_restore_is_recognized(self):
        self.source.command("SET", "redisctl:restore", "{}")
        self.assertIsNotNone(self.only(self.save(self.source, code=7)["items"])["notRestorable"])

    def test_no_writes_are_replayed_on_it(self):
        item = self.item(self.source)
        aof = self.folder.with_name("appendonlydir")
        aof.mkdir()
        shutil.copy(item["path"], aof / "base.rdb")
        (aof / "incr.aof").write_bytes(b"*2\r\n$4\r\nINCR\r\n$1\r\na\r\n")
        (aof / "appendonly.aof.manifest").write_text("file base.rdb seq 1 type b\nfile incr.aof seq 1 type i\n")
        target = self.server()
        for what, code in (item["id"], "NO_AOF"), (aof, NOT_ONE_INSTANT[0]):
            result = self.restore(what, target, command="aof", code=6)
            self.assertEqual(self.only(result["errors"])["code"], code)
        self.assertEqual(target.command("DBSIZE"), 0)

    def test_a_recording_is_refused(self):
        for arguments in (), ("--follow",):
            answer = self.ask("backup", "aof", *arguments, "--dir", self.folder, "--host", self.source.address, code=4)
            self.assertIn("redisctl backup rdb", answer.err)
            self.assertEqual([name for _, _, names in os.walk(self.folder) for name in names], [])


class Retention(Scanning):
    def test_the_newest_better_backups_are_kept(self):
        server = self.server()
        server.command("SET", "a", 1)
        server.command("FUNCTION", "LOAD", LIBRARY)
        older, consistent = self.item(server), self.item(server)
        self.assertIsNone(consistent["scan"])
        kept = {NOT_ONE_INSTANT, ("BACKUP_BETTER_KEPT", "warning")}

        deny(server, "psync")
        plan = self.save(server, "--retain", 1, "--dry-run", kind="BackupPlan")
        self.assertEqual((codes(plan), self.only(plan["items"])["deletes"]), (kept, [older["path"]]))
        document = self.save(server, "--retain", 1)
        first = self.only(document["items"])
        self.assertEqual((codes(document), first["deleted"]), (kept, [older["path"]]))
        second = self.item(server, "--retain", 1)
        self.assertEqual(second["deleted"], [first["path"]])

        deny(server, "function")
        third = self.item(server, "--retain", 1)
        self.assertEqual(third["deleted"], [])

        server.command("ACL", "SETUSER", "default", "+@all")
        self.assertEqual(codes(self.save(server, "--dry-run", kind="BackupPlan")), set())
        deleted = self.item(server, "--retain", 1)["deleted"]
        self.assertEqual(deleted, [each["path"] for each in (consistent, second, third)])
