"""A change waits for a full resync or a load while it advances, and a running sync leaves nothing to resume."""
import signal

import dying
from changing import Changing
from servers import Server, eventually

# A load of the 3,000 keys then takes 150 s, unless the test ends it.
KEY_DELAY_US = 50_000


class SlowSync(Changing):
    def setUp(self):
        super().setUp()
        self.nodes = self.system("rdbcompression no", "loading-process-events-interval-bytes 1024")
        self.master, self.target, self.other = self.nodes
        self.master.command("EVAL", "for i = 1, 3000 do redis.call('SET', i, string.rep('x', 1000)) end", 0)
        self.target.wait_linked()
        self.other.wait_linked()

    def slow_down(self, node: Server, delay: int = KEY_DELAY_US) -> None:
        node.command("CONFIG", "SET", "key-load-delay", delay)

    def until_loading(self, node: Server) -> None:
        eventually("it loads", lambda: node.info("persistence")["loading"] == "1")

    def force_resync(self, node: Server, source: Server) -> None:
        self.slow_down(node)
        node.command("REPLICAOF", "NO", "ONE")
        node.command("REPLICAOF", source.host, source.port)
        self.until_loading(node)

    def restart_slowly(self, node: Server) -> None:
        node.save()
        node.stop()
        node.options.append(f"key-load-delay {KEY_DELAY_US}")
        node.wait = False
        node.start()

    def until_progress_is_logged(self, running, node: Server) -> None:
        """The first line comes after 30 s."""
        eventually("a progress line", lambda: f"{node.address} is loading its data: " in running.stderr(), 60, every=0.5)

    def switch_with_resync_of_old_master(self):
        stop = dying.at_intent("repoint")
        running = self.start("failover", "--promote", self.target.address, "--yes", nodes=self.nodes, env=stop).until_stopped()
        self.force_resync(self.master, self.target)
        return running.go_on()

    def test_a_failover_outlasts_its_step_timeout_and_logs_progress(self):
        running = self.switch_with_resync_of_old_master()
        self.until_progress_is_logged(running, self.master)
        self.slow_down(self.master, 0)
        self.assertEqual(self.finished(running).run_warnings, [])
        self.assert_one_master(self.nodes, self.target, seconds=20)

    def test_a_signal_ends_the_wait_of_a_failover_with_a_warning(self):
        running = self.switch_with_resync_of_old_master()
        running.until_event("old-follows", "started")
        running.send(signal.SIGINT)
        self.assertIn("STILL_SYNCING", [warning["code"] for warning in self.finished(running).result["warnings"]])
        self.assert_journals_closed()

    def test_an_explicit_timeout_holds_and_leaves_no_unfinished_change(self):
        self.slow_down(self.other)
        self.other.command("REPLICAOF", "NO", "ONE")
        self.other.command("FLUSHALL")
        flags = ("--apply", "--keep", self.master.address, "--confirm", self.master.address, "--wait", "2s")
        change = self.change("heal", *flags, nodes=self.nodes, code=9, outcome="incomplete")
        self.assert_says(change, "STILL_SYNCING", "", hint="redisctl wait")
        self.assert_journals_closed()

    def test_the_death_of_the_master_ends_the_wait(self):
        self.slow_down(self.other)
        running = self.start("resync-replica", self.other.address, "--full", "--yes", nodes=self.nodes)
        self.until_loading(self.other)
        self.master.stop()
        self.assert_says(self.finished(running, 9, "incomplete"), "UNREACHABLE", "during the resync", hint="redisctl failover")

    def test_a_loading_replica_is_named_and_then_attached(self):
        self.restart_slowly(self.other)
        checks = self.plan("failover", "--promote", self.target.address, nodes=self.nodes)["checks"]
        self.assertEqual([check["node"] for check in checks if check["name"] == "replica-resync"], [self.other.address])
        self.finish_beside_load(self.start("failover", "--promote", self.target.address, "--yes", nodes=self.nodes), self.nodes)

    def test_an_emergency_failover_attaches_a_loading_replica(self):
        self.restart_slowly(self.other)
        self.kill([self.master, self.target])
        flags = ("--accept-data-loss", "--confirm", self.master.address, "--promote", self.target.address)
        self.finish_beside_load(self.start("failover", *flags, nodes=self.nodes), self.nodes[1:])

    def finish_beside_load(self, running, nodes: list) -> None:
        self.until_progress_is_logged(running, self.other)
        eventually("it has loaded for 45 s", lambda: float(self.other.info("persistence")["loading_loaded_perc"]) > 30, 60, every=1)
        self.slow_down(self.other, 0)
        self.finished(running)
        self.assert_one_master(nodes, self.target, seconds=20)


class WithSentinels(Changing):
    def test_clients_do_not_wait_for_a_resync(self):
        instance = self.start_instance(sentinels=3, down_after=10_000)
        target, other = instance.replicas
        target.command("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        running = self.start("failover", *instance.flags(), "--promote", target.address, "--yes", env=dying.at_intent("repoint")).until_stopped()
        other.command("REPLICAOF", "NO", "ONE")
        other.command("REPLICAOF", target.host, target.port)
        running.go_on().until_event("move-late-clients", "done")
        target.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        steps = self.finished(running).steps("done")
        self.assertLess(steps.index("move-late-clients"), steps.index("replicas-linked"))
