"""The pods and containers that redisctl adds do no harm: with a real kubelet, a really full volume, and the EndpointSlice controller."""
import json
import os
import re
import shlex

import yaml
from world import systems
from world.charts import Switching
from world.in_cluster import MANIFESTS
from world.kubectl import eventually, get, kubectl, pods
from world.program import start
from world.switching import Switched

MASTER, REPLICA = "small-0", "small-1"
VALUE_BYTES = 6_000_000


class OnSmallVolumes(Switching):
    def install(self, name: str) -> None:
        system = systems.System(name, 2, own_only=True, parts=[("small-volume.yaml", systems.image("redis:7.0"))])
        self.addCleanup(systems.end, system)
        self.redis = Switched(systems.need(system), "small")
        self.namespace = system.namespace
        eventually("the replica is linked", lambda: self.redis.roles() == self.redis.settled(MASTER))


class Rebuild(OnSmallVolumes):
    def damage_replica(self) -> None:
        """Its RDB takes more than half of the volume."""
        self.redis.ask(MASTER, "SET", "big", os.urandom(VALUE_BYTES))
        eventually("the replica has the key", lambda: self.redis.ask(REPLICA, "EXISTS", "big"))
        self.redis.ask(REPLICA, "SAVE")
        with open(f"/proc/{self.redis.process(REPLICA)}/root/data/dump.rdb", "r+b") as file:
            file.seek(5000)
            file.write(b"damage")
        self.redis.kill(REPLICA)

        def has_failed() -> bool:
            status = pods(self.namespace)[REPLICA]["status"]["containerStatuses"][0]
            return status["restartCount"] > 0 and "running" not in status["state"]

        eventually("it has failed on the file", has_failed)

    def rebuild(self, *arguments):
        return self.redis.change("rebuild", REPLICA, *arguments, timeout=240, XDG_STATE_HOME=self.state)

    def error_of(self, code: int, reason: str, *arguments) -> dict:
        change = self.rebuild(*arguments)
        self.assertEqual((change.code, [error["code"] for error in change.result["errors"]]), (code, [reason]), change)
        return change.result["errors"][0]

    def test_without_room_it_offers_to_discard_the_files(self):
        self.install("no-room")
        self.damage_replica()
        resyncs = int(self.redis.field(MASTER, "stats", "sync_full"))
        self.assertIn("ErrImageNeverPull", self.error_of(6, "FILES_FAILED", "--image", "local/missing:1")["cause"])
        self.assertIn("--discard-files", self.error_of(6, "NO_SPACE")["hint"])
        done = self.rebuild("--discard-files", "--confirm", "small", "--image", systems.image("pause:1")["IMAGE"])
        self.assertEqual(done.code, 0, done)
        self.assertEqual(self.redis.ask(REPLICA, "STRLEN", "big"), VALUE_BYTES)
        self.assertEqual(int(self.redis.field(MASTER, "stats", "sync_full")), resyncs + 1)

    def test_after_the_override_the_hint_ends_the_resync_loop(self):
        self.install("overridden")
        self.damage_replica()
        hint = self.error_of(9, "SYNC_FAILS", "--override", "free-space")["hint"]
        kubectl(*shlex.split(re.search("kubectl (.*)", hint)[1]))
        eventually("the replica is linked", lambda: self.redis.roles() == self.redis.settled(MASTER))


class Reach(OnSmallVolumes):
    def test_its_pod_gets_no_traffic_of_the_application(self):
        self.install("checkout")
        kubectl("create", "service", "clusterip", "checkout", "--tcp=80:8080", "-n", self.namespace)
        running = start("reach", "-n", self.namespace, "--label", "app=checkout")
        self.addCleanup(running.communicate)
        eventually("the Job exists", lambda: get("jobs", "-n", self.namespace)["items"], 60, 0.02)
        # Keeps the client running: it waits 5 s for each reply of a frozen server.
        for name in (MASTER, REPLICA):
            self.addCleanup(self.redis.freeze(name))
        seen = set()

        def has_ended() -> bool:
            for each in get("endpointslices", "-n", self.namespace, "-l", "kubernetes.io/service-name=checkout")["items"]:
                seen.update(endpoint["conditions"]["ready"] for endpoint in each["endpoints"] or [])
            return running.poll() is not None

        eventually("reach has ended", has_ended, 90, 0.1)
        self.assertEqual(seen, {False})


class DocumentedWorkloads(Switching):
    def test_they_pass_a_quota_and_name_no_user(self):
        namespace = systems.need(systems.System("quota", 0)).namespace
        kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        kubectl("create", "quota", "all", "-n", namespace, "--hard=limits.cpu=1,limits.memory=1Gi,requests.cpu=1,requests.memory=1Gi")
        eventually("the quota is in force", lambda: get("quota", "all", "-n", namespace)["status"].get("used"))
        objects = [each for file in MANIFESTS.glob("*.yaml") for each in yaml.safe_load_all(file.read_text())]
        workloads = [each for each in objects if each["kind"] in ("Job", "CronJob", "Deployment")]
        self.assertTrue(workloads)
        for workload in workloads:
            with self.subTest(workload["metadata"]["name"]):
                spec = workload["spec"].get("jobTemplate", workload)["spec"]["template"]["spec"] | {"serviceAccountName": "default"}
                pod = json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "trial"}, "spec": spec})
                kubectl("create", "--dry-run=server", "-n", namespace, "-f", "-", text_in=pod)
                # OpenShift rejects IDs outside the namespace's range.
                self.assertNotRegex(pod, "runAsUser|runAsGroup|fsGroup")
