"""`doctor` on plain hosts: what would be lost with a restart, what refuses writes, what a switch would change, in one look at real servers."""
import contextlib
import shlex
import threading
import unittest

from asking import PASSWORD, Asking
from instance import Instance
from program import redisctl
from resp import ReplyError
from servers import Server, eventually


class Doctor(Asking):
    def setUp(self):
        self.master = self.enterContext(Server("save 3600 1"))
        self.replica = self.enterContext(Server("save 3600 1", replica_of=self.master)).wait_linked()

    def examined(self, *arguments, code: int = 0) -> dict:
        """The one item, with its findings by code; but for the one that is said of every server without a password."""
        document = self.document("doctor", "Doctor", "--host", self.master.address, *arguments, code=code)
        item, = document["items"]
        self.areas = {area["area"]: area["verdict"] for area in item["areas"]}
        found = {finding["code"]: finding for finding in document["findings"]}
        self.open = found.pop("NO_PASSWORD")
        self.assertEqual(self.open["severity"], "info")
        return found

    def test_all_is_well(self):
        self.assertEqual(self.examined("--fail-on", "warning"), {})
        self.assertEqual(self.areas, {**dict.fromkeys(("Nodes", "Replication", "Who is the master"), "ok"), "Condition": "info"})

    def test_a_server_without_a_password(self):
        self.examined()
        self.assertEqual(self.open["message"], f"{self.master.address}, {self.replica.address} need no password: any client that reaches the port can read and delete all keys")
        self.assertRegex(self.open["hint"], r"^redisctl password rotate --new-password-file FILE --host \S+$")
        secret = self.master.folder / "secret"
        secret.write_text(PASSWORD, encoding="utf-8")
        self.ask(*self.open["hint"].replace("FILE", str(secret)).split()[1:], "--yes")
        codes = {finding["code"] for finding in self.document("doctor", "Doctor", "--host", self.master.address, env={"REDISCLI_AUTH": PASSWORD})["findings"]}
        self.assertEqual(codes, set())

    def test_a_master_that_saves_nothing(self):
        self.master.command("CONFIG", "SET", "save", "")
        found = self.examined(code=1)
        self.assertEqual(set(found), {"MASTER_NOT_PERSISTENT", "SETTINGS_DIFFER"})
        self.assertEqual((found["MASTER_NOT_PERSISTENT"]["severity"], found["MASTER_NOT_PERSISTENT"]["node"]), ("critical", self.master.address))
        self.assertIn("after a restart it is empty, and its replicas lose their data too", found["MASTER_NOT_PERSISTENT"]["message"])
        self.assertEqual(self.areas["Condition"], "critical")
        self.assertTrue(found["MASTER_NOT_PERSISTENT"]["hint"].startswith("redisctl failover "), found)

    def test_no_node_saves(self):
        for server in (self.master, self.replica):
            server.command("CONFIG", "SET", "save", "")
        hint = self.examined(code=1)["MASTER_NOT_PERSISTENT"]["hint"]
        for line in hint.split(" && "):
            words = shlex.split(line)[1:]
            self.ask(*words, *(["--yes"] if words[0] == "config" else []))
        self.assertEqual(self.examined("--fail-on", "warning"), {})
        self.assertTrue((self.master.folder / "dump.rdb").exists())

    def test_writes_that_a_replica_refused(self):
        with self.assertRaisesRegex(Exception, "READONLY"):
            self.replica.command("SET", "a", 1)
        found = self.examined("--fail-on", "warning")["WRITES_TO_REPLICA"]
        self.assertIn("refused 1 write with READONLY since startup: a client wrote", found["message"])
        self.assertEqual(found["severity"], "info")
        self.assertTrue(found["hint"].startswith("redisctl uri "), found)

    def test_writes_that_a_replica_refuses_now(self):
        def write():
            with self.replica.client() as client:
                while not ended.wait(0.01):
                    with contextlib.suppress(ReplyError):
                        client.command("SET", "a", 1)

        ended = threading.Event()
        writer = threading.Thread(target=write)
        writer.start()
        try:
            found = self.examined("--fail-on", "warning", code=1)["WRITES_TO_REPLICA"]
        finally:
            ended.set()
            writer.join()
        self.assertIn("with READONLY since startup, and the count is still rising: a client writes", found["message"])

    def test_a_master_that_refuses_writes(self):
        # An empty Redis 8 needs less than 1 MB.
        self.master.command("SETRANGE", "large", 1 << 20, "x")
        self.master.command("CONFIG", "SET", "maxmemory", "1mb")
        self.replica.command("CONFIG", "SET", "maxmemory", "1mb")
        with self.assertRaisesRegex(Exception, "OOM"):
            self.master.command("SET", "a", "x")
        found = self.examined(code=1)
        self.assertEqual(set(found), {"WRITES_REFUSED", "MEMORY_NEARLY_FULL"})
        self.assertEqual(found["WRITES_REFUSED"]["severity"], "critical")
        self.assertIn("refuses every write with OOM", found["WRITES_REFUSED"]["message"])
        self.master.command("CONFIG", "SET", "maxmemory", "0")
        found = self.examined()
        self.assertEqual(found["WRITES_REFUSED"]["severity"], "info")
        self.assertIn("with OOM since startup", found["WRITES_REFUSED"]["message"])

    def test_keys_that_are_thrown_away(self):
        for server in (self.master, self.replica):
            server.command("CONFIG", "SET", "maxmemory", "100mb")
            server.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        found = self.examined()
        self.assertEqual((set(found), found["EVICTS_KEYS"]["severity"]), ({"EVICTS_KEYS"}, "info"))
        self.master.command("MSET", *(word for i in range(100) for word in (f"k{i}", "x" * 10_000)))
        used = self.master.command("INFO", "memory").partition(b"used_memory:")[2].split()[0]
        self.master.command("CONFIG", "SET", "maxmemory", int(used) - 200_000)
        self.master.command("SET", "a", "x")
        found = self.examined()
        self.assertEqual(found["EVICTS_KEYS"]["severity"], "info", found)
        self.assertRegex(found["EVICTS_KEYS"]["message"], r"evicted \d+ keys \(allkeys-lru\)")

    def test_a_save_that_failed(self):
        # A folder stands where the file has to go.
        (self.master.folder / "dump.rdb" / "x").mkdir(parents=True)
        self.master.command("SET", "a", 1)
        eventually("the replica's full sync has ended", lambda: self.master.info("persistence")["rdb_bgsave_in_progress"] == "0")
        self.master.command("BGSAVE")
        eventually("the save failed", lambda: b"rdb_last_bgsave_status:err" in self.master.command("INFO", "persistence"))
        found = self.examined(code=1)
        self.assertEqual((found["SAVE_FAILED"]["severity"], found["SAVE_FAILED"]["node"]), ("critical", self.master.address))

    def test_a_silent_node_makes_the_rest_unknown(self):
        self.replica.stop()
        self.examined("--host", self.replica.address, "--timeout", "2s", code=1)
        self.assertEqual((self.areas["Nodes"], self.areas["Condition"]), ("critical", "unknown"))

    def test_people_get_the_problems_and_what_to_do(self):
        self.master.command("CONFIG", "SET", "save", "")
        answer = redisctl("doctor", "--host", self.master.address)
        self.assertEqual(answer.code, 1, answer)
        self.assertRegex(answer.out, r"\ACRITICAL .*\ncritical +MASTER_NOT_PERSISTENT ")
        self.assertRegex(answer.out.splitlines()[-1], r"^1 critical problem, 1 warning, \d+ note")
        self.assertRegex(redisctl("doctor", "--host", self.master.address, "-v").out, r"(?m)^Condition +critical +3$")
        self.assertIn("\n  hint: redisctl failover --dry-run --host ", answer.out)


