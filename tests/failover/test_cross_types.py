"""Streams and hashes with expiring fields cross between Redis and Valkey, whose newer encodings differ."""
import random

from restoring import Restoring
from servers import Server, eventually
from test_migrate import Migrating
from test_restore_versions import contents, pairs

FAR = 4_000_000_000_000
STREAM_FIELDS = (b"length", b"last-generated-id", b"max-deleted-entry-id", b"entries-added", b"entries")
GROUP_FIELDS = (b"name", b"last-delivered-id", b"entries-read", b"pel-count", b"pending", b"consumers")


def add_streams(server: Server, seed: int, count: int = 30) -> None:
    """With gaps, trimming, idle consumers, and pending entries that were claimed or deleted."""
    chance = random.Random(seed)
    with server.client() as client:
        for number in range(count):
            key = f"stream:{seed}:{number}"
            client.command("XGROUP", "CREATE", key, "idle", "$", "MKSTREAM")
            ids = [client.command("XADD", key, "*", "job", i, "data", chance.randbytes(chance.randrange(40)))
                   for i in range(chance.choice([0, 1, 5, 300]))]
            for group in range(chance.randrange(3)):
                client.command("XGROUP", "CREATE", key, group, 0)
                for consumer in range(chance.choice([0, 2, 70])):
                    client.command("XREADGROUP", "GROUP", group, consumer, "COUNT", 2, "STREAMS", key, ">")
                for one in chance.sample(ids, min(len(ids), 3)):
                    client.command("XCLAIM", key, group, "claimer", 0, one, "RETRYCOUNT", chance.randrange(20_000))
            for one in chance.sample(ids, len(ids) // 4):
                client.command("XDEL", key, one)
            if chance.random() < 0.3:
                client.command("XTRIM", key, "MAXLEN", 2)
            if chance.random() < 0.3:
                client.command("PEXPIREAT", key, FAR)
            client.command("SET", f"after:{seed}:{number}", number, "PXAT", FAR)


def add_hashes(server: Server, seed: int) -> None:
    """Compact ones, tables, and one that is large enough to be written in pieces."""
    chance = random.Random(seed)
    with server.client() as client:
        for number, size in enumerate([1, 2, 5, 100, 700, 30_000]):
            key, fields = f"hash:{number}", [*range(size // 2), *(f"f{i}" for i in range(size - size // 2))]
            values = [chance.choice([b"", -7, 1 << 40, b"ab" * 20, chance.randbytes(9)]) for _ in fields]
            client.command("HSET", key, *(word for pair in zip(fields, values, strict=True) for word in pair))
            for field in chance.sample(fields, min(size // 2 + 1, 200)):
                client.command("HPEXPIREAT", key, FAR + chance.randrange(1 << 34), "FIELDS", 1, field)
            if number % 2:
                client.command("PEXPIREAT", key, FAR)


def common_contents(server: Server) -> dict:
    """Without the fields of XINFO that only some versions have."""
    found = contents(server)
    for key, value in found.items():
        if key != "functions" and isinstance(value[0], dict) and b"groups" in value[0]:
            groups = [[pairs(group)[name] for name in GROUP_FIELDS] for group in value[0][b"groups"]]
            found[key] = [value[0][name] for name in STREAM_FIELDS], groups, value[1]
    return found


def use_new_stream_features(server: Server) -> None:
    for i in range(1, 4):
        server.command("XADD", "released", f"{i}-0", "job", i)
    server.command("XGROUP", "CREATE", "released", "workers", 0)
    server.command("XREADGROUP", "GROUP", "workers", "redisctl-released", "STREAMS", "released", ">")
    server.command("XNACK", "released", "workers", "FAIL", "IDS", 2, "1-0", "3-0")
    server.command("XCFGSET", "released", "IDMP-DURATION", 3600)
    server.command("XGROUP", "CREATE", "idempotent", "workers", 0, "MKSTREAM")
    server.command("XCFGSET", "idempotent", "IDMP-DURATION", 3600)
    server.command("XADD", "idempotent", "IDMP", "producer", "first", "*", "job", 1)


class Restore(Restoring):
    def target(self, version: str, *options: str) -> Server:
        return self.server("sanitize-dump-payload yes", *options, version=version)

    def test_streams(self):
        for seed, (old, new) in enumerate([("8.6", "valkey-8.1"), ("8.8", "valkey-9"), ("8.8", "7.4")]):
            with self.separate_case(old=old, new=new):
                source, target = self.server(version=old), self.target(new)
                add_streams(source, seed)
                large = "for i = 1, 3000 do redis.call('XADD', 'large', '*', 'data', redis.sha1hex(i):rep(9) .. i) end"
                source.command("CONFIG", "SET", "rdbcompression", "no")
                source.command("EVAL", large, 0)
                change = self.restore(self.back_up(source), nodes=[target])
                self.assertEqual(common_contents(target), common_contents(source))
                self.assertNotIn("stream-features", change.answer.out)

    def test_hashes_with_expiring_fields(self):
        for seed, (old, new) in enumerate([("7.4", "valkey-9"), ("8.8", "valkey-9"), ("valkey-9", "7.4")]):
            with self.separate_case(old=old, new=new):
                source, target = self.server(version=old), self.target(new)
                replica = self.server(version=new, replica_of=target).wait_linked()
                add_hashes(source, seed)
                self.restore(self.back_up(source), nodes=[target])
                for node in target, replica:
                    self.assertEqual(contents(node), contents(source))

    def test_fields_expire_before_and_after_the_restore(self):
        for old, new in ("7.4", "valkey-9"), ("valkey-9", "7.4"):
            source, target = self.server(version=old), self.target(new)
            source.command("DEBUG", "SET-ACTIVE-EXPIRE", 0)
            for key, lifetime in ("gone", 1), ("partly", 1), ("later", 3000):
                source.command("HSET", key, "token", 1, *(["user", 2] if key == "partly" else []))
                source.command("HPEXPIRE", key, lifetime, "FIELDS", 1, "token")
            self.restore(self.back_up(source), nodes=[target])
            eventually("the server expires the last field", lambda target=target: target.command("DBSIZE") == 1)
            self.assertEqual(target.command("HGETALL", "partly"), [b"user", b"2"])

    def test_what_valkey_cannot_hold_of_a_stream_is_a_warning(self):
        source, target = self.server(version="8.8"), self.target("valkey-9")
        use_new_stream_features(source)
        path = self.back_up(source)
        checks = self.plan("restore rdb", path, nodes=[target])["checks"]
        self.assertEqual([check["verdict"] for check in checks if check["name"] == "stream-features"], ["warn"] * 2)
        self.restore(path, nodes=[target])
        claimed = target.command("XAUTOCLAIM", "released", "workers", "next", 3_600_000, 0, "JUSTID")[1]
        self.assertEqual((claimed, target.command("XPENDING", "released", "workers")[0]), ([b"1-0", b"3-0"], 3))
        self.assertEqual(target.command("XLEN", "idempotent"), 1)

    def test_a_missing_feature_is_refused_before_the_first_write(self):
        source = self.server(version="8.8")
        source.command("HSETEX", "session", "EX", 900, "FIELDS", 1, "token", 1)
        with_hash = self.back_up(source)
        source.command("ARSET", "slots", 0, "x")
        cases = [(with_hash, "valkey-8.1", "strict", "hash with expiring fields"),
                 (with_hash, "valkey-8.1", "relaxed", "hash with expiring fields"),
                 (self.back_up(source), "valkey-9", "strict", "slots in db0.*an array")]
        for path, version, strictness, words in cases:
            target = self.target(version, f"rdb-version-check {strictness}")
            target.command("SET", "stays", 1)
            change = self.refused(path, "--replace-all", "--confirm", target.address, nodes=[target],
                                  error="CHECK_FAILED")
            self.assert_says(change, "CHECK_FAILED", "restore|data-types", words, "--pattern")


class Migrate(Migrating):
    def test_streams_are_re_encoded_and_the_offsets_stay_equal(self):
        cases = [("8.6", "valkey-8.1", "no"), ("8.8", "valkey-9", "no"), ("8.8", "valkey-9", "yes")]
        for seed, (old, new, diskless) in enumerate(cases):
            with self.separate_case(old=old, new=new, diskless=diskless):
                options = f"repl-diskless-sync {diskless}", "repl-diskless-sync-delay 0"
                source, target = pair = self.pair(old, new, options, ("sanitize-dump-payload yes",))
                add_streams(source, seed)
                self.migrate("start", pair)
                self.assertEqual(common_contents(target), common_contents(source))
                source.command("XADD", "jobs", "1-0", "job", 1)
                source.command("XGROUP", "CREATE", "jobs", "workers", 0)
                source.command("XREADGROUP", "GROUP", "workers", "one", "STREAMS", "jobs", ">")
                self.assertEqual(self.migrate("switch", pair).result["lostBytes"], 0)
                self.assertEqual(target.command("XPENDING", "jobs", "workers")[0], 1)
                self.assertEqual(source.info("stats")["sync_full"], "1")

    def test_what_remains_is_named_and_points_to_restore(self):
        for kept, words in ("released", "XNACK"), ("idempotent", "IDMP"), ("session", "hash with expiring fields"):
            with self.separate_case(kept=kept):
                source, target = pair = self.pair("8.8", "valkey-9", ("repl-diskless-sync-delay 0",))
                use_new_stream_features(source)
                source.command("HSETEX", "session", "EX", 900, "FIELDS", 1, "token", 1)
                source.command("DEL", *({"released", "idempotent", "session"} - {kept}))
                change = self.migrate("start", pair, code=8, outcome="rolled-back")
                self.assert_says(change, "UNKNOWN_VALUE", f"key {kept} .*{words}", hint=f"restore.*redisctl backup rdb --host {source.address}$")
                self.assert_apart(source, target)
