"""data diff on real servers: it finds every kind of difference, and none that versions, encodings, live writes or lag only suggest."""
import base64
import itertools
import random
import shlex
import threading
import unittest
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from asking import Asking, said
from keyboard import Keyboard
from links import DOWN, Relay
from memory import measured
from program import REDISCTL, environment
from resp import Client, ReplyError
from servers import Authority, Server, eventually
from versions import INSTALLED, VERSIONS

WRITABLE = "replica-read-only no"
NO_COMPACT_ENCODINGS = ("hash-max-ziplist-entries 0", "zset-max-ziplist-entries 0", "set-max-intset-entries 0", "list-max-ziplist-size 1",
                        "stream-node-max-entries 2", "hll-sparse-max-bytes 0")
FAR = 4_000_000_000_000  # Unix milliseconds
BINARY = b"bin\x00\xff\x1b[2J\n"


def run(server: Server, *commands: tuple) -> None:
    with server.client() as client:
        for command in commands:
            client.command(*command)


def repeat(server: Server, count: int, call: str) -> None:
    """Runs redis.call(`call`) for i from 1 to `count`."""
    with server.client() as client:
        for first in range(1, count + 1, 5000):
            client.command("EVAL", f"for i = {first}, {min(count, first + 4999)} do redis.call({call}) end", 0)


def fill(server: Server) -> int:
    """Writes every type, small and in several pieces. Returns the number of keys."""
    run(server, ("SET", "string", "text"), ("SET", "empty", ""), ("SET", "number", 12), ("SET", BINARY, BINARY), ("SET", "edge", "x" * 1024),
        ("SET", "long", "x" * 300_000), ("SET", "expiring", 1), ("PEXPIREAT", "expiring", FAR), ("RPUSH", "list", "a", "b", 3), ("SADD", "set", "b", "a", "c"),
        ("SADD", "integers", 3, 1, 2), ("HSET", "hash", "b", 1, "a", 2), ("PFADD", "hll", *range(200)),
        ("ZADD", "zset", 0.1, "a", 1e17, "b", "-inf", "c", "-0", "d", 1e-7, "e"), ("XADD", "stream", "1-1", "f", "v"), ("XADD", "stream", "2-1", "f", "w"),
        ("XGROUP", "CREATE", "stream", "group", 0), ("XREADGROUP", "GROUP", "group", "worker", "COUNT", 1, "STREAMS", "stream", ">"),
        ("XGROUP", "CREATE", "empty-stream", "group", "$", "MKSTREAM"), ("SELECT", 5), ("SET", "string", "elsewhere"))
    for call in ("'RPUSH', 'long-list', i", "'SADD', 'long-set', 'm' .. i", "'HSET', 'long-hash', i, i", "'ZADD', 'long-zset', i / 7, i",
                 "'XADD', 'long-stream', '5-' .. i, 'f', i"):
        repeat(server, 1500, call)
    return sum(int(line.split(",")[0].removeprefix("keys=")) for line in server.info("keyspace").values())


def kinds(keys: list) -> dict:
    return {key["key"]: key["kind"] for key in keys}


@contextmanager
def writing(server: Server, *steps: Callable[[Client, int], object]) -> Iterator[None]:
    """Calls each step in a loop, in a thread of its own."""
    stop, failures, started = threading.Event(), [], threading.Barrier(len(steps) + 1)

    def loop(step: Callable) -> None:
        with server.client() as client:
            started.wait()
            try:
                for i in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                    step(client, i)
            except (OSError, ReplyError) as error:
                failures.append(error)

    threads = [threading.Thread(target=loop, args=(step,)) for step in steps]
    for thread in threads:
        thread.start()
    started.wait()
    try:
        yield
    finally:
        stop.set()
        for thread in threads:
            thread.join()
    assert not failures, failures


