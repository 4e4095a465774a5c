"""A planned failover on plain hosts while the replica that is not the target is broken."""
import dying
from changing import PASSWORD, Change, Changing
from instance import known
from ports import free_port
from servers import eventually
from watched import Watched


class BrokenReplica:
    def setUp(self):
        super().setUp()
        self.nodes = self.written(f"masterauth {PASSWORD}", "repl-timeout 300", password=PASSWORD)
        self.old, self.target, self.broken = self.nodes

    def begin(self, *arguments, **how):
        return self.start("failover", "--promote", self.target.address, "--timeout", "2s", "--yes", *arguments, nodes=self.nodes, **how)

    def assert_switched(self, running) -> Change:
        change = self.finished(running)
        self.assertEqual((change.result["lostBytes"], self.target.info()["role"]), (0, "master"), change)
        self.assertEqual(self.old.info()["master_port"], str(self.target.port))
        self.assertEqual(self.target.command("GET", "one"), b"1")
        self.assert_journals_closed()
        return change

    def test_stopped(self):
        self.broken.stop()
        self.assert_says(self.finished(self.begin(), 6, "refused"), "CHECK_FAILED", "checks: other-nodes$", hint="--override other-nodes")
        change = self.assert_switched(self.begin("--override", "other-nodes"))
        self.assertIn(self.broken.address, " ".join(change.result["achieved"]))

    def test_hung(self):
        self.broken.freeze()
        self.assert_switched(self.begin())

    def test_link_down(self):
        self.broken.command("CONFIG", "SET", "masterauth", "wrong", "replica-priority", 1, "replica-serve-stale-data", "no")
        self.remember(self.broken)
        self.broken.command("CLIENT", "KILL", "TYPE", "master")
        self.assert_switched(self.begin())
        self.broken.command("CONFIG", "SET", "masterauth", PASSWORD)
        self.assert_one_master(self.nodes, self.target, seconds=20)

    def test_loading(self):
        self.old.command("EVAL", "for i = 1, 5000 do redis.call('SET', i, redis.sha1hex(i)) end", 0)
        self.broken.wait_linked().command("SAVE")
        self.broken.stop()
        self.broken.options += ["key-load-delay 20000", "loading-process-events-interval-bytes 1024"]
        self.broken.wait = False
        self.broken.start()
        running = self.begin()
        running.until_event("write", "done", seconds=60)
        self.assertEqual(self.broken.info("persistence")["loading"], "1")
        self.broken.command("CONFIG", "SET", "key-load-delay", 0)
        self.assert_switched(running)
        self.assert_one_master(self.nodes, self.target, seconds=20)


class WithoutSentinels(BrokenReplica, Changing):
    def test_a_possible_second_master_needs_an_override(self):
        self.broken.command("REPLICAOF", "NO", "ONE")
        self.broken.freeze()
        refused = self.finished(self.begin(), 6, "refused")
        self.assert_says(refused, "CHECK_FAILED", "checks: other-nodes$", hint="--override other-nodes")
        self.assert_switched(self.begin("--override", "other-nodes"))

    def test_crashes_again_during_the_failover(self):
        self.broken.command("CONFIG", "SET", "masterauth", "wrong")
        self.broken.command("CLIENT", "KILL", "TYPE", "master")
        running = self.begin(env=dying.at_intent("hand-over")).until_stopped()
        self.broken.stop()
        self.assert_switched(running.go_on())

    def test_heal_attaches_it_when_it_is_back(self):
        self.broken.stop()
        self.assert_switched(self.begin("--override", "other-nodes"))
        self.broken.start()
        eventually("it follows the old master", lambda: self.broken.info()["master_link_status"] == "up")
        self.change("heal", "--apply", "--yes", nodes=self.nodes)
        self.assert_one_master(self.nodes, self.target)

    def test_points_at_a_dead_address(self):
        self.broken.command("REPLICAOF", "127.0.0.1", free_port())
        self.assert_switched(self.begin("--override", "other-nodes"))
        self.assert_one_master(self.nodes, self.target, seconds=20)

    def test_a_stray_replica_with_newer_data_is_left_to_heal(self):
        self.broken.command("REPLICAOF", "NO", "ONE")
        self.broken.command("SET", "only-here", 1)
        self.broken.command("REPLICAOF", "127.0.0.1", free_port())
        self.assert_says(self.finished(self.begin(), 6, "refused"), "NO_MASTER", "", hint="redisctl heal")
        self.assertEqual(self.broken.command("GET", "only-here"), b"1")

    def test_refuses_replicaof(self):
        self.broken.command("ACL", "SETUSER", "default", "-replicaof")
        change = self.assert_switched(self.begin())
        self.assertEqual([warning["code"] for warning in change.run_warnings], ["NOPERM"], change)

    def test_a_hung_replica_does_not_count_for_min_replicas(self):
        self.target.command("CONFIG", "SET", "min-replicas-to-write", 2)
        self.broken.freeze()
        self.assert_says(self.finished(self.begin(), 6, "refused"), "CHECK_FAILED", "checks: min-replicas$")


class WithSentinels(BrokenReplica, Watched):
    def test_stopped_together_with_a_sentinel(self):
        self.broken.stop()
        self.sentinels[2].stop()
        self.assert_switched(self.begin("--override", "other-nodes"))
        self.assert_sentinels_name(self.target)

    def test_unannounced_replicas(self):
        for replica in self.target, self.broken:
            replica.command("CONFIG", "SET", "replica-announced", "no")
        eventually("the replicas are hidden", lambda: not any(known(one, "REPLICAS") for one in self.sentinels))
        self.assert_switched(self.begin())
        self.assert_sentinels_name(self.target)


class PromotedBySentinel(WithSentinels):
    engine = "sentinel"
