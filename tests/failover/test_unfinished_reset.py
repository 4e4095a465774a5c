"""A `sentinel reset` that stopped halfway blocks no other change."""
from changing import Changing, is_master
from instance import Instance, known, sees_peers
from servers import eventually


class UnfinishedReset(Changing):
    def setUp(self):
        super().setUp()
        self.instance = self.enterContext(Instance(sentinels=5, quorum=2, down_after=20_000))
        *self.alive, gone = self.instance.sentinels
        self.stop_sentinel(gone)
        self.set_hello_period(60_000)
        stopped = self.change("sentinel reset", *self.instance.flags(self.alive[0]), "--yes", "--wait", "1s", code=9, outcome="incomplete")
        hint = next(one["hint"] for one in stopped.result["warnings"] if one["code"] == "UNFINISHED")
        for sentinel in self.alive:
            self.assertRegex(hint, f"redisctl sentinel check .*--sentinel {sentinel.address}")
        self.first = next(one for one in self.alive if stopped.steps() == [f"reset-{one.address}"])

    def stop_sentinel(self, gone):
        gone.stop()
        self.alive = [one for one in self.alive if one is not gone]
        eventually("it is disconnected", lambda: all("disconnected" in one["flags"] for sentinel in self.alive
                                                     for one in known(sentinel, "SENTINELS") if one["port"] == str(gone.port)))

    def stop_another_sentinel(self):
        self.stop_sentinel(next(one for one in self.alive if one is not self.first))

    def set_hello_period(self, milliseconds):
        for sentinel in self.alive:
            sentinel.command("SENTINEL", "DEBUG", "publish-period", milliseconds)

    def resume_hellos(self):
        self.set_hello_period(300)
        eventually("it has found the others", lambda: sees_peers(self.first, len(self.alive) - 1))

    def reset(self, *flags, **expected):
        return self.change("sentinel reset", *self.instance.flags(*self.alive), "--yes", *flags, **expected)

    def test_a_new_reset_replaces_one_that_waits_for_a_lost_sentinel(self):
        self.stop_another_sentinel()
        self.resume_hellos()
        findings = self.start("status", *self.instance.flags(*self.alive)).finish().document["findings"]
        self.assertNotIn("CHANGE_UNFINISHED", [one["code"] for one in findings])
        self.reset()
        self.assertEqual([len(known(one, "SENTINELS")) for one in self.alive], [2, 2, 2])
        self.assert_journals_closed()

    def test_a_new_reset_does_not_isolate_the_quorum(self):
        self.stop_another_sentinel()
        self.assert_says(self.reset(code=6, outcome="refused"), "CHECK_FAILED", ".*quorum-left")
        self.assertEqual(sorted(len(known(one, "SENTINELS")) for one in self.alive), [0, 4, 4])

    def test_a_failover_is_not_blocked(self):
        self.resume_hellos()
        target = self.instance.replicas[0]
        self.change("failover", *self.instance.flags(*self.alive), "--yes", "--promote", target.address, "--override", "latency")
        self.assertTrue(is_master(target))
        self.assert_journals_closed()

    def test_the_replicas_identify_its_instance(self):
        history = self.start("history", nodes=self.instance.replicas[:1]).finish().document["items"]
        self.assertEqual([one["command"] for one in history], ["sentinel reset"])
