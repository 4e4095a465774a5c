"""The Valkey project's own chart: found and logged in to without a flag, switched, and led home."""
import signal

from world import systems
from world.kubectl import eventually
from world.program import AskingCluster, redisctl, start
from world.switching import RunningInCluster, Switched, state_folder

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

    def restart_first_pod(self) -> None:
        """It returns as a master, without masterauth."""
        Switched(systems.VALKEY, "orders", systems.PASSWORD).restart(PODS[0])

    def is_first_pod_linked(self) -> bool:
        return Switched(systems.VALKEY, "orders", systems.PASSWORD).field(PODS[0], "replication", "master_link_status") == "up"

    def test_it_is_seen_switched_and_led_home(self):
        seen = self.until_healthy(PODS[0])
        self.assertEqual((seen["system"], [node["name"] for node in seen["nodes"]]), ("valkey-replica", PODS))
        self.assertEqual({service["name"]: service["type"] for service in seen["services"]},
                         {"orders-valkey": "master", "orders-valkey-read": "all", "orders-valkey-headless": "headless"})
        # The chart gives its master no masterauth.
        self.change("failover", "--promote", PODS[1], "--override", "latency")
        moved = self.status()
        self.assertEqual((moved["master"], self.services(moved)["orders-valkey"]), (PODS[1], [PODS[1]]))

        self.restart_first_pod()
        self.change("heal", "--apply", "--keep", PODS[1], "--confirm", seen["name"])
        self.assertTrue(self.is_first_pod_linked())
        with RunningInCluster(start("guard", *self.target, "--yes", XDG_STATE_HOME=self.state)) as guard:
            eventually("the guard is watching", lambda: any("watching" in line for line in guard.lines), 60)
            self.restart_first_pod()
            eventually("the guard has attached the first pod", self.is_first_pod_linked, 60, 1)
            guard.send(signal.SIGTERM)
            guard.finish()

        self.change("return-home", "--override", "latency")
        home = self.until_healthy(PODS[0])
        self.assertEqual(self.services(home)["orders-valkey"], [PODS[0]])
