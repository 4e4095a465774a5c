"""A planned switch blocks writes for at most --handover-timeout and a second, also when a Sentinel or redisctl hangs or dies. The exception is a target
that falls silent when it may have been promoted: then the old master stays closed until the target answers."""
import os
import signal
import time

import dying
import speed
from changing import Changing, is_master
from program import redisctl
from servers import eventually
from watched import NAME, Watched

LIMIT_SECONDS = 4  # the usual --handover-timeout, and a second
# Wide enough for a busy machine, and below the Sentinels' down-after: writes must not depend on their failover.
STUCK_SECONDS = 15
FAILOVER_SENT = "SENTINEL\r\n$8\r\nFAILOVER"


class Bounded(Changing):
    def assert_written_again(self, writer, master):
        """Writes resume without outside help, and nothing is lost."""
        result = self.assert_nothing_lost(writer, master)
        gap = (result.longest_gap_ms - result.late_ms) / 1000
        self.assertLess(gap, STUCK_SECONDS, result.errors)
        speed.at_most(gap, LIMIT_SECONDS, "write gap when redisctl is killed")

    def assert_ended(self, seconds: float = 30) -> None:
        def ended() -> bool:
            return self.journals() and all(any(one["record"] == "end" for one in records) for records in self.journals().values())

        eventually("its guardian has ended it", ended, seconds)

    def assert_ended_when_killed(self, step: str, master: int, *arguments: str) -> None:
        """By its guardian: the node of this number is the master then."""
        nodes = self.system()
        writer = self.writing(nodes)
        killed = self.change("failover", "--promote", nodes[1].address, *arguments, "--yes", nodes=nodes, code=None, env=dying.at_intent(step, "die"))
        self.assertEqual(killed.code, dying.KILLED, killed)
        self.assert_ended()
        self.assert_one_master([nodes[master], *(node for node in nodes if node is not nodes[master])], nodes[master], seconds=10)
        self.assert_written_again(writer, nodes[master])
        for journal in (self.state / "redisctl" / "ops").glob("*.jsonl"):
            journal.unlink()


class WithSentinels(Bounded, Watched):
    engine = "sentinel"
    down_after = 20_000
    sentinel_options = (f"sentinel failover-timeout {NAME} 60000",)

    def begun(self, nodes: list, *arguments):
        """Stopped right when the Sentinel has been told to promote."""
        return self.start("failover", "--promote", nodes[1].address, *arguments, "--yes", nodes=nodes, env=dying.at_send(FAILOVER_SENT)).until_stopped()

    def test_a_replica_that_hangs_when_it_is_promoted(self):
        nodes = self.system()
        writer = self.writing(nodes[:1])
        running = self.begun(nodes)
        os.kill(nodes[1].process.pid, signal.SIGSTOP)
        self.assert_closed_until_the_target_answers(running.go_on(), nodes, writer)

    def assert_closed_until_the_target_answers(self, running, nodes: list, writer) -> None:
        change = self.finished(running, 9, "unknown")
        self.assert_says(change, "UNCERTAIN", f"it is unknown whether {nodes[1].address} was promoted", "accepts no writes")
        self.assertIsNone(change.result["lostBytes"], change)
        self.assertNotEqual(self.write_troubles(nodes[0]), [])
        os.kill(nodes[1].process.pid, signal.SIGCONT)
        self.assert_ended(90)
        master = next(node for node in nodes if is_master(node))
        self.assert_one_master(nodes, master, seconds=30)
        eventually("the Sentinels agree", lambda: {self.said(sentinel)["port"] for sentinel in self.sentinels} == {str(master.port)})
        self.assert_nothing_lost(writer, master)

    def test_a_sentinel_that_hangs_when_it_is_told(self):
        """Writes return while the target follows. Whatever the Sentinel does when it wakes up, the result says so."""
        nodes = self.system()
        writer = self.writing(nodes[:1])
        running = self.begun(nodes)
        os.kill(self.sentinels[0].process.pid, signal.SIGSTOP)
        if is_master(nodes[1]):
            self.skipTest("it was faster than the signal")
        running.go_on()
        eventually("writes need all replicas", lambda: self.settings(nodes[0])["min-replicas-to-write"] == "2", 10)
        self.assertEqual(self.write_troubles(nodes[0]), [])
        os.kill(self.sentinels[0].process.pid, signal.SIGCONT)
        change = self.finished(running, 8, "rolled-back")
        end = time.monotonic() + 5
        while time.monotonic() < end:
            self.assertEqual([is_master(node) for node in nodes], [True, False, False], change)
            time.sleep(0.2)
        self.assert_untouched(nodes)
        self.assert_nothing_lost(writer, nodes[0])

    def test_ctrl_c_while_a_sentinel_promotes_nobody(self):
        nodes = self.system()
        writer = self.writing(nodes[:1])
        running = self.begun(nodes, "--handover-timeout", "20s")
        os.kill(nodes[1].process.pid, signal.SIGSTOP)
        running.go_on()
        running.send(signal.SIGINT)
        self.assert_closed_until_the_target_answers(running, nodes, writer)

    def test_killed_behind_the_fence(self):
        """Undone before the Sentinel is told, finished behind that."""
        for step, master in (("fence", 0), ("sentinel-failover", 1)):
            with self.subTest(step=step):
                self.assert_ended_when_killed(step, master)


class WithoutSentinels(Bounded):
    def test_killed_with_every_engine(self):
        for engine, step, master in (("fenced", "fence", 0), ("fenced", "park", 0), ("fenced", "promote", 1), ("failover-command", "hand-over", 1)):
            with self.subTest(engine=engine, step=step):
                self.assert_ended_when_killed(step, master, "--engine", engine)


class Rights(Watched):
    """What a Sentinel sends in one transaction, and which of it its user may not."""

    engine = "sentinel"
    sentinel_options = (f"sentinel auth-user {NAME} watcher", f"sentinel auth-pass {NAME} pa55-of-the-watcher")
    needed = ("slaveof", "config|rewrite", "client|kill", "exec")

    def test_each_missing_right_is_found_before_the_fence(self):
        user = "user watcher on >pa55-of-the-watcher allchannels +ping +info +role +subscribe +publish +client|setname +multi "
        user += " ".join(f"+{one}" for one in self.needed)
        nodes = self.system(user)
        told = [word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)]
        good = redisctl("sentinel", "check", *told, *self.hosts(nodes), "--json", env=self.environment())
        self.assertEqual((good.code, good.document["items"][0]["canFailOver"]), (0, True), good)
        for right in self.needed:
            with self.subTest(right=right):
                for node in nodes:
                    node.command("ACL", "SETUSER", "watcher", f"-{right}")
                found = redisctl("sentinel", "check", *told, *self.hosts(nodes), "--json", env=self.environment())
                self.assertEqual((found.code, found.document["items"][0]["canFailOver"]), (1, False), found)
                self.assertIn(f"ACL SETUSER watcher +{right}", str(found.document["items"][0]["obstacles"]), found)
                change = self.change("failover", "--yes", nodes=nodes, code=6, outcome="refused")
                self.assertIn("sentinel-rights", change.result["errors"][0]["message"], change)
                self.assertEqual(self.settings(nodes[0]), self.before[nodes[0]])
                for node in nodes:
                    node.command("ACL", "SETUSER", "watcher", f"+{right}")
        for node in nodes:  # without MULTI the commands run one by one, and the failover works
            node.command("ACL", "SETUSER", "watcher", "-multi")
        self.change("failover", "--yes", nodes=nodes)
