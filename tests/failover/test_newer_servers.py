"""The newest servers' data is carried or named, and a release that redisctl does not know is no obstacle."""
import json
import shutil

import versions
from datasets import fill
from links import Relay
from program import redisctl
from restoring import Restoring
from servers import Server, eventually
from versions import FUTURE, INSTALLED, NEWEST_REDIS, NEWEST_VALKEY

FAR = 4_000_000_000_000  # Unix milliseconds


def verdicts(plan: dict, name: str) -> list[str]:
    return [check["verdict"] for check in plan["checks"] if check["name"] == name]


def blessed(server: Server) -> set[bytes]:
    return set(server.command("BLESS", "SCAN", 0, "NO-EVICT")[1])


class Newer(Restoring):
    def diff(self, source: Server, target: Server) -> tuple[str, dict]:
        answer = redisctl("data", "diff", "--all", "--host", source.address, "--to-host", target.address, "--json")
        [item] = answer.document["items"]
        return item["result"], {key["key"]: key["kind"] for key in item["differences"] + item["notComparedKeys"]}

    def refused_plan(self, *arguments, nodes: list) -> dict:
        answer = self.start(*arguments, "--dry-run", nodes=nodes).finish()
        self.assertEqual(answer.code, 6, answer)
        return json.loads(answer.out.splitlines()[0])

    def local(self, version: str) -> list[str]:
        return ["--server", versions.program(version)[0]]

    def unparsed_backup(self, server: Server) -> str:
        answer = redisctl("backup", "rdb", "--host", server.address, "--dir", self.folder, "--json")
        self.assertEqual(answer.code, 7, answer)
        return answer.document["items"][0]["path"]

    def edited(self, source: Server, old: bytes, new: bytes):
        """Its RDB with some bytes replaced, and without a checksum."""
        source.save()
        data = (source.folder / "dump.rdb").read_bytes()
        self.assertEqual(data.count(old), 1, old)
        path = self.folder / "edited.rdb"
        path.write_bytes(data.replace(old, new)[:-8] + bytes(8))
        return path


class UnknownRelease(Newer):
    def test_a_migration_to_it_needs_no_override_and_back_it_does(self):
        old, new = self.server(version="valkey-9"), self.server(version=FUTURE)
        plan = self.plan("migrate start", "--to-host", new.address, nodes=[old])
        self.assertEqual(verdicts(plan, "format"), ["ok"])
        plan = self.refused_plan("migrate start", "--to-host", old.address, nodes=[new])
        self.assertEqual(verdicts(plan, "format"), ["unknown"])

    def test_its_data_is_saved_restored_and_compared(self):
        source, target = self.server(version=FUTURE), self.server(version=FUTURE)
        fill(source)
        self.restore(self.back_up(source), nodes=[target])
        self.assertEqual(self.diff(source, target), ("identical", {}))

    def test_a_key_whose_encoding_cannot_be_read_is_not_identical(self):
        source, target = self.server(version=FUTURE), self.server(version=FUTURE)
        for server in source, target:
            server.command("SADD", "set", "a")
        target.command("ACL", "SETUSER", "default", "-dump")
        self.assertEqual(self.diff(source, target), ("unknown", {"set": "unsupported"}))

    def test_a_backup_key_by_key_says_what_it_leaves_out(self):
        for version, is_unknown in (INSTALLED, False), (FUTURE, True):
            source = self.server('rename-command PSYNC ""', version=version)
            source.command("SET", "key", 1)
            answer = redisctl("backup", "rdb", "--host", source.address, "--dir", self.folder, "-o", "result")
            codes = [warning["code"] for warning in answer.document["warnings"]]
            self.assertEqual((answer.code, "KEY_ATTRIBUTES_LEFT_OUT" in codes), (0, is_unknown), answer)

    def test_a_restore_through_a_local_server_says_what_it_leaves_out(self):
        """Redis knows type 23 from a release candidate, and redisctl does not."""
        source, target = self.server(version="8.8"), self.server(version="8.8")
        source.command("HSET", "hash", "a", "b")
        source.command("HPEXPIREAT", "hash", FAR, "FIELDS", 1, "a")
        path = self.edited(source, b"\x19\x04hash" + FAR.to_bytes(8, "little"), b"\x17\x04hash")
        arguments = "restore rdb", path, *self.local("8.8")
        self.assertEqual(verdicts(self.plan(*arguments, nodes=[target]), "key-attributes"), [])
        path.write_bytes(path.read_bytes().replace(b"\x058.8.0", b"\x058.9.0"))
        self.assertEqual(verdicts(self.refused_plan(*arguments, nodes=[target]), "key-attributes"), ["warn"])


class Announcement(Relay):
    heard = b""

    def rewrite(self, data: bytes) -> bytes:
        self.heard += data
        return data


