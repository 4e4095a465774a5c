"""100 seeded events with nobody to repair them: `tests/all unattended`.

REDISCTL_UNATTENDED_EVENTS selects a part, such as "26-50" or "3,7". REDISCTL_UNATTENDED_SEED chooses another sequence.
"""
import os

from unattended import schedule
from unattended.run import UnattendedRun

THREE_WORKERS = True
NO_TIME_LIMIT = True

SEED = int(os.environ.get("REDISCTL_UNATTENDED_SEED", "1"))
EVENTS = schedule.select(schedule.generate(SEED), os.environ.get("REDISCTL_UNATTENDED_EVENTS", f"1-{schedule.COUNT}"))


class Run(UnattendedRun):
    def test_events(self):
        self.check(f"seed-{SEED}", EVENTS)