class Diffing(Asking):
    def server(self, *options: str, **how) -> Server:
        return self.enterContext(Server(*options, **how))

    def pair(self, *options: str, version: str = INSTALLED) -> tuple[Server, Server]:
        master = self.server(*options, version=version)
        return master, self.server(WRITABLE, *options, replica_of=master, version=version).wait_linked()

    def diff(self, host: Server, *flags: str, code: int = 0) -> dict:
        return self.only(self.document("data diff", "DataDiff", "--host", host.address, *flags, code=code)["items"])

    def paste(self, hint: str) -> None:
        words = shlex.split(hint)[1:]
        self.ask(*words, "--yes", "--confirm", self.ask(*words, "--dry-run", "--json").document["instance"])


class Differences(Diffing):
    def test_equal_data_is_identical_and_nothing_is_written(self):
        master, replica = self.pair("repl-ping-replica-period 3600")
        keys = fill(master)
        replica.wait_linked().command("PFCOUNT", "hll")  # changes the cached count on the replica only
        offset = master.info()["master_repl_offset"]
        item = self.diff(master, "--read-only")
        self.assertEqual((item["result"], item["all"], item["equal"], item["sourceKeys"], item["hint"]), ("identical", True, keys, keys, None))
        self.assertEqual((item["source"], item["target"]), (master.address, replica.address))
        self.assertEqual(master.info()["master_repl_offset"], offset)
        self.assertEqual(master.info("errorstats"), {})

    def test_every_kind_is_found_and_the_hint_repairs_it(self):
        master, replica = self.pair()
        fill(master)
        replica.wait_linked()
        changes = {"string": ("APPEND", "!"), "long": ("SETRANGE", 299_999, "y"), "list": ("LSET", 0, "b"), "set": ("SREM", "a"), "hash": ("HSET", "a", 3),
                   "zset": ("ZADD", "0.10000000000000002", "a"), "hll": ("PFADD", "new"), "stream": ("XACK", "group", "1-1"), "empty-stream": ("XSETID", "9-9"),
                   "long-list": ("LSET", 1499, 0), "long-set": ("SADD", "new"), "long-hash": ("HSET", 700, 0), "long-zset": ("ZINCRBY", 0.01, 1500),
                   "long-stream": ("XDEL", "5-1400")}
        run(replica, *((command, key, *rest) for key, (command, *rest) in changes.items()), ("DEL", "empty", "number", BINARY), ("RPUSH", "number", 12),
            ("PEXPIREAT", "expiring", FAR + 5000), ("PEXPIREAT", "edge", FAR), ("SELECT", 9), ("SET", "own", 1))
        item = self.diff(master, "--limit", 100, code=1)
        others = {"empty": "missing", r"bin\x00\xff\x1b[2J\n": "missing", "number": "type", "expiring": "expiry", "edge": "expiry", "own": "extra"}
        self.assertEqual(kinds(item["differences"]), dict.fromkeys(changes, "value") | others)
        self.assertEqual((item["result"], item["different"], item["notCompared"]), ("different", 20, 0))
        self.assertLessEqual({(0, BINARY), (9, b"own")}, {(key["database"], base64.b64decode(key["keyBase64"])) for key in item["differences"]})
        text = self.ask("data", "diff", "--host", master.address, code=1).out
        self.assertIn(r"bin\x00\xff\x1b[2J\n", text)
        self.assertIn(f"redisctl resync-replica {replica.address} --full", text)
        self.paste(item["hint"])
        self.assertEqual(self.diff(master)["result"], "identical")

    def test_expiry_is_read_only_on_a_node_where_keys_have_one(self):
        master, replica = self.pair()
        run(master, ("MSET", "a", 1, "b", 2, "c", 3))
        replica.wait_linked()
        self.assertEqual(self.diff(master)["equal"], 3)
        self.assertEqual([server.info("commandstats").get("cmdstat_pexpiretime") for server in (master, replica)], [None, None])
        run(master, ("SET", "empty", ""))
        run(replica.wait_linked(), ("DEL", "empty", "c"))
        self.assertEqual(kinds(self.diff(master, code=1)["differences"]), {"empty": "missing", "c": "missing"})
        replica.command("PEXPIREAT", "a", FAR)
        self.assertEqual(kinds(self.diff(master, code=1)["differences"])["a"], "expiry")
        run(master, ("PEXPIREAT", "b", FAR))
        run(replica.wait_linked(), ("PERSIST", "a"), ("PERSIST", "b"))
        self.assertEqual(kinds(self.diff(master, code=1)["differences"]), {"empty": "missing", "c": "missing", "b": "expiry"})

    def test_over_tls(self):
        authority = self.enterContext(Authority())
        master = self.server(tls=authority)
        replica = self.server(WRITABLE, replica_of=master, tls=authority)
        keys = fill(master)
        replica.wait_linked().command("SETRANGE", "long", 299_999, "y")
        item = self.diff(master, "--all", "--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"], code=1)
        self.assertEqual((kinds(item["differences"]), item["equal"]), ({"long": "value"}, keys - 1))
        self.assertIn("--cacert", item["hint"])

    def test_an_empty_replica_at_the_right_offset_and_a_bounded_list(self):
        master, replica = self.pair()
        repeat(master, 3000, "'SET', i, i")
        replica.wait_linked().command("FLUSHALL")
        item = self.diff(master, code=1)
        self.assertEqual((item["different"], len(item["differences"]), item["targetKeys"]), (3000, 20, 0))

    def test_each_replica_has_its_result_and_node_picks_one(self):
        master, bad = self.pair()
        good, dead = (self.server(replica_of=master).wait_linked() for _ in range(2))
        bad.command("SET", "own", 1)
        dead.freeze()
        items = self.document("data diff", "DataDiff", "--host", master.address, "--timeout", "2s", code=1)["items"]
        self.assertEqual({item["target"]: item["result"] for item in items}, {bad.address: "different", good.address: "identical", dead.address: "unknown"})
        self.assertEqual(self.diff(master, "--node", good.address, "--timeout", "2s")["target"], good.address)

    def test_a_sample_is_not_called_identical(self):
        master, _ = self.pair()
        repeat(master, 30_000, "'SET', i, i")
        item = self.diff(master)
        self.assertEqual((item["result"], item["all"], item["sourceKeys"]), ("sample-matches", False, 30_000))
        self.assertAlmostEqual(item["equal"], 10_000, delta=100)
        text = self.ask("data", "diff", "--host", master.address, "--sample", 500).out
        self.assertRegex(text, r"5\d\d keys compared of 30000")
        self.assertNotIn("identical", text.lower())
        hint = self.diff(master, "--sample", 500)["hint"]
        everything = self.only(self.ask(*shlex.split(hint)[1:], "--json").document["items"])
        self.assertEqual((everything["result"], everything["equal"]), ("identical", 30_000))


