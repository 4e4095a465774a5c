"""backup aof --follow: what can be restored while it runs, after a kill, and through faults of the storage and the source."""
import contextlib
import json
import os
import re
import resource
import shlex
import signal
import subprocess
import tempfile
import threading
import time
from datetime import datetime
from pathlib import Path

from asking import Asking, said
from keyboard import Keyboard
from object_store import BUCKET, FaultyProxy, ObjectStore
from program import REDISCTL, environment
from running import run_warnings
from servers import Server, eventually

DEBUG = "enable-debug-command yes"


def seconds(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp())


class Recorded(Asking):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.dir, self.env = self.home / "backups", {}
        self.source, self.target = (self.enterContext(Server(DEBUG)) for _ in range(2))

    def record(self, *flags, env: dict = None, segment: str = "300ms") -> subprocess.Popen:
        words = [REDISCTL, "backup", "aof", "--follow", "--segment", segment, "--json", "--host", self.source.address, "--dir", self.dir, *flags]
        with (self.home / "log").open("w") as log:
            process = subprocess.Popen(list(map(str, words)), env=environment(**(env or self.env)), stdout=subprocess.PIPE, stderr=log, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.logged("recording ")
        return process

    def logged(self, text: str, times: int = 1) -> None:
        eventually(f"the recorder says {text}", lambda: (self.home / "log").read_text().count(text) >= times, 40)

    def stop(self, process: subprocess.Popen, code: int = 0) -> dict:
        process.send_signal(signal.SIGINT)
        out = process.communicate(timeout=60)[0]
        self.assertEqual(process.returncode, code, out + (self.home / "log").read_text())
        self.check_document(json.loads(out), "Backup")
        return json.loads(out)

    @contextlib.contextmanager
    def writing(self, command):
        """Sends command(0), command(1) and so on. Yields the acknowledged numbers."""
        written, done = [], threading.Event()

        def write() -> None:
            with self.source.client() as client:
                while not done.wait(0.001):
                    client.command(*command(len(written)))
                    written.append(len(written))

        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield written
        finally:
            done.set()
            thread.join()

    def listed(self) -> list:
        return self.redisctl("backup", "list", "--dir", self.dir, "--json", env=self.env).document["items"]

    def moment(self, server: Server = None) -> tuple[int, bytes]:
        """Waits until the current second is committed. Returns it, and the digest of the data."""
        server = server or self.source
        digest, offset = server.command("DEBUG", "DIGEST"), int(server.info()["master_repl_offset"])

        def is_committed(items: list) -> bool:
            return bool(items) and items[-1]["aof"]["ended"] == "open" and items[-1]["aof"]["offset"] >= offset

        eventually("the writes are committed", lambda: is_committed(self.listed()), 40, 0.1)
        second = int(time.time())
        eventually("the second is committed", lambda: any(seconds(item["aof"]["time"]) > second for item in self.listed()), 40, 0.3)
        return second, digest

    def restore(self, *flags, code: int = 0) -> dict:
        answer = self.ask("restore", "aof", "latest", "--dir", self.dir, *flags, "--host", self.target.address, "--replace-all", "--no-safety-backup",
                          "--confirm", self.target.address, "--json", env=self.env, code=code)
        return json.loads(answer.out.splitlines()[-1])

    def check_moment(self, moment: tuple[int, bytes], *flags) -> dict:
        result = self.restore("--until", moment[0], *flags)
        self.assertEqual((self.target.command("DEBUG", "DIGEST"), seconds(result["proof"]["time"]), run_warnings(result)), (moment[1], moment[0], []))
        return result


class Local(Recorded):
    def test_a_running_and_a_killed_recording_are_restored(self):
        process, moments = self.record(), []
        with self.source.client() as client:
            client.command("SELECT", 3)  # once, so each segment must select it again
            for words in ("INCR", "a"), ("INCR", "a"), ("FLUSHALL",), ("INCR", "b"):
                client.command(*words)
                moments.append(self.moment())
        item = self.only(self.listed())
        self.assertEqual((item["state"], item["aof"]["ended"], item["aof"]["version"]), ("ok", "open", 2))
        self.assertEqual(self.check_moment(moments[1])["proof"]["backup"], item["id"])
        process.kill()
        process.wait()
        self.ask("backup", "verify", "--dir", self.dir)
        self.check_moment(moments[3])
        self.assertEqual(self.ask("backup", "show", "latest", "incr", "--dir", self.dir).out.count("INCR"), 3)
        with Server(DEBUG, f"dir {self.dir}", f"appenddirname {Path(item['path']).parent.name}", "appendonly yes") as loaded:
            self.assertEqual(loaded.command("DEBUG", "DIGEST"), moments[3][1])

    def test_until_chooses_the_recording_or_names_the_covered_times(self):
        process = self.record()
        self.source.command("SET", "day", 1)
        yesterday = self.moment()
        first = self.only(self.stop(process)["items"])
        uncovered = seconds(first["aof"]["time"]) + 1
        eventually("a second is not recorded", lambda: time.time() > uncovered + 2)
        self.source.command("DEBUG", "CHANGE-REPL-ID")
        self.record()
        self.source.command("SET", "day", 2)
        today = self.moment()
        self.assertEqual(self.check_moment(yesterday)["proof"]["backup"], first["id"])
        self.assertNotEqual(self.check_moment(today)["proof"]["backup"], first["id"])
        error = self.only(self.restore("--until", uncovered, code=6)["errors"])
        self.assertEqual(error["code"], "NOT_COVERED")
        self.assertIn(f"{first['aof']['from']} to {first['aof']['time']}", said(error))

    def test_a_recording_of_the_first_format_is_restored(self):
        process = self.record(segment="1m")
        self.source.command("SET", "a", 1)
        moment = int(time.time()) + 2, self.source.command("DEBUG", "DIGEST")
        eventually("the second is over", lambda: time.time() > moment[0] + 1.2)
        path = Path(self.only(self.stop(process)["items"])["manifest"])
        manifest = json.loads(path.read_text())
        path.write_text(json.dumps(manifest | {"aof": {name: manifest["aof"][name] for name in ("offset", "time", "commands", "ended")}}))
        self.check_moment(moment)
        path.write_text(json.dumps(manifest | {"aof": manifest["aof"] | {"version": 3}}))
        self.assertEqual(self.only(self.restore(code=74)["errors"])["code"], "NEWER_FORMAT")

    def test_new_bases_leave_no_gap_and_retention_removes_whole_recordings(self):
        (self.home / "passphrase").write_text("pa55phrase")
        passphrase = "--passphrase-file", self.home / "passphrase"
        process = self.record("--new-base", "2s", "--retain", 2, "--compress", "--encrypt", *passphrase)
        self.source.command("SET", "a", 1)
        self.logged("deleted ")
        self.source.command("SET", "a", 2)
        moment = self.moment()
        self.stop(process)
        older, newer = self.listed()
        self.assertLessEqual(newer["aof"]["from"], older["aof"]["time"])
        self.assertEqual(len(list(self.dir.iterdir())), 4)
        self.restore(*passphrase)
        self.assertEqual(self.target.command("DEBUG", "DIGEST"), moment[1])

    def test_a_restart_of_the_source_starts_a_new_recording(self):
        process = self.record()
        self.source.command("SET", "before", 1)
        before = self.moment()
        self.source.stop()
        self.source.start()
        self.logged(" from 127", 2)
        self.source.command("SET", "after", 1)
        after = self.moment()
        self.stop(process, 7)
        self.assertEqual([item["aof"]["ended"] for item in self.listed()], ["broken", "interrupted"])
        self.check_moment(before)
        self.check_moment(after)

    def test_a_failover_continues_the_recording(self):
        replica = self.enterContext(Server(DEBUG, replica_of=self.source)).wait_linked()
        process = self.record()
        self.source.command("INCR", "a")
        self.moment()
        self.source.stop()
        replica.command("REPLICAOF", "NO", "ONE")
        replica.command("INCR", "a")
        self.logged(" from 127", 2)
        moment = self.moment(replica)
        self.stop(process)
        self.only(self.listed())
        self.check_moment(moment)

    def test_the_master_continues_what_a_replica_cannot(self):
        replica = self.enterContext(Server(DEBUG, replica_of=self.source)).wait_linked()
        process = self.record()
        self.moment()
        process.send_signal(signal.SIGSTOP)
        replica.stop()
        self.source.command("INCR", "a")
        (replica.folder / "dump.rdb").unlink(missing_ok=True)
        replica.start()
        replica.wait_linked()
        process.send_signal(signal.SIGCONT)
        self.logged(f" from {self.source.address}")
        moment = self.moment()
        self.only(self.stop(process)["items"])
        self.check_moment(moment)

    def test_writes_during_a_stall_are_a_warning(self):
        replica = self.enterContext(Server(replica_of=self.source)).wait_linked()
        process = self.record()
        self.logged(f"from {replica.address}")
        for stalled in replica.process, process:
            self.moment()
            stalled.send_signal(signal.SIGSTOP)
            self.source.command("INCR", "late")
            written = int(time.time())
            eventually("the write is late", lambda written=written: time.time() > written + 5)
            stalled.send_signal(signal.SIGCONT)
            self.moment()
            self.assertEqual([warning["code"] for warning in run_warnings(self.restore("--until", written + 2))], ["WRITES_DELAYED"])

    def test_writes_that_arrive_late_are_a_warning(self):
        process = self.record()
        self.moment()
        process.send_signal(signal.SIGSTOP)
        self.source.command("CLIENT", "KILL", "TYPE", "replica")
        self.source.command("SET", "late", 1)
        written = int(time.time())
        eventually("the write is late", lambda: time.time() > written + 3)
        process.send_signal(signal.SIGCONT)
        moment = self.moment()
        self.assertEqual([warning["code"] for warning in run_warnings(self.restore("--until", written + 1))], ["WRITES_DELAYED"])
        self.check_moment(moment)

    def test_a_changed_password_is_read_again(self):
        password = self.home / "password"
        password.write_text("pa55-old")
        self.source.command("ACL", "SETUSER", "recorder", "on", ">pa55-old", "~*", "+@all")
        process = self.record("--user", "recorder", "--password-file", password)
        password.write_text("pa55-new")
        self.source.command("ACL", "SETUSER", "recorder", "resetpass", ">pa55-new")
        self.source.command("CLIENT", "KILL", "USER", "recorder")
        self.source.command("INCR", "a")
        self.logged(" from 127", 2)
        moment = self.moment()
        self.stop(process)
        self.only(self.listed())
        self.check_moment(moment)

    def test_idle_time_is_covered_after_a_rotation_that_leaves_the_stream_open(self):
        password = self.home / "password"
        password.write_text("pa55-old")
        self.source.command("CONFIG", "SET", "repl-ping-replica-period", 3600)
        self.source.command("ACL", "SETUSER", "recorder", "on", ">pa55-old", "~*", "+@all")
        self.record("--user", "recorder", "--password-file", password)
        password.write_text("pa55-new")
        self.source.command("ACL", "SETUSER", "recorder", "resetpass", ">pa55-new")
        self.source.command("CLIENT", "KILL", "TYPE", "normal")
        self.moment()

    def test_restoring_only_the_base_is_a_warning(self):
        self.record()
        self.source.command("SET", "a", 1)
        self.moment()
        answer = self.ask("restore", "rdb", "latest", "--dir", self.dir, "--host", self.target.address, "--confirm", self.target.address, "--json")
        warning = self.only(run_warnings(json.loads(answer.out.splitlines()[-1])))
        self.assertEqual(warning["code"], "BASE_ONLY")
        self.assertIn("restore aof", said(warning))

    def test_hash_fields_with_an_expiry_are_a_warning(self):
        self.source, self.target = (self.enterContext(Server(DEBUG, version="8.0")) for _ in range(2))
        server = self.home / "server"
        server.write_text(f'#!/bin/sh\nexec {" ".join(map(str, self.source.program))} "$@"\n')
        server.chmod(0o755)
        self.source.command("HSET", "h", "a", 1)
        # In the second recording, the expiry is in the base.
        for words in ("HEXPIRE", "h", 1000, "FIELDS", 1, "a"), ("HINCRBY", "h", "a", 1):
            self.source.command("DEBUG", "CHANGE-REPL-ID")
            process = self.record()
            self.source.command(*words)
            self.moment()
            self.stop(process)
            self.assertEqual([warning["code"] for warning in run_warnings(self.restore("--server", server))], ["FIELD_EXPIRY"])


class Accident(Recorded):
    def test_the_incident_guide_under_a_writer(self):
        guide = (Path(__file__).parents[2] / "docs/incident.md").read_text().split("## Keys were deleted by mistake")[1].split("\n## ")[0]
        listing, preview, restore = re.findall(r"^    \$ (.*)", guide, re.MULTILINE)
        self.record(segment="1m")
        self.source.command("EVAL", "for i = 0, 4999 do redis.call('SET', i, 'old') end", 0)
        self.source.command("FLUSHALL")
        with self.writing(lambda i: ("SET", 2 * i, "new")) as written:
            recording = eventually("the flush is listed", lambda: [one for one in self.listed() if one["aof"]["flushes"]])[0]

            def typed(line: str) -> list:
                line = re.sub(r"\d{8}T\w+-\w+", recording["id"], line).replace("backups", str(self.dir))
                return shlex.split(line.replace("db1:6379", self.source.address))[1:]

            shown = self.ask(*typed(listing))
            self.assertIn(shlex.join(typed(preview.removesuffix(" --dry-run"))), shown.out + shown.err)
            self.assertIn("TO-RESTORE", self.ask(*typed(preview)).out)
            self.assertIsNone(self.source.command("GET", 1))
            with Keyboard([REDISCTL, *typed(restore)], environment()) as terminal:
                terminal.wait_for("The missing keys")
                terminal.type(self.source.address + "\n")
                terminal.wait_for("already existed")
                self.assertEqual(terminal.end(), 0)
        expected = dict.fromkeys(range(5000), b"old") | {2 * i: b"new" for i in written}
        self.assertEqual(self.source.command("MGET", *expected), list(expected.values()))

    def test_a_burst_is_offered_by_its_first_flush(self):
        self.record()
        self.source.command("SET", "customer", 1)
        with self.source.client() as client:
            for i in range(2100):
                client.command("FLUSHDB")
                client.command("SET", "fixture", i)
            client.command("SWAPDB", 1, 2)
        self.moment()
        burst, swap = self.document("backup list", "BackupList", "--dir", self.dir)["findings"]
        self.assertNotIn("restore", swap["hint"])
        self.ask(*shlex.split(burst["hint"])[1:], "--confirm", self.source.address)
        self.assertEqual(self.source.command("GET", "customer"), b"1")

    def test_retention_deletes_the_old_partial_file_of_a_killed_recorder(self):
        self.source.command("CONFIG", "SET", "repl-diskless-sync", "yes", "repl-diskless-sync-delay", 600)
        target = "--host", self.source.address, "--dir", self.dir
        with subprocess.Popen([REDISCTL, "backup", "aof", "--follow", "-q", *target], env=environment()) as recorder:
            try:
                [partial] = eventually("the base is begun", lambda: list(self.dir.rglob(".*.part")))
            finally:
                recorder.kill()
        self.source.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        foreign = self.dir / ".other-20200101T000000Z-01234567.rdb.01234567.part"
        foreign.touch()
        self.ask("backup", "aof", *target, "--retain", 1)
        for path in partial, foreign:
            os.utime(path, (0, time.time() - 25 * 3600))
        self.assertIn(partial.name, self.ask("backup", "aof", *target, "--retain", 1, "--dry-run").out)
        self.assertTrue(partial.exists())
        self.ask("backup", "aof", *target, "--retain", 1)
        self.assertEqual((partial.parent.exists(), foreign.exists()), (False, True))

    def test_the_hint_keeps_a_named_system(self):
        config = self.home / "config.yaml"
        config.write_text(f"systems:\n  orders: {{host: '{self.source.address}', dir: '{self.dir}'}}\n")
        self.record("--instance", "orders")
        self.source.command("SET", "lost", 1)
        self.source.command("FLUSHALL")
        self.moment()
        env = {"REDISCTL_CONFIG": str(config)}
        findings = self.redisctl("backup", "list", "--dir", self.dir, "--json", env=env).document["findings"]
        [hint] = [finding["hint"] for finding in findings if finding["code"] == "FLUSH_RECORDED"]
        self.assertNotIn("--host", hint)
        self.assertEqual(self.redisctl(*shlex.split(hint)[1:], "--confirm", "orders", env=env).code, 0)
        self.assertEqual(self.source.command("GET", "lost"), b"1")

    def test_each_flush_is_restored_to_the_write_before_it(self):
        self.record()
        digests = []
        with self.source.client() as client:
            client.command("SELECT", 2)
            for flush in ["flushdb"], ["SWAPDB", 2, 3], ["EVAL", "redis.call('INCR', 'b') redis.call('FLUSHALL')", 0]:
                client.command("SET", "a", len(digests))
                digests.append(client.command("DEBUG", "DIGEST"))
                client.command(*flush)
        self.moment()
        listed = self.document("backup list", "BackupList", "--dir", self.dir)
        self.assertEqual([flush["command"] for flush in listed["items"][0]["aof"]["flushes"]], ["FLUSHDB", "SWAPDB", "FLUSHALL"])
        self.assertIn("--before-flush 1 --only-missing --db 2", str(listed["findings"]))
        for number, digest in enumerate(digests, 1):
            self.restore("--before-flush", number)
            self.assertEqual(self.target.command("DEBUG", "DIGEST"), digest)
        self.assertEqual(self.only(self.restore("--before-flush", 4, code=6)["errors"])["code"], "NO_SUCH_FLUSH")


class OnTheMaster(Recorded):
    def test_it_is_not_counted(self):
        self.record()
        self.moment()
        metrics = self.ask("metrics", "--host", self.source.address, "--dir", self.dir).out
        self.assertRegex(metrics, r"redis_connected_slaves\{.*\} 0\n")
        self.assertRegex(metrics, r"redisctl_last_recording_timestamp_seconds\{.*\} \d{10}\n")
        self.assertRegex(self.ask("role", "--host", self.source.address, "--json").out, r'"replicas": ?0')
        self.source.command("CONFIG", "SET", "min-replicas-to-write", 1)
        eventually("writes are refused", lambda: self.source.info()["min_slaves_good_slaves"] == "0")
        self.enterContext(Server(replica_of=self.source)).wait_linked()
        self.logged(" from 127", 2)

    def test_it_returns_to_a_replica_under_a_writer(self):
        self.record()
        with self.writing(lambda _: ("INCR", "a")):
            replica = self.enterContext(Server(replica_of=self.source))
            self.logged(f"from {replica.address}")
        eventually("it has left the master", lambda: self.source.info()["connected_slaves"] == "1")
        self.check_moment(self.moment())
        self.only(self.listed())

    def test_a_shutdown_does_not_wait_for_it(self):
        self.source.command("CONFIG", "SET", "shutdown-timeout", 600)
        process = self.record()
        self.moment()
        self.source.command("SET", "last", 1)
        self.source.process.terminate()
        self.source.process.wait(30)
        self.stop(process, 7)
        self.restore()
        self.assertEqual(self.target.command("GET", "last"), b"1")


class Restarted(Recorded):
    def test_it_continues_after_a_kill_and_after_a_stop(self):
        client = self.enterContext(self.source.client())
        client.command("SELECT", 3)
        for how in signal.SIGKILL, signal.SIGTERM, signal.SIGTERM:
            process = self.record("--compress")
            client.command("INCR", "a")
            client.command("SWAPDB", 4, 5)
            moment = self.moment()
            process.send_signal(how)
            process.wait()
            client.command("INCR", "between")
        self.assertEqual(self.source.info("stats")["sync_full"], "1")
        self.assertEqual([flush["number"] for flush in self.only(self.listed())["aof"]["flushes"]], [1, 2, 3])
        self.ask("backup", "verify", "--dir", self.dir)
        self.check_moment(moment)

    def test_it_continues_after_a_kill_in_the_middle_of_a_commit(self):
        process = self.record(segment="10ms")
        self.moment()

        def is_stopped_in_commit() -> bool:
            process.send_signal(signal.SIGSTOP)
            os.waitpid(process.pid, os.WUNTRACED)
            if any(self.dir.glob(".*.part")):
                return True
            process.send_signal(signal.SIGCONT)
            return False

        with self.writing(lambda _: ("INCR", "a")):
            eventually("it is writing the manifest", is_stopped_in_commit, 60, 0.001)
        process.kill()
        process.wait()
        successor = self.record()
        moment = self.moment()
        self.stop(successor)
        self.assertEqual(self.source.info("stats")["sync_full"], "1")
        self.check_moment(moment)

    def test_only_the_same_passphrase_continues(self):
        passphrase = self.home / "passphrase"
        for text, recordings in ("pa55-one", 1), ("pa55-two", 2), ("pa55-two", 2):
            passphrase.write_text(text)
            self.source.command("INCR", "a")
            process = self.record("--encrypt", "--passphrase-file", passphrase)
            moment = self.moment()
            self.stop(process)
            self.assertEqual(len(self.listed()), recordings)
        self.check_moment(moment, "--passphrase-file", passphrase)

    def test_a_predecessor_that_is_still_alive_damages_nothing(self):
        first = self.record()
        self.moment()
        with self.writing(lambda _: ("INCR", "a")):
            second = self.record()
            eventually("the first one has its own recording", lambda: len(self.listed()) == 2, every=0.3)
        moment = self.moment()
        self.stop(first)
        self.stop(second)
        self.ask("backup", "verify", "--dir", self.dir)
        Path(self.listed()[1]["manifest"]).unlink()
        self.restore()
        self.assertEqual(self.target.command("DEBUG", "DIGEST"), moment[1])

    def test_a_full_buffer_costs_no_full_copy(self):
        process = self.record()
        self.moment()
        limits = resource.prlimit(process.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (50_000, limits[1]))
        self.source.command("SET", "large", "x" * 400_000)
        self.logged("ended early")
        eventually("the buffer was tested again", lambda: "warning:" in (self.home / "log").read_text().partition("ended early")[2])
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, limits)
        moment = self.moment()
        self.stop(process)
        self.assertEqual(self.source.info("stats")["sync_full"], "1")
        self.check_moment(moment)


