"""A restore, a replay and a migration stop before maxmemory is reached, also if their estimate is wrong."""
import json
import re

import dying
from program import redisctl
from restoring import Restoring
from servers import Server
from test_migrate import Migrating
from test_restore_live import LOCK, arguments_of, repeat
from versions import INSTALLED

# Such a server needs several times the memory for the hashes of add_compact_hashes().
NO_COMPACT_HASHES = "hash-max-listpack-entries 0"


def used_memory(server: Server) -> int:
    return int(server.info("memory")["used_memory"])


def add_compact_hashes(server: Server, count: int = 4000) -> None:
    server.command("HSET", "h:0", *range(200))
    repeat(server, count - 1, "'COPY', 'h:0', 'h:' .. i")


class Estimate(Restoring):
    def test_data_that_does_not_fit_is_refused(self):
        """A server that has loaded the file shows how much it needs."""
        shapes = {"counters": "'SET', 'rate:' .. i, i, 'EX', 3600",
                  "sessions": "'SET', 'session:' .. i, redis.sha1hex(i), 'EX', 3600",
                  "pending": "'XADD', 'jobs', '*', 'id', i"}
        for version in INSTALLED, "valkey-9":
            for shape, command in shapes.items():
                with self.separate_case(version=version, shape=shape):
                    source, target = self.server(version=version), self.server(version=version)
                    repeat(source, 70_000, command)
                    if shape == "pending":
                        source.command("XGROUP", "CREATE", "jobs", "workers", 0)
                        repeat(source, 1, "'XREADGROUP', 'GROUP', 'workers', 'one', 'STREAMS', 'jobs', '>'")
                    path = self.back_up(source)
                    needed = used_memory(self.server(version=version, dump=path.read_bytes()))
                    target.command("CONFIG", "SET", "maxmemory", needed)
                    change = self.restore(path, nodes=[target], code=6, outcome="refused")
                    self.assert_says(change, "CHECK_FAILED", "memory")
                    target.command("CONFIG", "SET", "maxmemory", 2 * needed)
                    self.restore(path, nodes=[target])

    def test_a_replica_with_less_memory_counts(self):
        _, replica = nodes = self.system(replicas=1)
        replica.command("CONFIG", "SET", "maxmemory", "3mb")
        change = self.restore(self.backed_up(keys=3000, size=1000), nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "memory", replica.address)


class Watch(Restoring):
    def assert_has_room(self, server: Server) -> None:
        self.assertEqual(server.command("SET", "application", "x" * 100_000), b"OK")
        server.command("DEL", "application")
        self.assertNotIn("errorstat_OOM", server.info("errorstats"))

    def test_a_restore_stops_while_clients_can_write_and_continues_with_more_memory(self):
        source = self.server()
        add_compact_hashes(source)
        path = self.back_up(source)
        for policy in "noeviction", "volatile-lru":
            target = self.server(NO_COMPACT_HASHES, "maxmemory 14mb", f"maxmemory-policy {policy}")
            change = self.restore(path, nodes=[target], code=9, outcome="incomplete")
            self.assert_says(change, "MEMORY_LIMIT", "memory", hint=r"(?s)\A[^\n]*config set maxmemory .*--resume")
            self.assert_has_room(target)
            resume = arguments_of(change.result["errors"][0]["hint"])
            self.assertIn(self.change("restore rdb", *resume, code=None).code, (6, 9))
            self.assert_has_room(target)
            target.command("CONFIG", "SET", "maxmemory", "100mb")
            self.change("restore rdb", *resume)
            self.assert_holds(target, source.command("DEBUG", "DIGEST"))

    def test_it_stops_within_a_large_collection(self):
        source, target = self.server(), self.server("maxmemory 100mb")
        repeat(source, 200_000, "'ZADD', 'scores', i, i")
        path = self.back_up(source)
        running = self.start("restore rdb", path, "--confirm", target.address, nodes=[target], env=dying.at_send(LOCK))
        running.until_stopped()
        target.command("CONFIG", "SET", "maxmemory", "10mb")
        self.assert_says(self.finished(running.go_on(), 9, "incomplete"), "MEMORY_LIMIT", "memory")
        self.assert_has_room(target)
        self.assertEqual(self.keys(target), 0)

    def test_a_nearly_full_server_takes_its_own_backup(self):
        server = self.server("repl-backlog-size 16kb")
        repeat(server, 20_000, "'SET', 'session:' .. i, string.rep('x', 900), 'EX', 3600")
        path = self.back_up(server)
        server.command("CONFIG", "SET", "maxmemory", used_memory(server) * 100 // 96)
        self.restore(path, "--merge", "--no-safety-backup", nodes=[server])

    def test_a_replay_stops_between_transactions_and_saves_the_rest(self):
        def request(*words: object) -> str:
            return f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)

        target, path = self.server("maxmemory 20mb"), self.folder / "lost.resp"
        path.write_text(request("SELECT", 2) + "".join(
            request("MULTI") + request("SETRANGE", f"key:{i}", 1000, "x") + request("INCR", "count") + request("EXEC")
            for i in range(25_000)))
        flags = "--confirm", target.address, "--no-safety-backup"
        change = self.change("restore aof", path, "--replay", *flags, nodes=[target], code=9, outcome="incomplete")
        self.assert_says(change, "MEMORY_LIMIT", "memory", hint="config set maxmemory")
        self.assert_has_room(target)
        target.command("CONFIG", "SET", "maxmemory", 0)
        rest = re.search(r"redisctl restore aof .*", change.result["errors"][0]["hint"])[0]
        self.change("restore aof", *arguments_of(rest), *flags)
        with target.client() as client:
            client.command("SELECT", 2)
            self.assertEqual((client.command("GET", "count"), client.command("DBSIZE")), (b"25000", 25_001))


