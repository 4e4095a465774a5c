"""Restores into a master that an application is using: conflicts, evictions, deletions, and the way back."""
import shlex

import dying
from datasets import fill
from program import redisctl
from restoring import Restoring
from servers import eventually
from versions import INSTALLED

LOCK = "$13\r\nredisctl:lock\r\n$"
RECORD_REMOVED = "DEL\r\n$16\r\nredisctl:restore"


def repeat(server, times: int, command: str) -> None:
    server.command("EVAL", f"for i = 1, {times} do redis.call({command}) end", 0)


def warnings(change) -> dict:
    return {warning["code"]: warning for warning in change.result["warnings"]}


def arguments_of(hint: str) -> list:
    """Of the last command in it, after `redisctl restore KIND`."""
    return shlex.split(hint.rpartition("redisctl restore ")[2].splitlines()[0])[1:]


class Live(Restoring):
    def paused(self, path, *flags, server, at: str = LOCK):
        """By default it stops after its checks, and before it writes."""
        return self.start("restore rdb", path, *flags, "--confirm", server.address, nodes=[server], env=dying.at_send(at)).until_stopped()


class Conflicts(Live):
    def test_they_are_named_and_the_hint_restores_only_them(self):
        server = self.server()
        repeat(server, 300, "'RPUSH', 'jobs[1]', i")
        server.command("MSET", b"id\0\xff", 500, "same", 1, "consumed", 1, "retyped", 1)
        path = self.back_up(server)
        server.command("FLUSHALL")
        server.command("RPUSH", "jobs[1]", "new")
        server.command("MSET", b"id\0\xff", 100, "same", 1)
        server.command("SADD", "retyped", 1)
        planned = self.plan("restore rdb", path, "--only-missing", nodes=[server])["baseline"]["conflicts"]
        self.assertEqual(planned["count"], 3)
        self.assertEqual(planned["keys"][0], {"key": "jobs[1]", "database": 0, "differs": True,
                                              "backup": {"type": "list", "length": 300}, "live": {"type": "list", "length": 1}})
        change = self.restore(path, "--only-missing", nodes=[server])
        self.assertEqual(change.result["proof"]["conflicts"], planned)

        server.command("DEL", "consumed", "jobs[1]")
        self.change("restore rdb", *arguments_of(warnings(change)["KEYS_DIFFER"]["hint"]), "--confirm", server.address)
        self.assertEqual(set(server.command("KEYS", "restored:*")), {b"restored:jobs[1]", b"restored:id\0\xff", b"restored:retyped"})
        self.assertEqual(server.command("EXISTS", "consumed", "jobs[1]"), 0)

    def test_another_encoding_is_no_difference(self):
        for version in "6.2", INSTALLED, "8.8":
            source = self.server(version=version)
            target = self.server("rdbcompression no", "hash-max-listpack-entries 0", "zset-max-listpack-entries 0", "set-max-intset-entries 0", version="8.8")
            fill(source)
            path = self.back_up(source)
            self.restore(path, nodes=[target])
            listed = self.plan("restore rdb", path, "--only-missing", nodes=[target])["baseline"]["conflicts"]["keys"]
            self.assertEqual([one for one in listed if one["differs"] or one["backup"]["type"] != "stream"], [])

    def test_keys_that_appear_after_the_plan_are_copied_too(self):
        server = self.server()
        for name in "early", "late":
            repeat(server, 25_000, f"'SADD', '{name}', 'member' .. i")
        server.command("SET", "small", "old", "EX", 900)
        path = self.back_up(server)
        server.command("FLUSHALL")
        server.command("SET", "early", "new")
        running = self.paused(path, "--only-missing", "--prefix", "old:", server=server)
        server.command("MSET", "late", "new", "small", "new")
        self.assertEqual(self.finished(running.go_on()).result["proof"]["copied"], 3)
        self.assertEqual(server.command("MGET", "early", "late", "small", "old:small"), [b"new", b"new", b"new", b"old"])
        self.assertEqual([server.command("SCARD", name) for name in ("old:early", "old:late")], [25_000] * 2)
        self.assertGreater(server.command("TTL", "old:small"), 0)

    def test_a_prefix_overwrites_nothing(self):
        server = self.server()
        server.command("SET", "key", "backup")
        path = self.back_up(server)
        server.command("MSET", "key", "live", "old:key", "taken")
        for flags in [], ["--only-missing"]:
            [error] = self.restore(path, "--prefix", "old:", *flags, nodes=[server], code=9, outcome="incomplete").result["errors"]
            self.assertEqual(error["code"], "PREFIX_IN_USE")
        self.change("restore rdb", *arguments_of(error["hint"]), "--confirm", server.address)
        self.assertEqual(server.command("MGET", "key", "old:key", "old:2:key"), [b"live", b"taken", b"backup"])

    def test_all_are_listed_with_v_even_if_unreadable(self):
        server = self.server()
        repeat(server, 6000, "'SET', i, i")
        path = self.back_up(server)
        server.command("ACL", "SETUSER", "default", "-dump", "-type")
        for flags, listed in ([], 1000), (["-v"], 6000):
            found = self.plan("restore rdb", path, "--only-missing", *flags, nodes=[server])["baseline"]["conflicts"]
            self.assertEqual((found["count"], [one["differs"] for one in found["keys"]]), (6000, [None] * listed))

    def test_only_a_complete_replacement_claims_the_time_of_the_data(self):
        server = self.server()
        server.command("SET", "key", 1)
        path = self.back_up(server)
        for mode in "--only-missing", "--merge", "--replace-all":
            answer = redisctl("restore", "rdb", path, mode, "--host", server.address, "--confirm", server.address, env=self.environment())
            self.assertEqual((answer.code, "the data is that of" in answer.out), (0, mode == "--replace-all"), answer)


