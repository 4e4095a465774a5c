"""A master and a replica in Deployments that select by the role label: the Service moves, and the label does not."""
from world import systems
from world.charts import Switching
from world.kubectl import pods
from world.switching import ORIGINAL_SELECTOR, Switched

from writer import Writer


class TwoDeployments(Switching):
    def there_and_back(self, first: str, second: str) -> None:
        parts = [("two-deployments.yaml", {"FIRST": first, "SECOND": second, **systems.image("redis:7.0")})]
        system = systems.need(systems.System(f"store-{first}", 2, parts, own_only=True))
        instance = self.only(self.document("status", "Status", "-n", system.namespace)["items"])["name"]
        redis, service = Switched(system, instance), f"store-{first}"

        def roles_in_labels() -> dict:
            return {name: pod["metadata"]["labels"]["role"] for name, pod in pods(system.namespace).items()}

        before = roles_in_labels()
        master, replica = sorted(before, key=lambda name: before[name] != first)
        with Writer([f"{redis.service(service)['spec']['clusterIP']}:6379"], timeout=3, rate=100) as writer:
            for command, origin, target in (("failover", master, replica), ("return-home", replica, master)):
                self.check_lossless(redis.change(command, XDG_STATE_HOME=self.state), origin, target)
                self.assertEqual((roles_in_labels(), redis.leads_to(service)), (before, [target]))
            self.assertEqual(writer.stop(f"{redis.ip(master)}:6379").lost, 0)
        self.assertEqual(redis.selectors(service), {service: {"app": "store", "role": first}})
        self.assertNotIn(ORIGINAL_SELECTOR, redis.service(service)["metadata"].get("annotations", {}))
        self.ask("status", "-n", system.namespace)

    def test_master_and_slave(self):
        self.there_and_back("master", "slave")

    def test_leader_and_follower(self):
        self.there_and_back("leader", "follower")

    def test_names_that_say_nothing_about_roles(self):
        self.there_and_back("gold", "tin")
