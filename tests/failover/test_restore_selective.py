"""Restoring a part of a backup, and large keys in pieces."""
import os
import shlex
import signal

from links import UP, Relay
from restoring import Restoring
from servers import Sentinel, eventually
from versions import INSTALLED

STAGING = "redisctl:restore:partial:0"
MEMBERS = 25_000


def repeat(server, command: str, times: int = MEMBERS) -> None:
    server.command("EVAL", f"for i = 1, {times} do redis.call({command}) end", 0)


def calls(server, command: str) -> int:
    return int(server.info("commandstats").get(f"cmdstat_{command}", "calls=0").split(",")[0].removeprefix("calls="))


def counts(change) -> tuple:
    return tuple(change.result["proof"][name] for name in ("restored", "skipped", "expired"))


class Selection(Restoring):
    def test_patterns_select_what_keys_selects(self):
        source, target = self.server(), self.server()
        for key in b"a:1", b"a:2", b"b:1", b"a\0\xff", b"a*", b"a,b", b"a", b"]", b"!":
            source.command("SET", key, 1)
        path = self.back_up(source)
        for patterns in ["a:*"], ["a??"], ["[!a]"], ["[^a]*", "a\\*"], ["a,b"], ["[b-a]:[1"], ["none"]:
            target.command("FLUSHALL")
            expected = {key for pattern in patterns for key in source.command("KEYS", pattern)}
            change = self.restore(path, *(f"--pattern={pattern}" for pattern in patterns), nodes=[target])
            self.assertEqual(set(target.command("KEYS", "*")), expected, patterns)
            self.assertEqual(counts(change), (len(expected), 9 - len(expected), 0))
        self.assertEqual(self.start("restore rdb", path, "--db", 0, "--replace-all", nodes=[target]).finish().code, 2)

    def test_a_refusal_offers_only_the_modes_that_work(self):
        server = self.server()
        server.command("SET", "key", 1)
        [error] = self.restore(self.back_up(server), "--db", 0, nodes=[server], code=6, outcome="refused").result["errors"]
        self.assertEqual([mode in error["hint"] for mode in ("--only-missing", "--merge", "--replace-all")], [True, True, False])

    def test_the_plan_and_the_result_count_an_aof_alike(self):
        expired = [f"SET old:{i} 1 PXAT 1000" for i in range(500)]
        commands = ["SELECT 1", "SET a old", "SET b old", *expired, "SELECT 9", "SET c old", "SET d 1 PXAT 1000"]
        path = self.folder / "appendonly.aof"
        with path.open("w") as file:
            for words in map(str.split, commands):
                file.write(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words))
        target = self.server("databases 4")
        client = self.enterContext(target.client())
        client.command("SELECT", 1)
        client.command("SET", "a", "new")
        flags = path, "--db", 1, "--only-missing", "--confirm", target.address
        planned = self.plan("restore aof", *flags, nodes=[target])["baseline"]["databases"]
        self.assertEqual([(one["toRestore"], one["skipped"], one["expired"]) for one in planned.values()], [(1, 1, 500), (0, 2, 0)])
        self.assertEqual(counts(self.change("restore aof", *flags, nodes=[target])), (1, 3, 500))
        self.assertEqual(client.command("MGET", "a", "b"), [b"new", b"old"])

    def test_only_missing_keeps_a_library(self):
        source, target = self.server(), self.server()
        for server, name, value in (source, "a", 1), (source, "b", 1), (target, "a", 2):
            server.command("FUNCTION", "LOAD", f"#!lua name={name}\nredis.register_function('{name}', function() return {value} end)")
        self.restore(self.back_up(source), "--only-missing", nodes=[target])
        self.assertEqual([target.command("FCALL", name, 0) for name in "ab"], [2, 1])