class Versions(Diffing):
    def test_versions_and_encodings_make_no_difference(self):
        source = self.server()
        keys = fill(source)
        for version in (INSTALLED, *VERSIONS):
            with self.subTest(version=version), Server(*NO_COMPACT_ENCODINGS, version=version) as target:
                fill(target)
                item = self.diff(source, "--to-host", target.address)
                self.assertEqual((item["result"], item["equal"]), ("identical", keys))
                run(target, ("HSET", "long-hash", 1, 0), ("PEXPIREAT", "expiring", FAR + 100_000), ("XGROUP", "SETID", "stream", "group", "2-1"))
                self.assertEqual(kinds(self.diff(source, "--to-host", target.address, code=1)["differences"]),
                                 {"long-hash": "value", "expiring": "expiry", "stream": "value"})

    def test_the_expiry_of_hash_fields(self):
        source = self.server(version="7.4")
        expiring = (("HSET", "hash", "a", 1, "b", 2), ("HPEXPIREAT", "hash", FAR, "FIELDS", 1, "a"))
        run(source, *expiring)
        for version in ("8.8", "valkey-9", "valkey-8.1"):
            with self.subTest(version=version), Server(version=version) as target:
                run(target, expiring[0])
                self.assertEqual(kinds(self.diff(source, "--to-host", target.address, code=1)["differences"]), {"hash": "expiry"})
                if version != "valkey-8.1":
                    run(target, expiring[1])
                    self.diff(source, "--to-host", target.address)

    def test_a_module_type_is_not_compared(self):
        master, _ = self.pair(version="8.8")
        master.command("VADD", "vectors", "VALUES", 2, 1, 2, "a")
        item = self.diff(master, code=7)
        self.assertEqual((item["result"], item["equal"], kinds(item["notComparedKeys"])), ("unknown", 0, {"vectors": "unsupported"}))

    def test_access_counters_are_not_touched(self):
        master, replica = self.pair("maxmemory-policy allkeys-lfu", "lfu-log-factor 0", "lfu-decay-time 0", version="7.4")
        master.command("SET", "key", 1)
        replica.wait_linked()
        before = [node.command("OBJECT", "FREQ", "key") for node in (master, replica)]
        self.diff(master)
        self.assertEqual([node.command("OBJECT", "FREQ", "key") for node in (master, replica)], before)


