"""`sentinel reset` during a drain, when a Sentinel's pod has just been evicted."""
import time

from changing import PASSWORD, Changing
from cluster import NAME
from instance import Instance, known
from workloads import Workloads

EVICTED = f"{NAME}-sentinel-5d4f8-3"


class EvictedSentinel(Changing):
    def setUp(self):
        super().setUp()
        instance = self.enterContext(Instance(sentinels=5, password=PASSWORD, down_after=20_000))
        *self.remaining, self.evicted, evicted_earlier = instance.sentinels
        self.cluster = self.enterContext(Workloads([instance.master, *instance.replicas]))
        self.cluster.add_sentinels([*self.remaining, self.evicted])
        evicted_earlier.stop()

    def start_reset(self):
        return self.start("sentinel reset", "--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward", "--yes", "--wait", "20s")

    def delete_pod(self):
        """Its address drops packets, so the other Sentinels see no closed connection."""
        self.evicted.freeze()
        with self.cluster.changed:
            del self.cluster.objects["pods", EVICTED]

    def assert_forgotten(self, reset):
        self.finished(reset)
        for sentinel in self.remaining:
            self.assertEqual({int(one["port"]) for one in known(sentinel, "SENTINELS")}, {one.port for one in self.remaining if one is not sentinel})
        self.assert_journals_closed()

    def test_pod_was_just_deleted(self):
        self.delete_pod()
        self.assert_forgotten(self.start_reset())

    def test_pod_is_terminating(self):
        self.cluster.change("pods", EVICTED, lambda pod: pod["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))
        reset = self.start_reset()
        time.sleep(3)  # the grace period, in which it still answers
        self.delete_pod()
        self.assert_forgotten(reset)
