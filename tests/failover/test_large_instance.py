"""redisctl does not harm an instance that has many clients, many users, or a lagging replica."""
from changing import Changing
from crowd import crowd
from links import DOWN, Relay
from round_trips import CountingRelay
from servers import Server, eventually
from versions import INSTALLED


class ManyClients(Changing):
    def commands_in_pause(self, nodes: list) -> list:
        master = nodes[0]
        master.command("CONFIG", "SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 10_000)
        self.change("failover", "--promote", nodes[1].address, "--yes", nodes=nodes)
        commands = [b" ".join(entry[3][:3]).decode() for entry in reversed(master.command("SLOWLOG", "GET", 10_000))]
        first = next(i for i, command in enumerate(commands) if command.startswith("CLIENT PAUSE"))
        return commands[first:commands.index("CLIENT UNPAUSE")]

    def test_the_pause_has_no_full_list_and_blocked_clients_are_closed(self):
        for count, command in ((3, b"BLPOP jobs 0"), (200, b"BLPOP jobs 0"), (200, b"XREAD BLOCK 0 STREAMS events $")):
            with self.separate_case(count=count, command=command):
                nodes = self.system(replicas=1)
                sockets = self.enterContext(crowd(nodes[0], 200)) + self.enterContext(crowd(nodes[0], count, command))
                commands = self.commands_in_pause(nodes)
                self.assertNotIn("CLIENT LIST", commands)
                self.assertLessEqual(commands.count("CLIENT KILL ID"), 64)
                self.assertEqual({one.recv(100) for one in sockets}, {b""})


class ManyUsers(Changing):
    RULES = ("on >secret ~app:* +@read", "off nopass allkeys +@all -flushall", "on >one >two ~a ~b +get")

    def differences(self, nodes: list) -> list:
        checks = self.start("failover", "--promote", nodes[1].address, "--dry-run", nodes=nodes).finish().document["checks"]
        return [check for check in checks if check["name"] == "users" and check["verdict"] != "ok"]

    def compare(self, version: str, rules: tuple) -> None:
        """The master has few users, and is read with ACL LIST. The replica's are read in batches, and must be equal."""
        master, replica = nodes = self.written(version=version, replicas=1)
        for node, count in ((master, len(rules)), (replica, 50)):
            for i in range(count):
                node.command("ACL", "SETUSER", f"user{i}", *rules[i % len(rules)].split())
        replica.command("CONFIG", "SET", "slowlog-log-slower-than", 0)
        replica.command("CONFIG", "SET", "slowlog-max-len", 10_000)
        self.assertEqual(self.differences(nodes), [])
        self.assertNotIn("CONDITION_UNKNOWN", self.start("doctor", nodes=nodes).finish().out)
        self.assertNotIn([b"ACL", b"LIST"], [entry[3] for entry in replica.command("SLOWLOG", "GET", 10_000)])
        replica.command("ACL", "SETUSER", "user0", "resetpass", ">other")
        self.assertIn("user0", str(self.differences(nodes)))

    def test_users_are_read_in_batches(self):
        self.compare(INSTALLED, (*self.RULES, "on >secret %R~logs:* &news +publish (~other:* allchannels +get)"))

    def test_doctor_reads_500_users_in_small_batches(self):
        master, replica = nodes = self.written(replicas=1)
        for node in nodes:
            with node.client() as client:
                for i in range(500):
                    client.command("ACL", "SETUSER", f"user{i}", *self.RULES[0].split())
        replica.command("ACL", "SETUSER", "user99", "resetpass", ">other")  # the last one in ACL USERS
        relay = self.enterContext(CountingRelay(master.address, 0))
        self.assertIn("user99", self.start("doctor", "--host", relay.address, "--host", replica.address).finish().out)
        batches = [data.count(b"GETUSER") for _, data in relay.requests]
        self.assertEqual((sum(batches), max(batches)), (501, 20))
        self.assertNotIn("cmdstat_acl|list", master.info("commandstats"))

    def test_redis_6(self):
        self.compare("6.2", (*self.RULES, "on >secret resetchannels &news +publish"))


class LaggingReplica(Changing):
    def test_the_plan_names_a_replica_that_the_backlog_does_not_cover(self):
        master, target = nodes = self.system(replicas=1)
        relay = self.enterContext(Relay(master.address))
        lagging = self.enterContext(Server(f"replicaof 127.0.0.1 {relay.port}"))
        eventually("it is linked", lambda: lagging.info()["master_link_status"] == "up")
        relay.silence(DOWN)
        master.command("SETRANGE", "key", 0, "x" * 2_000_000)
        target.wait_linked()

        def warnings() -> list:
            checks = self.plan("failover", "--promote", target.address, nodes=[*nodes, lagging])["checks"]
            return [check for check in checks if check["name"] == "replica-resync"]

        self.assertEqual(warnings(), [])
        target.command("CONFIG", "SET", "repl-backlog-size", "1mb")
        [warning] = warnings()
        self.assertEqual((warning["node"], warning["verdict"]), (lagging.address, "warn"))
        self.assertIn("redisctl config set repl-backlog-size", warning["hint"])