class InBucket(Recorded):
    def test_an_outage_within_the_buffer_loses_nothing_and_a_longer_one_starts_anew(self):
        store, outage = self.enterContext(ObjectStore()), threading.Event()
        proxy = self.enterContext(FaultyProxy(store, lambda *_: outage.is_set() and (503, [], b"<Error><Code>SlowDown</Code></Error>")))
        self.dir, self.env = f"s3://{BUCKET}/recorder", store.env
        process = self.record("--buffer", "2MiB", env={**proxy.env, "AWS_MAX_ATTEMPTS": "2"})
        self.moment()
        outage.set()
        self.source.command("SET", "during", 1)
        during = int(time.time()) + 2, self.source.command("DEBUG", "DIGEST")
        self.logged("SlowDown")
        eventually("the second is over", lambda: time.time() > during[0] + 1.2)
        self.source.command("SET", "later", 1)
        outage.clear()
        self.moment()
        self.only(self.listed())
        self.check_moment(during)

        outage.set()
        for i in range(12):
            self.source.command("SET", f"big:{i}", "x" * (1 << 20))
        self.logged("is full")
        outage.clear()
        self.logged(" from 127", 2)
        moment = self.moment()
        self.stop(process, 7)
        self.check_moment(moment)
        self.ask("backup", "verify", "--dir", self.dir, env=self.env)
