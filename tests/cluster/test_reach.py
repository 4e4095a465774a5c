"""`reach` as applications go: a real pod in their namespace, the cluster's DNS, an enforced NetworkPolicy, a client's certificate. `status` stays healthy."""
import json
import subprocess

from testbed.places import SOURCE
from world import systems
from world.kubectl import eventually, get, kubectl
from world.program import AskingCluster, redisctl

SB = systems.System("reached", 3, own_only=True, parts=[systems.sb("my-redis", "my-redis", 3, systems.PASSWORD)])
SHOP = systems.System("shop", 0)


def setUpModule():
    subprocess.run([SOURCE / "cluster", "policies"], check=True)
    for system in (SB, SHOP, systems.TLS):
        systems.need(system)


class Reached(AskingCluster):
    def reach(self, namespace: str, *arguments, code: int = 0) -> dict:
        document = self.document("reach", "Reach", "-n", namespace, "--from", SHOP.namespace, *arguments, code=code)
        eventually("nothing of it stays", lambda: not get("jobs,secrets,pods", "-n", SHOP.namespace)["items"], 30)
        return {address["for"]: (address["reached"], address["failedAt"], address["says"]) for address in document["items"][0]["addresses"]}

    def test_a_policy_that_lets_only_one_application_in(self):
        self.assertEqual(self.reach(SB.namespace)["writes"], (True, None, "the master"))
        ours = {"matchLabels": {"kubernetes.io/metadata.name": SB.namespace}}
        shop = {"matchLabels": {"kubernetes.io/metadata.name": SHOP.namespace}}
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "checkout-only", "namespace": SB.namespace}, "spec": {
            "podSelector": {}, "policyTypes": ["Ingress"],
            "ingress": [{"from": [{"namespaceSelector": ours}, {"namespaceSelector": shop, "podSelector": {"matchLabels": {"app": "checkout"}}}]}]}}
        kubectl("apply", "-f", "-", text_in=json.dumps(policy))
        self.addCleanup(kubectl, "delete", "networkpolicy", "checkout-only", "-n", SB.namespace)
        eventually("others are kept out", lambda: redisctl("reach", "-n", SB.namespace, "--from", SHOP.namespace).code == 1, 60)
        reached, step, says = self.reach(SB.namespace, code=1)["writes"]
        self.assertEqual((reached, step, says[:45]), (False, "connection", "the connection times out: a NetworkPolicy dro"))
        self.assertEqual(self.reach(SB.namespace, "--label", "app=checkout")["writes"], (True, None, "the master"))
        self.ask("status", "-n", SB.namespace)

    def test_servers_that_ask_for_a_certificate(self):
        shown = ["--cacert", systems.FOLDER / "ca.crt", "--cert", systems.FOLDER / "client.crt", "--key", systems.FOLDER / "client.key"]
        self.assertEqual(self.reach(systems.TLS.namespace, *shown)["writes"], (True, None, "the master"))