class Pieces(Restoring):
    def round_trip(self, version: str, has_field_expiry: bool = False):
        source, target = self.server(version=version), self.server(version=version)
        repeat(source, "'SADD', 'set', i")
        repeat(source, "'HSET', 'hash', i, 'v' .. i")
        repeat(source, "'ZADD', 'zset', i / 7, i")
        source.command("ZADD", "zset", "inf", "a", "-inf", "b", "5e-324", "c", "1e300", "d")
        repeat(source, "'RPUSH', 'list', string.rep('x', i)", 4200)
        integers = [sign * (1 << bits) - 1 for bits in range(64) for sign in (1, -1)]
        source.command("RPUSH", "list", "", *integers, *(os.urandom(size) for size in (16377, 16378, 16379, 400_000)))
        source.command("EXPIRE", "zset", 9000)
        if has_field_expiry:
            source.command("HEXPIRE", "hash", 900, "FIELDS", 2, 1, 2)
            source.command("HEXPIRE", "hash", 9000, "FIELDS", 1, 3)
        self.assertEqual(counts(self.restore(self.back_up(source), nodes=[target])), (4, 0, 0))
        self.assert_holds(target, source.command("DEBUG", "DIGEST"))
        self.assertEqual(calls(target, "renamenx"), 4)
        self.assertAlmostEqual(target.command("TTL", "zset"), source.command("TTL", "zset"), delta=5)
        if has_field_expiry:
            times = "HPEXPIRETIME", "hash", "FIELDS", 4, 1, 2, 3, 4
            self.assertEqual(target.command(*times), source.command(*times))

    def test_7_0(self):
        self.round_trip(INSTALLED)

    def test_6_0(self):
        self.round_trip("6.0")

    def test_8_0(self):
        self.round_trip("8.0", has_field_expiry=True)

    def test_valkey_9(self):
        self.round_trip("valkey-9", has_field_expiry=True)

    def test_a_large_key_that_is_overwritten_is_freed_in_the_background(self):
        source, target = self.server(), self.server()
        source.command("SET", "key", "small", "EX", 900)
        repeat(target, "'HSET', 'key', i, string.rep('x', 1000)", 8000)
        self.restore(self.back_up(source), "--merge", "--no-safety-backup", nodes=[target])
        self.assert_holds(target, source.command("DEBUG", "DIGEST"))
        eventually("it is freed", lambda: target.info("memory")["lazyfreed_objects"] == "1")

    def test_without_scripts_a_key_is_restored_whole(self):
        source, target = self.server(), self.server('rename-command EVAL ""')
        repeat(source, "'SADD', 'set', i")
        self.restore(self.back_up(source), nodes=[target])
        self.assert_holds(target, source.command("DEBUG", "DIGEST"))

    def test_a_stall_longer_than_down_after_is_refused_before_the_flush(self):
        source, target = self.server(), self.server()
        source.command("SETRANGE", "bitmap", 80 << 20, "x")
        path = self.back_up(source)
        target.command("SET", "stays", 1)
        sentinel = self.enterContext(Sentinel(monitors={"mymaster": target}, quorum=2))
        sentinel.command("SENTINEL", "SET", "mymaster", "down-after-milliseconds", 600)
        change = self.refused(path, "--replace-all", "--sentinel", sentinel.address, "--confirm", "mymaster", nodes=[target], error="CHECK_FAILED")
        self.assert_says(change, "CHECK_FAILED", "stall", hint="redisctl sentinel set down-after-milliseconds")


class DuringALargeKey(Restoring):
    def setUp(self):
        super().setUp()
        source, self.target = self.server(), self.server()
        repeat(source, "'SADD', 'large', 'a long name of a member ' .. i")
        source.command("SET", "other", 1)
        self.path = self.back_up(source)
        self.relay = self.enterContext(Relay(self.target.address).throttle(200_000, UP))

    def begin(self, mode: str = "--only-missing"):
        address = self.relay.address
        running = self.start("restore rdb", self.path, mode, "--pattern", "l*", "--no-safety-backup", "--host", address, "--confirm", address)
        eventually("a piece is written", lambda: self.target.command("EXISTS", STAGING))
        self.assertNotEqual(self.target.command("TYPE", "large"), b"set")
        return running

    def kill(self) -> dict:
        running = self.begin()
        running.send(signal.SIGKILL)
        running.finish()
        self.relay.reset()
        self.relay.throttle(None)
        self.target.command("DEL", "redisctl:lock")  # it would expire after a minute
        return self.start("history").finish().document["items"][0]

    def assert_complete(self):
        self.assertEqual((self.target.command("KEYS", "*"), self.target.command("SCARD", "large")), ([b"large"], MEMBERS))

    def test_a_concurrent_write_wins(self):
        running = self.begin()
        self.target.command("SET", "large", "newer")
        self.relay.throttle(None)
        self.assertEqual(counts(self.finished(running)), (0, 2, 0))
        self.assertEqual((self.target.command("KEYS", "*"), self.target.command("GET", "large")), ([b"large"], b"newer"))

    def test_an_incomplete_key_replaces_nothing(self):
        self.target.command("SET", "large", "present")
        running = self.begin("--merge")
        self.target.command("DEL", STAGING)
        self.relay.throttle(None)
        self.assertEqual(self.finished(running, 9, "incomplete").result["errors"][0]["code"], "KEYS_MISSING")
        self.assertEqual((self.target.command("KEYS", "*"), self.target.command("GET", "large")), ([b"large"], b"present"))

    def test_a_broken_connection(self):
        running = self.begin()
        self.relay.reset()
        self.relay.throttle(None)
        self.finished(running)
        self.assert_complete()

    def test_the_hint_continues_with_the_same_selection(self):
        hint = self.kill()["goesOnBy"]
        self.refused(self.path, "--resume", "--confirm", self.target.address, nodes=[self.target], error="NOTHING_TO_RESUME")
        self.change("restore rdb", *shlex.split(hint)[3:])
        self.assert_complete()

    def test_forgetting_it_removes_the_temporary_key(self):
        self.change("abort", self.kill()["operation"], "--forget", nodes=[self.target])
        self.assertEqual(self.target.info("keyspace"), {})
