"""A node pool upgrade as EKS performs it: n1 and n2 are cordoned together, and each is drained once. The only guard runs beside the master."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from world import placed, workers
from world.guards import Guards
from world.kubectl import eventually, get
from world.releases import Release
from world.writers import Writers

THREE_WORKERS = True
OLD_POOL = ("n1", "n2")


def holding_budgets(redis):
    budgets = get("poddisruptionbudgets", "-n", redis.namespace)["items"]
    covers_redis = [budget for budget in budgets if budget["spec"]["selector"].get("matchLabels") != {"app": "redisctl-guard"}]
    return [budget["metadata"]["name"] for budget in covers_redis if budget["status"]["disruptionsAllowed"] == 0]


class PoolUpgrade(unittest.TestCase):
    def setUp(self):
        self.releases = self.enterContext(placed.install(placed.SB, placed.BITNAMI, placement=("n1", "n2", "n2"), make=Release))
        self.guards = []

    def print_logs(self):
        for guards in self.guards:
            print(guards.new_log_lines(), guards.redis.hook_logs(), flush=True)

    def start_guards(self):
        for redis in self.releases:
            with workers.cordoned("n2", "n3"):
                self.guards.append(self.enterContext(Guards(redis, count=1, failover_after=30)))
                self.guards[-1].wait_until_leading()
        self.addCleanup(self.print_logs)

    def upgrade_pool(self):
        all_writers = [self.enterContext(Writers(redis)) for redis in self.releases]
        with workers.cordoned(*OLD_POOL):
            for worker in OLD_POOL:
                self.print_logs()
                workers.drain(worker)
                for writers in all_writers:
                    master = eventually("one master, and every link is up", writers.redis.settled_master, 240, 1)
                    writers.wait_until_writing()
                    self.assertEqual(writers.missing_on(master), set())
                    # The name proves nothing: the master may already be back on the new pod of an evicted one.
                    received = int(writers.redis.field(master, "stats", "total_net_repl_input_bytes"))
                    self.assertGreater(received, 0, "the master restarted instead of handing over")
        for writers in all_writers:
            gap = max(map(writers.longest_gap, workers.NAMES))
            print(f"{self.id()}: {writers.redis.kind.name}: {len(writers.acknowledged())} writes, longest gap {gap:.1f} s", flush=True)

    def until_held(self):
        eventually("both masters are held", lambda: all(map(holding_budgets, self.releases)), 90, 2)

    def test_stock_charts(self):
        self.start_guards()
        self.until_held()
        self.upgrade_pool()
        self.until_held()
        for guards in self.guards:
            guards.remove()
        eventually("nothing blocks a drain", lambda: not any(map(holding_budgets, self.releases)), 180, 5)

    def test_hardened_charts(self):
        def harden(redis):
            redis.harden()
            redis.wait_until_master(redis.names[0])

        with workers.cordoned("n1", "n3"), ThreadPoolExecutor() as pool:
            list(pool.map(harden, self.releases))
        with workers.cordoned("n2", "n3"), ThreadPoolExecutor() as pool:
            list(pool.map(lambda redis: redis.restart(redis.names[0]), self.releases))
        for redis in self.releases:
            redis.wait_until_master(redis.names[0])
        self.start_guards()
        self.assertEqual(list(map(holding_budgets, self.releases)), [[], []], "an autoscaler would skip the master's node")
        self.upgrade_pool()
