"""A planned failover does not promote a pod whose Kubernetes node is about to be drained."""
from world.charts import SERVICES, Chart, leading_to
from world.kubectl import kubectl, pods

ALONE = True  # the pods of all modules run on the one node


class Cordoned(Chart):
    def test_the_failover_is_refused(self):
        node = pods(self.redis.namespace)["my-redis-1"]["spec"]["nodeName"]
        self.addCleanup(kubectl, "uncordon", node)
        kubectl("cordon", node)
        refused = self.change("failover", "--promote", "my-redis-1")
        self.check_result(refused, 6, "refused", False)
        self.assertIn("k8s-node", refused.result["errors"][0]["message"], refused)
        self.assertIn("k8s-node of my-redis-1: ", refused.result["errors"][0]["cause"], refused)
        self.assertEqual(self.redis.selectors(*SERVICES), leading_to("my-redis-0"))
        self.assertEqual(self.redis.roles()["my-redis-0"], "master")
