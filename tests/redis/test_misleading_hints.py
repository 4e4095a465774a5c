"""Situations in which the obvious hint is the wrong one."""
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking
from conditions import LongUptime, SamePort
from instance import NAME, Instance, known, master
from namespaces import TOOL, ServerNetwork
from program import redisctl
from servers import Sentinel, Server, Speaker, eventually


class MisleadingHints(Asking):
    def finding(self, code: str, *arguments: str) -> dict:
        answer = redisctl(*arguments, "--json", env={"REDISCLI_AUTH": PASSWORD})
        found = [finding for finding in answer.document["findings"] if finding["code"] == code]
        self.assertTrue(found, answer.document["findings"])
        return found[0]

    def file(self, name: str, text: str) -> Path:
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / name
        path.write_text(text)
        return path

    def test_config_is_disabled(self):
        server = self.enterContext(Server('rename-command CONFIG ""', "maxmemory 4mb"))
        server.command("SETRANGE", "large", 5 << 20, "x")
        self.assertRegex(self.finding("WRITES_REFUSED", "doctor", "--host", server.address)["hint"], r"^CONFIG is disabled, so set maxmemory \d+ in")

    def test_replicaof_is_disabled(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1, server_options=('rename-command REPLICAOF ""',)))
        instance.replicas[0].command("CONFIG", "SET", "save", "3600 1")
        self.assertNotIn("redisctl failover", self.finding("MASTER_NOT_PERSISTENT", "doctor", *instance.target())["hint"])

    def test_bursts_exceed_the_replica_buffer(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1, master_options=("client-output-buffer-limit replica 1mb 0 0",)))
        for resyncs in ("2", "3"):
            instance.master.command("SET", "burst", b"x" * (4 << 20))
            instance.master.command("DEL", "burst")
            eventually("a full resync", lambda resyncs=resyncs: instance.master.info("stats")["sync_full"] >= resyncs)
            instance.replicas[0].wait_linked()
        self.assertIn("config set client-output-buffer-limit", self.finding("FULL_COPIES", "doctor", *instance.target())["hint"])
        self.assertIn(f"slave {256 << 20} ", self.finding("SETTINGS_DIFFER", "doctor", *instance.target())["hint"])

    def test_a_sentinel_cannot_log_in(self):
        server = self.enterContext(Server(password=PASSWORD))
        sentinel = self.enterContext(Sentinel(f"sentinel auth-pass {NAME} former", f"sentinel down-after-milliseconds {NAME} 500",
                                              monitors={NAME: server}, quorum=2))
        eventually("it marks the master as down", lambda: "s_down" in master(sentinel)["flags"])
        self.assertIn("auth-pass", self.finding("SENTINEL_NO_QUORUM", "status", "--sentinel", sentinel.address)["message"])

    def test_a_sentinel_has_just_stopped(self):
        instance = self.enterContext(Instance())
        instance.sentinels.pop().stop()
        eventually("it is down", lambda: any("s_down" in peer["flags"] for peer in known(instance.sentinels[0], "SENTINELS")))
        self.assertRegex(self.finding("SENTINEL_GHOSTS", "doctor", *instance.flags())["hint"], "^start .*redisctl sentinel reset")

    def test_a_firewall_blocks_the_link(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1, conditions=(SamePort(),)))
        instance.net.cut(*instance.servers)
        instance.replicas[0].command("CLIENT", "KILL", "TYPE", "master")
        with instance.operator():
            self.assertIn("firewall", self.finding("REPLICA_LINK_DOWN", "status", *instance.target())["hint"])

    def test_a_proxy_closes_the_connection(self):
        self.assertIn("twemproxy", self.ask("status", "--host", self.enterContext(Speaker(b"")).address, code=4).said)

    def test_a_password_file_with_a_trailing_space(self):
        server = self.enterContext(Server(password=PASSWORD))
        answer = self.ask("ping", "--host", server.address, "--password-file", self.file("password", PASSWORD + " \n"), "--json", code=5)
        self.assertIn("whitespace", self.error(answer)["hint"])

    def test_an_aof_with_converted_line_ends(self):
        server = self.enterContext(Server())
        answer = self.ask("restore", "aof", self.file("appendonly.aof", "*2\n$6\nSELECT\n$1\n0\n"), "--host", server.address, "--dry-run", code=6)
        self.assertIn("CR LF", answer.err)
        self.assertNotIn("--fix", answer.err)

    def test_haproxy_findings_are_folded(self):
        backends = "".join(f"backend redis_{name}\n    mode tcp\n    server one 127.0.0.1:6379 check\n    server two 127.0.0.1:6380 check\n" for name in "ab")
        check = ("haproxy", "check", self.file("haproxy.cfg", backends), "--offline")
        found = [finding["code"] for finding in redisctl(*check, "--json").document["findings"]]
        self.assertGreater(len(found), len(set(found)))
        text = redisctl(*check).said.split()
        self.assertEqual({text.count(code) for code in found}, {1})

    def test_old_servers_fail_over_repeatedly(self):
        instance = self.enterContext(Instance(sentinels=1, replicas=1, quorum=1, down_after=5_000, conditions=(LongUptime(),)))
        sentinel, (old, new) = instance.sentinels[0], instance.servers
        for _ in range(5):
            sentinel.command("SENTINEL", "FAILOVER", NAME)
            eventually("it has failed over", lambda new=new: master(sentinel)["port"] == str(new.port))
            instance.wait_settled()
            old, new = new, old
        self.assertEqual(self.finding("FAILOVERS_REPEAT", "status", *instance.flags())["severity"], "warning")

    def test_a_sentinel_announces_the_name_of_another_machine(self):
        net = self.enterContext(ServerNetwork())
        server = self.enterContext(net.server())
        options = ("sentinel resolve-hostnames yes", f"sentinel down-after-milliseconds {NAME} 500")
        other = self.enterContext(net.sentinel(*options, monitors={NAME: server}))
        # The other Sentinel resolves the name to its own machine, where nothing listens on that port.
        misnamed = self.enterContext(net.sentinel(*options, "sentinel announce-hostnames yes", "sentinel announce-ip localhost", monitors={NAME: server}))
        eventually("the link is down", lambda: any("s_down" in peer["flags"] for peer in known(other, "SENTINELS")))
        with net.entered(TOOL):
            answer = redisctl("doctor", "--sentinel", other.address, "--sentinel", misnamed.address)
        self.assertIn("announce-ip localhost", " ".join(answer.out.split()))

    def test_a_master_in_protected_mode_is_not_replaced(self):
        net = self.enterContext(ServerNetwork())
        server = self.enterContext(net.server())
        replica = self.enterContext(net.server(replica_of=server)).wait_linked()
        with server.client() as client:
            client.command("CONFIG", "SET", "protected-mode", "yes")
            client.command("CLIENT", "KILL", "TYPE", "replica")
            with net.entered(TOOL):
                hint = self.finding("NO_MASTER", "status", "--host", replica.address)["hint"]
        self.assertNotRegex(hint, "redisctl (heal|failover)")

    def test_protected_mode_on_the_machine_of_the_master(self):
        net = self.enterContext(ServerNetwork())
        server = self.enterContext(net.server("bind 0.0.0.0"))
        replica = self.enterContext(net.server(replica_of=server)).wait_linked()
        with server.client() as client:
            client.command("CONFIG", "SET", "protected-mode", "yes")
            client.command("CLIENT", "KILL", "TYPE", "replica")
        with net.entered(server.host_name):
            findings = redisctl("status", "--host", f"127.0.0.1:{server.port}", "--host", replica.address, "--json").document["findings"]
        self.assertEqual([(finding["code"], finding["hint"].split()[1:3]) for finding in findings], [("REPLICA_LINK_DOWN", ["password", "rotate"])])

    def test_a_partition_is_one_cause(self):
        instance = self.enterContext(Instance(conditions=(SamePort(),)))
        alone = instance.sentinels[0]
        instance.net.isolate(alone, TOOL)
        eventually("it is cut off", lambda: all("s_down" in peer["flags"] for peer in known(alone, "SENTINELS")))
        for other in instance.sentinels[1:]:
            eventually("it is missed", lambda other=other: any("s_down" in peer["flags"] for peer in known(other, "SENTINELS")))
        with instance.operator():
            findings = redisctl("status", *instance.target(), "--json").document["findings"]
        links = [finding for finding in findings if finding["code"] == "SENTINEL_LINK_DOWN"]
        self.assertEqual([("partition" in finding["message"], finding["hint"].count("\n")) for finding in links], [(True, 0)] * 3, links)

    def test_a_sentinel_that_runs_at_another_address_is_not_restarted(self):
        net = self.enterContext(ServerNetwork())
        server = self.enterContext(net.server())
        other = self.enterContext(net.sentinel(monitors={NAME: server}))
        self.enterContext(net.sentinel(f"sentinel announce-ip {server.host}", "sentinel announce-port 1", monitors={NAME: server}))
        eventually("it is only heard", lambda: any(int(peer["last-ok-ping-reply"]) > 4500 for peer in known(other, "SENTINELS")), 20)
        with net.entered(TOOL):
            self.assertIn("announce-ip", self.finding("NODE_UNREACHABLE", "status", "--host", server.address)["hint"])

    def test_a_larger_backlog_would_fill_the_memory(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1, server_options=("maxmemory 12mb",)))
        instance.master.command("SETRANGE", "large", 9 << 20, "x")
        answer = redisctl("config", "set", "repl-backlog-size", "4mb", "--yes", *instance.target())
        self.assertEqual((answer.code, instance.master.info()["repl_backlog_size"]), (6, str(1 << 20)), answer)

    def test_snapshots_are_tried_before_they_are_enabled_on_the_master(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=1))
        instance.master.command("CONFIG", "SET", "save", "")
        instance.replicas[0].command("CONFIG", "SET", "save", "5 1")
        self.assertRegex(self.finding("SETTINGS_DIFFER", "doctor", *instance.target())["hint"], "^redisctl bgsave .* && redisctl config set save")
        (instance.master.folder / "dump.rdb").unlink(missing_ok=True)
        (instance.master.folder / "dump.rdb").mkdir()
        self.assertNotEqual(redisctl("bgsave", "--until-done", "--yes", *instance.target()).code, 0)
        self.assertEqual(redisctl("config", "set", "save", "5 1", "--yes", *instance.target()).code, 6)
        self.assertEqual(instance.master.command("SET", "key", 1), b"OK")

    def test_a_misspelled_command(self):
        server = self.enterContext(Server())
        self.assertIn("spelling", self.ask("exec", "--host", server.address, "--", "GTE", "key", code=1).err)

    def test_a_repeated_key_in_the_configuration(self):
        server = self.enterContext(Server())
        config = self.file("config.yaml", f"systems:\n  cache:\n    host: 127.0.0.1:1\n    host: {server.address}\n")
        self.assertIn("line 4", self.ask("status", "cache", "--config", config).err)
