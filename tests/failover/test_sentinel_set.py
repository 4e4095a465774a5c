"""`redisctl sentinel set`: a setting on all real Sentinels, or on none."""
import time

import speed
from changing import Changing, is_master
from instance import NAME, Instance, master
from servers import eventually


class Setting(Changing):
    def council(self, **how) -> Instance:
        return self.enterContext(Instance(**how))

    def set(self, council: Instance, *arguments, **how):
        return self.change("sentinel set", *arguments[:2], *council.flags(), *arguments[2:], **how)

    def values(self, council: Instance, name: str) -> list:
        return [master(one)[name] for one in council.sentinels]

    def test_all_of_them(self):
        council = self.council()
        first = council.sentinels[0].address
        plan = self.plan("sentinel set", "down-after-milliseconds", "5s", *council.flags())
        self.assertEqual([step["id"] for step in plan["steps"]], [f"set-{one.address}" for one in council.sentinels])
        self.assertEqual(plan["steps"][0]["action"]["commands"], [f"{first}> SENTINEL SET {NAME} down-after-milliseconds 5000"])
        self.assertEqual(plan["steps"][0]["undo"][0]["commands"], [f"{first}> SENTINEL SET {NAME} down-after-milliseconds 1000"])
        self.assertEqual(self.values(council, "down-after-milliseconds"), ["1000"] * 3, "a dry run changes nothing")
        change = self.set(council, "down-after-milliseconds", "5s", "--yes")
        self.assertEqual(self.values(council, "down-after-milliseconds"), ["5000"] * 3)
        self.assertEqual(change.result["achieved"][0], f"{first} has down-after-milliseconds 5000 (previously down-after-milliseconds 1000)")
        self.assertFalse(self.set(council, "down-after-milliseconds", "5000", "--yes", outcome="noop").result["changed"])
        for name, value in (("quorum", "3"), ("parallel-syncs", "2"), ("failover-timeout", "30000")):
            self.set(council, name, value, "--yes")
            self.assertEqual(self.values(council, name), [value] * 3)
        self.assert_journals_closed()

    def test_one_that_refuses_takes_back_what_was_done(self):
        council = self.council()
        council.sentinels[2].command("ACL", "SETUSER", "default", "-sentinel|set")
        change = self.set(council, "down-after-milliseconds", "9000", "--yes", code=8, outcome="rolled-back")
        self.assertEqual(change.steps("undone"), [f"set-{one.address}" for one in reversed(council.sentinels)])
        self.assertEqual(self.values(council, "down-after-milliseconds"), ["1000"] * 3)
        self.assert_journals_closed()

    def test_one_that_is_silent_refuses_for_all(self):
        council = self.council()
        flags = council.flags()
        council.sentinels[1].stop()
        change = self.change("sentinel set", "down-after-milliseconds", "9000", *flags, "--yes", code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "refused by preflight checks: sentinels", cause=council.sentinels[1].address)
        self.assertEqual({master(one)["down-after-milliseconds"] for one in (council.sentinels[0], council.sentinels[2])}, {"1000"})

    def test_what_no_sentinel_should_have(self):
        council = self.council()
        change = self.set(council, "quorum", "4", "--yes", code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "refused by preflight checks: quorum", cause="4 of 3 Sentinels")
        self.assertRegex(change.answer.err, r"hint:  redisctl sentinel set quorum 2 --sentinel ")
        for words, said in ((("quorum", "many"), "invalid value 'many' for quorum"), (("down-after-milliseconds", "0"), "invalid value '0'"),
                            (("down-afer-milliseconds", "5s"), "redisctl sentinel set down-after-milliseconds VALUE")):
            answer = self.start("sentinel set", *words, *council.flags(), "--yes").finish()
            self.assertEqual(answer.code, 2, answer)
            self.assertIn(said, answer.err)
        self.assertEqual(self.values(council, "quorum"), ["2"] * 3)

    def test_a_dead_master_is_replaced_sooner(self):
        council = self.council(down_after=600_000)
        self.set(council, "down-after-milliseconds", "1s", "--yes")
        council.master.stop()
        began = time.monotonic()
        eventually("a replica is the master", lambda: any(map(is_master, council.replicas)), 120)
        speed.at_most(time.monotonic() - began, 30, "failover with down-after lowered to 1 s")