def churn(client: Client, i: int) -> None:
    key = random.randrange(300)
    for command in (("INCR", "counter"), ("SET", f"hot:{key}", i), ("SET", f"brief:{key}", i, "PX", 1 + key), ("DEL", f"cold:{random.randrange(3000)}"),
                    ("SET", f"new:{i}", i, "EX", 1000), ("HSET", "long-hash", key, i), ("RPOPLPUSH", "long-list", "long-list"), ("DEL", "retyped"),
                    ("SADD" if i % 2 else "RPUSH", "retyped", 1), ("XADD", "stream", "MAXLEN", "~", 500, "*", "f", i)):
        client.command(*command)
    entries = client.command("XREADGROUP", "GROUP", "group", "worker", "COUNT", 1, "STREAMS", "stream", ">")
    client.command("XACK", "stream", "group", entries[0][1][0][0])


def toggle(client: Client, i: int) -> None:
    """Values that return to what they were, so that two equal reads of the master prove nothing."""
    client.command("MSET", *(word for key in range(8) for word in (f"toggle:{key}", i >> key & 1)))


class LiveWrites(Diffing):
    def lagging_pair(self, delay: float, version: str = INSTALLED) -> tuple[Server, Server, Relay]:
        master = self.server(version=version)
        link = self.enterContext(Relay(master.address))
        link.delay(delay, DOWN)
        replica = self.server(WRITABLE, f"replicaof 127.0.0.1 {link.port}", version=version)
        eventually("the replica is linked", lambda: replica.info()["master_link_status"] == "up")
        return master, replica, link

    def test_no_false_difference_and_no_real_one_missed(self):
        for version, delay in ((INSTALLED, 0), (INSTALLED, 0.15), ("6.0", 0.15), ("8.8", 0.05), ("valkey-9", 0.05)):
            with self.subTest(version=version, delay=delay):
                master, replica, _ = self.lagging_pair(delay, version)
                fill(master)
                repeat(master, 3000, "'SET', 'cold:' .. i, i")
                replica.command("SET", "own", 1)
                steps = [churn, toggle]
                if version in ("8.8", "valkey-9"):
                    steps.append(lambda client, i: client.command("HSETEX", "brief-hash", "PX", 1 + i % 200, "FIELDS", 1, i % 500, i))
                with writing(master, *steps):
                    item = self.diff(master, "--all", "--node", replica.address, code=1)
                self.assertEqual((kinds(item["differences"]), item["error"]), ({"own": "extra"}, None))
                self.assertLessEqual(set(kinds(item["notComparedKeys"]).values()), {"changing"})
                replica.command("DEL", "own")
                master.command("DEL", "brief-hash")
                self.assertEqual(self.diff(master, "--all", "--node", replica.address)["result"], "identical")

    def test_a_key_that_never_holds_still_is_not_compared(self):
        master, replica, _ = self.lagging_pair(0.1)
        repeat(master, 20_000, "'RPUSH', 'queue', i")
        with writing(master, lambda client, _: client.command("RPOPLPUSH", "queue", "queue")):
            item = self.diff(master, "--node", replica.address, code=7)
        self.assertEqual((item["result"], item["different"], kinds(item["notComparedKeys"])), ("unknown", 0, {"queue": "changing"}))

    def test_a_replica_that_does_not_catch_up_is_unknown(self):
        master, replica, link = self.lagging_pair(0)
        link.silence(DOWN)
        master.command("SET", "key", 1)
        item = self.diff(master, "--node", replica.address, "--wait", "300ms", code=7)
        self.assertEqual((item["result"], item["different"], item["error"]["code"]), ("unknown", 0, "REPLICA_BEHIND"))


