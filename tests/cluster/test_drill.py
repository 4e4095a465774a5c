"""Drills on Kubernetes: a master's pod killed under Sentinels and without any, one cut off from its replicas, and what a drill leaves
that is killed itself."""
import signal
import subprocess

from onenode.ground import named
from onenode.places import SOURCE, Broken
from world import systems, volumes
from world.charts import Switching, leading_to
from world.kubectl import eventually, get, kubectl, pods, ready
from world.program import redisctl, start
from world.switching import Switched

SENTINEL = systems.System("drilled-sentinel", 3, own_only=True, parts=[("bitnami-sentinel.yaml", systems.bitnami_sentinel("ant"))])
SB = systems.System("drilled", 3, own_only=True, parts=[systems.sb("my-redis", "my-redis", 3, systems.PASSWORD)])


def setUpModule():
    volumes.serve()
    systems.make_namespace(SENTINEL)
    kubectl("apply", "-f", "-", text_in=volumes.on_volumes(systems.rendered(SENTINEL, *SENTINEL.parts[0]), None))
    systems.need(SB)
    eventually("the Sentinels' pods are ready", lambda: sum(map(ready, pods(SENTINEL.namespace).values())) == SENTINEL.pods, 180)


def obeys_policies() -> bool:
    try:
        return bool(named("policies"))
    except Broken:
        return False


class Drilling(Switching):
    def take(self, system: systems.System, instance: str, **home) -> None:
        self.redis = Switched(system, instance, systems.PASSWORD, **home)
        self.master = eventually("one master that all others follow", self.the_master, 60)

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
        return report, self.by_name(report["clients"]), {finding["code"] for finding in document["findings"]}

    def assert_nothing_left(self) -> None:
        kinds = get("networkpolicies,jobs", "-n", self.redis.namespace)["items"]
        self.assertEqual([each["metadata"]["name"] for each in kinds], [])
        self.assertEqual([key for key in self.redis.ask(self.the_master(), "KEYS", "redisctl:*") if key != b"redisctl:drill-until"], [])


class Drill(Drilling):
    def test_a_killed_master_under_sentinels(self):
        self.take(SENTINEL, "ant")
        self.redis.ask(self.master, "SET", "precious", "1")
        refused = self.drill("kill", code=6)
        self.assertIn("refused by: allowed, backup\n", refused.err)
        self.drill("allow")
        report, clients, _ = self.report("kill", "--override", "backup", "--baseline", "3s", "--hold", "12s", "--settle", "12s", "--expect", "away<60s")
        self.assertEqual((clients["sentinel"]["cameBack"], report["emptied"], report["problems"]), (True, False, []), report)
        self.assertGreater(clients["sentinel"]["writesAwayMs"], 500, report)
        # It goes by the name that the Sentinels tell, which a deleted pod does not have.
        self.assertIn("DNS", clients["sentinel"]["refusals"], report)
        said = [event["what"] for event in report["events"]]
        self.assertIn(f"{self.master} does not answer", said)
        self.assertTrue([what for what in said if what.startswith(f"{self.master} answers again, as a ")], report)
        now = eventually("one master that all others follow", self.the_master, 60)
        self.assertEqual((report["master"], self.redis.ask(now, "GET", "precious")), (now, b"1"))
        self.assert_nothing_left()

    def test_a_killed_master_without_data_on_a_volume(self):
        """It is back before anybody could stand in for it, and empties its replicas: refused, and found where somebody insists."""
        self.take(SB, "my-redis", home=leading_to("my-redis-0"))
        self.drill("allow")
        self.assertIn("refused by: persistence\n", self.drill("kill", "--override", "backup", code=6).err)
        report, clients, found = self.report("kill", "--override", "backup", "--override", "persistence", "--baseline", "2s", "--hold", "12s", "--settle", "1s",
                                             codes=(1, 9))  # 9: a replica may wait a minute for an answer from the old pod's address
        self.assertEqual((report["emptied"], "DRILL_EMPTIED" in found), (True, True), report)
        # Through the Service too, whose address only works within the cluster.
        self.assertEqual({name: client["cameBack"] for name, client in clients.items()}, {"node": True, "my-redis": True, "my-redis-master": True}, report)

    def test_a_master_cut_off_by_a_drill_that_is_killed(self):
        self.take(SENTINEL, "ant")
        self.drill("allow")
        if not obeys_policies():
            refused = self.drill("isolate", "--baseline", "1s", code=6)
            self.assertIn("error: the cluster's network ignores NetworkPolicies\n", refused.err)
            self.assert_nothing_left()
        subprocess.run([SOURCE / "cluster", "policies"], check=True)
        running = start("drill", "isolate", *self.flags, "--baseline", "1s", "--hold", "12s", XDG_STATE_HOME=self.state)
        try:
            # The Sentinels see nobody at its address, and agree on another one.
            eventually("two masters", lambda: list(self.redis.roles().values()).count("master") == 2, 60)
        finally:
            running.send_signal(signal.SIGKILL)
            running.communicate()
        eventually("the policy and its Job are gone", lambda: not get("networkpolicies,jobs", "-n", self.redis.namespace)["items"], 30)
        eventually("one master that all others follow", self.the_master, 60)
