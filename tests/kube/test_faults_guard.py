"""redisctl guard and its Lease: without it nothing is attached, the loss of it is said and ends the guard, and two never guard at once."""
import os
import shutil
import signal
import time
import unittest

import speed
from cluster import refused
from servers import Server, eventually
from switching import FIRST, SECOND, THIRD, Switching

LEASE = "redisctl-guard-my-redis"


class Guard(Switching):
    def setUp(self):
        """The master is away from home, so a home pod that comes back is a second one."""
        super().setUp()
        self.finished(self.begin("failover", "--promote", SECOND, "--settle", "0ms"))

    def guard(self, *arguments):
        return self.begin("guard", "--interval", "300ms", *arguments)

    def watching(self):
        running = self.guard()
        running.until_event("watch", "started")
        return running

    def come_back(self, pod: str = FIRST) -> None:
        """As the chart starts it: another process, empty, a master."""
        server = self.server(pod)
        server.stop()
        server.master = None
        assert server.start()

    def until_attached(self, pod: str = FIRST) -> None:
        eventually(f"{pod} follows", lambda: self.server(pod).info().get("master_link_status") == "up", 20)

    def holder(self) -> str:
        return self.cluster.lease(LEASE)["holder"]

    def renewals(self) -> list:
        return [at for method, path, at in self.cluster.asked if method == "PUT" and path.endswith(LEASE)]

    def assert_not_attached(self, pod: str = FIRST) -> None:
        self.assertEqual(self.server(pod).info()["role"], "master")


class ReturningMaster(Guard):
    def come_back_with_unseen_write(self) -> None:
        """Its file has a write that the master lacks, and no replication history."""
        with Server() as other:
            other.command("SET", "only-here", "1")
            other.command("SAVE")
            self.server(FIRST).dump = (other.folder / "dump.rdb").read_bytes()
        self.come_back()

    def saved(self) -> list:
        return [file.read_bytes() for file in self.state.rglob("*.rdb")]

    def test_data_that_cannot_be_compared_is_saved(self):
        running = self.watching()
        self.come_back_with_unseen_write()
        running.until_event("attach", "done")
        self.until_attached()
        self.assertEqual([b"only-here" in file for file in self.saved()], [True])
        self.assertIn(str(next(self.state.rglob("*.rdb"))), running.stderr())

    def test_data_that_the_master_has_is_not_saved(self):
        running = self.watching()
        self.server(FIRST).command("SAVE")
        self.come_back()
        running.until_event("attach", "done")
        self.assertEqual(self.saved(), [])

    def test_old_saves_are_deleted_except_the_newest_of_each_pod(self):
        journals = self.state / "redisctl" / "ops"
        ages = {f"{FIRST}-a": 30, f"{FIRST}-b": 13, f"{FIRST}-c": 1, f"{THIRD}-a": 40, f"{THIRD}-b": 30, "other-0-a": 40, "other-0-b": 30}
        for name, days in ages.items():
            directory = journals / f"returned-{name}"
            directory.mkdir()
            (directory / "dump.rdb").touch()
            os.utime(directory, (time.time() - days * 86_400,) * 2)
        running = self.watching()
        eventually("both are deleted", lambda: running.stderr().count("deleted") == 2)
        left = {path.name.removeprefix("returned-") for path in journals.glob("returned-*")}
        self.assertEqual(set(ages) - left, {f"{FIRST}-a", f"{THIRD}-a"})

    def test_it_stays_a_master_until_it_can_be_saved(self):
        running = self.watching()
        journals = self.state / "redisctl" / "ops"
        shutil.rmtree(journals)
        journals.touch()
        self.come_back_with_unseen_write()
        running.until_event("alarm", "failed")
        self.assertEqual({event["error"]["code"] for event in running.events() if event["step"] == "alarm"}, {"DATA_AT_RISK"})
        self.assertEqual(self.server(FIRST).command("GET", "only-here"), b"1")
        self.assert_not_attached()
        journals.unlink()
        running.until_event("attach", "done", seconds=40)
        self.assertEqual([b"only-here" in file for file in self.saved()], [True])


class Links(Guard):
    def test_a_link_that_does_not_come_up_is_an_alarm(self):
        running = self.watching()
        self.server(FIRST).options = ["masterauth wrong"]
        self.come_back()
        running.until_event("alarm", "failed")
        failures = {(event["step"], event["error"]["code"]) for event in running.events() if event["status"] == "failed"}
        self.assertEqual(failures, {("attach", "NOT_LINKED"), ("alarm", "NOT_LINKED")})
        self.server(FIRST).command("CONFIG", "SET", "masterauth", self.server(SECOND).password)
        running.until_event("calm", "done")
        self.until_attached()


