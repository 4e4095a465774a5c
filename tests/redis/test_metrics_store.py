"""`metrics --serve` reads the backup store in the background: a scrape never waits for it, and never fails with it."""
import signal
import subprocess
import threading
import unittest

from asking import Asking
from object_store import BUCKET, FaultyProxy, ObjectStore
from program import REDISCTL, environment
from prometheus import Exporter
from running import RunningProcess
from servers import Server, eventually

STORE_UP, LAST_BACKUP = "redisctl_backup_store_up", "redisctl_last_backup_timestamp_seconds"
LAST_RECORDING = "redisctl_last_recording_timestamp_seconds"
DENIED = 403, [], b"<Error><Code>AccessDenied</Code><Message>denied</Message></Error>"
SECONDS = 150  # the store is read once a minute


def values(exporter, name):
    return [value for _, value in exporter.scrape().get(name, [])]


class Store(Asking):
    def setUp(self):
        self.store = self.enterContext(ObjectStore())
        self.proxy = self.enterContext(FaultyProxy(self.store))
        self.master = self.enterContext(Server())
        self.flags = ["--host", self.master.address, "--dir", f"s3://{BUCKET}/redis"]

    def back_up(self, kind="rdb"):
        self.ask("backup", kind, *self.flags, env=self.store.env)

    def await_values(self, exporter, name, expected):
        eventually(f"{name} is {expected}", lambda: values(exporter, name) == expected, SECONDS, 0.5)

    def test_a_store_that_refuses_is_a_metric_and_a_log_line(self):
        self.back_up()
        replica = self.enterContext(Server(replica_of=self.master)).wait_linked()
        self.proxy.fault = lambda *_: DENIED
        exporter = self.enterContext(Exporter(*self.flags, "--host", replica.address, **self.proxy.env))
        self.await_values(exporter, STORE_UP, [0])
        self.master.stop()
        eventually("the dead master is exported", lambda: "NO_MASTER" in str(exporter.scrape()))
        self.assertEqual(values(exporter, LAST_BACKUP), [])

        # A manifest that cannot be read may be the newest backup.
        self.proxy.fault = lambda method, path, forward: DENIED if path.endswith(".json") else None
        eventually("two more reads", lambda: sum(".json" in path for _, path, _ in self.proxy.requests) > 1, SECONDS)
        self.assertEqual((values(exporter, STORE_UP), values(exporter, LAST_BACKUP)), ([0], []))
        self.proxy.fault = lambda *_: None
        eventually("the backup is exported", lambda: values(exporter, LAST_BACKUP), SECONDS, 0.5)
        self.assertGreater(values(exporter, LAST_BACKUP), [0])
        self.assertEqual(values(exporter, STORE_UP), [1])
        exporter.send(signal.SIGTERM)
        log = exporter.finish().err
        self.assertRegex(log, r"^\S+Z redisctl: error: the age of the backups in s3://backups/redis is unknown\n.*403")
        self.assertEqual((log.count("error:"), log.count("can be read again")), (1, 1), log)

    def test_a_store_that_hangs_delays_neither_a_scrape_nor_the_end(self):
        release = threading.Event()
        self.addCleanup(release.set)
        self.proxy.fault = lambda *_: release.wait() and FaultyProxy.HANG_UP
        exporter = self.enterContext(Exporter(*self.flags, **self.proxy.env))
        eventually("the store is asked", lambda: self.proxy.requests)
        self.assertEqual(values(exporter, "redis_up"), [1])
        self.await_values(exporter, STORE_UP, [0])
        self.assertEqual(values(exporter, LAST_BACKUP), [])
        exporter.send(signal.SIGTERM)
        answer = exporter.finish()
        self.assertEqual(answer.code, 0, answer)
        self.assertIn("has not answered", answer.err)

    def test_only_new_manifests_and_open_recordings_are_read_again(self):
        self.back_up()
        self.back_up("aof")
        finished = {name.partition(".aof/")[0].removesuffix(".json") for name in self.store.names(self.flags[-1])}
        words = [REDISCTL, "backup", "aof", "--follow", "--segment", "1s", *self.flags]
        self.enterContext(RunningProcess(subprocess.Popen(words, env=environment(**self.store.env), text=True,
                                                          stderr=subprocess.PIPE)))
        eventually("it records", lambda: LAST_RECORDING in self.ask("metrics", *self.flags, env=self.store.env).out,
                   SECONDS, 1)
        exporter = self.enterContext(Exporter(*self.flags, **self.proxy.env))
        recorded = eventually("the first read", lambda: values(exporter, LAST_RECORDING), SECONDS, 0.5)
        self.assertTrue(all(stem in str(self.proxy.requests) for stem in finished if not stem.endswith(".rdb")))

        self.proxy.requests.clear()
        self.back_up()
        self.master.command("SET", "later", 1)
        eventually("the second read", lambda: values(exporter, LAST_RECORDING) > recorded, SECONDS, 0.5)
        # The directory, the new backup's manifest, and the recording's manifest and directory.
        paths = [path for _, path, _ in self.proxy.requests]
        self.assertEqual(len(paths), 4, paths)
        self.assertEqual([path for path in paths if any(stem in path for stem in finished)], [])

    def test_recordings_in_a_directory_of_their_own(self):
        self.back_up()
        exporter = self.enterContext(Exporter(*self.flags, "--recordings", f"s3://{BUCKET}/other", **self.store.env))
        self.await_values(exporter, STORE_UP, [1, 1])
        self.assertGreater(values(exporter, LAST_BACKUP), [0])
        self.assertEqual(values(exporter, LAST_RECORDING), [0])


if __name__ == "__main__":
    unittest.main()
