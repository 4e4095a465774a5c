"""Drills on Kubernetes: a master's pod killed under Sentinels and without any, one cut off from its replicas, and what a drill leaves
that is killed itself."""
import json
import signal
import subprocess
from pathlib import Path

from testbed.ground import lock, named
from testbed.places import ROOT, SOURCE, Broken
from world import systems
from world.charts import Switching, leading_to
from world.in_cluster import MANIFESTS, mounted
from world.kubectl import eventually, get, kubectl
from world.program import redisctl, start
from world.switching import Switched

from asking import by_name

SENTINEL = systems.System("drilled-sentinel", 3, own_only=True, persistent=True, parts=[("bitnami-sentinel.yaml", systems.bitnami_sentinel("ant"))])
SB = systems.System("drilled", 3, own_only=True, parts=[systems.sb("my-redis", "my-redis", 3, systems.PASSWORD)])


def setUpModule():
    systems.need(SENTINEL)
    systems.need(SB)


def obeys_policies() -> bool:
    try:
        return bool(named("policies"))
    except Broken:
        return False


class Drilling(Switching):
    def take(self, system: systems.System, instance: str, **home) -> None:
        self.redis = Switched(system, instance, systems.PASSWORD, **home)
        self.master = eventually("one master that all others follow", self.the_master, 60)
        eventually("all pods are ready", self.settled, 60)

    def settled(self) -> bool:
        return all(one["status"].get("readyReplicas") == one["spec"]["replicas"] and one["status"]["observedGeneration"] == one["metadata"]["generation"]
                   for one in get("statefulsets", "-n", self.redis.namespace)["items"])

    @property
    def flags(self) -> list:
        return ["-n", self.redis.namespace, "--context", "test", "--via", "direct", "--confirm", self.redis.instance]

    def the_master(self) -> str:
        roles = self.redis.roles()
        return next((name for name, role in roles.items() if role == "master" and roles == self.redis.settled(name)), None)

    def drill(self, *words, code: int = 0):
        return self.ask("drill", *words, *self.flags, code=code, XDG_STATE_HOME=self.state)

    def report(self, *words, codes: tuple = (0,)) -> tuple:
        answer = redisctl("drill", *words, *self.flags, "--json", timeout=150, XDG_STATE_HOME=self.state)
        self.assertIn(answer.code, codes, answer)
        document = answer.document
        self.check_document(document, "DrillReport")
        report = self.only(document["items"])
        self.assertEqual(answer.code, 9 if report["problems"] else 0 if all(one["holds"] for one in report["expected"]) else 1, answer)
        return report, by_name(report["clients"]), {finding["code"] for finding in document["findings"]}

    def assert_nothing_left(self) -> None:
        kinds = get("networkpolicies,jobs", "-n", self.redis.namespace)["items"]
        self.assertEqual([each["metadata"]["name"] for each in kinds], [])
        self.assertEqual([key for key in self.redis.ask(self.the_master(), "KEYS", "redisctl:*") if key != b"redisctl:drill-until"], [])


