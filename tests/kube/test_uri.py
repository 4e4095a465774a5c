"""`uri --outside` and `--reads` for pods: load balancers and node ports that really lead to the servers, and what is not reached from outside."""
import subprocess
import sys
import unittest

from asking import PASSWORD, schema_of
from cluster import LABELS, NAME, POD_NAME, Cluster
from looking import Looking
from program import environment
from servers import Server
from schema import problems

FIRST, SECOND = f"{NAME}-0", f"{NAME}-1"
HEADLESS = f"{NAME}-headless"


class Outside(Looking):
    def setUp(self):
        self.master = self.enterContext(Server(f"masterauth {PASSWORD}", password=PASSWORD))
        self.replica = self.enterContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=self.master)).wait_linked()
        self.cluster = self.enterContext(Cluster([self.master, self.replica]))
        for name in (FIRST, SECOND):
            self.cluster.change("pods", name, lambda pod: (pod["spec"].update(subdomain=HEADLESS), pod["status"].update(podIP="10.0.0.1", hostIP="127.0.0.1")))

    def settings(self, *arguments) -> tuple:
        answer = self.look(self.cluster, "--json", *arguments, command="uri")
        self.assertEqual(problems(answer.document, schema_of("ClientSettings")), [], answer)
        item, = answer.document["items"]
        return item, {finding["code"]: finding for finding in answer.document["findings"] if finding["severity"] != "info"}

    def balancer(self, service: str, server: Server) -> None:
        """One that is there: it listens where the server does."""

        def give(thing: dict) -> None:
            thing["spec"].update(type="LoadBalancer", ports=[{"name": "redis", "port": server.port, "targetPort": "redis"}])
            thing["status"] = {"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}}

        self.cluster.change("services", service, give)

    def door(self, pod: str, **spec) -> None:
        selector = {key: LABELS[key] for key in ("app.kubernetes.io/name", "app.kubernetes.io/instance")}
        service = self.cluster.service_of(f"{pod}-svc", {**selector, POD_NAME: pod}, **spec)
        self.cluster.store("services", service)
        self.cluster.reconcile()

    def used(self, text: str, line: str) -> str:
        done = subprocess.run([sys.executable, "-c", f"{text}\nprint({line})"], env=environment(REDIS_PASSWORD=PASSWORD),
                              capture_output=True, text=True, timeout=30)
        self.assertEqual((done.returncode, done.stderr), (0, ""), text)
        return done.stdout.strip()

    def test_reads_where_no_service_leads_to_the_replicas(self):
        item, found = self.settings("--reads")
        self.assertEqual(item["uris"], [f"redis://:$REDIS_PASSWORD@{SECOND}.{HEADLESS}.default.svc:{self.replica.port}/0"])
        self.assertEqual(list(found), ["CLIENTS_FOLLOW_NO_SWITCH"])

    def test_the_masters_load_balancer(self):
        self.balancer(f"{NAME}-master", self.master)
        item, found = self.settings("--outside", "--for", "redis-py")
        self.assertEqual((item["way"], item["writes"], found), ("service", self.master.address, {}))
        self.assertEqual(self.used(item["text"], "redis.set('a', '1')"), "True")

    def test_no_way_in(self):
        item, found = self.settings("--outside")
        self.assertEqual((item["way"], item["uris"]), ("none", []))
        self.assertEqual(found["CLIENTS_NO_WAY_IN"]["message"], "no Service exposes the master outside the cluster")
        item, found = self.settings("--outside", "--reads")
        self.assertEqual((item["replicas"], found["CLIENTS_NO_WAY_IN"]["message"]), ([], "no Service exposes the replicas outside the cluster"))
        self.assertIn("redisctl haproxy generate", found["CLIENTS_NO_WAY_IN"]["hint"])

    def test_a_load_balancer_for_each_pod(self):
        for pod, server in ((FIRST, self.master), (SECOND, self.replica)):
            self.door(pod)
            self.balancer(f"{pod}-svc", server)
        item, found = self.settings("--outside")
        self.assertEqual((item["way"], item["writes"], item["replicas"]), ("host", self.master.address, [self.replica.address]))
        self.assertEqual(list(found), ["CLIENTS_FOLLOW_NO_SWITCH"])
        self.master.command("SET", "a", "1")
        self.master.command("WAIT", "1", "10000")
        text = self.settings("--outside", "--reads", "--for", "redis-py")[0]["text"]
        self.assertEqual(self.used(text, "reads.get('a').decode(), reads.config_get('port')['port']"), f"1 {self.replica.port}")

    def test_a_node_port_is_named_at_the_machine_of_its_pod(self):
        self.door(SECOND, type="NodePort", ports=[{"name": "redis", "port": 6379, "targetPort": "redis", "nodePort": self.replica.port}])
        item, _ = self.settings("--outside", "--reads")
        self.assertEqual(item["replicas"], [self.replica.address])


if __name__ == "__main__":
    unittest.main()