class Intent(Asking):
    def findings(self, instance, code):
        return [finding for finding in self.document("doctor", "Doctor", *instance.target())["findings"] if finding["code"] == code]

    def test_idle_replicas_do_not_outvote_the_master(self):
        with Instance(sentinels=0, server_options=("save 3600 1",), master_options=("maxmemory-policy allkeys-lru",)) as instance:
            finding, = self.findings(instance, "SETTINGS_DIFFER")
            self.assertEqual(shlex.split(finding["hint"])[1:5], ["config", "set", "maxmemory-policy", "allkeys-lru"])

    def test_a_replica_that_is_never_promoted_may_have_its_own_settings(self):
        with Instance(sentinels=0, server_options=("save 3600 1",)) as instance:
            instance.replicas[1].command("CONFIG", "SET", "timeout", 300)
            self.assertEqual(len(self.findings(instance, "SETTINGS_DIFFER")), 1)
            instance.replicas[1].command("CONFIG", "SET", "replica-priority", 0)
            self.assertEqual(self.findings(instance, "SETTINGS_DIFFER"), [])

    def test_two_sentinels_are_too_few(self):
        for sentinels, severities in ((2, ["warning"]), (3, [])):
            with Instance(sentinels=sentinels, down_after=10_000, server_options=("save 3600 1",)) as instance:
                self.assertEqual([finding["severity"] for finding in self.findings(instance, "FEW_SENTINELS")], severities)


