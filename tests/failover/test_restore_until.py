"""Restore to a point in time, compared with redis-check-aof --truncate-to-timestamp."""
import re
import shutil
import subprocess
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

from program import redisctl
from restoring import Restoring
from servers import eventually

INCR = "appendonly.aof.1.incr.aof"


def end_of_second() -> int:
    """Waits until the current second is over, and returns it."""
    second = int(time.time())
    eventually("the next second", lambda: time.time() > second + 1.2)  # a server's cached clock is up to 0.1 s behind
    return second


class Until(Restoring):
    def setUp(self):
        super().setUp()
        self.target = self.server()

    def load(self, what, *arguments, **how):
        return self.change("restore aof", what, *arguments, "--replace-all", "--no-safety-backup", "--confirm", self.target.address, nodes=[self.target], **how)

    def truncated_by_redis(self, folder: Path, second: int) -> bytes:
        place = self.folder / f"truncated-{second}"
        shutil.copytree(folder, place / "appendonlydir")
        manifest = place / "appendonlydir" / "appendonly.aof.manifest"
        subprocess.run(["redis-check-aof", "--truncate-to-timestamp", str(second), manifest], check=True, capture_output=True)
        return self.server(f"dir {place}", "appendonly yes").command("DEBUG", "DIGEST")

    def test_a_flushall_is_undone(self):
        source, moments = self.server(), []
        source.command("SET", "base", 1)

        def write(until_recorded):
            for words in ("INCR", "base"), ("RPUSH", "list", "#TS:1\r\n"), ("FLUSHALL",):
                source.command(*words)
                until_recorded()
                moments.append((end_of_second(), source.command("DEBUG", "DIGEST")))

        item = self.recorded(source, write)
        folder = Path(item["path"]).parent
        self.assertEqual(redisctl("backup", "verify", item["manifest"]).code, 0)
        for second, digest in moments:
            self.assertEqual(self.truncated_by_redis(folder, second), digest)
            self.load(item["id"], "--dir", self.folder, "--until", second)
            self.assert_holds(self.target, digest)

        flushed = int(re.search(rb"#TS:(\d+)\r\n\*1\r\n\$8\r\nFLUSHALL", (folder / INCR).read_bytes())[1])
        zone = timezone(timedelta(hours=2))
        for moment in flushed - 1, flushed + 0.125:
            change = self.load(folder, "--until", datetime.fromtimestamp(moment, zone).isoformat())
            self.assert_holds(self.target, moments[1][1])
            self.assertIn(f"writes made at or after {datetime.fromtimestamp(flushed, timezone.utc):%FT%TZ} are skipped", change.answer.err)

        change = self.load(folder, "--until", moments[0][0] - 3600, code=6, outcome="refused")
        self.assert_says(change, "BEFORE_BASE", "does not go back to", "its first timestamp")
        self.assert_holds(self.target, moments[1][1])

    def test_the_aof_of_a_server(self):
        source = self.server("appendonly yes", "appendfsync always", "aof-timestamp-enabled yes")
        source.command("SET", "kept", 1)
        second = end_of_second()
        source.command("FLUSHALL")
        source.stop()
        self.load(source.folder, "--until", second)
        self.assertEqual(self.target.command("KEYS", "*"), [b"kept"])
        self.assert_holds(self.target, self.truncated_by_redis(source.folder / "appendonlydir", second))

    def written(self, *parts: str) -> Path:
        def encoded(part: str) -> str:
            return part + "\r\n" if part[0] == "#" else f"*{len(part.split())}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in part.split())

        path = self.folder / "appendonly.aof"
        path.write_bytes("".join(map(encoded, parts)).encode())
        return path

    def test_keys_that_have_expired_since_are_reported(self):
        change = self.load(self.written("#TS:100", "SET a 1", "SET b 1 PXAT 200000", "#TS:101", "SET c 1"), "--until", 100)
        self.assertEqual(self.target.command("KEYS", "*"), [b"a"])
        self.assertIn("KEYS_EXPIRED", [warning["code"] for warning in change.result["warnings"]])

    def test_a_transaction_is_not_split(self):
        self.load(self.written("#TS:100", "SET a 1", "#other", "MULTI", "SET b 1", "#TS:101", "SET c 1", "EXEC"), "--until", 100)
        self.assertEqual(self.target.command("KEYS", "*"), [b"a"])

    def test_writes_of_unknown_time_are_refused(self):
        self.target.command("SET", "stays", 1)
        for parts, code in (["SET a 1"], "NO_TIMESTAMPS"), (["SET a 1", "#TS:200", "SET b 1"], "BEFORE_BASE"), (["#TS:50", "SET a 1", "#TS:x"], "NOT_WHOLE"):
            change = self.load(self.written(*parts), "--until", 100, code=6, outcome="refused")
            self.assertEqual((change.result["errors"][0]["code"], self.target.command("KEYS", "*")), (code, [b"stays"]))

    def test_invalid_times(self):
        for text in "yesterday", "2026-01-01T10:00:00", "2999-01-01T00:00:00Z", int(time.time() * 1000), 0:
            answer = redisctl("restore", "aof", self.written("SET a 1"), "--until", text, "--host", self.target.address, "--dry-run")
            self.assertEqual((answer.code, "--until" in answer.err), (2, True), answer)