class Calm(Drilling):
    """Nobody suffers."""

    def setUp(self):
        super().setUp()
        self.take(SB, "my-redis", home=leading_to("my-redis-0"))
        self.drill("allow")

    def objects(self) -> dict:
        found = get("pods,services,statefulsets,configmaps,secrets,networkpolicies,jobs", "-n", self.redis.namespace)["items"]
        return {(one["kind"], one["metadata"]["name"]): (one["metadata"].get("labels"), one["metadata"].get("annotations"), one.get("spec")) for one in found}

    def test_without_a_fault_nothing_is_lost_and_nothing_left(self):
        def state() -> tuple:
            return self.objects(), [sorted(self.redis.ask(name, "CONFIG", "GET", "*")) for name in self.redis.names]

        before = state()
        no_fault = ["--fault-command", "true", "--undo-command", "true"]
        report, clients, found = self.report("isolate", *no_fault, "--baseline", "1s", "--hold", "6s", "--settle", "1s")
        self.assertEqual(({client["lost"] for client in clients.values()}, found), ({0}, set()), report)
        self.assertEqual(state(), before)
        self.assert_nothing_left()
        self.assertFalse(get("lease", "redisctl-my-redis", "-n", self.redis.namespace)["spec"].get("holderIdentity"))

    def test_the_current_context_is_not_enough(self):
        answer = redisctl("drill", "hang", "-n", self.redis.namespace, "--confirm", "my-redis", XDG_STATE_HOME=self.state)
        self.assertEqual(answer.code, 6, answer)
        self.assertIn("refused by preflight checks: target\n", answer.err)

    def test_a_permission_is_missed_before_clients_write(self):
        kubectl("apply", "-n", self.redis.namespace, "-f", str(ROOT / "docs/rbac.yaml"))
        kubectl("create", "rolebinding", "looker", "-n", self.redis.namespace, "--role=redisctl-view", "--user=looker")
        self.addCleanup(kubectl, "delete", "rolebinding", "looker", "-n", self.redis.namespace)
        self.assertRegex(self.drill("isolate", "--as", "looker", code=6).err, "refused by preflight checks: permissions\n.*denied: create networkpolicies")

    def test_a_rejected_helper_pod_is_explained(self):
        kubectl("create", "quota", "no-more-pods", "--hard=pods=3", "-n", self.redis.namespace)
        self.addCleanup(kubectl, "delete", "quota", "no-more-pods", "-n", self.redis.namespace)
        eventually("the quota is in force", lambda: get("quota", "no-more-pods", "-n", self.redis.namespace)["status"].get("used"))
        self.assertIn("exceeded quota: no-more-pods", self.drill("isolate", code=6).err)
        self.assert_nothing_left()

    def test_a_rollout_refuses(self):
        def wait_between_pods(seconds: int) -> None:
            kubectl("patch", "statefulset", "my-redis", "-n", self.redis.namespace, "-p", json.dumps({"spec": {"minReadySeconds": seconds}}))

        # No pod counts as available for an hour, so that the rollout stands before its first one.
        wait_between_pods(3600)
        self.addCleanup(wait_between_pods, 0)
        kubectl("rollout", "restart", "statefulset", "my-redis", "-n", self.redis.namespace)
        self.addCleanup(kubectl, "rollout", "undo", "statefulset", "my-redis", "-n", self.redis.namespace)
        self.assertRegex(self.drill("hang", "--override", "healthy", code=6).err, "refused by preflight checks: .*rollout")


