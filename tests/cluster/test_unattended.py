"""A sample of test_unattended_run.py. REDISCTL_UNATTENDED_SEED chooses another one."""
import os

from unattended import schedule
from unattended.run import FAILOVER_GOAL_SECONDS, UnattendedRun

THREE_WORKERS = True


class Sample(UnattendedRun):
    def test_two_events_and_a_lost_machine(self):
        seed = int(os.environ.get("REDISCTL_UNATTENDED_SEED", "1"))
        first, second, *later = schedule.generate(seed)
        lost_machine = next(event for event in later if event.loses_master and event.cuts_off_worker and event.seconds > FAILOVER_GOAL_SECONDS)
        self.check(f"sample-{seed}", [first, second, lost_machine])