class Migration(Migrating):
    def test_a_replica_of_the_target_counts(self):
        source, target = pair = self.pair()
        replica = self.enterContext(Server("maxmemory 2mb", replica_of=target)).wait_linked()
        repeat(source, 3000, "'SET', 'page:' .. i, string.rep('x', 1000)")
        change = self.migrate("start", pair, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "maxmemory", replica.address, "config set maxmemory")

    def test_lower_encoding_limits_refuse_until_they_are_copied(self):
        source, target = pair = self.pair(to_options=(NO_COMPACT_HASHES, "maxmemory 14mb"))
        add_compact_hashes(source)
        change = self.migrate("start", pair, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "maxmemory", "hash-max-ziplist-entries", "--copy-settings")
        self.migrate("start", pair, "--copy-settings")
        self.assertEqual(target.command("OBJECT", "ENCODING", "h:1"), b"listpack")

    def test_the_hint_for_maxmemory_reaches_the_target(self):
        source, target = pair = self.pair(to_options=("maxmemory 2mb",))
        repeat(source, 3000, "'SET', 'page:' .. i, string.rep('x', 1000)")
        hint = self.migrate("start", pair, code=6, outcome="refused").result["errors"][0]["hint"]
        self.assertEqual(redisctl(*re.search(r"redisctl (config set .*)", hint)[1].split(), "--yes").code, 0)
        self.migrate("start", pair)

    def test_a_copy_that_outgrows_the_estimate_is_cancelled(self):
        options = ("repl-diskless-sync-delay 0",)
        source, target = pair = self.pair(options=options, to_options=("maxmemory 14mb",))
        add_compact_hashes(source)
        running = self.start("migrate start", *self.places(pair), "--yes", env=dying.at_intent("attach")).until_stopped()
        target.command("CONFIG", "SET", *NO_COMPACT_HASHES.split())
        running.go_on()
        answer = running.finish()
        result = json.loads(answer.out.splitlines()[-1])  # the cancellation has its own result before it
        self.assertEqual((answer.code, result["outcome"]), (8, "rolled-back"), answer)
        self.assertEqual(result["errors"][0]["code"], "MEMORY_LIMIT")
        self.assertRegex(result["errors"][0]["hint"], rf"\A[^\n]*config set maxmemory .*{target.address}")
        self.assert_apart(source, target)
        self.migrate("start", pair, "--override", "maxmemory")

    def test_a_full_cache_moves_to_one_of_the_same_size(self):
        cache = "maxmemory 8mb", "maxmemory-policy allkeys-lru", "repl-backlog-size 1mb", "repl-diskless-sync-delay 0"
        source, _ = pair = self.pair(options=cache, to_options=cache)
        repeat(source, 10_000, "'SET', 'page:' .. i, string.rep('x', 1000)")
        self.migrate("start", pair)
