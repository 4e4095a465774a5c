"""Random trouble for `guard --failover-after`, which alone promotes: after each there is one master, and what both replicas had acknowledged is there.

    tests/chaos --guard --seed 7 --events 6     minutes for each event or two; no part of the daily suite
"""
import os
import random
import signal
import time
import unittest

from test_guard import GuardThatFailsOver
from world.charts import PODS, SERVICES, Chart
from world.kubectl import eventually
from world.switching import state_folder

EVENTS = int(os.environ.get("CHAOS_EVENTS", "4"))
SEEDS = [int(seed) for seed in os.environ.get("CHAOS_SEEDS", "1,2").split(",")]


class GuardInTrouble(Chart):
    in_network_of = GuardThatFailsOver.in_network_of
    next_guard = GuardThatFailsOver.next_guard

    def trouble(self, seed: int) -> None:
        self.dice, self.written, told = random.Random(seed), 0, []
        self.guard, self.master = self.next_guard("--via", "direct"), "my-redis-0"
        for _ in range(EVENTS):
            away = self.master != "my-redis-0"
            # At home a restarted pod comes back as the empty master that its chart makes it, before anybody could act.
            event = self.dice.choice([self.frozen, self.cut_off, self.restarted_replica, *([self.restarted_master] if away else [])])
            told.append(event.__name__)
            self.write()
            event()
            if self.dice.random() < 0.5:
                told.append("killed guard")
                self.kill_guard(self.dice.uniform(0, 15))
            before = time.monotonic()
            said = f"seed {seed}: {', '.join(told)}"
            try:
                eventually(f"one master, and it takes writes; {said}", self.is_well, 180, 1)
            except AssertionError as error:
                raise AssertionError(f"{error}\n{''.join(self.guard.lines[-20:])}") from None
            there = set(self.redis.ask(self.master, "KEYS", "sure:*"))
            self.assertEqual([n for n in range(self.written) if f"sure:{n}".encode() not in there], [], said)
            print(f"{said}: {self.master} after {time.monotonic() - before:.0f} s", flush=True)

    def is_well(self) -> bool:
        roles = self.redis.roles()
        masters = [pod for pod, role in roles.items() if role == "master"]
        if len(masters) != 1 or roles != self.redis.settled(masters[0]) or [self.redis.leads_to(name) for name in SERVICES] != [masters] * 2:
            return False
        self.master = masters[0]
        return True

    def write(self) -> None:
        with self.redis.client(self.master) as client:
            for _ in range(self.dice.randrange(1, 50)):
                client.command("SET", f"sure:{self.written}", "1")
                self.written += 1
            eventually("the replicas acknowledge", lambda: client.command("WAIT", 2, 1_000) == 2)

    # Events

    def frozen(self) -> None:
        self.addCleanup(self.redis.freeze(self.master))
        self.let_replicas_notice(self.master)

    def cut_off(self) -> None:
        self.in_network_of(self.master, "ip", "link", "set", "eth0", "down")
        self.let_replicas_notice(self.master)

    def restarted_master(self) -> None:
        self.redis.delete(self.master)

    def restarted_replica(self) -> None:
        self.redis.restart(self.dice.choice([pod for pod in PODS if pod != self.master]))

    def kill_guard(self, after: float) -> None:
        """At any moment of what it does. The next one has its journals, or the Lease alone."""
        time.sleep(after)
        self.guard.send(signal.SIGKILL)
        self.guard.finish()
        if self.dice.random() < 0.5:
            self.state = state_folder("next-guard")
        self.guard = self.next_guard("--via", "direct")


for number in SEEDS:
    setattr(GuardInTrouble, f"test_seed_{number}", lambda self, seed=number: self.trouble(seed))

if __name__ == "__main__":
    unittest.main()
