"""A sample of test_unattended_run.py, with the events in which a guard has done worse than the stock chart."""
from unattended.run import UnattendedRun
from unattended.schedule import Conditions, Event
from world import placed

THREE_WORKERS = True


class LargeData(UnattendedRun):
    guarded_kinds = (placed.BITNAMI,)

    def test_a_crash_and_a_lost_machine(self):
        conditions = Conditions(has_large_data=True)
        self.check("large-data", [Event(1, "crash", "master", 0, "", conditions), Event(2, "power-off", "master", 20, "", conditions)])


class SlowStarts(UnattendedRun):
    guarded_kinds, other_kinds = (placed.SB,), ()

    def test_the_master_stops_while_its_replica_is_away(self):
        self.check("slow-starts", [Event(1, "delete-pod", "replica", 0, "delete-others", Conditions(replicas=1, starts_slowly=True))])


class DeposedMaster(UnattendedRun):
    guarded_kinds, other_kinds = (placed.SB,), ()

    def test_it_returns_while_its_successor_restarts(self):
        self.check("deposed-master", [Event(1, "partition", "master", 12, "delete-others", Conditions())])
