"""Restarts and upgrades after a failover on a stock chart lose no write. Needs the charts in REDISCTL_TEST_CHARTS.

By default it runs a seeded sample. REDISCTL_AFTER_FAILOVER selects other trials: "all", words such as "sb frozen
alone", or explicit ones such as "sb:planned:restart-old,delete-new". See docs/contributing/testing.md.
"""
from after_failover import suite

NO_TIME_LIMIT = True  # each wait of a trial has its own


class AfterFailover(suite.Trials):
    def test_no_write_is_lost_and_the_first_hint_ends_any_outage(self):
        self.check(suite.WORDS)
