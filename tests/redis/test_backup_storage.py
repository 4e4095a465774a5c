"""Streams, compression, encryption, retention, `latest`, and the check of a whole directory."""
import gzip
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path

from asking import Asking, codes
from program import REDISCTL, environment
from servers import Sentinel, Server, eventually


class Stored(Asking):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder, self.work = self.home / "backups", self.home / "work"
        self.work.mkdir()
        (self.home / "passphrase").write_text("pa55phrase\n")
        self.passphrase = ["--passphrase-file", self.home / "passphrase"]
        self.server = self.enterContext(Server("rdbcompression no", "enable-debug-command yes"))
        self.server.command("MSET", "a", "plain text " * 30_000, "b", 2, "c", 3)
        self.digest = self.server.command("DEBUG", "DIGEST")
        self.host = ["--host", self.server.address]
        self.replace = [*self.host, "--replace-all", "--confirm", self.server.address]

    def run_backup(self, *arguments, what: str = "rdb", target: list = None) -> dict:
        kind = "BackupPlan" if "--dry-run" in arguments else "Backup"
        return self.document(f"backup {what}", kind, *(target or self.host), "--dir", self.folder, *arguments)

    def back_up(self, *arguments, **how) -> dict:
        return self.only(self.run_backup(*arguments, **how)["items"])

    def piped(self, *words, input: bytes = b"", code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([REDISCTL, *map(str, words)], env=environment(TMPDIR=str(self.work)), cwd=self.home, input=input, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        self.assertEqual(os.listdir(self.work), [])
        return done

    def check_restore(self, *words, what: str = "rdb", input: bytes = b"") -> None:
        self.server.command("SET", "later", 1)
        self.piped("restore", what, *words, *self.replace, input=input)
        self.assertEqual(self.server.command("DEBUG", "DIGEST"), self.digest)


class Streams(Stored):
    def test_from_stdout_to_stdin(self):
        for flags in ([], ["--compress"], ["--compress", "--encrypt", *self.passphrase]):
            with self.subTest(flags):
                content = self.piped("backup", "rdb", *self.host, "--stdout", *flags).stdout
                self.piped("backup", "verify", "-", *flags[2:], input=content)
                self.check_restore("-", *flags[2:], input=content)

    def test_gzip_through_a_named_pipe(self):
        content = self.piped("backup", "rdb", *self.host, "--stdout").stdout
        self.check_restore("/dev/stdin", input=gzip.compress(content[:100]) + gzip.compress(content[100:]))
        self.assertEqual(len(list(self.home.glob("*.rdb"))), 1, "the safety backup")

    def test_an_aof_from_stdin(self):
        content = self.piped("backup", "rdb", *self.host, "--stdout").stdout
        self.server.command("SET", "d", 4)
        self.digest = self.server.command("DEBUG", "DIGEST")
        self.check_restore("-", what="aof", input=gzip.compress(content + b"*3\r\n$3\r\nSET\r\n$1\r\nd\r\n$1\r\n4\r\n"))

    def test_a_stream_that_ends_early_deletes_nothing(self):
        plain, compressed = (self.piped("backup", "rdb", *self.host, "--stdout", *flags).stdout for flags in ([], ["--compress"]))
        for content in (b"", plain[:-1], compressed[:-1], gzip.compress(plain)[:-1]):
            self.piped("restore", "rdb", "-", *self.replace, input=content, code=6)
        self.assertNotIn("cmdstat_flushall", self.server.info("commandstats"))

    def test_a_file_that_is_overwritten_after_its_check(self):
        path = Path(self.back_up()["path"])
        self.server.command("SET", "later", 1)
        self.server.command("CONFIG", "SET", "repl-diskless-sync", "yes", "repl-diskless-sync-delay", 1000)  # holds the safety backup
        words = [REDISCTL, "restore", "rdb", path, *self.replace]
        with subprocess.Popen(words, env=environment(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            eventually("the safety backup has begun", lambda: self.server.info("stats")["sync_full"] == "2")
            path.write_bytes(b"overwritten")
            self.server.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
            self.assertEqual(process.wait(30), 0, process.stderr.read())
        self.assertEqual(self.server.command("DEBUG", "DIGEST"), self.digest)

    def test_a_reader_that_goes_away_is_a_failure(self):
        words = [REDISCTL, "backup", "rdb", *self.host, "--stdout"]
        with subprocess.Popen(words, env=environment(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            process.stdout.close()
            self.assertEqual(process.wait(30), 74)

    def test_what_is_refused(self):
        for flags in (["--dir", "gs://bucket/x"], ["--dir", "s3:/bucket/x"], ["--dir", "-"],
                      ["--dir=~/x"], ["--dir", "s3://"], ["--dir", "s3://bucket/a/../b"], ["--stdout", "--json"],
                      ["--stdout", "--retain", 1], ["--encrypt"], self.passphrase, ["--retain-for", "0s"]):
            with self.subTest(flags):
                self.piped("backup", "rdb", *self.host, *flags, code=2)
        self.piped("restore", "rdb", "-", "--password-stdin", *self.replace, code=2)
        self.assertEqual(sorted(os.listdir(self.home)), ["passphrase", "work"])


class Encoded(Stored):
    def test_zstd_itself_reads_a_compressed_backup(self):
        item = self.back_up("--compress")
        self.assertLess(item["bytes"], 1000)
        plain = subprocess.run(["zstd", "-dc", item["path"]], check=True, capture_output=True).stdout
        self.assertEqual(plain, self.piped("backup", "show", item["id"], "rdb", "--dir", self.folder).stdout)
        with Server("enable-debug-command yes", dump=plain) as loaded:
            self.assertEqual(loaded.command("DEBUG", "DIGEST"), self.digest)

    def test_an_encrypted_backup(self):
        item = self.back_up("--encrypt", *self.passphrase, what="all")
        for path in self.folder.iterdir():
            self.assertNotRegex(path.read_bytes(), b"plain text|rdbcompression")
        for flags, verdict in ([], None), (self.passphrase, True):
            checks = self.only(self.document("backup verify", "BackupCheck", item["path"], *flags)["items"])["checks"]
            self.assertEqual({each["check"]: each["ok"] for each in checks if each["check"] in ("sha256", "rdb")}, {"sha256": True, "rdb": verdict})
        self.assertIn("--passphrase-file FILE", self.ask("restore", "rdb", item["path"], *self.replace, code=2).err)
        (self.home / "wrong").write_text("other")
        self.ask("restore", "rdb", item["path"], *self.replace, "--passphrase-file", self.home / "wrong", code=5)
        self.assertIn(b"plain text", self.piped("backup", "show", item["path"], "rdb", *self.passphrase).stdout)
        self.check_restore("latest", "--dir", self.folder, "--passphrase-file", "/dev/stdin", what="all", input=b"pa55phrase")

    def test_a_compressed_aof(self):
        item = self.back_up("--compress", what="aof")
        self.assertIn(b"SELECT", self.piped("backup", "show", item["id"], "incr", "--dir", self.folder).stdout)
        self.check_restore("latest", "--dir", self.folder, what="aof")


class Retention(Stored):
    def pruned(self, *flags, findings: set = frozenset(), **how) -> list:
        """The run must delete what the dry run has announced."""
        plan, done = self.run_backup(*flags, "--dry-run", **how), self.run_backup(*flags, **how)
        self.assertEqual((codes(plan), codes(done)), (findings, findings))
        deleted = self.only(done["items"])["deleted"]
        self.assertEqual(self.only(plan["items"])["deletes"], deleted)
        self.assertEqual([path for path in deleted if os.path.exists(path)], [])
        return deleted

    @staticmethod
    def edit(item: dict, **members) -> str:
        manifest = json.loads(Path(item["manifest"]).read_text()) | members
        Path(item["manifest"]).write_text(json.dumps({name: value for name, value in manifest.items() if value is not ...}))
        return item["path"]

    def test_the_oldest_go_and_are_listed(self):
        paths = [self.back_up()["path"] for _ in range(3)]
        self.assertEqual(self.pruned("--retain", 2), paths[:2])
        self.assertIn(f"DELETED\n{paths[2]}\n", self.ask("backup", "rdb", *self.host, "--dir", self.folder, "--retain", 2).out)

    def test_damaged_ones_are_not_counted(self):
        oldest, good, cut, gone, changed, unrestorable = (self.back_up() for _ in range(6))
        os.truncate(cut["path"], 10)
        os.unlink(gone["path"])
        Path(changed["path"]).write_bytes(Path(changed["path"]).read_bytes().replace(b"plain", b"PLAIN"))
        os.utime(changed["path"], (0, 0))  # as after bit rot
        self.edit(unrestorable, notRestorable="it has only a part of the data")
        self.assertEqual(self.pruned("--retain", 2), [oldest["path"]])
        self.assertTrue(os.path.exists(good["path"]))

    def test_a_damaged_time_does_not_make_a_backup_the_newest(self):
        damaged, good = self.back_up(), self.back_up()
        self.edit(damaged, time="x")
        self.ask("backup", "verify", "--dir", self.folder, code=1)
        self.assertEqual(self.pruned("--retain", 2, findings={("BACKUP_MANIFEST_DAMAGED", "warning")}), [])
        self.assertTrue(os.path.exists(good["path"]))

    def test_a_damaged_id_fails_verification(self):
        self.edit(self.back_up(), id="x")
        self.assertIn("its ID differs", self.ask("backup", "verify", "--dir", self.folder, "--json", code=1).out)

    def test_by_age(self):
        def aged(days: int) -> str:
            return self.edit(self.back_up(), time=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - days * 86400)))

        paths = [aged(days) for days in (40, 31, 29)]
        self.assertEqual(self.pruned("--retain-for", "30d", "--retain", 3), paths[:1])
        self.assertEqual(self.pruned("--retain-for", "30d"), paths[1:2])

    def test_two_systems_of_one_name(self):
        with Server() as other, Sentinel(monitors={"mymaster": self.server}) as first, Sentinel(monitors={"mymaster": other}) as second:
            ours, theirs = (["--sentinel", sentinel.address, "--master-name", "mymaster"] for sentinel in (first, second))
            item = self.back_up(target=ours)
            self.assertIn("none in", self.ask("upgrade", "check", *theirs, "--dir", self.folder, code=1).out)
            self.assertRegex(self.ask("restore", "rdb", item["path"], *theirs, "--dry-run").out, r"warning: origin")
            self.assertEqual(self.pruned("--retain", 1, target=theirs, findings={("BACKUP_OF_NAMESAKE", "info")}), [])
            self.check_restore(item["path"])
            self.server.command("FLUSHALL")
            self.ask("restore", "rdb", "latest", "--dir", self.folder, *ours, "--confirm", "mymaster")
            self.assertEqual(self.server.command("DEBUG", "DIGEST"), self.digest)

    def test_the_typed_address_does_not_matter(self):
        replica = self.enterContext(Server(replica_of=self.server)).wait_linked()
        sentinel = self.enterContext(Sentinel(monitors={"mymaster": self.server}))
        previous = self.back_up()
        for target in (["--host", replica.address], ["--host", f"localhost:{self.server.port}"],
                       ["--sentinel", sentinel.address, "--master-name", "mymaster"]):
            self.assertRegex(self.redisctl("upgrade", "check", *target, "--dir", self.folder).out, r"backup +yes")
            self.assertEqual(self.pruned("--retain", 1, target=target), [previous["path"]])
            previous = self.only(self.document("backup list", "BackupList", "--dir", self.folder)["items"])

    def test_latest_is_the_newest_under_any_address(self):
        replica = self.enterContext(Server(replica_of=self.server)).wait_linked()
        self.back_up()
        newest = self.back_up(target=["--host", replica.address])
        with Server() as other:
            self.back_up(target=["--host", other.address])
        for address in self.server.address, f"localhost:{self.server.port}":
            plan = self.ask("restore", "rdb", "latest", "--dir", self.folder, "--host", address, "--merge", "--dry-run").out
            self.assertIn(newest["id"], plan)
            self.assertNotRegex(plan, r"warning: origin")

    def test_a_detached_replica_deletes_no_backup_of_its_former_master(self):
        replica = self.enterContext(Server(replica_of=self.server)).wait_linked()
        self.assertEqual(self.back_up()["node"], replica.address)
        replica.command("REPLICAOF", "NO", "ONE")
        self.assertEqual(self.pruned("--retain", 1, target=["--host", replica.address]), [])

    def test_equal_addresses_under_another_name_delete_nothing(self):
        self.edit(self.back_up(), runId="another", replid="another")  # as through a tunnel that leads elsewhere now
        self.assertEqual(self.pruned("--retain", 1, target=["--host", f"localhost:{self.server.port}"]), [])

    def test_a_restart_and_an_older_manifest_are_the_same_instance(self):
        paths = [self.edit(self.back_up(), runId="before", replid="before", identity=..., safety=..., datasetBytes=...),
                 self.edit(self.back_up(), runId="before")]
        self.assertEqual(self.pruned("--retain", 1), paths)

    def test_every_kind_of_backup_has_a_dry_run(self):
        kinds = ("rdb", "aof", "config", "all")
        for what in kinds:
            self.run_backup("--retain", 1, "--dry-run", what=what)
        self.assertFalse(self.folder.exists())
        paths = {what: self.back_up(what=what)["path"] for what in kinds}
        for what in kinds:
            with self.subTest(what):
                files = sorted(self.folder.rglob("*"))
                self.run_backup("--retain", 1, "--dry-run", "--compress", what=what)
                self.assertEqual(sorted(self.folder.rglob("*")), files)
                self.assertEqual(self.pruned("--retain", 1, what=what), [paths[what]])

    def test_a_dry_run_knows_that_an_incomplete_backup_deletes_nothing(self):
        self.back_up(what="all")
        self.server.command("ACL", "SETUSER", "default", "-acl")
        words = "backup", "all", *self.host, "--dir", self.folder, "--retain", 1, "--json"
        plan, done = (self.only(self.ask(*words, *more, code=7).document["items"]) for more in (["--dry-run"], []))
        self.assertEqual((plan["deletes"], done["deleted"]), ([], []))

    def test_safety_backups_are_kept_apart(self):
        path = self.back_up()["path"]
        self.check_restore(path)
        self.check_restore("latest", "--dir", self.folder)
        self.assertEqual(self.pruned("--retain", 1), [path])
        self.assertEqual(self.ask("backup", "list", "--dir", self.folder).out.count("rdb (safety)"), 2)

    def test_an_empty_backup_does_not_displace_the_last_full_one(self):
        older, full = self.back_up(), self.back_up()
        self.server.command("FLUSHALL")
        shrunk = {("BACKUP_SHRUNK", "warning")}
        self.assertEqual(self.pruned("--retain", 1, findings=shrunk), [older["path"]])
        self.assertNotIn(full["path"], self.pruned("--retain", 1, findings=shrunk))

    def test_as_many_keys_with_much_less_data(self):
        self.server.command("SET", "a", os.urandom(8 << 20))
        self.back_up()
        self.server.command("SET", "a", 1)
        self.assertEqual(self.pruned("--retain", 1, findings={("BACKUP_SHRUNK", "warning")}), [])


class DefaultInstallations(Stored):
    def test_replace_all_without_flushall(self):
        path = self.back_up()["path"]
        with Server('rename-command FLUSHALL ""', "enable-debug-command yes") as target:
            target.command("EVAL", "for db = 0, 1 do redis.call('SELECT', db) for i = 1, 2500 do redis.call('SET', i, i) end end", 0)
            self.ask("restore", "rdb", path, "--host", target.address, "--replace-all", "--confirm", target.address)
            self.assertEqual(target.command("DEBUG", "DIGEST"), self.digest)

    def test_the_aof_of_a_server_is_verified(self):
        with Server("appendonly yes", "appendfsync always") as server:
            server.command("SET", "a", 1)
            server.stop()
            aof = server.folder / "appendonlydir"
            for what in server.folder, aof, aof / "appendonly.aof.manifest":
                self.document("backup verify", "BackupCheck", what)
            commands = aof / "appendonly.aof.1.incr.aof"
            os.truncate(commands, commands.stat().st_size - 3)
            self.document("backup verify", "BackupCheck", aof, code=1)

    def test_a_stream_that_is_no_rdb_is_refused_before_its_end(self):
        with subprocess.Popen([REDISCTL, "backup", "verify", "-"], env=environment(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
            process.stdin.write(bytes(4096))
            process.stdin.flush()
            self.assertEqual(process.wait(30), 1)


class Directory(Stored):
    def verified(self, *what, code: int) -> dict:
        return {item["path"]: item["whole"] for item in self.document("backup verify", "BackupCheck", *what, code=code)["items"]}

    def test_all_of_it_is_verified(self):
        good, gone, cut, emptied, orphan = (self.back_up() for _ in range(5))
        self.assertEqual(len(self.verified(self.folder, code=0)), 5)
        os.unlink(gone["path"])
        os.truncate(cut["manifest"], 200)
        os.truncate(emptied["manifest"], 0)
        os.unlink(orphan["manifest"])
        self.assertEqual(self.verified("--dir", self.folder, code=1),
                         {good["path"]: True, gone["path"]: False, cut["manifest"]: False, emptied["manifest"]: False, orphan["path"]: False})
        for what in (cut["path"], cut["manifest"], cut["id"], emptied["file"]):
            self.verified(what, "--dir", self.folder, code=1)
        self.ask("backup", "verify", "--dir", self.work, code=3)

    def test_latest_has_what_the_command_needs(self):
        self.server.command("SET", "later", 1)
        self.back_up()
        self.server.command("DEL", "later")
        self.back_up()
        config = self.back_up(what="config")
        self.assertEqual(self.verified("latest", "--dir", self.folder, code=0), {config["path"]: True})
        self.check_restore("latest", "--dir", self.folder)

    def test_latest_does_not_skip_a_damaged_backup(self):
        self.back_up()
        newest = self.back_up()
        for file in ("path", "manifest"):
            os.truncate(newest[file], 20)
            self.ask("restore", "rdb", "latest", "--dir", self.folder, *self.replace, code=6)
