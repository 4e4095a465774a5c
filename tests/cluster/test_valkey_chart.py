"""The Valkey project's own chart: found and logged in to without a flag, switched, and led home."""
from world import systems
from world.kubectl import eventually
from world.program import AskingCluster, redisctl
from world.switching import state_folder

PODS = [f"orders-valkey-{number}" for number in range(3)]


class ValkeyChart(AskingCluster):
    @classmethod
    def setUpClass(cls):
        cls.target = ["-n", systems.need(systems.VALKEY).namespace]
        cls.state = state_folder("valkey-chart")

    def change(self, *command, **how):
        return self.ask(*command, *self.target, "--yes", XDG_STATE_HOME=self.state, **how)

    def services(self, item: dict) -> dict:
        return {service["name"]: service["ready"] for service in item["services"]}

    def status(self) -> dict:
        return self.only(redisctl("status", "--json", *self.target).document["items"])

    def until_healthy(self, master: str) -> dict:
        eventually(f"it is healthy, with {master}", lambda: (self.status()["health"], self.status()["master"]) == ("healthy", master), 60)
        return self.status()

    def test_it_is_seen_switched_and_led_home(self):
        seen = self.until_healthy(PODS[0])
        self.assertEqual((seen["system"], [node["name"] for node in seen["nodes"]]), ("valkey-replica", PODS))
        self.assertEqual({service["name"]: service["type"] for service in seen["services"]},
                         {"orders-valkey": "master", "orders-valkey-read": "all", "orders-valkey-headless": "headless"})
        # The chart gives its master no masterauth, so after a switch it could not follow. The refusal says what to type.
        switch = ["failover", "--promote", PODS[1], "--override", "latency"]
        refused = self.change(*switch, code=6)
        self.assertIn("redisctl password sync", refused.err)
        self.change("password", "sync")
        self.change(*switch)
        moved = self.status()
        self.assertEqual((moved["master"], self.services(moved)["orders-valkey"]), (PODS[1], [PODS[1]]))
        self.change("return-home", "--override", "latency")
        home = self.until_healthy(PODS[0])
        self.assertEqual(self.services(home)["orders-valkey"], [PODS[0]])