class Memory(Live):
    def setUp(self):
        super().setUp()
        self.cache = self.server("maxmemory 20mb", "maxmemory-policy allkeys-lru")
        repeat(self.cache, 700, "'SET', 'page:' .. i, string.rep('<li>', 5000)")
        self.path = self.back_up(self.cache)

    def replace_pages_by_live_keys(self) -> None:
        repeat(self.cache, 700, "'DEL', 'page:' .. i")
        repeat(self.cache, 14_000, "'SET', 'live:' .. i, string.rep('x', 1000)")

    def evicted(self) -> int:
        return int(self.cache.info("stats")["evicted_keys"])

    def test_compressed_values_count_in_full(self):
        self.replace_pages_by_live_keys()
        change = self.refused(self.path, "--only-missing", "--confirm", self.cache.address, nodes=[self.cache], error="CHECK_FAILED")
        self.assert_says(change, "CHECK_FAILED", "memory")

    def test_replaced_keys_need_no_more_memory_but_copies_do(self):
        for mode in "--merge", "--replace-all":
            self.restore(self.path, mode, nodes=[self.cache])
        repeat(self.cache, 700, "'SETRANGE', 'page:' .. i, 0, 'x'")
        self.refused(self.path, "--only-missing", "--prefix", "old:", "--confirm", self.cache.address, nodes=[self.cache], error="CHECK_FAILED")
        self.assertEqual(self.evicted(), 0)

    def test_it_stops_when_evictions_begin(self):
        running = self.paused(self.path, "--only-missing", server=self.cache)
        self.replace_pages_by_live_keys()
        result = self.finished(running.go_on(), 9, "incomplete").result
        self.assertEqual([error["code"] for error in result["errors"]], ["KEYS_EVICTED"])
        self.assertTrue(0 < result["proof"]["evicted"] <= self.evicted() < 500, self.evicted())
        self.cache.command("CONFIG", "SET", "maxmemory", 0)
        resumed = self.change("restore rdb", *arguments_of(result["errors"][0]["hint"]), "--override", "memory")
        self.assertEqual(resumed.result["proof"]["restored"], 700)
        self.assertIn(str(self.path), warnings(resumed)["KEYS_EVICTED"]["hint"])

    def test_a_replay_that_may_not_fit_is_refused(self):
        path = self.folder / "lost.resp"
        path.write_text("".join(f"*3\r\n$3\r\nSET\r\n$4\r\n{i}\r\n$9000\r\n{'x' * 9000}\r\n" for i in range(1000, 2000)))
        flags = path, "--replay", "--confirm", self.cache.address
        self.assert_says(self.change("restore aof", *flags, nodes=[self.cache], code=6, outcome="refused"), "CHECK_FAILED", "memory")
        self.assertIn("KEYS_EVICTED", warnings(self.change("restore aof", *flags, "--override", "memory", nodes=[self.cache])))

    def test_accepted_evictions_are_reported(self):
        self.replace_pages_by_live_keys()
        change = self.restore(self.path, "--only-missing", "--override", "memory", nodes=[self.cache])
        self.assertIn("KEYS_EVICTED", warnings(change))
        self.assertGreater(change.result["proof"]["evicted"], 1000)


