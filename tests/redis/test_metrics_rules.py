"""`metrics rules` in Prometheus' own judgement: what `metrics` says of real troubles fires one alert each, and a planned switch none."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, Asking
from exposition import parse
from instance import Instance, known
from program import REDISCTL, environment
from servers import Server, eventually

WAY = {"env": {"REDISCLI_AUTH": PASSWORD}}
SCRAPE = 15  # seconds between two scrapes


def labels_of(namespace: str, instance: str) -> dict:
    return {"namespace": namespace, "instance": instance, "redis_namespace": namespace, "redis_instance": instance}


CACHE, QUEUE = labels_of("shop", "cache"), labels_of("shop", "queue")


class Rules(Asking):
    def setUp(self):
        if not shutil.which("promtool"):
            self.skipTest("promtool is not installed (package prometheus)")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def rules(self, *arguments) -> list:
        file = self.folder / "rules.yaml"
        file.write_text(self.ask("metrics", "rules", *arguments).out)
        done = subprocess.run(["promtool", "check", "rules", file], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return self.ask("metrics", "rules", *arguments, "-o", "name").out.split()

    def scrape(self, *arguments, code: int = 0) -> dict:
        return parse(self.ask("metrics", "--instance", "cache", *arguments, code=code, **WAY).out)

    def fired(self, scrapes: list, *arguments) -> set:
        """(alert, pod) of all that fire at the end: promtool is told to expect nothing, and says what there is."""
        names, series = self.rules(*arguments), {}
        for at, families in enumerate(scrapes):
            for name, samples in families.items():
                for labels, value in samples:
                    words = ",".join(f"{key}={json.dumps(text)}" for key, text in labels.items())
                    series.setdefault(f"{name}{{{words}}}", ["stale"] * len(scrapes))[at] = repr(value)
        end = f"{(len(scrapes) - 1) * SCRAPE}s"
        test = {"rule_files": ["rules.yaml"], "evaluation_interval": f"{SCRAPE}s",
                "tests": [{"interval": f"{SCRAPE}s", "input_series": [{"series": name, "values": " ".join(values)} for name, values in series.items()],
                           "alert_rule_test": [{"eval_time": end, "alertname": name} for name in names]}]}
        (self.folder / "test.yaml").write_text(json.dumps(test))
        done = subprocess.run(["promtool", "test", "rules", "test.yaml"], cwd=self.folder, capture_output=True, text=True, timeout=60)
        said = done.stdout + done.stderr
        fired = set()
        for block in said.split("alertname: ")[1:]:
            labels = block.partition("got:")[2].partition("Labels:")[2].partition("}")[0]
            pod = labels.partition(' pod="')[2].partition('"')[0]
            fired.add((block.partition(",")[0], pod))
        self.assertEqual(bool(fired), done.returncode != 0, said)
        return fired

    def system(self, replicas: int = 2) -> list:
        master = self.enterContext(Server(f"masterauth {PASSWORD}", password=PASSWORD))
        return [master, *(self.enterContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=master)).wait_linked() for _ in range(replicas))]

    @staticmethod
    def hosts(servers: list) -> list:
        return [word for server in servers for word in ("--host", server.address)]

    def test_a_healthy_system_and_one_without_metrics(self):
        scrape = self.scrape(*self.hosts(self.system()))
        self.assertEqual(self.fired([scrape] * 50), set())
        of_another_exporter = {"redis_up": scrape["redis_up"]}
        self.assertEqual(self.fired([of_another_exporter] * 50), {("RedisMetricsMissing", "")})
        of_a_failed_process = {"redisctl_up": [(CACHE, 0)]}
        self.assertEqual(self.fired([of_a_failed_process] * 50), {("RedisMetricsMissing", "")})

    def test_one_of_two_exporters_ends(self):
        both, one = {"redisctl_up": [(CACHE, 1), (QUEUE, 1)]}, {"redisctl_up": [(QUEUE, 1)]}
        self.assertEqual(self.fired([both] * 4 + [one] * 30 + [both] * 20), set())
        self.assertEqual(self.fired([both] * 4 + [one] * 70), {("RedisMetricsMissing", "")})

    def test_an_older_exporter_and_guard_are_named_until_they_are_upgraded(self):
        def scrapes(labels: dict, times: range) -> list:
            return [{"redisctl_up": [(labels, 1)],
                     "redisctl_guard_last_observation_timestamp_seconds": [(labels, at * SCRAPE)]} for at in times]

        older = scrapes({"namespace": "shop", "instance": "cache"}, range(50))
        self.assertEqual(self.fired(older), {("RedisMetricsOutdated", "")})
        self.assertEqual(self.fired(older + scrapes(CACHE, range(50, 120))), set())

    def test_an_unreadable_store(self):
        scrape = {"redisctl_up": [(CACHE, 1)], "redisctl_backup_store_up": [(CACHE | {"store": "backups"}, 0)]}
        self.assertEqual(self.fired([scrape] * 30), set())
        self.assertEqual(self.fired([scrape] * 50), {("RedisBackupStoreUnreadable", "")})
        old = {"redisctl_up": [(CACHE, 1)], "redisctl_backup_store_up": [(CACHE | {"store": "backups"}, 1)],
               "redisctl_last_backup_timestamp_seconds": [(CACHE, -27 * 3600)]}
        self.assertEqual(self.fired(([old] * 8 + [scrape] * 8) * 4), {("RedisBackupTooOld", "")})

    def test_a_recording_that_ended_days_ago_fires_only_if_one_is_expected(self):
        scrape = {"redisctl_up": [(CACHE, 1)], "redisctl_last_recording_timestamp_seconds": [(CACHE, -3 * 86400)]}
        self.assertEqual(self.fired([scrape] * 18), set())
        scrape["redisctl_backup_store_up"] = [(CACHE | {"store": "recordings"}, 1)]
        self.assertEqual(self.fired([scrape] * 18), {("RedisRecordingStalled", "")})

    def test_every_alert_has_a_test_in_which_it_fires(self):
        source = Path(__file__).read_text()
        self.assertEqual([name for name in self.rules() if f'{{("{name}", ' not in source], [])

    def test_a_guard_that_has_an_alarm_stops_or_cannot_fence(self):
        def scrapes(count: int, **gauges) -> list:
            labels = CACHE
            steady = {"redisctl_up": [(labels, 1)]} | {f"redisctl_guard_{name}": [(labels, value)] for name, value in gauges.items()}
            return [steady | {"redisctl_guard_last_observation_timestamp_seconds": [(labels, at * SCRAPE)]} for at in range(count)]

        without_guard = {"redisctl_up": scrapes(1)[0]["redisctl_up"]}
        self.assertEqual(self.fired(scrapes(130, can_fence=1)), set())
        self.assertEqual(self.fired(scrapes(130, can_fence=0)), {("RedisGuardCannotFence", "")})
        self.assertEqual(self.fired(scrapes(12, alarm=1)), {("RedisGuardAlarm", "")})
        self.assertEqual(self.fired(scrapes(4) + [without_guard] * 24), {("RedisGuardNotObserving", "")})

    def test_lost_writes_fire_one_alert_at_once(self):
        labels = CACHE
        lost = [(labels | {"code": "WRITES_LOST"}, 1)]
        for metric in ("redisctl_guard_alarm", "redisctl_finding"):
            for count in (2, 20):
                self.assertEqual(self.fired([{"redisctl_up": [(labels, 1)], metric: lost}] * count), {("RedisWritesLost", "")})

    def test_a_dead_replica_that_only_the_sentinels_remember(self):
        with Instance() as council:
            council.replicas[0].stop()
            self.assertEqual(self.fired([self.scrape(*council.flags(), code=7)] * 50), {("RedisNodeDown", council.replicas[0].address)})

    def test_a_dead_replica_that_nobody_remembers(self):
        master, replica = self.system(replicas=1)
        before = self.scrape("--host", master.address)
        replica.stop()
        eventually("the master has noticed", lambda: master.info()["connected_slaves"] == "0")
        after = self.scrape("--host", master.address)
        self.assertEqual(self.fired([before] * 60 + [after] * 30), {("RedisReplicaMissing", "")})
        self.assertEqual(self.fired([after] * 40 + [before] * 10 + [after] * 30), set())

    def test_another_critical_finding(self):
        servers = self.system(replicas=1)
        servers[0].command("CONFIG", "SET", "min-replicas-to-write", 2)
        self.assertEqual(self.fired([self.scrape(*self.hosts(servers))] * 50), {("RedisCriticalFinding", servers[0].address)})

    def test_a_dead_master(self):
        servers = self.system()
        servers[0].stop()
        eventually("the replicas have noticed", lambda: all(server.info()["master_link_status"] == "down" for server in servers[1:]))
        self.assertEqual(self.fired([self.scrape(*self.hosts(servers), code=7)] * 50), {("RedisNoMaster", "")})

    def test_two_masters(self):
        servers = self.system()
        servers[1].command("REPLICAOF", "NO", "ONE")
        self.assertEqual(self.fired([self.scrape(*self.hosts(servers))] * 50), {("RedisTwoMasters", "")})

    def test_a_dead_replica_and_a_link_that_is_down(self):
        servers = self.system()
        servers[2].command("CONFIG", "SET", "masterauth", "wrong")
        servers[2].command("CLIENT", "KILL", "TYPE", "master")
        eventually("the link is down", lambda: servers[2].info()["master_link_status"] == "down")
        self.assertEqual(self.fired([self.scrape(*self.hosts(servers))] * 50), {("RedisReplicaLinkDown", servers[2].address)})
        servers[2].stop()
        self.assertEqual(self.fired([self.scrape(*self.hosts(servers), code=7)] * 50), {("RedisNodeDown", servers[2].address)})

    def test_lag(self):
        servers = self.system(replicas=1)
        scrape = self.scrape(*self.hosts(servers))
        samples = scrape["redis_slave_repl_offset"]
        scrape["redis_slave_repl_offset"] = [(labels, value - 2048) for labels, value in samples]
        self.assertEqual(self.fired([scrape] * 50), set())
        self.assertEqual(self.fired([scrape] * 50, "--max-bytes", "2000"), {("RedisReplicaLag", servers[1].address)})

    def test_sentinels_without_a_majority(self):
        with Instance() as council:
            flags = council.flags()
            self.assertEqual(self.fired([self.scrape(*flags)] * 50), set())
            for sentinel in council.sentinels[:2]:
                sentinel.stop()
            # A peer that has answered in the last 2 s counts as running whenever a reconnect clears its flag.
            eventually("the last Sentinel misses the others",
                       lambda: all(int(peer["last-ok-ping-reply"]) > 2_000 for peer in known(council.sentinels[2], "SENTINELS")))
            scrape = self.scrape(*flags, code=7)
            up = {labels["pod"]: value for labels, value in scrape["redis_up"] if labels["role"] in ("sentinel", "unknown")}
            self.assertEqual(up, {sentinel.address: float(sentinel is council.sentinels[2]) for sentinel in council.sentinels})
            self.assertEqual(self.fired([scrape] * 50), {("RedisSentinelsWithoutMajority", "")})

    def test_backups(self):
        servers, folder = self.system(replicas=1), self.folder / "backups"
        folder.mkdir()
        hosts = self.hosts(servers)
        never = self.scrape(*hosts, "--backups", folder)
        self.assertEqual([value for _, value in never["redisctl_last_backup_timestamp_seconds"]], [0])
        self.ask("backup", "rdb", "--instance", "cache", *hosts, "--dir", folder, **WAY)
        now = self.scrape(*hosts, "--backups", folder)
        (labels, made), = now["redisctl_last_backup_timestamp_seconds"]
        self.assertEqual(labels, labels_of("", "cache"))
        # promtool's clock begins in 1970: the age is what counts.
        for age, expected in ((3600, set()), (27 * 3600, {("RedisBackupTooOld", "")})):
            now["redisctl_last_backup_timestamp_seconds"] = [(labels, -age)]
            self.assertEqual(self.fired([now] * 50), expected, made)
        self.assertIn("no-such-folder", self.ask("metrics", *hosts, "--backups", "/no-such-folder", code=3, **WAY).err)

    def test_a_stalled_recording_fires_within_five_minutes(self):
        scrape = self.scrape(*self.hosts(self.system(replicas=1)))
        labels = labels_of("", "cache")
        scrape["redisctl_last_recording_timestamp_seconds"] = [(labels, 0)]
        self.assertEqual(self.fired([scrape] * 8), set())
        self.assertEqual(self.fired([scrape] * 18), {("RedisRecordingStalled", "")})

    def test_a_planned_switch_fires_nothing(self):
        servers = self.system()
        hosts = self.hosts(servers)
        before = self.scrape(*hosts)
        switch = subprocess.Popen([REDISCTL, "failover", *hosts, "--instance", "cache", "--promote", servers[1].address, "--yes"],
                                  env=environment(REDISCLI_AUTH=PASSWORD), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True)
        during = [self.scrape(*hosts)]
        while switch.poll() is None:
            during.append(self.scrape(*hosts))
        self.assertEqual(switch.returncode, 0, switch.communicate()[0])
        after = self.scrape(*hosts)
        # It takes less than a scrape's interval, so that one scrape at most falls into it.
        for one in during:
            self.assertEqual(self.fired([before, before, one, *[after] * 20]), set())

    def test_for_the_operator(self):
        document = self.ask("metrics", "rules", "--kubernetes").out
        self.assertEqual(document.splitlines()[:6],
                         ["apiVersion: monitoring.coreos.com/v1", "kind: PrometheusRule", "metadata:", "  name: redisctl", "spec:", "  groups:"])
        item = self.only(self.document("metrics rules", "MetricsRules", "--max-age", "2h")["items"])
        rules = {rule["alert"]: rule for rule in item["groups"][0]["rules"]}
        self.assertIn("(redisctl_last_backup_timestamp_seconds[15m])) > 7200,", rules["RedisBackupTooOld"]["expr"])
        self.assertIn("--max-bytes: invalid size 'much'", self.ask("metrics", "rules", "--max-bytes", "much", code=2).err)
        self.assertIn("--max-age: invalid duration '3x'", self.ask("metrics", "rules", "--max-age", "3x", code=2).err)


if __name__ == "__main__":
    unittest.main()
