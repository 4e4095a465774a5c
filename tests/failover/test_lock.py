"""The lock on plain hosts: with two masters or none, through a slow step, and after its holder has vanished."""
import os
import signal
import time

import dying
import speed
from changing import Changing, is_master
from servers import eventually

LIFETIME_SECONDS = 30


class Lock(Changing):
    def elsewhere(self):
        return {"XDG_STATE_HOME": str(self.state / "another-machine")}

    def assert_locked(self, nodes):
        answer = self.start("config set", "hz", "20", "--yes", nodes=nodes, env=self.elsewhere()).finish()
        self.assertEqual((answer.code, answer.document["errors"][0]["code"]), (6, "LOCKED"), answer)

    def slow_restore(self, seconds):
        """Its safety backup takes so long."""
        master, = nodes = self.written("repl-diskless-sync-delay 0", replicas=0)
        backup = self.start("backup rdb", "--dir", self.state, nodes=nodes).finish().document["items"][0]["id"]
        master.command("MSET", *(word for i in range(seconds) for word in (f"key:{i}", os.urandom(20_000))))
        master.command("CONFIG", "SET", "rdb-key-save-delay", 1_000_000)
        running = self.start("restore rdb", backup, "--dir", self.state, "--replace-all", "--confirm", master.address, nodes=nodes)
        running.until_event("safety-backup", "started")
        return nodes, running

    def test_it_outlives_its_lifetime_in_a_slow_step(self):
        nodes, running = self.slow_restore(LIFETIME_SECONDS + 8)
        time.sleep(LIFETIME_SECONDS + 2)
        self.assert_locked(nodes)
        left = nodes[0].command("TTL", "redisctl:lock")
        self.assertGreater(left, 0)
        speed.at_most(LIFETIME_SECONDS - left, LIFETIME_SECONDS - 15, "time since the lock was renewed")
        self.finished(running)
        self.assertEqual(nodes[0].command("KEYS", "*"), [b"one"])

    def test_nothing_is_deleted_after_it_was_lost(self):
        (master,), running = self.slow_restore(2)
        master.command("SET", "redisctl:lock", "jane@laptop/7/0123456789ab", "PX", 30_000)
        self.assert_says(self.finished(running, 6, "refused"), "LOCK_LOST", "was lost", "jane@laptop")
        self.assertEqual(master.command("EXISTS", "key:0", "redisctl:lock"), 2)

    def test_of_two_heals_that_keep_different_masters_one_runs(self):
        nodes = self.written()
        nodes[1].command("REPLICAOF", "NO", "ONE")
        flags = ["--apply", "--confirm", nodes[0].address]
        first = self.start("heal", *flags, "--keep", nodes[0].address, nodes=nodes, env=dying.env(stop_at_fsync=1)).until_stopped()
        second = self.change("heal", *flags, "--keep", nodes[1].address, nodes=nodes, env=self.elsewhere(), code=6, outcome="refused")
        self.assert_says(second, "LOCKED", "another change")
        self.finished(first.go_on())
        self.assert_one_master(nodes, nodes[0], seconds=15)

    def test_it_holds_without_a_master(self):
        nodes = self.written()
        self.kill(nodes)
        first = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes, env=dying.at_intent("promote")).until_stopped()
        self.assertFalse(any(is_master(node) for node in nodes[1:]))
        answer = self.start("config set", "hz", "20", "--yes", "--node", nodes[1].address, nodes=nodes, env=self.elsewhere()).finish()
        self.assertEqual((answer.code, answer.document["errors"][0]["code"]), (6, "LOCKED"), answer)
        self.finished(first.go_on())

    def test_a_vanished_holder_delays_an_emergency_failover_for_its_lifetime(self):
        nodes = self.written()
        frozen = self.start("switchover", "--yes", nodes=nodes, env={**self.elsewhere(), **dying.at_intent("probe")}).until_stopped()
        self.kill(nodes)
        self.emergency(nodes, code=6, outcome="refused")
        time.sleep(LIFETIME_SECONDS)
        promoted = self.emergency(nodes).result["to"]
        self.assertNotEqual(self.read(frozen.go_on().finish()).code, 0)
        self.assertEqual([node.address for node in nodes[1:] if is_master(node)], [promoted])

    def test_a_dry_run_holds_nothing(self):
        nodes = self.written()
        dry = self.start("failover", "--dry-run", nodes=nodes, env=dying.at_send("CLIENT\r\n$4\r\nLIST")).until_stopped()
        eventually("it is connected", lambda: b"name=redisctl:" in nodes[0].command("CLIENT", "LIST"))
        self.change("switchover", "--yes", nodes=nodes, env=self.elsewhere())
        dry.send(signal.SIGKILL)