class Verdict(Live):
    def test_keys_that_clients_delete_are_no_failure(self):
        server = self.server()
        repeat(server, 20, "'SET', 'job:' .. i, i")
        path = self.back_up(server)
        for mode in "--merge", "--replace-all":
            running = self.paused(path, mode, server=server, at=RECORD_REMOVED)
            repeat(server, 15, "'DEL', 'job:' .. i")
            self.assertFalse(warnings(self.finished(running.go_on()))["KEYS_MISSING"]["hint"])


class Undo(Live):
    def test_the_safety_backup_does_not_lag_with_the_replica(self):
        master, replica = nodes = self.written(replicas=1)
        path = self.back_up(master)
        replica.command("CLIENT", "PAUSE", 600_000, "WRITE")
        master.command("SET", "one", "acknowledged")
        change = self.restore(path, "--replace-all", "--wait", "1s", nodes=nodes)
        replica.command("CLIENT", "UNPAUSE")
        self.restore(change.result["proof"]["safetyBackup"], "--replace-all", nodes=nodes)
        self.assertEqual(master.command("GET", "one"), b"acknowledged")

    def split_brain(self) -> list:
        """Sessions expire and a job is taken on the second node, but not on the first."""
        kept, old = nodes = self.written("repl-diskless-sync-delay 0", "enable-debug-command yes", replicas=1)
        repeat(kept, 50, "'SET', 'session:' .. i, i, 'EX', 3600")
        kept.command("LPUSH", "jobs", "a", "b")
        eventually("it is replicated", lambda: old.command("LLEN", "jobs") == 2)
        old.command("REPLICAOF", "NO", "ONE")
        repeat(old, 50, "'PEXPIRE', 'session:' .. i, 200")
        eventually("they have expired", lambda: old.info("stats")["expired_keys"] == "50")
        old.command("RPOP", "jobs")
        old.command("SET", "order", "paid")
        return nodes

    def test_the_printed_replay_deletes_nothing(self):
        kept, _ = nodes = self.split_brain()
        healed = redisctl("heal", *self.hosts(nodes), "--apply", "--keep", kept.address, "--confirm", kept.address, env=self.environment())
        proof = self.change("restore aof", *arguments_of(healed.out), "--confirm", kept.address).result["proof"]
        self.assertEqual((proof["writes"], proof["skipped"]), (1, 101))
        self.assertEqual((len(kept.command("KEYS", "session:*")), kept.command("LLEN", "jobs"), kept.command("GET", "order")), (50, 2, b"paid"))

    def test_a_full_replay_counts_its_deletions_and_can_be_undone(self):
        kept, old = nodes = self.split_brain()
        old.command("DEL", "one")
        [saved] = self.change("heal", "--apply", "--keep", kept.address, "--confirm", kept.address, nodes=nodes).result["unshared"]
        self.assertEqual((saved["writes"], saved["commands"]["DEL"]), (53, 1), "expiries are no lost writes")
        plan = self.plan("restore aof", saved["file"], "--replay", nodes=nodes)
        self.assertEqual(plan["baseline"]["deletions"], {"DEL": 51, "RPOP": 1, "expired PEXPIREAT": 50})
        self.assertIn("--skip-deletes", next(check["hint"] for check in plan["checks"] if check["name"] == "deletions"))
        before = kept.command("DEBUG", "DIGEST")
        change = self.change("restore aof", saved["file"], "--replay", "--confirm", kept.address, nodes=nodes)
        self.assertEqual(kept.command("KEYS", "session:*"), [])
        self.restore(change.result["proof"]["safetyBackup"], "--replace-all", nodes=nodes)
        self.assert_holds(kept, before)
