"""A replica that differs from its master is reported, is not chosen, and blocks a planned switch."""
import shlex
import threading
import unittest

from program import redisctl
from servers import Server, eventually

SAVES = "save 3600 1"


class Candidates(unittest.TestCase):
    def setUp(self):
        self.master = self.enterContext(Server(SAVES))
        self.replica = self.enterContext(Server(SAVES, replica_of=self.master)).wait_linked()
        self.master.command("MSET", *(word for i in range(100) for word in (f"k{i}", i)))
        self.replica.wait_linked()

    def run_on(self, *words, code):
        # A busy machine can fail the latency check, which has its own tests.
        override = ("--override", "latency") if words[0] == "failover" else ()
        answer = redisctl(*words, *override, "--host", self.master.address, "--json")
        self.assertEqual(answer.code, code, answer)
        return answer

    def findings(self, command, code=1):
        return {finding["code"]: finding for finding in self.run_on(command, code=code).document["findings"]}

    def paste(self, hint):
        answer = redisctl(*shlex.split(hint)[1:], "--yes", "--confirm", self.master.address)
        self.assertEqual(answer.code, 0, answer)

    def write_on_replica(self, *words):
        self.replica.command("CONFIG", "SET", "replica-read-only", "no")
        self.replica.command(*words)
        self.replica.command("CONFIG", "SET", "replica-read-only", "yes")

    def keep_writing(self, *commands):
        def write():
            with self.master.client() as client:
                i = 0
                while not ended.is_set():
                    i += 1
                    for command in commands:
                        client.command(*command.format(i=i, slot=i % 50).split())

        ended = threading.Event()
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(ended.set)

    def test_an_emptied_replica_is_not_promoted(self):
        self.write_on_replica("FLUSHALL")
        found = self.findings("status")["REPLICA_DATA_DIFFERS"]
        self.assertEqual(found["severity"], "critical")
        self.assertIn("db0 has 0 keys, but the master has 100", found["message"])
        self.assertRegex(self.run_on("failover", "--yes", code=6).out, r"refused by preflight checks: data\b")
        self.assertEqual(self.master.info()["role"], "master")
        self.run_on("failover", "--dry-run", "--override", "data", code=0)
        self.paste(found["hint"])
        self.run_on("failover", "--yes", code=0)
        self.assertEqual(len(self.replica.command("KEYS", "k*")), 100)

    def test_the_intact_replica_is_chosen_for_a_switch_a_backup_and_an_emergency(self):
        intact = self.enterContext(Server(SAVES, "replica-priority 200", replica_of=self.master)).wait_linked()
        self.write_on_replica("DEL", "k1")
        self.assertIn(f'"to":"{intact.address}"', self.run_on("failover", "--dry-run", code=0).out.replace(" ", ""))
        self.assertEqual(self.run_on("backup", "rdb", "--dry-run", code=0).document["items"][0]["node"], intact.address)
        eventually("both have the same offset", lambda: intact.info()["slave_repl_offset"] == self.replica.info()["slave_repl_offset"])
        self.master.stop()
        hosts = ("--host", self.replica.address, "--host", intact.address)
        self.run_on("failover", *hosts, "--accept-data-loss", "--yes", "--confirm", self.replica.address, code=0)
        self.assertEqual((intact.info()["role"], intact.command("GET", "k1")), ("master", b"1"))

    def test_the_best_replica_that_passes_the_checks_is_chosen(self):
        second = self.enterContext(Server(SAVES, "replica-priority 200", replica_of=self.master)).wait_linked()

        def chosen(*flags):
            return self.run_on("failover", "--dry-run", *flags, code=0).document["to"]

        self.assertEqual(chosen(), self.replica.address)
        self.replica.command("CONFIG", "SET", "save", "")
        self.assertEqual(chosen(), second.address)
        self.assertEqual(chosen("--override", "persistence"), self.replica.address)
        self.run_on("failover", "--dry-run", "--promote", self.replica.address, code=6)
        self.run_on("failover", "--yes", code=0)
        self.assertEqual(second.info()["role"], "master")

    def test_live_writes_and_expiry_are_no_difference(self):
        # A synchronous FLUSHDB takes milliseconds on a Redis 8 replica, which status rightly reports.
        self.keep_writing("SET new{i} 1 PX 20", "SET hot{slot} {i}", "DEL hot{slot}", "SELECT 1", "MSET a 1 b 2 c 3 d 4 e 5 f 6 g 7 h 8", "FLUSHDB ASYNC",
                          "SELECT 0")
        for _ in range(10):
            self.assertEqual(self.findings("status", code=0), {})

    def test_missing_keys_are_found_under_live_writes(self):
        self.master.command("EVAL", "for i = 1, 50000 do redis.call('SET', 'many' .. i, 1) end", 0)
        self.replica.wait_linked()
        self.write_on_replica("FLUSHALL")
        self.keep_writing("INCR counter")
        self.assertIn("REPLICA_DATA_DIFFERS", self.findings("doctor"))

    def test_commands_that_the_replica_failed_to_apply(self):
        self.write_on_replica("SET", "jobs", "text")
        self.master.command("RPUSH", "jobs", 1)
        self.replica.wait_linked()
        found = self.findings("doctor", code=0)["REPLICA_DATA_DIFFERS"]
        self.assertIn("failed to apply 1 command", found["message"])
        self.assertRegex(self.run_on("failover", "--yes", code=6).out, r"refused by preflight checks: replication-errors\b")
        self.paste(found["hint"])
        self.assertEqual((self.findings("status", code=0), self.replica.command("TYPE", "jobs")), ({}, b"list"))

    def test_a_user_that_only_the_master_has(self):
        self.master.command("ACL", "SETUSER", "shop", "on", ">secret", "~shop:*", "+@all", "(+get ~other:*)")
        self.assertEqual(self.findings("doctor", code=0)["CANDIDATE_DIFFERS"]["severity"], "warning")
        self.run_on("failover", "--dry-run", code=0)
        with self.master.client() as application:
            application.command("AUTH", "shop", "secret")
            found = self.findings("doctor")["CANDIDATE_DIFFERS"]
            self.assertIn("the ACL user shop does not exist, and a client is connected to the master as this user", found["message"])
            self.assertRegex(self.run_on("failover", "--yes", code=6).out, r"refused by preflight checks: users\b")
            self.paste(found["hint"])
            self.assertIn(b"(~other:* resetchannels -@all +get)", self.replica.command("ACL", "LIST")[1])
            self.assertIn("user shop on", (self.replica.folder / "server.conf").read_text())
            self.run_on("failover", "--yes", code=0)
        self.assertEqual(self.replica.command("AUTH", "shop", "secret"), b"OK")

    def test_equal_users_of_different_versions_are_no_difference(self):
        user = "user shop on >secret ~shop:* resetchannels &events +@read +@write -flushall +auth"
        with Server(SAVES, user, version="6.2") as old, Server(SAVES, user, version="8.0", replica_of=old) as new:
            new.wait_linked()
            answer = redisctl("doctor", "--host", old.address, "--json")
            self.assertNotIn("CANDIDATE_DIFFERS", {finding["code"] for finding in answer.document["findings"]}, answer)


if __name__ == "__main__":
    unittest.main()
