"""A port-forward that does not open says nothing about its pod."""
import threading

from cluster import NAME, Cluster, refused
from looking import Looking
from servers import Server
from switching import FIRST, Switching

PODS = 24


class ManyAtOnce(Looking):
    def test_those_that_time_out_are_repeated(self):
        has_ended = threading.Event()
        cluster = self.enterContext(Cluster([self.enterContext(Server()) for _ in range(PODS)]))
        self.addCleanup(has_ended.set)
        stalls = cluster.on("GET", "/portforward", *[lambda _: has_ended.wait()] * (PODS - 4))
        answer = self.look(cluster, "--json", "--timeout", "60s", "--via", "port-forward", "--instance", NAME, command="ping")
        self.assertEqual((stalls, answer.document["errors"]), ([], []))


class ToTheMaster(Switching):
    def test_no_emergency_failover_is_offered(self):
        self.cluster.on("GET", f"/pods/{FIRST}/portforward", refused(500, "InternalError"), for_ever=True)
        findings = self.start("status", "--kubeconfig", self.config, "--via", "port-forward").finish().document["findings"]
        self.assertIn("NODE_UNREACHABLE", [finding["code"] for finding in findings])
        self.assertNotIn("--accept-data-loss", str(findings))
