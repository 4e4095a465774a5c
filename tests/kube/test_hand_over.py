"""Bitnami's stop hook pauses the master, and lets the Sentinels replace it. That is no split brain."""
import unittest

from changing import PASSWORD
from five_systems import SystemCluster
from instance import NAME, Instance, master
from program import redisctl
from servers import eventually


class HandOver(unittest.TestCase):
    def test_it_is_a_split_brain_only_while_the_old_master_accepts_writes(self):
        instance = self.enterContext(Instance(password=PASSWORD, down_after=30_000))
        cluster = self.enterContext(SystemCluster("ismaster", instance))
        old, new, other = instance.servers
        cluster.change("pods", "redis-node-0", lambda pod: pod["metadata"].update(deletionTimestamp="2027-01-01T00:00:00Z"))
        new.command("REPLICAOF", "NO", "ONE")
        other.command("REPLICAOF", new.host, new.port)
        eventually("the replica follows", lambda: other.info()["master_link_status"] == "up")
        for sentinel in instance.sentinels:
            sentinel.command("SENTINEL", "REMOVE", NAME)
            sentinel.command("SENTINEL", "MONITOR", NAME, new.host, new.port, 2)
            sentinel.command("SENTINEL", "SET", NAME, "auth-pass", PASSWORD)
        eventually("the Sentinels reach it", lambda: all(master(sentinel)["flags"] == "master" for sentinel in instance.sentinels))

        def codes() -> set[str]:
            answer = redisctl("status", "--json", "--kubeconfig", cluster.kubeconfig(), "--via", "port-forward")
            return {finding["code"] for finding in answer.document["findings"]}

        old.command("CLIENT", "PAUSE", 60_000, "WRITE")
        self.assertEqual(codes() & {"MASTER_HANDING_OVER", "SPLIT_BRAIN", "WRITES_REFUSED", "MASTER_DISAGREEMENT"}, {"MASTER_HANDING_OVER"})
        old.command("CLIENT", "UNPAUSE")
        self.assertEqual(codes() & {"MASTER_HANDING_OVER", "SPLIT_BRAIN"}, {"SPLIT_BRAIN"})
