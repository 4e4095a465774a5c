"""Every server version gets its data back from an RDB and from an AOF; a file is judged by its contents."""
from pathlib import Path

import dying
from datasets import fill
from dockerfile import image_path
from links import Relay
from program import redisctl
from resp import ReplyError
from restoring import Restoring
from servers import eventually
from versions import INSTALLED, NEWEST_REDIS, NEWEST_VALKEY, VERSIONS, program


def newest_types(server) -> set:
    """Adds what only Redis 8 has, and returns the commands that the server knew."""
    known = set()
    for words in (("VADD", "vectors", "VALUES", 2, 1, 2, "one", "SETATTR", '{"a":1}'), ("VADD", "vectors", "VALUES", 2, 3, -1, "two"),
                  ("ARSET", "array", 0, "short", 1, 3.5, "longer than seven bytes"), ("ARSET", "array", 100_000, "far"),
                  ("ARINSERT", "array:position", "x", "y"),
                  ("XNACK", "stream:groups", "readers", "FAIL", "IDS", 1, "2-0"), ("XCFGSET", "stream:bare", "IDMP-DURATION", 3600)):
        try:
            server.command(*words)
            known.add(words[0])
        except ReplyError as error:
            if "unknown command" not in str(error):
                raise
    if "XCFGSET" in known:
        server.command("XADD", "stream:bare", "IDMP", "producer", "first", "*", "a", "b")
    return known


def pairs(flat: list) -> dict:
    return dict(zip(flat[::2], flat[1::2], strict=True))


def value_of(client, key: bytes, has_field_expiry: bool):
    ask = client.command
    match ask("TYPE", key):
        case b"string":
            return ask("GET", key)
        case b"list":
            return ask("LRANGE", key, 0, -1)
        case b"set":
            return set(ask("SMEMBERS", key))
        case b"zset":
            return ask("ZRANGE", key, 0, -1, "WITHSCORES")
        case b"hash":
            fields = pairs(ask("HGETALL", key))
            return fields, has_field_expiry and ask("HPEXPIRETIME", key, "FIELDS", len(fields), *sorted(fields))
        case b"stream":
            return {name: value for name, value in pairs(ask("XINFO", "STREAM", key, "FULL", "COUNT", 0)).items() if not name.startswith(b"radix")}
        case b"array":
            return ask("ARSCAN", key, 0, 1 << 30), ask("ARNEXT", key)
        case b"vectorset":
            return {name: (ask("VEMB", key, name), ask("VGETATTR", key, name)) for name in ask("VRANDMEMBER", key, 1000)}
        case other:
            raise AssertionError(f"the test cannot read the type {other}")


def contents(server) -> dict:
    """All data as a client reads it, without DUMP or DEBUG."""
    found = {}
    with server.client() as client:
        has = {name: client.command("COMMAND", "INFO", name)[0] is not None for name in ("hpexpiretime", "pexpiretime", "function")}
        for database in server.info("keyspace"):
            client.command("SELECT", database[2:])
            for key in client.command("KEYS", "*"):
                expiry = client.command("PEXPIRETIME", key) if has["pexpiretime"] else client.command("PTTL", key) > 0
                found[database, key] = value_of(client, key, has["hpexpiretime"]), expiry
        if has["function"]:
            found["functions"] = sorted(pairs(one)[b"library_code"] for one in client.command("FUNCTION", "LIST", "WITHCODE"))
    return found


class Versions(Restoring):
    def local_server(self, version: str) -> Path:
        path = self.folder / f"server-{version}"
        path.write_text("#!/bin/sh\nexec " + " ".join(f"'{word}'" for word in program(version)) + ' "$@"\n')
        path.chmod(0o755)
        return path

    def assert_same(self, target, expected: dict) -> None:
        actual = contents(target)
        self.assertEqual([key for key in {*actual, *expected} if actual.get(key) != expected.get(key)], [])


class RoundTrip(Versions):
    def round_trip(self, version: str) -> None:
        source, target = self.server(version=version), self.server(version=version)
        fill(source)
        newest = {"8.0": {"VADD"}, "8.6": {"VADD", "XCFGSET"}, "8.8": {"VADD", "ARSET", "ARINSERT", "XNACK", "XCFGSET"}}
        newest[NEWEST_REDIS] = newest["8.8"]
        self.assertEqual(newest_types(source), newest.get(version, set()))
        rdb, at_rdb = self.back_up(source), contents(source)
        self.assertGreater(len(at_rdb), 45)
        later = ("INCR", "number:70000"), ("DEL", "geo"), ("HSET", "hash:small", "e", "f")
        aof = self.recorded(source, lambda _: [source.command(*words) for words in later], version)
        verified = redisctl("backup", "verify", rdb, aof["manifest"], "--json")
        self.assertEqual({check["ok"] for item in verified.document["items"] for check in item["checks"]}, {True}, verified)
        self.restore(rdb, nodes=[target])
        self.assert_same(target, at_rdb)
        self.change("restore aof", aof["manifest"], "--server", self.local_server(version), "--replace-all", "--confirm", target.address, nodes=[target])
        self.assert_same(target, contents(source))


