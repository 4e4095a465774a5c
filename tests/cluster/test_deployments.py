"""A master and a replica in Deployments that select by the role label: the Service moves, and the label does not."""
from world import systems
from world.charts import Switching
from world.kubectl import kubectl, pods
from world.switching import ORIGINAL_SELECTOR, Switched

from writer import Writer


class TwoDeployments(Switching):
    def start(self, first: str, second: str) -> Switched:
        parts = [("two-deployments.yaml", {"FIRST": first, "SECOND": second, **systems.image("redis:7.0")})]
        system = systems.need(systems.System(f"store-{first}", 2, parts, own_only=True))
        return Switched(system, self.only(self.document("status", "Status", "-n", system.namespace)["items"])["name"])

    def there_and_back(self, first: str, second: str) -> None:
        redis, service = self.start(first, second), f"store-{first}"

        def roles_in_labels() -> dict:
            return {name: pod["metadata"]["labels"]["role"] for name, pod in pods(redis.namespace).items()}

        before = roles_in_labels()
        master, replica = sorted(before, key=lambda name: before[name] != first)
        with Writer([f"{redis.service(service)['spec']['clusterIP']}:6379"], timeout=3, rate=100) as writer:
            for command, origin, target in (("failover", master, replica), ("return-home", replica, master)):
                self.check_lossless(redis.change(command, "--confirm", redis.instance, XDG_STATE_HOME=self.state), origin, target)
                self.assertEqual((roles_in_labels(), redis.leads_to(service)), (before, [target]))
            self.assertEqual(writer.stop(f"{redis.ip(master)}:6379").lost, 0)
        self.assertEqual(redis.selectors(service), {service: {"app": "store", "role": first}})
        self.assertNotIn(ORIGINAL_SELECTOR, redis.service(service)["metadata"].get("annotations", {}))
        self.ask("status", "-n", redis.namespace)

    def test_master_and_slave(self):
        self.there_and_back("master", "slave")

    def test_leader_and_follower(self):
        self.there_and_back("leader", "follower")

    def test_names_that_say_nothing_about_roles(self):
        self.there_and_back("gold", "tin")

    def test_a_port_name_that_the_replica_lacks(self):
        redis = self.start("primary", "replica")
        kubectl("patch", "service", "store-primary", "-n", redis.namespace, "-p", '{"spec": {"ports": [{"port": 6379, "targetPort": "first"}]}}')
        refused = redis.change("failover", XDG_STATE_HOME=self.state)
        self.check_result(refused, 6, "refused", False)
        self.assertIn("edit service store-primary", self.only(refused.result["errors"])["hint"], refused)
