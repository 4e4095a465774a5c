"""The alert rules in a real Prometheus, with and without honor_labels: each condition is caused on real servers."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from asking import Asking
from instance import Instance
from program import REDISCTL, environment
from prometheus import Exporter, Prometheus, shortened_rules
from running import RunningProcess
from servers import Server, eventually


def host_flags(servers):
    return [word for server in servers for word in ("--host", server.address)]


class Alerts(Asking):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def pair(self):
        master = self.enterContext(Server())
        return [master, self.enterContext(Server(replica_of=master)).wait_linked()]

    def exporter(self, *flags, **variables):
        return self.enterContext(Exporter(*flags, **variables))

    def monitor(self, *exporters):
        rules, addresses = shortened_rules("--max-bytes", "100KiB"), [one.address for one in exporters]
        return [self.enterContext(Prometheus(addresses, rules, honor_labels)) for honor_labels in (True, False)]

    def assert_fired(self, monitors, expected):
        expected = {(alert, "", instance, pod) for alert, instance, pod in expected}
        for prometheus in monitors:
            self.assertEqual(prometheus.await_alerts(expected), expected, f"honor_labels: {prometheus.honor_labels}")

    def test_each_instance_of_one_exporter_raises_its_own_alert(self):
        names = ["healthy", "no-master", "two-masters", "node-down", "link-down", "refusing", "shrunk", "lagging"]
        pairs = {name: self.pair() for name in names}
        group = self.enterContext(Instance(replicas=1))
        systems = {name: {"host": [server.address for server in pair]} for name, pair in pairs.items()}
        systems["shrunk"] = {"host": pairs["shrunk"][0].address}
        (self.home / "config.yaml").write_text(json.dumps({"systems": systems}))
        monitors = self.monitor(self.exporter("-A", REDISCTL_CONFIG=str(self.home / "config.yaml")),
                                self.exporter(*group.flags(), "--instance", "no-quorum"))
        for prometheus in monitors:  # RedisReplicaMissing compares with the usual number
            prometheus.await_query(f"count(count_over_time(redisctl_up[10m]) >= 12) == {len(names) + 1}")
        self.assert_fired(monitors, set())

        pairs["no-master"][0].stop()
        pairs["two-masters"][1].command("REPLICAOF", "NO", "ONE")
        pairs["node-down"][1].stop()
        pairs["link-down"][1].command("CONFIG", "SET", "masterauth", "wrong")
        pairs["link-down"][1].command("CLIENT", "KILL", "TYPE", "master")
        pairs["refusing"][0].command("CONFIG", "SET", "min-replicas-to-write", 2)
        pairs["shrunk"][1].stop()
        pairs["lagging"][1].command("CLIENT", "PAUSE", 300_000, "WRITE")
        pairs["lagging"][0].command("SET", "large", "x" * 200_000)
        for sentinel in group.sentinels[:2]:
            sentinel.stop()
        self.assert_fired(monitors, {
            ("RedisNoMaster", "no-master", ""),
            ("RedisTwoMasters", "two-masters", ""),
            ("RedisNodeDown", "node-down", pairs["node-down"][1].address),
            ("RedisReplicaLinkDown", "link-down", pairs["link-down"][1].address),
            ("RedisCriticalFinding", "refusing", pairs["refusing"][0].address),
            ("RedisReplicaMissing", "shrunk", ""),
            ("RedisReplicaLag", "lagging", pairs["lagging"][1].address),
            ("RedisSentinelsWithoutMajority", "no-quorum", ""),
        })
        for prometheus in monitors:
            self.assertIn("no-master has no master", [alert["annotations"]["summary"] for alert in prometheus.firing()])

    def record_and_kill(self, *flags):
        words = [REDISCTL, "backup", "aof", "--follow", "--segment", "300ms", *flags]
        with RunningProcess(subprocess.Popen(words, env=environment(), stderr=subprocess.PIPE, text=True)) as recorder:
            eventually("it records", lambda: "recording " in recorder.stderr() and any(flags[-1].glob("*.json")), 60)

    def test_a_dead_exporter_and_the_stores(self):
        pairs = {name: self.pair() for name in ("backed-up", "no-backup", "no-store", "stalled", "unwatched")}
        targets = {name: [*host_flags(pair), "--instance", name] for name, pair in pairs.items()}
        backups, recordings = self.home / "backups", self.home / "recordings"
        for name in "backed-up", "stalled":
            self.ask("backup", "rdb", *targets[name], "--dir", backups)
        self.record_and_kill(*targets["stalled"], "--dir", recordings)
        exporters = [self.exporter(*targets["backed-up"], "--dir", backups),
                     self.exporter(*targets["no-backup"], "--dir", backups),
                     self.exporter(*targets["no-store"], "--dir", self.home / "missing"),
                     self.exporter(*targets["stalled"], "--dir", backups, "--recordings", recordings),
                     self.exporter(*targets["unwatched"])]
        monitors = self.monitor(*exporters)
        for prometheus in monitors:
            prometheus.await_query(f"count(redisctl_up) == {len(exporters)}")
        exporters[-1].stop()
        pairs["no-store"][0].stop()
        self.assert_fired(monitors, {
            ("RedisBackupTooOld", "no-backup", ""),
            ("RedisBackupStoreUnreadable", "no-store", ""),
            ("RedisNoMaster", "no-store", ""),
            ("RedisRecordingStalled", "stalled", ""),
            ("RedisMetricsMissing", "unwatched", ""),
        })
        for prometheus in monitors:
            summaries = [alert["annotations"]["summary"] for alert in prometheus.firing()]
            self.assertIn("unwatched has no metrics, so no other alert can fire", summaries)

    def test_no_exporter_has_ever_answered(self):
        self.assert_fired(self.monitor(), {("RedisMetricsMissing", "", "")})


if __name__ == "__main__":
    unittest.main()
