"""`data diff` through port-forwards, with the password from the Secret."""
import unittest

from asking import PASSWORD
from cluster import NAME, Cluster
from looking import Looking
from servers import Server


class DataDiff(Looking):
    def test_each_pod_is_compared_with_the_master(self):
        master = self.enterContext(Server(password=PASSWORD))
        master.command("EVAL", "for i = 1, 3000 do redis.call('SET', i, i) end redis.call('SET', 'long', string.rep('x', 300000))", 0)
        replicas = [self.enterContext(Server("replica-read-only no", password=PASSWORD, replica_of=master)).wait_linked() for _ in range(2)]
        replicas[1].command("SETRANGE", "long", 299_999, "y")
        cluster = self.enterContext(Cluster([master, *replicas]))
        good, bad = self.look(cluster, "diff", "--all", "--json", command="data", code=1).document["items"]
        self.assertEqual((good["source"], good["target"], good["result"], good["equal"]), (f"{NAME}-0", f"{NAME}-1", "identical", 3001))
        self.assertEqual((bad["target"], [(key["key"], key["kind"]) for key in bad["differences"]]), (f"{NAME}-2", [("long", "value")]))
        self.assertRegex(bad["hint"], rf"^redisctl resync-replica {NAME}-2 --full .*--kubeconfig ")


if __name__ == "__main__":
    unittest.main()