class LeaseIsLost(Guard):
    def test_what_comes_back_is_attached_and_the_lease_given_back(self):
        running = self.watching()
        self.come_back()
        running.until_event("attach", "done")
        self.until_attached()
        running.send(signal.SIGINT)
        change = self.finished(running)
        self.assertEqual((change.result["to"], self.holder()), (SECOND, ""), change)

    def test_somebody_took_it(self):
        """It ends at its next renewal, attaches nothing any more, and leaves the Lease to him."""
        running = self.watching()
        self.cluster.change("leases", LEASE, lambda lease: lease["spec"].update(holderIdentity="jane@laptop/7/op-2"))
        change = self.finished(running, 6, "refused")
        speed.at_most(change.answer.seconds, 10, "guard ends after it lost its Lease")
        self.assert_says(change, "LOCK_LOST", "the lock on guard-my-redis was lost", "it is held by jane@laptop/7/op-2", "redisctl history")
        self.assertEqual(self.holder(), "jane@laptop/7/op-2")
        self.come_back()
        self.assert_not_attached()

    def test_somebody_took_it_after_something_was_attached(self):
        running = self.watching()
        self.come_back()
        running.until_event("attach", "done")
        self.cluster.change("leases", LEASE, lambda lease: lease["spec"].update(holderIdentity="jane@laptop/7/op-2"))
        self.finished(running, 9, "incomplete")

    def test_a_conflict_that_is_none(self):
        """Somebody put a label on it: it is still ours."""
        running = self.watching()
        self.cluster.change("leases", LEASE, lambda lease: lease["metadata"].setdefault("labels", {}).update(touched="yes"))
        count = len(self.renewals())
        eventually("it is renewed", lambda: len(self.renewals()) >= count + 2, 15)
        self.come_back()
        running.until_event("attach", "done")
        running.send(signal.SIGINT)
        self.finished(running)

    def test_it_cannot_be_renewed(self):
        """Before it runs out the guard stops: it says so, and attaches nothing until it can be renewed again."""
        running = self.watching()
        valid_since = self.renewals()[-1:] or [time.monotonic()]
        failing = self.cluster.on("PUT", LEASE, refused(500, "InternalError"), for_ever=True)
        running.until_event("alarm", "failed", seconds=40)
        last = self.cluster.get("leases", LEASE)["spec"]
        # The Lease's lifetime is a safety limit, not a measure of speed: after it another guard may act.
        unrenewed = time.monotonic() - valid_since[0]
        self.assertLess(unrenewed, last["leaseDurationSeconds"], "it was still ours")
        speed.at_most(unrenewed, 12, "last renewal of the Lease until the alarm")
        event = next(each for each in running.events() if each["step"] == "alarm")
        self.assertIn("leases", event["error"]["message"], event)
        self.come_back()
        time.sleep(3)
        self.assert_not_attached()
        self.assertEqual(self.cluster.get("leases", LEASE)["spec"], last)
        failing.clear()
        running.until_event("calm", "done")
        running.until_event("attach", "done")
        self.until_attached()
        running.send(signal.SIGINT)
        self.finished(running)

    def test_it_cannot_be_renewed_and_another_guard_takes_over(self):
        """The first one ends as soon as it hears of it; the second attaches."""
        first = self.watching()
        holder = self.holder()
        failing = self.cluster.on("PUT", LEASE, refused(500, "InternalError"), for_ever=True)
        # As if its time was over for all who look, a second one takes it; the first is not asked.
        self.cluster.change("leases", LEASE, lambda lease: lease["spec"].update(leaseDurationSeconds=1, holderIdentity="gone@elsewhere/1/op"))
        change = self.finished(first, 6, "refused")
        self.assert_says(change, "LOCK_LOST", "the lock on guard-my-redis was lost", "it is held by gone@elsewhere")
        failing.clear()
        second = self.watching()
        self.assertNotEqual(self.holder(), holder)
        self.come_back()
        second.until_event("attach", "done")
        second.send(signal.SIGINT)
        self.finished(second)


class Two(Guard):
    def test_only_one_of_two_guards(self):
        """The second sees for the lifetime of the Lease that the first lives, and goes."""
        first = self.watching()
        second = self.guard()
        self.come_back()
        first.until_event("attach", "done")
        self.until_attached()
        refused_one = self.finished(second, 6, "refused")
        self.assert_says(refused_one, "LOCKED", "another guard is already running for my-redis", ".* has held the lock since .*", "run only one guard per instance")
        self.assertEqual(refused_one.events, [])
        first.send(signal.SIGINT)
        self.finished(first)

    def test_the_second_takes_over_when_the_first_was_killed(self):
        first = self.watching()
        first.send(signal.SIGKILL)
        first.finish()
        self.cluster.change("leases", LEASE, lambda lease: lease["spec"].update(leaseDurationSeconds=2))
        self.come_back(THIRD)
        second = self.watching()
        second.until_event("attach", "done")
        self.until_attached(THIRD)
        second.send(signal.SIGINT)
        self.finished(second)


if __name__ == "__main__":
    unittest.main()
