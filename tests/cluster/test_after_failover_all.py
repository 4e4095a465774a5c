"""The whole enumeration of test_after_failover: `tests/all after-failover`. REDISCTL_AFTER_FAILOVER narrows it."""
from after_failover import suite

NO_TIME_LIMIT = True


class Enumeration(suite.Trials):
    def test_no_write_is_lost_and_the_first_hint_ends_any_outage(self):
        self.check(suite.WORDS or "all")
