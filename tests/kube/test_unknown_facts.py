"""A failure of the API server or the kubelet is no fact about Redis or its Services."""
import json
import re
import time

from api_server import status
from changing import PASSWORD, Changing, is_master
from cluster import NAME, POD_NAME, refused
from instance import Instance
from servers import eventually
from switching import FIRST, SECOND, Switching
from workloads import Workloads


class UnreadableServices(Switching):
    def assert_refused(self, running):
        change = self.finished(running, 6, "refused")
        self.assert_says(change, "CHECK_FAILED", r": services$", hint="--override services")
        self.assertFalse(is_master(self.server(SECOND)))

    def test_a_failed_list_refuses_a_planned_failover(self):
        self.cluster.on("GET", r"/services\?", refused(500, "InternalError"), for_ever=True)
        self.assert_refused(self.switch())
        self.check_state(FIRST)

    def test_an_emergency_needs_the_override(self):
        self.servers[0].command("SET", "order", "1")
        self.server(SECOND).wait_linked()
        self.kill(self.servers)
        self.cluster.on("GET", r"/endpointslices\?", refused(403, "Forbidden"), for_ever=True)
        emergency = ["failover", "--accept-data-loss", "--confirm", NAME, "--promote", SECOND]
        self.assert_refused(self.begin(*emergency))
        self.finished(self.begin(*emergency, "--override", "services"))
        self.assertTrue(is_master(self.server(SECOND)))

    def test_keep_services_does_not_need_them(self):
        self.cluster.on("GET", r"/services\?", refused(403, "Forbidden"), for_ever=True)
        self.ended(self.switch("--keep-services"), 0, "done", SECOND, services=FIRST)


class EachReadFails(Switching):
    """A command gives the same verdict, reports an error, or says that something is unknown."""

    def verdict(self, command):
        answer = self.answer = self.start(*command, "--kubeconfig", self.config, "--via", "port-forward").finish()
        document, _ = json.JSONDecoder().raw_decode(answer.out)  # a refused dry run prints the result after the plan
        findings = {finding["code"] for finding in document.get("findings", [])}
        checks = {check["name"] for check in document.get("checks", []) if check["verdict"] != "ok" and check["name"] != "latency"}
        steps = [step["id"] for step in document.get("steps", [])]
        unknowns = len(re.findall("returned 500|UNKNOWN|unknown", answer.out + answer.err))
        return (answer.code, findings, checks, steps), unknowns

    def check_each_read(self, *command):
        expected, usual_unknowns = self.verdict(command)
        paths = sorted({path for method, path, _ in self.cluster.asked if method == "GET" and not path.endswith("/portforward")})
        self.assertGreater(len(paths), 3)
        for path in paths:
            with self.subTest(path):
                fault = self.cluster.on("GET", rf"^{re.escape(path)}($|\?)", refused(500, "InternalError"), for_ever=True)
                found, unknowns = self.verdict(command)
                fault.clear()
                if unknowns <= usual_unknowns:
                    self.assertEqual(found, expected, self.answer)

    def misroute(self):
        self.cluster.change("services", f"{NAME}-master", lambda service: service["spec"]["selector"].update({POD_NAME: SECOND}))

    def test_doctor(self):
        self.misroute()
        self.cluster.change("statefulsets", NAME, lambda workload: workload["spec"].update(replicas=4))
        self.check_each_read("doctor")

    def test_failover(self):
        self.check_each_read("failover", "--promote", SECOND, "--dry-run")

    def test_heal(self):
        self.misroute()
        self.check_each_read("heal")

    def test_resync_replica(self):
        self.check_each_read("resync-replica", SECOND, "--full", "--dry-run")


class KubeletRestarts(Changing):
    def test_its_refusal_does_not_prove_that_nothing_was_promoted(self):
        instance = self.enterContext(Instance(password=PASSWORD, server_options=(f"masterauth {PASSWORD}",), down_after=30_000))
        nodes = [instance.master, *instance.replicas]
        cluster = self.enterContext(Workloads(nodes))
        cluster.add_sentinels(instance.sentinels)
        refusal = status(500, "InternalError", "error dialing backend: dial tcp 127.0.0.1:10250: connect: connection refused")

        def restart_kubelet(*_):
            back_at = time.monotonic() + 8

            def refuse(request):
                is_down = time.monotonic() < back_at
                if is_down:
                    cluster.say(request, refusal)
                return is_down

            cluster.on("GET", "/portforward", refuse, for_ever=True)
            for pod in cluster.servers:
                cluster.cut(pod)

        for pod in set(cluster.servers) - set(cluster.names):
            cluster.when(pod, b"FAILOVER\r\n$8\r\nmymaster", restart_kubelet)
        writer = self.writing(nodes, writers=1)
        flags = ["--kubeconfig", cluster.kubeconfig(), "--via", "port-forward", "--yes"]
        change = self.change("switchover", *flags, "--engine", "sentinel", "--promote", SECOND, code=None)
        self.assertEqual(change.steps("undone"), [], change)
        eventually("the target is the only master", lambda: [is_master(node) for node in nodes] == [False, True, False], 60)
        self.assert_nothing_lost(writer, nodes[1])