class Risks(Asking):
    """What a failover of the Sentinels would lose."""

    def said(self, council: Instance):
        findings = self.document("doctor", "Doctor", *council.flags(), env={"REDISCLI_AUTH": PASSWORD})["findings"]
        return next((finding for finding in findings if finding["code"] == "FAILOVER_CAN_LOSE_WRITES"), None)

    def test_writes_of_a_master_that_is_cut_off(self):
        with Instance(password=PASSWORD, down_after=5000, master_options=("save 3600 1", f"masterauth {PASSWORD}")) as council:
            said = self.said(council)
            master = council.master.address
            self.assertEqual((said["severity"], said["node"], said["message"]), (
                "info", master, f"min-replicas-to-write is 0: if {master} is cut off from its replicas, it keeps accepting writes, which a failover (after 5 s) then discards"))
            self.assertTrue(said["hint"].startswith("redisctl config set min-replicas-to-write 1 --sentinel "), said)
            with self.subTest("with one replica left the line would stop all writes"):
                council.replicas[1].command("REPLICAOF", "NO", "ONE")
                answer = redisctl("doctor", *council.flags(), "--json", env={"REDISCLI_AUTH": PASSWORD})
                self.assertNotIn("FAILOVER_CAN_LOSE_WRITES", {finding["code"] for finding in answer.document["findings"]}, answer)
                council.replicas[1].command("REPLICAOF", "127.0.0.1", council.master.port)
                council.replicas[1].wait_linked()
            with self.subTest("the line mends it"):
                self.ask(*said["hint"].split()[1:], "--yes", env={"REDISCLI_AUTH": PASSWORD})
                self.assertIsNone(self.said(council))


class Passwords(Asking):
    def test_a_replica_whose_password_for_the_master_is_wrong(self):
        with Server(password=PASSWORD) as master, Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=master) as replica:
            replica.wait_linked()
            replica.command("CONFIG", "SET", "masterauth", "an-old-one")
            answer = redisctl("doctor", "--host", master.address, "--host", replica.address, "--json", env={"REDISCLI_AUTH": PASSWORD})
            found = {finding["code"]: finding for finding in answer.document["findings"]}
            self.assertIn("REPLICA_CANNOT_LOG_IN", found, answer)
            self.assertIn("its link stays down, or will not recover after the next disconnection", found["REPLICA_CANNOT_LOG_IN"]["message"])
            self.assertIn("MASTER_CANNOT_LOG_IN", found, answer)
            for secret in (PASSWORD, "an-old-one"):
                self.assertNotIn(secret, answer.out + answer.err)
            master.command("CLIENT", "KILL", "TYPE", "replica")
            for code in ("REPLICA_CANNOT_LOG_IN", "MASTER_CANNOT_LOG_IN"):
                self.ask(*found[code]["hint"].split()[1:], "--yes", env={"REDISCLI_AUTH": PASSWORD})
            replica.wait_linked()
            answer = redisctl("doctor", "--host", master.address, "--host", replica.address, "--json", env={"REDISCLI_AUTH": PASSWORD})
            self.assertEqual({finding["code"] for finding in answer.document["findings"]} & {"REPLICA_CANNOT_LOG_IN", "MASTER_CANNOT_LOG_IN"}, set(), answer)

    def test_a_replica_that_came_back_empty(self):
        with Server(password=PASSWORD) as master, Server("masterauth an-old-one", password=PASSWORD) as empty:
            master.command("SET", "a", 1)
            empty.command("REPLICAOF", "127.0.0.1", master.port)
            answer = redisctl("doctor", "--host", master.address, "--host", empty.address, "--json", env={"REDISCLI_AUTH": PASSWORD})
            found = {finding["code"]: finding for finding in answer.document["findings"]}
            self.assertEqual(found["REPLICA_EMPTY"]["message"], f"{empty.address} has no keys, but {master.address} has 1")
            self.assertTrue(found["REPLICA_EMPTY"]["hint"].startswith(f"redisctl resync-replica {empty.address} --dry-run --host "), found)


if __name__ == "__main__":
    unittest.main()
