"""The guard goes on watching while a node is saved, or while a store does not respond. On real servers."""
import os
import signal
import threading
from datetime import datetime
from pathlib import Path

from changing import PASSWORD, is_master
from object_store import BUCKET, FaultyProxy, ObjectStore
from servers import eventually
from switching import FIRST, SECOND, THIRD
from test_guard_reconciler import KEYS, SECONDS, Guarded
from test_guard_unattended import steps_of
from workloads import Workloads


def required_replicas(server):
    """One request, which is repeated if a repair disconnects the server's clients."""
    return int(server.command("CONFIG", "GET", "min-replicas-to-write")[1])


class WithSecondMaster(Guarded):
    """The chart's first pod has restarted as a master, and has accepted a write."""

    def setUp(self):
        super().setUp()
        self.move_master()
        self.restart(FIRST, keeps_data=True)
        self.saved = self.servers[FIRST]
        self.saved.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.saved.command("SET", "only-here", "1")
        self.servers[SECOND].command("SET", "newer", "1")

    def await_successor(self):
        eventually("the last replica has the Services", lambda: self.selected() == THIRD and is_master(self.servers[THIRD]), SECONDS)
        eventually("it accepts writes", lambda: required_replicas(self.servers[THIRD]) == 0, SECONDS)
        self.assertEqual(self.servers[THIRD].command("EXISTS", "newer", *KEYS), len(KEYS) + 1)

    def assert_is_held(self):
        self.assertTrue(is_master(self.saved))
        self.assertEqual(self.saved.command("GET", "only-here"), b"1")
        self.assertGreater(required_replicas(self.saved), 100)

    def start_deletion(self, pod):
        """Its stop hook keeps the server running."""
        self.cluster.change("pods", pod, lambda one: one["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))

    def remove_master(self):
        self.servers[SECOND].stop()
        self.cluster.cut(SECOND)
        self.cluster.remove("pods", SECOND)
        self.cluster.reconcile()


class SlowSave(WithSecondMaster):
    def setUp(self):
        super().setUp()
        # Its writes exceed its backlog, so its whole dataset is saved, which then takes ten minutes.
        self.saved.command("CONFIG", "SET", "repl-backlog-size", 16_384)
        for _ in range(10):
            self.saved.command("SET", "large", "x" * 100_000)
        self.saved.command("CONFIG", "SET", "rdb-key-save-delay", 3_000_000)

    def await_save(self, guard):
        guard.until_event(f"save-{FIRST}", "started", seconds=SECONDS)
        eventually("the server has forked", lambda: self.saved.info("persistence")["rdb_bgsave_in_progress"] == "1", SECONDS)

    def await_incomplete_file(self, guard):
        self.await_save(guard)
        part, = eventually("the job writes a file", lambda: list((self.state / "guard").rglob("*.part")), SECONDS)
        return part

    def test_it_delays_neither_a_repair_of_the_service_nor_a_failover(self):
        guard = self.guard("--failover-after", "2s")
        self.await_save(guard)
        self.assertFalse(self.cluster.lease()["holder"], "a job holds no lock")
        self.reset_selector()
        eventually("the Service is repaired", lambda: self.selected() == SECOND, SECONDS)
        self.remove_master()
        self.await_successor()
        self.assert_is_held()

    def test_status_says_that_the_second_master_is_fenced(self):
        self.await_save(self.guard("--failover-after", "2s"))
        findings = self.start("status", *self.target).finish().document["findings"]
        [message] = [finding["message"] for finding in findings if finding["code"] == "SPLIT_BRAIN"]
        self.assertIn(f"fenced {FIRST}", message)

    def test_it_delays_no_hand_over(self):
        guard = self.guard("--failover-after", "5m", evacuates=True)
        self.await_save(guard)
        self.start_deletion(SECOND)
        guard.until_event("evacuate", "done", THIRD, SECONDS)
        self.assertEqual((self.selected(), self.servers[THIRD].command("GET", "newer")), (THIRD, b"1"))
        self.assert_is_held()

    def test_the_resync_after_it_delays_no_hand_over(self):
        self.saved.command("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.servers[SECOND].command("CONFIG", "SET", "repl-diskless-sync-delay", 10 * SECONDS)
        guard = self.guard("--failover-after", "5m", evacuates=True)
        eventually("the saved node is attached", lambda: not is_master(self.saved), SECONDS)
        self.start_deletion(SECOND)
        guard.until_event("evacuate", "done", THIRD, SECONDS)
        self.assertEqual((self.selected(), self.servers[THIRD].command("GET", "newer")), (THIRD, b"1"))

    def test_a_replica_that_loads_does_not_prolong_a_hand_over(self):
        self.saved.command("CONFIG", "SET", "rdb-key-save-delay", 0, "key-load-delay", 200_000)
        self.saved.command("CONFIG", "SET", "loading-process-events-interval-bytes", 1024)
        self.servers[SECOND].command("MSET", *(word for n in range(3000) for word in (n, os.urandom(500).hex())))
        guard = self.guard("--failover-after", "5m", evacuates=True)
        eventually("the saved node loads", lambda: self.saved.info("persistence")["loading"] == "1", SECONDS)
        self.start_deletion(SECOND)
        started, done = (datetime.fromisoformat(guard.until_event("evacuate", status, seconds=SECONDS)["time"])
                         for status in ("started", "done"))
        self.assertEqual((self.selected(), self.servers[THIRD].command("GET", "newer")), (THIRD, b"1"))
        self.assertLess((done - started).total_seconds(), 30, "the guard has awaited the timeout of a sync")
        self.saved.command("CONFIG", "SET", "key-load-delay", 0)
        self.remove_master()
        self.await_master(THIRD, pods=(FIRST, THIRD))

    def test_a_replica_that_restarts_meanwhile_returns_to_the_master(self):
        guard = self.guard("--failover-after", "2s")
        self.await_save(guard)
        self.restart(THIRD, keeps_data=True)
        self.await_master(SECOND, pods=(SECOND, THIRD))
        self.await_polls(3)
        self.remove_master()
        self.await_successor()
        self.assert_is_held()

    def test_the_file_of_a_killed_save_is_removed(self):
        guard = self.guard("--failover-after", "2s")
        part = self.await_incomplete_file(guard)
        pid = guard.process.pid
        job, = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        os.kill(int(job), signal.SIGKILL)
        eventually("the file is gone", lambda: not part.exists(), SECONDS)
        self.assert_is_held()

    def test_the_guard_of_another_instance_leaves_the_file_of_a_running_save(self):
        """Both guards have one state directory, and their pods have the same names."""
        part = self.await_incomplete_file(self.guard("--failover-after", "2s"))
        self.cluster = self.enterContext(Workloads(self.system(f"masterauth {PASSWORD}", password=PASSWORD)))
        self.target = ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward"]
        self.guard()
        self.await_polls()
        self.assertTrue(part.exists())

    def test_a_standby_resyncs_the_node_only_after_a_save_of_its_own(self):
        self.saved.command("CONFIG", "SET", "rdb-key-save-delay", 75_000)
        first = self.guard("--failover-after", "2s")
        second = self.start_guard("--failover-after", "2s", "--standby", machine="standby")
        second.until_event("standby", "started", seconds=SECONDS)
        self.await_save(first)
        first.send(signal.SIGKILL)
        self.saved.command("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.await_master(SECOND)
        self.assertEqual([b"only-here" in file.read_bytes() for file in (self.state / "standby").rglob("*.rdb")], [True])


class FullDisk(WithSecondMaster):
    def test_the_guard_still_fences_and_fails_over(self):
        volume = self.state / "guard"
        volume.mkdir(parents=True)
        fill = f'mount -t tmpfs -o size=1m none {volume} && fallocate -l 1m {volume}/filler && exec "$@"'
        guard = self.guard("--failover-after", "2s", inside=["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", fill, "sh"])
        self.await_alarm(guard, "DATA_AT_RISK")
        self.remove_master()
        self.await_successor()
        self.assert_is_held()

        volume = Path(f"/proc/{guard.process.pid}/root{volume}")
        (volume / "filler").unlink()
        self.await_master(THIRD, pods=(FIRST, THIRD))
        saves = [*volume.rglob("*.resp"), *volume.rglob("*.rdb")]
        self.assertEqual([b"only-here" in file.read_bytes() for file in saves], [True])


class SilentStore(WithSecondMaster):
    def test_it_delays_neither_the_start_nor_the_attachment_nor_a_failover(self):
        responds = threading.Event()
        store = self.enterContext(ObjectStore())
        proxy = self.enterContext(FaultyProxy(store, lambda *_: responds.wait(5 * SECONDS) and None))
        self.addCleanup(responds.set)
        directory = f"s3://{BUCKET}/saved"
        self.guard("--failover-after", "2s", "--save-dir", directory, **proxy.env)
        self.await_master(SECOND)
        eventually("the upload has begun", lambda: any(FIRST in path for _, path, _ in proxy.requests), SECONDS)
        self.remove_master()
        self.await_master(FIRST, THIRD, pods=(FIRST, THIRD))
        self.assertEqual(store.names(directory), [])

        responds.set()
        finding = eventually("status reports the copy", lambda: self.findings("status").get("WRITES_SAVED"), SECONDS, 1)
        name, = (name for name in store.names(directory) if name in finding["message"])
        self.assertIn(b"only-here", store.get(f"{directory}/{name}"))


class HungMaster(Guarded):
    def test_it_is_replaced_although_another_pod_has_restarted_as_a_master(self):
        for server in self.servers.values():
            server.command("CONFIG", "SET", "repl-ping-replica-period", 1)
        self.move_master()
        guard = self.guard("--failover-after", "2s")
        self.await_polls()
        self.servers[SECOND].freeze()
        self.restart(FIRST)
        eventually("the last replica has the Services", lambda: self.selected() == THIRD, SECONDS)
        self.await_master(THIRD, pods=(FIRST, THIRD))
        self.assertEqual(self.cluster.deleted, [SECOND])
        self.assertIn("delete-old-pod", steps_of(guard))
