"""`redisctl scale`, 3 → 5 → 3 while clients write: the master leaves a pod that goes, nothing is lost, and every Sentinel counts right afterwards."""
import subprocess
import unittest

from testbed.places import SOURCE
from world import systems
from world.charts import Switching
from world.kubectl import OWN, eventually, get, kubectl, pods, ready
from world.program import redisctl
from world.switching import Switched, change_of

NAME = "many"
CHART = systems.System("scaled", 3, own_only=True)
OPERATED = systems.System("scaled-operated", 6, own_only=True,
                          parts=[("spotahome.yaml", {"NAME": NAME, "PASSWORD": systems.PASSWORD, **systems.image("redis:7.0")})])


class Scaling(Switching):
    def change(self, *words):
        # How late this machine lets a server answer is no matter here.
        late = ["--override", "latency"] if words[0] in ("scale", "failover") else []
        target = ["-n", self.redis.namespace, "--instance", self.redis.instance]
        return change_of(redisctl(*words, *target, *late, "--json", "--yes", timeout=400, XDG_STATE_HOME=self.state))

    def scale(self, what: str, count: int):
        change = self.change("scale", what, count)
        self.assertEqual((change.code, change.result["outcome"]), (0, "done"), change)
        return change

    def servers(self) -> list:
        return sorted(name for name in pods(self.redis.namespace) if name.startswith(self.prefix))

    def master(self) -> str:
        return eventually("one master", lambda: self.only_master(), 60)

    def only_master(self) -> str:
        masters = [name for name, role in self.redis.roles().items() if role == "master"]
        return masters[0] if len(masters) == 1 else None

    def counts(self) -> set:
        """What the Sentinels say: replicas, other Sentinels."""
        document = self.document("sentinel", "SentinelView", "-n", self.redis.namespace)
        return {(len(one["replicas"]), len(one["sentinels"])) for one in self.only(document["items"])["sentinels"]}

    def there_and_back(self) -> None:
        self.redis.names = self.servers()
        with self.redis.writer_direct(*self.redis.names, rate=500) as writer:
            self.scale("replicas", 5)
            written = writer.stop(f"{self.redis.ip(self.master())}:6379")
        self.assertEqual((written.lost, written.acked > 100), (0, True), written)
        self.redis.names = self.servers()
        self.assertEqual((len(self.redis.names), self.counts()), (5, {(4, 4)}))

        last = f"{self.prefix}4"
        # Sentinels promote no server of which they have not heard for long enough.
        eventually(f"{last} is the master", lambda: self.change("failover", "--promote", last).code == 0, 120, 5)
        self.assertEqual(self.master(), last)
        with self.redis.writer_direct(*self.redis.names, rate=500) as writer:
            change = self.scale("replicas", 3)
            self.redis.names = self.servers()
            written = writer.stop(f"{self.redis.ip(self.master())}:6379")
        self.assertEqual((written.lost, written.acked > 100), (0, True), written)
        self.assertEqual((len(self.redis.names), self.counts()), (3, {(2, 2 if self.together else 4)}), change)
        self.assertNotIn(None, self.redis.roles().values())


class Chart(Scaling):
    """Bitnami's with Sentinel: a server and a Sentinel in each pod."""
    prefix, together = "bug-redis-node-", True

    def test_there_and_back(self):
        self.addCleanup(systems.end, CHART)
        systems.make_namespace(CHART)
        text = systems.rendered(CHART, "bitnami-sentinel.yaml", systems.bitnami_sentinel("bug"))
        kubectl("apply", "-f", "-", text_in=text)
        eventually("ready", lambda: sum(map(ready, pods(CHART.namespace).values())) == 3, 180)
        self.redis = Switched(CHART, "bug", systems.PASSWORD)
        eventually("the Sentinels know each other", lambda: self.counts() == {(2, 2)}, 60)
        self.there_and_back()
        refused = self.change("scale", "replicas", 2)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("quorum", refused.result["errors"][0]["message"])
        self.assertEqual(get("statefulset", "bug-redis-node", "-n", CHART.namespace)["spec"]["replicas"], 3)


class Operator(Scaling):
    """Spotahome's: through the RedisFailover; its Sentinels have pods of their own."""
    prefix, together = f"rfr-{NAME}-", False

    def setUp(self):
        super().setUp()
        if not OWN:
            raise unittest.SkipTest("the operator is started beside the tests' own cluster only")
        subprocess.run([SOURCE / "cluster", "operator"], check=True)
        self.addCleanup(systems.end, OPERATED)
        self.redis = Switched(systems.need(OPERATED), NAME, systems.PASSWORD)
        eventually("the Sentinels know all", lambda: self.counts() == {(2, 2)}, 120)

    def test_sentinels(self):
        self.scale("sentinels", 5)
        self.assertEqual(self.counts(), {(2, 4)})
        # The operator gave the quorum of five.
        refused = self.change("scale", "sentinels", 3)
        self.assertRegex(refused.result["errors"][0]["hint"], "redisctl sentinel set .*quorum 2")
        self.assertEqual(self.change("sentinel", "set", "quorum", "2").code, 0)
        self.scale("sentinels", 3)
        self.assertEqual(self.counts(), {(2, 2)})

    def test_there_and_back(self):
        refused = self.change("scale", "replicas", 5)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("operator", refused.result["errors"][0]["message"])
        self.scale("sentinels", 5)
        self.there_and_back()