for each in (INSTALLED, *VERSIONS):
    setattr(RoundTrip, "test_" + each.replace(".", "_").replace("-", "_"), lambda self, version=each: self.round_trip(version))


class LocalServers(Versions):
    def test_the_servers_of_the_image_restore_a_recording_to_its_own_version(self):
        self.check_image("8.8", "valkey-9", recorded=(INSTALLED, "7.4", "8.0", "8.6", "8.8", "valkey-8.1", "valkey-9"))

    def test_also_with_its_newest_servers(self):
        recorded = "8.6", "8.8", NEWEST_REDIS, "valkey-8.1", "valkey-9", NEWEST_VALKEY
        self.check_image(NEWEST_REDIS, NEWEST_VALKEY, recorded=recorded)

    def check_image(self, redis: str, valkey: str, recorded: tuple) -> None:
        stand_ins = {"redis:7.4-bookworm": "7.4", "redis:8.2-bookworm": "8.0", "redis:8.12": redis,
                     "valkey/valkey:9.2": valkey}
        for version in recorded:
            with self.separate_case(version=version):
                env = {"PATH": image_path(self.folder / "image", stand_ins)}
                source, target = self.server(version=version), self.server(version=version)
                fill(source)
                aof = self.recorded(source, lambda _, source=source: source.command("XADD", "later", "*", "a", 1), version)
                self.assertEqual(redisctl("backup", "verify", aof["manifest"], "--json", env=env).document["findings"], [])
                self.change("restore aof", aof["manifest"], "--confirm", target.address, nodes=[target], env=env)
                self.assert_same(target, contents(source))

    def test_the_recorder_and_verify_warn_of_a_server_that_is_too_old(self):
        source = self.server(version="8.8")
        recorded = redisctl("backup", "aof", "--duration", "1s", "--dir", self.folder, "--host", source.address, "-o", "result")
        self.assertIn("NO_LOCAL_SERVER", [warning["code"] for warning in recorded.document["warnings"]])
        for version, codes in (INSTALLED, ["NO_LOCAL_SERVER"]), ("8.8", []):
            verified = redisctl("backup", "verify", "--dir", self.folder, "--server", self.local_server(version), "--json")
            self.assertEqual((verified.code, [finding["code"] for finding in verified.document["findings"]]), (0, codes))

    def test_a_server_of_the_other_product_is_a_warning(self):
        source, target = self.server(), self.server()
        aof = self.recorded(source, lambda _: source.command("SET", "key", 1))
        change = self.change("restore aof", aof["manifest"], "--server", self.local_server("valkey-8.1"), "--confirm", target.address, nodes=[target])
        self.assertIn("OTHER_PRODUCT", [warning["code"] for warning in change.result["warnings"]])


class Rewriting(Relay):
    """Turns the string `future` into a value of type 99 on its way from the server, as a future version would send it."""

    def rewrite(self, data: bytes) -> bytes:
        return data.replace(b"\x00\x06future", b"\x63\x06future")


