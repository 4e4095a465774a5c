"""Emergency failovers whose master is not simply gone, and what the other servers and the Sentinels are told."""
import shlex

from changing import Changing, is_master
from links import Relay
from namespaces import ServerNetwork
from program import redisctl
from servers import eventually
from watched import NAME, Watched


class WithoutAMaster(Watched):
    down_after = 30_000

    def hint_of_status(self, nodes, code):
        told = [word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)]
        status = redisctl("status", *self.hosts(nodes), *told, "--json", env=self.environment())
        return next(finding["hint"] for finding in status.document["findings"] if finding["code"] == code)

    def test_the_master_loads_older_data_than_its_replicas_hold(self):
        for sentinels in (3, 0):
            with self.subTest(sentinels=sentinels):
                master, *replicas = nodes = self.system("rdbcompression no", sentinels=sentinels)
                master.command("MSET", *(word for i in range(600) for word in (f"key:{i}", "x" * 2000)))
                master.save()
                master.command("SET", "late", "1")
                for replica in replicas:
                    replica.wait_linked()
                master.stop()
                master.options, master.wait = ["key-load-delay 100000", "loading-process-events-interval-bytes 1024"], False
                master.start()
                self.assertIn("redisctl failover --accept-data-loss", self.hint_of_status(nodes, "LOADING"))
                heal = self.start("heal", nodes=nodes).finish()
                self.assertIn("redisctl failover --accept-data-loss", heal.out + heal.err, heal)
                # A loading server refuses REPLICAOF, so it remains a second master, and the result says so.
                change = self.emergency(nodes, code=9, outcome="incomplete")
                self.assertIn("split brain", change.answer.err)
                new = next(node for node in replicas if is_master(node))
                self.assertEqual((change.result["to"], new.command("EXISTS", "late")), (new.address, 1), change)

    def test_every_node_is_a_replica_and_the_sentinels_name_one_of_them(self):
        nodes = self.written()
        nodes[0].command("REPLICAOF", "127.0.0.1", nodes[1].port)
        eventually("the circle is linked", lambda: nodes[0].info()["master_link_status"] == "up")
        self.assertIn("redisctl failover", self.hint_of_status(nodes, "NO_MASTER"))
        self.emergency(nodes)
        new = next(node for node in nodes if is_master(node))
        self.assert_one_master(nodes, new, seconds=10)
        self.assert_sentinels_name(new)

    def test_heal_promotes_a_node_of_that_circle_and_notifies_the_sentinels(self):
        nodes = self.written()
        nodes[2].command("CONFIG", "SET", "replica-priority", 10)
        self.remember(*nodes)
        nodes[0].command("REPLICAOF", "127.0.0.1", nodes[1].port)
        eventually("the circle is linked", lambda: nodes[0].info()["master_link_status"] == "up")
        self.change("heal", "--apply", "--yes", nodes=nodes)
        self.assert_one_master(nodes, nodes[2], seconds=10)
        self.assert_sentinels_name(nodes[2])


class Logins(Watched):
    sentinel_options = (f"sentinel auth-user {NAME} watcher", f"sentinel auth-pass {NAME} of-the-watcher")

    def test_the_sentinels_keep_their_own_login(self):
        """With two of three gone, and the last in TILT mode, redisctl promotes and notifies it."""
        nodes = self.written("user watcher on >of-the-watcher allchannels +@all", password="pa55-of-the-operator")
        self.sentinels[1].stop()
        self.sentinels[2].stop()
        self.tilt(self.sentinels[0])
        self.kill(nodes)
        change = self.emergency(nodes)
        self.assertEqual(change.result["engine"], "emergency", change)
        self.assert_sentinels_name(next(node for node in nodes[1:] if is_master(node)))
        saved = (self.sentinels[0].folder / "server.conf").read_text()
        self.assertIn(f"auth-pass {NAME} of-the-watcher", saved)
        self.assertNotIn("pa55-of-the-operator", saved)


class Addresses(Changing):
    def test_localhost_is_not_given_to_another_machine(self):
        net = self.enterContext(ServerNetwork())
        _, target, other = nodes = self.written(net=net)
        self.kill(nodes)
        local = f"localhost:{target.port}"
        hosts = ("--host", local, "--host", other.address)
        self.change("failover", *hosts, "--promote", local, "--accept-data-loss", "--confirm", local, inside=net.inside(target))
        self.assert_one_master([target, other], target)

    def test_the_port_of_a_tunnel_is_not_given_to_a_replica(self):
        _, target, other = nodes = self.written()
        self.kill(nodes)
        tunnel = self.enterContext(Relay(target.address))
        hosts = ("--host", tunnel.address, "--host", other.address)
        self.change("failover", *hosts, "--promote", tunnel.address, "--accept-data-loss", "--confirm", tunnel.address)
        self.assert_one_master([target, other], target)

    def test_the_lower_priority_wins_between_equal_replicas(self):
        for preferred in (1, 2):
            with self.subTest(preferred=preferred):
                nodes = self.written()
                nodes[preferred].command("CONFIG", "SET", "replica-priority", 10)
                self.kill(nodes)
                self.assertEqual(self.emergency(nodes).result["to"], nodes[preferred].address)


class OldMaster(Changing):
    def test_status_and_the_printed_line_see_it_when_it_returns(self):
        old, *replicas = nodes = self.written()
        old.save()
        self.kill(nodes)
        change = self.change("failover", "--accept-data-loss", "--confirm", replicas[0].address, nodes=replicas)
        self.assertEqual(redisctl("status", *self.hosts(replicas), env=self.environment()).code, 0, "while it is away it is no finding")
        old.start()
        old.command("SET", "stray", "1")
        status = redisctl("status", *self.hosts(replicas), "--json", env=self.environment())
        self.assertIn("SPLIT_BRAIN", [finding["code"] for finding in status.document["findings"]], status)
        hint = next(warning["hint"] for warning in change.result["warnings"] if warning["code"] == "OLD_MASTER_AWAY")
        elsewhere = self.environment({"XDG_STATE_HOME": str(self.state / "other-machine")})
        self.assertIn(old.address, redisctl(*shlex.split(hint)[1:], env=elsewhere).out)

    def test_status_sees_it_when_it_returns_without_data(self):
        old, *replicas = nodes = self.written()
        self.kill(nodes)
        self.change("failover", "--accept-data-loss", "--confirm", replicas[0].address, nodes=replicas)
        (old.folder / "dump.rdb").unlink(missing_ok=True)
        old.start()
        status = redisctl("status", *self.hosts(replicas), "--json", env=self.environment())
        self.assertIn("SPLIT_BRAIN", [finding["code"] for finding in status.document["findings"]], status)
