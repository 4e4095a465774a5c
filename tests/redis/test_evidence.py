"""Trouble that leaves the servers healthy, an unknown history, and a Redis Cluster that is down."""
import contextlib
import re
import socket
import subprocess

from asking import Asking
from resp import Client
from servers import Server, eventually, free_port

PASSWORD = "pa55-of-the-test"


def findings(document: dict, code: str) -> list[dict]:
    return [finding for finding in document["findings"] if finding["code"] == code]


class RefusedClients(Asking):
    def test_a_refused_login_is_a_note_with_its_address(self):
        server = self.enterContext(Server(password=PASSWORD))
        target, env = ["--host", server.address], {"REDISCLI_AUTH": PASSWORD}
        self.assertEqual(findings(self.document("status", "Status", *target, env=env), "COMMANDS_REJECTED"), [])
        for _ in range(2):
            with socket.create_connection(("127.0.0.1", server.port), 10) as application:
                application.sendall(b"AUTH outdated\r\n")
                application.recv(100)
                port = application.getsockname()[1]
        [finding] = findings(self.document("status", "Status", *target, "--fail-on", "warning", env=env), "COMMANDS_REJECTED")
        self.assertRegex(self.only(finding["evidence"])["text"], rf"2 times .*127\.0\.0\.1:{port}$")
        self.assertIn(f"127.0.0.1:{port}", self.ask("doctor", *target, env=env).out)

    def test_a_refused_command_is_named(self):
        server = self.enterContext(Server())
        server.command("ACL", "SETUSER", "shop", "on", ">shop", "~*", "+get")
        with Client(socket.create_connection(("127.0.0.1", server.port), 10)) as application:
            application.connection.sendall(b"AUTH shop shop\r\nHSET a b c\r\nCLIENT SETNAME shop\r\nDEL a\r\n")
            eventually("they are logged", lambda: len(server.command("ACL", "LOG")) == 3)
        [finding] = findings(self.document("status", "Status", "--host", server.address), "COMMANDS_REJECTED")
        self.assertEqual([quote["text"].split()[1] for quote in finding["evidence"]], ["del", "hset"])


class UnknownHistory(Asking):
    def test_a_restart_from_an_aof_does_not_hide_the_broken_link(self):
        master = self.enterContext(Server(password=PASSWORD))
        master.command("EVAL", "for i = 1, 500 do redis.call('set', 'key:' .. i, i) end", 0)
        replica = self.enterContext(Server("appendonly yes", f"masterauth {PASSWORD}", password=PASSWORD, replica_of=master))
        replica.wait_linked()
        eventually("it has an AOF", lambda: replica.info("persistence")["aof_rewrites"] != "0"
                   and replica.info("persistence")["aof_rewrite_in_progress"] == "0")
        replica.stop()
        replica.options += ["masterauth outdated"]
        replica.start()
        document = self.document("status", "Status", "--host", master.address, "--host", replica.address, code=1, env={"REDISCLI_AUTH": PASSWORD})
        self.assertEqual([finding["severity"] for finding in findings(document, "REPLICA_HAS_OWN_WRITES")], ["info"])
        [link] = findings(document, "REPLICA_LINK_DOWN")
        self.assertIn("masterauth", link["message"])
        self.assertNotIn("redisctl heal", link["hint"])


class RedisCluster(Asking):
    def test_a_dead_shard_is_critical_and_no_hint_lists_some_masters(self):
        with contextlib.ExitStack() as stack:
            nodes = [stack.enter_context(Server("cluster-enabled yes", f"cluster-port {free_port()}", "cluster-node-timeout 3000")) for _ in range(3)]
            subprocess.run(["redis-cli", "--cluster", "create", *(node.address for node in nodes), "--cluster-yes"],
                           check=True, capture_output=True, timeout=60)
            eventually("it works", lambda: b"cluster_state:ok" in nodes[0].command("CLUSTER", "INFO"))
            target = ["--host", nodes[0].address]
            self.assertEqual(findings(self.document("status", "Status", *target), "CLUSTER_DOWN"), [])
            refused = self.ask("backup", "rdb", *target, "--dir", nodes[0].folder / "backups", code=6)
            self.assertEqual(re.findall(r"backup rdb .*--node 127", refused.err), [])
            self.assertIn("CLUSTER NODES", refused.err)
            self.ask("heal", *target, code=0)

            nodes[2].stop()
            eventually("it is down", lambda: b"cluster_state:fail" in nodes[0].command("CLUSTER", "INFO"))
            for command, kind in (("status", "Status"), ("doctor", "Doctor")):
                [finding] = findings(self.document(command, kind, *target, code=1), "CLUSTER_DOWN")
                self.assertEqual(finding["severity"], "critical")
            self.assertIn("redis-cli --cluster", self.ask("heal", *target, code=6).err)