class Contents(Versions):
    def edited(self, source, *replacements: tuple) -> Path:
        """Its RDB with some bytes replaced, and without a checksum."""
        source.command("SAVE")
        data = (source.folder / "dump.rdb").read_bytes()
        for old, new in replacements:
            self.assertEqual(data.count(old), 1, old)
            data = data.replace(old, new)
        path = self.folder / "edited.rdb"
        path.write_bytes(data[:-8] + bytes(8))
        return path

    def test_a_future_format_number_with_known_types(self):
        source, target = self.server(), self.server()
        fill(source)
        path = self.edited(source, (b"REDIS0010", b"REDIS0042"))
        self.assertEqual(redisctl("backup", "verify", path).code, 0)
        self.restore(path, nodes=[target], env={"PATH": "/nonexistent"})
        self.assert_same(target, contents(source))

    def test_newer_formats_are_refused_before_the_first_write(self):
        """Edited files stand in for those of Redis 8.10 and Valkey 9.2."""
        server = self.server()
        server.command("MSET", "future", 1, "known", 2)
        for header, code in (b"REDIS0015", 29), (b"REDIS0015", 32), (b"REDIS0015", 242), (b"VALKEY080", 23), (b"an envelope", 0):
            path = self.edited(server, (b"REDIS0010", header), (b"\x00\x06future", bytes([code]) + b"\x06future"))
            self.refused(path, "--replace-all", "--confirm", server.address, nodes=[server], error="NOT_WHOLE")

    def test_module_data_outside_keys_is_a_warning(self):
        server = self.server()
        server.command("SET", "key", 1)
        path = self.edited(server, (b"\xfe\x00\xfb", b"\xf7\x01\x02\x02\x02\x07\x00" + b"\xfe\x00\xfb"))
        checks = self.plan("restore rdb", path, "--merge", nodes=[server])["checks"]
        self.assertIn(("module-data", "warn"), [(check["name"], check["verdict"]) for check in checks])

    def test_an_older_server_takes_the_types_that_it_knows(self):
        source, target = self.server(version="8.8"), self.server(version="6.0")
        source.command("SET", "text", "x")
        self.restore(self.back_up(source), nodes=[target])
        self.assertEqual(target.command("GET", "text"), b"x")

    def test_a_hash_whose_last_field_has_expired_is_not_missed(self):
        for version in "7.4", "valkey-9":
            source, target = self.server(version=version), self.server(version=version)
            source.command("DEBUG", "SET-ACTIVE-EXPIRE", 0)
            source.command("HSET", "session", "token", 1)
            source.command("HPEXPIRE", "session", 50, "FIELDS", 1, "token")
            how = {"nodes": [target], "env": dying.at_send("DEL\r\n$16\r\nredisctl:restore")}
            running = self.start("restore rdb", self.back_up(source), "--confirm", target.address, **how).until_stopped()
            eventually("it has expired", lambda target=target: target.command("EXISTS", "session") == 0)
            self.assertEqual(self.finished(running.go_on()).result["proof"]["restored"], 1)

    def test_metadata_of_a_module(self):
        """Flag 1 of the class lets a server without the module skip the metadata."""
        source = self.server(version="8.8")
        source.command("MSET", "tagged", "x", "plain", "y")
        path = self.edited(source, (b"\x00\x06tagged", b"\xf3\x01" + b"\x01\x41\x41\x01" + b"\x02\x07\x05\x02ab\x00" + b"\x00\x06tagged"))
        self.assertEqual(contents(self.server(version="8.8", dump=path.read_bytes())), contents(source), "the server reads this file too")
        target = self.server(version="8.8")
        self.restore(path, nodes=[target], env={"PATH": "/nonexistent"})
        self.assert_same(target, contents(source))

    def test_unknown_contents_go_through_a_server_that_reads_them(self):
        """Type 23 is from a release candidate of 7.4: redisctl does not know it, and Redis does."""
        source, target = self.server("rdbcompression no", version="8.8"), self.server(version="8.8")
        fill(source)
        newest_types(source)
        source.command("SET", "over-a-megabyte", bytes(range(256)) * 5000)
        source.command("HSET", "candidate", "a", "b")
        source.command("HPEXPIREAT", "candidate", 4_000_000_000_000, "FIELDS", 1, "a")
        path = self.edited(source, (b"\x19\x09candidate" + (4_000_000_000_000).to_bytes(8, "little"), b"\x17\x09candidate"))
        work = self.folder / "tmp"
        work.mkdir()
        server, how = ["--server", self.local_server("8.8")], {"env": {"TMPDIR": str(work)}}

        too_old = redisctl("backup", "verify", path, "--server", self.local_server(INSTALLED), **how)
        self.assertEqual(too_old.code, 1, too_old)
        self.assertIn("unknown type 23", too_old.out)
        target.command("SET", "stays", 1)
        refused = self.refused(path, "--replace-all", "--confirm", target.address, nodes=[target], error="NOT_WHOLE", **how)
        self.assert_says(refused, "NOT_WHOLE", "cannot be restored", "unknown type 23.*RDB format version 14", "--server PATH")

        older = self.server(version="7.4")
        refused = self.refused(path, *server, "--pattern", "candidate", "--confirm", older.address, nodes=[older], error="CHECK_FAILED", **how)
        self.assert_says(refused, "CHECK_FAILED", "data-types")

        self.assertEqual(redisctl("backup", "verify", path, *server, **how).code, 0)
        self.restore(path, *server, "--replace-all", nodes=[target], **how)
        self.assert_same(target, contents(source))
        self.assertEqual(list(work.iterdir()), [])

    def test_a_backup_that_nothing_can_read_is_no_success(self):
        source = self.server("rdbchecksum no", "repl-diskless-sync no")
        with Rewriting(source.address) as proxy:
            def back_up(kind: str):
                return redisctl("backup", kind, "--host", proxy.address, "--dir", self.folder, "--retain", 1, "--json")

            self.assertEqual(back_up("rdb").code, 0)
            source.command("SET", "future", 1)
            for kind in "rdb", "aof", "all":
                answer = back_up(kind)
                item, = answer.document["items"]
                self.assertEqual((answer.code, answer.document["errors"][0]["code"], item["deleted"]), (7, "NOT_RESTORABLE", []), answer)
                self.assertIn("unknown type 99", item["notRestorable"])
                self.assertEqual(redisctl("backup", "verify", item["manifest"]).code, 1)
        listed = redisctl("backup", "list", "--dir", self.folder, "--json")
        self.assertEqual((listed.code, sorted(item["state"] for item in listed.document["items"])), (1, ["ok", *["unrestorable"] * 3]))
