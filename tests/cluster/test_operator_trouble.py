"""The Spotahome operator with two masters, with a Sentinel that is gone but still known, and in a drill."""
import contextlib

from test_operator import MEMBERS, NAME, OPERATED, OperatedCase, operator_log, start_operator
from world import looking, systems
from world.kubectl import eventually, kubectl
from world.program import redisctl


def setUpModule():
    start_operator()
    systems.need(OPERATED)


class Trouble(OperatedCase):
    def test_it_is_frozen_by_two_masters(self):
        """Somebody promotes one by hand, as often as the Sentinels demote it. The operator says so in its log and does nothing.
        It is found, named, and repaired at once, what was written there saved; then the operator goes on."""
        began = len(operator_log())
        other = next(name for name in MEMBERS if name != self.master)

        def promote(*then: str) -> None:
            """Where they have demoted it."""
            with contextlib.suppress(ConnectionError):  # who demotes it closes its connections
                if self.redis.ask(other, "ROLE")[0] != b"master":
                    self.redis.ask(other, "REPLICAOF", "NO", "ONE")
                    if then:
                        self.redis.ask(other, *then)

        def stands_still() -> bool:
            promote()
            return "more than one master" in self.logged_since(began).lower()

        eventually("the operator saw two masters", stands_still, 90, 0.2)
        looking.told(self, self.redis)
        # The Sentinels saw it too, and would demote it sooner now: once more, when all have seen that it is a replica again.
        eventually("all is calm", self.calm, 120, 1)
        eventually("they have seen it as a replica", lambda: self.reported_roles() == {"slave"}, 30, 0.5)
        mine = ("SET", "mine", "1")  # again, where this machine was so slow that they have demoted it meanwhile
        promote(*mine)
        self.assertLessEqual({"SPLIT_BRAIN", "OPERATOR_STANDS_STILL"}, self.codes(1))
        promote(*mine)
        refused = self.change("failover")
        self.check_result(refused, 6, "refused", False)
        self.assertEqual((refused.result["errors"][0]["code"], refused.result["errors"][0]["hint"].split(" --")[0]), ("NO_MASTER", "redisctl heal"), refused)
        # The Sentinels demote a second master within seconds. If they are first, heal rightly refuses its outdated plan.
        for _ in range(3):
            promote(*mine)
            healed = self.change("heal", "--apply", "--keep", self.master, "--confirm", NAME)
            if healed.code != 6 or self.redis.ask(other, "ROLE")[0] == b"master":
                break
            eventually("they have seen it as a replica", lambda: self.reported_roles() == {"slave"}, 30, 0.5)
        self.check_result(healed, 0, "done", True)
        self.assertEqual(healed.result["to"], self.master, healed)
        self.assertRegex(healed.result["lostReason"], f"1 write that existed only on {other}, saved in ", healed)
        eventually("all follow it", lambda: self.redis.roles() == self.redis.settled(self.master), 30)
        self.assertEqual(self.redis.ask(self.master, "GET", "mine"), None)
        eventually("all is calm", self.calm, 60, 1)
        self.assert_no_fight(self.master)
        self.status(0)

    def test_a_sentinel_that_is_gone_is_still_known(self):
        gone = self.sentinels()[0]
        kubectl("delete", "pod", gone, "-n", self.redis.namespace, "--wait=false")
        eventually("the others know one too many", lambda: "SENTINEL_GHOSTS" in {finding["code"] for finding in self.any_status()["findings"]}, 60, 0.5)
        eventually("the operator made them forget", self.calm, 120, 1)
        self.status(0)

    def any_status(self) -> dict:
        return redisctl("status", "--json", "-n", self.redis.namespace).document

    def test_what_a_drill_says_of_its_prestop_script(self):
        """It forces a failover while clients write: no fence would help. The last one here, as it takes a pod away."""
        flags = ["-n", self.redis.namespace, "--context", "test", "--via", "direct", "--confirm", NAME, "--json"]
        self.assertEqual(redisctl("drill", "allow", *flags).code, 0)
        answer = redisctl("drill", "kill", *flags, "--override", "backup", "--override", "persistence",
                          "--baseline", "1s", "--hold", "4s", "--settle", "1s", timeout=120, XDG_STATE_HOME=self.state)
        hints = {finding["code"]: finding["hint"] for finding in answer.document["findings"]}
        expected = f"^the master's preStop script .*\nredisctl failover --namespace {self.redis.namespace} "
        # On a busy machine no write may fall between the promotion and the old master's end.
        lost = sum(client["lost"] for client in answer.document["items"][0]["clients"])
        self.assertRegex(hints.get("DRILL_LOST_WRITES", ""), expected if lost else "^$", answer)