class Drill(Drilling):
    def test_the_cronjob_with_no_more_rights_than_its_manifest_gives(self):
        self.take(SENTINEL, "ant")
        namespace = self.redis.namespace
        text = (MANIFESTS / "drill.yaml").read_text().replace("namespace: staging", f"namespace: {namespace}").replace(", redis,", ", ant,")
        *rights, cronjob = text.split("\n---\n")
        kubectl("apply", "-n", namespace, "-f", str(ROOT / "docs/rbac.yaml"), "-f", "-", text_in="\n---\n".join(rights))
        kubectl("apply", "-n", namespace, "-f", "-", text_in=json.dumps(mounted(cronjob, namespace)))
        self.addCleanup(kubectl, "delete", "cronjob", "redisctl-drill", "-n", namespace)
        kubectl("create", "job", "-n", namespace, "--from=cronjob/redisctl-drill", "monday")
        self.addCleanup(kubectl, "delete", "job", "monday", "-n", namespace)

        def lease() -> dict:
            return next((one["spec"] for one in get("leases", "-n", namespace)["items"] if one["spec"].get("holderIdentity")), {})

        def ended() -> set:
            return {one["type"] for one in get("job", "monday", "-n", namespace)["status"].get("conditions", [])} & {"Complete", "Failed"}

        taken = eventually("it has the lock", lease, 60)
        eventually("it renews the lock", lambda: lease().get("renewTime", "")[:19] > taken["renewTime"][:19], 20, 1)
        end = eventually("the Job has ended", ended, 180, 2)
        log = kubectl("logs", "-n", namespace, "job/monday", "-c", "drill")
        self.assertIn("expected away<=30s for sentinel, no-timeout: yes\n", log)
        self.assertEqual(end, {"Complete" if "expected lost=0 for sentinel, no-timeout: yes" in log else "Failed"}, log)
        if "DRILL_LOST_WRITES" in log:
            self.assertRegex(log, f"redisctl [^\n]* --namespace {namespace} --instance ant\n")

    def test_a_killed_master_under_sentinels(self):
        self.take(SENTINEL, "ant")
        self.redis.ask(self.master, "SET", "precious", "1")
        refused = self.drill("kill", code=6)
        self.assertIn("refused by preflight checks: allowed, backup\n", refused.err)
        self.drill("allow")
        report, clients, _ = self.report("kill", "--override", "backup", "--baseline", "3s", "--hold", "12s", "--settle", "12s", "--expect", "away<60s",
                                         codes=(0, 1))
        # Whether writes are lost is up to what is faster: the new pod, or the Sentinels.
        self.assertEqual(report["expected"], [{"text": "away<60s", "holds": True}, {"text": "lost=0", "holds": clients["sentinel"]["lost"] == 0}])
        self.assertEqual((clients["sentinel"]["cameBack"], report["emptied"], report["problems"]), (True, False, []), report)
        self.assertGreater(clients["sentinel"]["writesAwayMs"], 500, report)
        # It goes by the name that the Sentinels tell, which a deleted pod does not have.
        self.assertIn("DNS", clients["sentinel"]["refusals"], report)
        said = [event["what"] for event in report["events"]]
        self.assertIn(f"{self.master} does not respond", said)
        self.assertTrue([what for what in said if what.startswith(f"{self.master} responds again, as a ")], report)
        now = eventually("one master that all others follow", self.the_master, 60)
        self.assertEqual((report["master"], self.redis.ask(now, "GET", "precious")), (now, b"1"))
        self.assert_nothing_left()

    def test_a_killed_master_without_data_on_a_volume(self):
        """It is back before anybody could stand in for it, and empties its replicas: refused, and found where somebody insists."""
        self.take(SB, "my-redis", home=leading_to("my-redis-0"))
        self.drill("allow")
        self.assertIn("refused by preflight checks: persistence\n", self.drill("kill", "--override", "backup", code=6).err)
        report, clients, found = self.report("kill", "--override", "backup", "--override", "persistence", "--baseline", "2s", "--hold", "30s", "--settle", "1s",
                                             codes=(1, 9))  # 9: a replica may wait a minute for an answer from the old pod's address
        self.assertEqual((report["emptied"], "DRILL_EMPTIED" in found), (True, True), report)
        # Through the Service too, whose address only works within the cluster.
        self.assertEqual({name: client["cameBack"] for name, client in clients.items()}, {"node": True, "my-redis": True, "my-redis-master": True}, report)
        kept = json.loads((Path(self.state) / "redisctl" / "drills" / f"{report['id']}.json").read_text())
        self.assertIn(f"\nkubectl --context test edit configmap my-redis -n {self.redis.namespace}", kept["remedies"]["fence"])
        said = [event["what"] for event in report["events"]]
        self.assertLess(said.index("Service my-redis-master has no ready endpoints"), said.index("Service my-redis-master routes to my-redis-0"), report)

    def test_a_master_cut_off_by_a_drill_that_is_killed(self):
        self.take(SENTINEL, "ant")
        self.drill("allow")
        with lock(wait=True):  # or another module could enable NetworkPolicies during the drill
            if not obeys_policies():
                refused = self.drill("isolate", "--baseline", "1s", code=6)
                self.assertIn("error: the cluster's network ignores NetworkPolicies\n", refused.err)
                self.assert_nothing_left()
        subprocess.run([SOURCE / "cluster", "policies"], check=True)
        # Else the next test has to wait until it has run out.
        self.addCleanup(kubectl, "delete", "lease", "redisctl-ant", "-n", self.redis.namespace, "--ignore-not-found")
        running = start("drill", "isolate", *self.flags, "--baseline", "1s", "--hold", "12s", XDG_STATE_HOME=self.state)
        try:
            # The Sentinels see nobody at its address, and agree on another one.
            eventually("two masters", lambda: list(self.redis.roles().values()).count("master") == 2, 60)
        finally:
            running.send_signal(signal.SIGKILL)
            running.communicate()
        eventually("the policy and its Job are gone", lambda: not get("networkpolicies,jobs", "-n", self.redis.namespace)["items"], 30)
        eventually("one master that all others follow", self.the_master, 60)