class Load(Diffing):
    def test_large_keys_are_read_in_pieces_with_bounded_memory(self):
        master, replica = self.pair("client-output-buffer-limit replica 0 0 0")
        master.command("SETRANGE", "string", 100_000_000, "x")
        for call in ("'RPUSH', 'list', i", "'SADD', 'set', 'm' .. i", "'HSET', 'hash', i, i", "'ZADD', 'zset', i, i", "'XADD', 'stream', '1-' .. i, 'f', i"):
            repeat(master, 100_000, call)
        run(master, *[("RPUSH", "wide", "x" * 1_000_000)] * 100)
        replica.wait_linked()
        for node in (master, replica):
            node.command("CONFIG", "RESETSTAT")
        done, memory_kb = measured([REDISCTL, "data", "diff", "--all", "--host", master.address], env=environment(), timeout=120)
        self.assertEqual(done.returncode, 0, done)
        self.assertLess(memory_kb, 64_000)
        for node in (master, replica):
            calls = {name.removeprefix("cmdstat_"): int(line.split(",")[0].removeprefix("calls=")) for name, line in node.info("commandstats").items()}
            self.assertEqual(set(calls) & {"get", "dump", "hgetall", "smembers", "keys", "debug", "eval"}, set())
            for command in ("getrange", "lrange", "sscan", "hscan", "zrange", "xrange"):
                self.assertGreater(calls[command], 300, command)

    def test_the_rate_progress_and_ctrl_c(self):
        master, _ = self.pair()
        repeat(master, 3000, "'SET', i, i")
        self.assertGreater(self.ask("data", "diff", "--host", master.address, "--rate", 2000).seconds, 1.3)
        with Keyboard([REDISCTL, "data", "diff", "--host", master.address, "--rate", 100], environment()) as terminal:
            terminal.wait_for("comparing database 0:", "of 3000 keys")
            terminal.type("\x03")
            terminal.wait_for("UNKNOWN")
            self.assertEqual(terminal.end(), 130)


