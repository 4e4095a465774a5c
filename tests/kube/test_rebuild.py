"""`rebuild`, and what `status` says about a crash loop, with real servers that fail on really damaged files."""
import copy
import shutil
import threading

from changing import PASSWORD, Changing
from cluster import NAME
from crashing import Crashing
from program import redisctl
from servers import eventually
from switching import FIRST, SECOND, THIRD

AOF = "appendonlydir/*.incr.aof"
WITH_AOF = ("appendonly yes", "appendfsync always")
KEYS = 200


class Rebuild(Changing):
    def make(self, *options, replicas=2):
        self.servers = self.system(f"masterauth {PASSWORD}", *options, password=PASSWORD, replicas=replicas)
        for server in self.servers:
            self.wait_for_rewrite(server)
        with self.servers[0].client() as client:
            for number in range(KEYS):
                client.command("SET", f"key:{number}", number)
        for replica in self.servers[1:]:
            replica.wait_linked()
        self.cluster = self.enterContext(Crashing(self.servers))
        self.target = ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward"]

    @staticmethod
    def wait_for_rewrite(server):
        eventually("the AOF is written", lambda: server.info("persistence")["aof_rewrite_in_progress"] == "0")

    def rebuild(self, *arguments, **expected):
        return self.change("rebuild", *arguments, *self.target, "--wait", "30s", "--yes", **expected)

    def kept(self, server):
        return [file.read_bytes() for file in server.folder.glob("redisctl-damaged-*/**/*") if file.is_file()]

    def test_a_replica_with_a_damaged_aof(self):
        self.make(*WITH_AOF)
        damaged = self.cluster.damage(THIRD, AOF)
        findings = self.start("status", *self.target).finish().document["findings"]
        finding, = (one for one in findings if one["code"] == "NODE_NOT_RUNNING")
        self.assertIn("reading the append only file", finding["evidence"][-1]["text"])
        self.assertIn(f"redisctl rebuild {THIRD}", finding["hint"])
        self.rebuild(THIRD)
        self.assertEqual(self.servers[2].command("DBSIZE"), KEYS)
        self.assertIn(damaged, self.kept(self.servers[2]))

    def test_a_replica_with_a_damaged_rdb(self):
        self.make()
        self.servers[2].command("SAVE")
        damaged = self.cluster.damage(THIRD, "dump.rdb")
        self.rebuild(THIRD)
        self.assertEqual((self.servers[2].command("DBSIZE"), self.kept(self.servers[2])), (KEYS, [damaged]))

    def test_no_override_is_suggested_for_a_pod_that_ran_out_of_memory(self):
        self.make(*WITH_AOF)
        self.cluster.damage(THIRD, AOF)
        self.cluster.logs[THIRD] = "1:S 01 Jan 2026 00:00:00.000 * Reading RDB base file on AOF loading...\n"
        killed = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
        self.cluster.change("pods", THIRD, lambda pod: pod["status"]["containerStatuses"][0].update(lastState=killed))
        refused = self.rebuild(THIRD, code=6, outcome="refused")
        self.assert_says(refused, "CHECK_FAILED", "damage", "OOMKilled", hint="redisctl status")
        self.assertNotIn("--override", refused.result["errors"][0]["hint"])

    def test_the_master_may_hold_the_newest_copy(self):
        self.make(*WITH_AOF)
        self.cluster.damage(FIRST, AOF)
        refused = self.rebuild(FIRST, code=6, outcome="refused")
        self.assert_says(refused, "CHECK_FAILED", "other-copy", hint=r"(?s)failover --accept-data-loss.*--repair")
        refused = self.rebuild(FIRST, "--repair", "--confirm", NAME, code=6, outcome="refused")
        self.assert_says(refused, "CHECK_FAILED", "replica-data")
        self.assertEqual((self.kept(self.servers[0]), self.cluster.deleted), ([], []))

    def test_a_pod_that_the_master_service_selects_may_hold_the_newest_copy(self):
        self.make(*WITH_AOF, replicas=1)
        self.cluster.damage(FIRST, AOF)
        self.servers[1].command("REPLICAOF", "NO", "ONE")
        self.assert_says(self.rebuild(FIRST, code=6, outcome="refused"), "CHECK_FAILED", "other-copy", "still selects", hint="restore aof")
        self.assertEqual((self.kept(self.servers[0]), self.cluster.deleted), ([], []))

    def restart_master_beside_damaged_replica(self, keeps_data):
        self.make(*WITH_AOF, replicas=1)
        self.cluster.damage(SECOND, AOF)
        master = self.servers[0]
        master.stop()
        if not keeps_data:
            shutil.rmtree(master.folder / "appendonlydir")
        master.start()
        master.command("SET", "new", 1)

    def test_a_master_that_restarted_empty_is_no_other_copy(self):
        self.restart_master_beside_damaged_replica(keeps_data=False)
        self.assert_says(self.rebuild(SECOND, code=6, outcome="refused"), "CHECK_FAILED", "other-copy", hint="(?s)restore aof.*--override other-copy")
        self.assertEqual(self.kept(self.servers[1]), [])
        answer = redisctl("rebuild", SECOND, *self.target, "--override", "other-copy", "--confirm", NAME)
        aside, = self.servers[1].folder.glob("redisctl-damaged-*")
        self.assertRegex(answer.out, f"kubectl .*cp .* {SECOND}:/data/{aside.name} ")

    def test_a_master_that_restarted_with_its_data_is_one(self):
        self.restart_master_beside_damaged_replica(keeps_data=True)
        self.rebuild(SECOND)
        self.assertEqual(self.servers[1].command("DBSIZE"), KEYS + 1)

    def test_the_only_copy_is_repaired(self):
        self.make(*WITH_AOF, replicas=0)
        damaged = self.cluster.damage(FIRST, AOF)
        self.assert_says(self.rebuild(FIRST, code=6, outcome="refused"), "CHECK_FAILED", "other-copy", hint="--repair")
        self.rebuild(FIRST, "--repair", code=6, outcome="refused")
        self.rebuild(FIRST, "--repair", "--confirm", NAME)
        self.assertAlmostEqual(self.servers[0].command("DBSIZE"), KEYS / 2, delta=10)
        self.assertEqual(self.kept(self.servers[0]), [damaged])

    def test_discarding_needs_the_name_and_keeps_other_files(self):
        self.make(*WITH_AOF)
        self.cluster.damage(THIRD, AOF)
        (self.servers[2].folder / "backup.rdb").write_bytes(b"a backup")
        self.rebuild(THIRD, "--discard-files", code=6, outcome="refused")
        self.rebuild(THIRD, "--discard-files", "--confirm", NAME)
        self.assertEqual((self.servers[2].command("DBSIZE"), self.kept(self.servers[2])), (KEYS, [b"a backup"]))

    def test_the_only_copy_is_never_discarded(self):
        self.make(*WITH_AOF, replicas=0)
        damaged = self.cluster.damage(FIRST, AOF)
        discard = [FIRST, "--discard-files", "--confirm", NAME]
        self.assert_says(self.rebuild(*discard, code=6, outcome="refused"), "CHECK_FAILED", "other-copy")
        for flags in (["--override", "other-copy"], ["--repair"]):
            self.assertEqual(redisctl("rebuild", *discard, *flags, *self.target).code, 2)
        self.assertEqual([file.read_bytes() for file in self.servers[0].folder.glob(AOF)], [damaged])

    def test_nothing_is_discarded_if_the_master_restarts_meanwhile(self):
        self.make(*WITH_AOF, replicas=1)
        damaged = self.cluster.damage(SECOND, AOF)

        def restart_master():
            self.servers[0].stop()
            self.servers[0].start()

        self.cluster.on_container = restart_master
        refused = self.rebuild(SECOND, "--discard-files", "--confirm", NAME, code=6, outcome="refused")
        self.assert_says(refused, "SOURCE_CHANGED", SECOND)
        self.assertEqual([file.read_bytes() for file in self.servers[1].folder.glob(AOF)], [damaged])

    def test_an_image_without_a_shell(self):
        self.make(*WITH_AOF)
        self.cluster.damage(THIRD, AOF)
        self.cluster.images_without_shell.add(self.cluster.image())
        refused = self.rebuild(THIRD, code=6, outcome="refused")
        self.assert_says(refused, "FILES_FAILED", THIRD, "executable file not found", hint="--image busybox")
        self.rebuild(THIRD, "--image", "busybox")

    def test_a_crashing_pod_that_is_ready_for_a_moment(self):
        def report_ready(pod):
            pod["status"]["conditions"][0]["status"] = "True"
            pod["status"]["containerStatuses"][0].update(ready=True, state={"running": {}})

        self.make(*WITH_AOF)
        self.cluster.damage(THIRD, AOF)
        crashed = copy.deepcopy(self.cluster.get("pods", THIRD)["status"])
        self.cluster.change("pods", THIRD, report_ready)
        self.assert_says(self.rebuild(THIRD, code=6, outcome="refused"), "NOT_CRASHING", THIRD)

        kubelet = threading.Timer(2, self.cluster.change, ("pods", THIRD, lambda pod: pod.update(status=crashed)))
        kubelet.start()
        self.addCleanup(kubelet.join)
        self.rebuild(THIRD)
        self.assertEqual(self.servers[2].command("DBSIZE"), KEYS)

    def test_a_running_pod_is_left_alone(self):
        self.make()
        self.assert_says(self.rebuild(THIRD, code=6, outcome="refused"), "NOT_CRASHING", THIRD)
