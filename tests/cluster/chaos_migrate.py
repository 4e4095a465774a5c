"""redisctl killed behind each record of a migration's journal, between the operator and a chart with Sentinels: `tests/cluster/run chaos_migrate`.

It takes six minutes, and so is no part of the suite.
"""
from collections.abc import Callable

import test_migrate_operator
from world import systems
from world.kubectl import eventually
from world.migrating import LATE, Migrating, Side
from world.program import redisctl
from world.switching import Writer

import dying  # of tests/support, which world has put on the path

setUpModule = test_migrate_operator.setUpModule


class Killed(Migrating):
    def setUp(self) -> None:
        super().setUp()
        left, led = self.needed(systems.LEFT, systems.LED)
        self.between(Side(left, "elm", "elm-redis-node-0", systems.PASSWORD, sentinels="elm-"),
                     Side(led, "ash", "rfr-ash-0", systems.PASSWORD, sentinels="rfs-"))
        self.old_before = self.old.own()

    def each_death(self, verbs: tuple, then: Callable[[str], None]) -> None:
        """`then` brings each to its end."""
        with Writer([self.old.address, self.new.address], password=systems.PASSWORD, timeout=3, rate=50) as writer:
            for moment in dying.each_fsync(die_whole=1):
                codes = set()
                for verb in verbs:
                    answer = redisctl("migrate", verb, *self.target, *LATE, "--yes", XDG_STATE_HOME=self.state, **moment.env)
                    self.assertIn(answer.code, (0, dying.KILLED), f"{moment}\n{answer}")
                    codes.add(answer.code)
                    then(verb)
                if codes == {0}:
                    break
            seen = writer.stop(master=self.old.address)
        print(f"{moment.number - 1} moments, lost {seen.lost} of {seen.acked}", flush=True)
        self.assertEqual((seen.lost, seen.why), (0, None), seen)

    def cancel(self, _verb: str = "") -> None:
        self.migrate("cancel")
        for side, before in ((self.old, self.old_before), (self.new, self.before)):
            eventually(f"{side.instance} is healthy", side.is_healthy, 90, 1)
            self.assertEqual(side.own(), before)

    def test_a_start_and_cancelled(self) -> None:
        self.each_death(("start",), self.cancel)

    def test_each_way_and_resumed(self) -> None:
        def resume(verb: str) -> None:
            answer = redisctl("resume", "-n", self.old.namespace, "--yes", XDG_STATE_HOME=self.state, timeout=150)
            self.assertIn(answer.code, (0, 3), answer)
            masters = [name for side in (self.old, self.new) for name, role in side.roles().items() if role == "master"]
            self.assertEqual(masters, [(self.new if verb == "switch" else self.old).lead], answer)

        self.migrate("start")
        self.each_death(("switch", "back"), resume)
        self.cancel()