class Migration(Diffing):
    def test_each_stage_has_its_repair(self):
        old, new = self.server(), self.server()
        sides = ("--host", old.address, "--to-host", new.address)
        keys = fill(old)
        new.command("SET", "own", 1)
        apart = self.diff(old, *sides[2:], code=1)
        self.assertEqual(apart["different"], keys + 1)
        self.assertIn("migrate start", apart["hint"])
        self.paste(apart["hint"])
        self.assertEqual(self.diff(old, *sides[2:])["result"], "identical")

        run(new, ("CONFIG", "SET", "replica-read-only", "no"), ("SET", "own", 1))
        self.assertIn("migrate cancel", self.diff(old, *sides[2:], code=1)["hint"])
        run(new, ("DEL", "own"), ("CONFIG", "SET", "replica-read-only", "yes"))

        self.ask("migrate", "switch", *sides, "--yes", "--override", "latency")
        run(old, ("CONFIG", "SET", "replica-read-only", "no"), ("DEL", "string"), ("CONFIG", "SET", "replica-read-only", "yes"))
        moved = self.diff(old, *sides[2:], code=1)
        self.assertEqual((moved["source"], moved["target"], kinds(moved["differences"])), (new.address, old.address, {"string": "missing"}))
        self.paste(moved["hint"])
        self.diff(old, *sides[2:])

        # After the migration the new system is in use: no hint may overwrite it.
        self.ask("migrate", "finish", *sides, "--yes")
        new.command("SET", "later", 1)
        self.assertIn("migrate status", self.diff(old, *sides[2:], code=1)["hint"])

    def test_from_redis_to_valkey_under_writes(self):
        old, new = self.server(version="6.2"), self.server(version="valkey-9")
        fill(old)
        self.ask("migrate", "start", "--host", old.address, "--to-host", new.address, "--yes")
        with writing(old, lambda client, i: client.command("SET", f"key:{i}", i, "EX", 1000)):
            self.assertEqual(self.diff(old, "--to-host", new.address, "--all")["result"], "identical")

    def test_a_database_that_the_target_lacks(self):
        old, new = self.server(), self.server("databases 2")
        run(old, ("SELECT", 5), ("SET", "key", 1))
        item = self.diff(old, "--to-host", new.address, code=1)
        self.assertEqual(kinds(item["differences"]), {"key": "missing"})
        self.assertIn("config get databases", item["hint"])


class Failures(Diffing):
    def test_a_replica_without_a_link_is_unknown(self):
        master, replica = self.pair()
        replica.command("CONFIG", "SET", "masterauth", "wrong")
        replica.command("CONFIG", "SET", "masteruser", "nobody")
        master.command("CLIENT", "KILL", "TYPE", "replica")
        eventually("the link is down", lambda: replica.info()["master_link_status"] == "down")
        item = self.diff(replica, code=7)
        self.assertEqual((item["result"], item["error"]["code"]), ("unknown", "NOT_REPLICATING"))

    def test_a_replica_that_cannot_be_reached_is_unknown(self):
        master, _ = self.pair()
        self.server("replica-announce-port 1", replica_of=master)
        eventually("both replicas are attached", lambda: master.info()["connected_slaves"] == "2")
        items = self.document("data diff", "DataDiff", "--host", master.address, code=7)["items"]
        self.assertEqual(sorted(item["result"] for item in items), ["identical", "unknown"])

    def test_a_denied_command_is_named(self):
        master, replica = self.pair()
        master.command("HSET", "hash", "a", 1)
        replica.command("ACL", "SETUSER", "default", "-memory", "-time")
        self.diff(master)
        replica.command("ACL", "SETUSER", "default", "-hscan")
        item = self.diff(master, code=5)
        self.assertEqual(item["result"], "unknown")
        self.assertIn("+hscan", said(item["error"]))

    def test_the_documented_permissions_are_enough(self):
        master, replica = self.pair("user auditor on >pa55 ~* +@read +@connection +@transaction +info +time")
        fill(master)
        replica.command("SET", "own", 1)
        answer = self.ask("data", "diff", "--host", master.address, "--user", "auditor", "--json", code=1, env={"REDISCLI_AUTH": "pa55"})
        self.assertEqual((answer.document["errors"], answer.document["items"][0]["different"]), ([], 1))

    def test_bad_input(self):
        master, replica = self.pair()
        for flags, code, message in ((["--rate", "0"], 2, "--rate"), (["--sample", "x"], 2, "--sample"), (["--wait", "soon"], 2, "soon"),
                                     (["--node", master.address], 2, "is the master"), (["--node", "nobody"], 3, "no node named"),
                                     (["--node", replica.address, "--to-host", replica.address], 2, "leave out --node"),
                                     (["--to-host", master.address], 6, "same server")):
            with self.subTest(flags=flags):
                self.assertIn(message, self.ask("data", "diff", "--host", master.address, *flags, code=code).err)
        alone = self.server()
        self.assertIn("no replica", self.ask("data", "diff", "--host", alone.address, code=3).err)
        alone.stop()
        self.ask("data", "diff", "--host", alone.address, code=4)


if __name__ == "__main__":
    unittest.main()