class Valkey(Newer):
    def test_the_servers_own_version_is_announced(self):
        server = self.server(version="valkey-9")
        version = server.info("server")["valkey_version"].encode()
        relay = self.enterContext(Announcement(server.address))
        self.assertEqual(redisctl("backup", "rdb", "--host", relay.address, "--dir", self.folder).code, 0)
        self.assertIn(b"version\r\n$%d\r\n%s\r\n" % (len(version), version), relay.heard)

    def test_a_path_hash_is_saved_and_restored(self):
        source, target = self.server(version=NEWEST_VALKEY), self.server(version=NEWEST_VALKEY)
        fill(source)
        source.command("PHSET", "routes", "/shop/cart", "FIELDS", 1, "owner", "web")
        path, local = self.unparsed_backup(source), self.local(NEWEST_VALKEY)
        older = self.server(version="valkey-9")
        self.refused(path, *local, "--confirm", older.address, nodes=[older], error="CHECK_FAILED")
        self.restore(path, *local, nodes=[target])
        self.assert_holds(target, source.command("DEBUG", "DIGEST"))

    def check_compressed_aof(self, directory) -> None:
        target = self.server()
        for command, path in ("restore aof", directory), ("restore rdb", *directory.glob("*.rdb")):
            change = self.change(command, path, "--confirm", target.address, nodes=[target], code=6, outcome="refused")
            self.assert_says(change, "NOT_WHOLE", "", hint="redisctl backup rdb --host")

    def test_a_compressed_aof_is_not_called_damaged(self):
        directory = self.folder / "appendonlydir"
        directory.mkdir()
        (directory / "a.1.base.rdb").write_bytes(b"VCS\x01\x01\x00\x01" + bytes(50))
        (directory / "a.manifest").write_text("file a.1.base.rdb seq 1 type b\n")
        self.check_compressed_aof(directory)

    def test_the_hint_for_a_compressed_aof_works(self):
        options = "rdbcompression lz4", "appendonly yes", "appendfsync always"
        source, target = self.server(*options, version=NEWEST_VALKEY), self.server(version=NEWEST_VALKEY)
        source.command("SET", "in-the-base", 1)
        source.command("BGREWRITEAOF")
        eventually("it is rewritten", lambda: source.info("persistence")["aof_rewrite_in_progress"] == "0")
        source.command("SET", "later", 1)
        files = shutil.copytree(source.folder / "appendonlydir", self.folder / "copy" / "appendonlydir")
        self.check_compressed_aof(files)
        loaded = self.server(f"dir {self.folder / 'copy'}", *options, version=NEWEST_VALKEY)
        self.restore(self.back_up(loaded), nodes=[target])
        self.assert_holds(target, source.command("DEBUG", "DIGEST"))


class Bless(Newer):
    def source(self, *options: str) -> Server:
        source = self.server(*options, version=NEWEST_REDIS)
        source.command("MSET", "kept", 1, "plain", 2)
        source.command("SET", "expiring", 3, "PXAT", FAR)
        source.command("EVAL", "for i = 1, 60000 do redis.call('SADD', 'large', 'member' .. i) end", 0)
        for key in "kept", "expiring", "large":
            source.command("BLESS", "SET", key, "NO-EVICT")
        return source

    def check_carried(self, source: Server, path, *arguments: str) -> None:
        target = self.server(version=NEWEST_REDIS)
        self.restore(path, *arguments, nodes=[target])
        self.assertEqual(blessed(target), {b"kept", b"expiring", b"large"})
        self.assertEqual(self.diff(source, target), ("identical", {}))

    def test_a_restore_carries_it(self):
        source = self.source()
        self.check_carried(source, self.back_up(source))

    def test_also_through_a_local_server(self):
        source = self.source()
        source.command("SADD", "sessions", "alice", "bob")
        source.command("SPEXPIREAT", "sessions", FAR, "MEMBERS", 1, "alice")
        self.check_carried(source, self.unparsed_backup(source), *self.local(NEWEST_REDIS))

    def test_also_from_a_backup_key_by_key(self):
        source = self.source('rename-command PSYNC ""')
        self.check_carried(source, self.back_up(source))

    def test_a_key_that_is_kept_does_not_get_it(self):
        target = self.server(version=NEWEST_REDIS)
        target.command("SET", "kept", "live")
        self.restore(self.back_up(self.source()), "--only-missing", nodes=[target])
        self.assertEqual((blessed(target), target.command("GET", "kept")), ({b"expiring", b"large"}, b"live"))

    def test_a_server_without_it_gets_the_key_and_a_warning(self):
        source, target = self.server(), self.server()
        source.command("SET", "kept", 1)
        path = self.edited(source, b"\x00\x04kept", b"\xf1\x00\x04kept")
        self.assertEqual(verdicts(self.plan("restore rdb", path, nodes=[target]), "key-attributes"), ["warn"])
        change = self.restore(path, nodes=[target])
        self.assertEqual(target.command("GET", "kept"), b"1")
        self.assertIn("BLESS", str(change.result["warnings"]))

    def test_data_diff_finds_it_on_either_side(self):
        source = self.source()
        for version in NEWEST_REDIS, "8.8":
            target = self.server(version=version)
            self.restore(self.back_up(source), "--pattern", "kept", nodes=[target])
            if version == NEWEST_REDIS:
                target.command("BLESS", "CLEAR", "kept", "NO-EVICT")
            for pair in (source, target), (target, source):
                self.assertEqual(self.diff(*pair)[1]["kept"], "flags")


class MemberExpiry(Newer):
    def test_data_diff_compares_it(self):
        source, target = self.server(version=NEWEST_REDIS), self.server(version=NEWEST_REDIS)
        for server in source, target:
            server.command("SADD", "sessions", *range(1000))
        source.command("SPEXPIREAT", "sessions", FAR, "MEMBERS", 1, 500)
        for time in FAR + 100_000, FAR:
            self.assertEqual(self.diff(source, target), ("different", {"sessions": "expiry"}))
            target.command("SPEXPIREAT", "sessions", time, "MEMBERS", 1, 500)
        self.assertEqual(self.diff(source, target), ("identical", {}))
