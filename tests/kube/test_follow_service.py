"""Replicas of the master's Service follow that Service again after a change, also behind a kube-proxy that is late."""
import contextlib
import signal
import socket
import socketserver
import threading
import unittest

from cluster import NAME, POD_NAME, Cluster
from running import run_warnings
from servers import eventually
from switching import FIRST, SECOND, THIRD, Switching

# The resolver reads this name as 127.0.0.1, so the servers reach the Service without a DNS server.
SERVICE = "0x7f000001"
PODS = (FIRST, SECOND, THIRD)


def forward(source: socket.socket, target: socket.socket, discards=lambda: False) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            if not discards():
                target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class KubeProxy(socketserver.ThreadingTCPServer):
    """Sends each new connection to the Service's endpoint, or to `stale_route` while that is set."""

    daemon_threads = True
    block_on_close = False

    def __init__(self, cluster: Cluster):
        super().__init__(("127.0.0.1", 0), None)
        self.cluster = cluster
        self.port = self.server_address[1]
        self.stale_route = None
        self.stale_connections = 0
        self.discards_replies = False  # the replicas then lag, but still acknowledge every second
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: socket.socket, _address: tuple) -> None:
        self.stale_connections += bool(self.stale_route)
        pod = self.stale_route or self.cluster.get("endpointslices", f"{SERVICE}-x7k2p")["endpoints"][0]["targetRef"]["name"]
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.cluster.servers[pod].port)) as backend:
            threading.Thread(target=forward, args=(backend, request, lambda: self.discards_replies), daemon=True).start()
            forward(request, backend)


class ServiceFollowers(Switching):
    def setUp(self):
        super().setUp()
        self.proxy = self.enterContext(KubeProxy(self.cluster))
        self.addCleanup(self.proxy.shutdown)
        ports = [{"name": "redis", "port": self.proxy.port, "targetPort": "redis"}]
        selector = {"app.kubernetes.io/instance": NAME, POD_NAME: FIRST}
        self.cluster.store("services", self.cluster.service_of(SERVICE, selector, ports=ports, clusterIP="10.96.0.2"))
        self.cluster.reconcile()
        self.server(FIRST).command("SET", "kept", "1")

    def follow_service(self, *pods: str) -> None:
        for pod in pods:
            self.server(pod).command("REPLICAOF", SERVICE, self.proxy.port)
            eventually(f"{pod} is linked", lambda pod=pod: self.server(pod).info()["master_link_status"] == "up")

    def start_as_replicas_of_service(self) -> None:
        """Only the pods' specs say so."""
        arguments = ["--replicaof", SERVICE, str(self.proxy.port)]
        for pod in PODS:
            self.cluster.change("pods", pod, lambda one: one["spec"]["containers"][0].update(args=arguments))

    def fail_over(self, *arguments: str):
        return self.begin("failover", "--promote", SECOND, "--settle", "50ms", *arguments)

    def assert_replicas(self, master: str, host: str, *pods: str) -> None:
        """The master itself feeds each of them."""
        own = self.server(master).info()
        for pod in pods:
            info = self.server(pod).info()
            self.assertEqual((info["master_host"], info["master_link_status"], info["master_replid"]), (host, "up", own["master_replid"]), pod)
            self.assertIn(f"port={self.server(pod).port},", str(own), pod)
            self.assertEqual(self.server(pod).command("GET", "kept"), b"1")

    def full_resyncs(self, master: str) -> int:
        return int(self.server(master).info("stats")["sync_full"])


class Failover(ServiceFollowers):
    def test_the_replicas_keep_the_service_and_the_old_master_joins_them(self):
        self.follow_service(SECOND, THIRD)
        self.write()
        result = self.finished(self.fail_over()).result
        self.assert_replicas(SECOND, SERVICE, FIRST, THIRD)
        self.assertEqual((run_warnings(result), result["lostBytes"], self.full_resyncs(SECOND)), ([], 0, 0))
        self.assert_nothing_lost(self.writer, self.server(SECOND))

    def test_the_pods_specs_name_the_service(self):
        self.start_as_replicas_of_service()
        self.finished(self.fail_over())
        self.assert_replicas(SECOND, SERVICE, FIRST, THIRD)

    def test_a_late_proxy_leaves_no_chain(self):
        self.follow_service(SECOND, THIRD)
        self.proxy.stale_route = FIRST
        running = self.fail_over()
        running.until_event(f"follow-service-{SERVICE}", "started")
        before = self.proxy.stale_connections
        eventually("a replica is led to the old master twice", lambda: self.proxy.stale_connections >= before + 2)
        self.proxy.stale_route = None
        self.assertEqual(self.finished(running).run_warnings, [])
        self.assert_replicas(SECOND, SERVICE, FIRST, THIRD)
        self.assertEqual(self.full_resyncs(SECOND), 0)

    def test_a_proxy_that_never_follows_is_reported(self):
        self.follow_service(SECOND, THIRD)
        self.proxy.stale_route = FIRST
        error, = self.finished(self.fail_over(), 9, "incomplete").result["errors"]
        self.assertEqual(error["code"], "SERVICE_NOT_FOLLOWED")
        self.assertIn(f"REPLICAOF {SERVICE} {self.proxy.port}", error["hint"])
        self.assert_replicas(SECOND, "127.0.0.1", FIRST, THIRD)

    def test_no_replica_copies_an_old_master_that_returns_behind_a_late_proxy(self):
        self.follow_service(SECOND, THIRD)
        self.server(FIRST).stop()
        self.proxy.stale_route = FIRST
        running = self.fail_over("--accept-data-loss", "--confirm", NAME)
        running.until_event(f"follow-service-{SERVICE}", "started", seconds=60)
        assert self.server(FIRST).start()
        result = self.read(running.finish()).result
        self.assertIn("SERVICE_NOT_FOLLOWED", [warning["code"] for warning in result["warnings"]])
        self.assertEqual(self.full_resyncs(FIRST), 0)
        self.assert_replicas(SECOND, "127.0.0.1", THIRD)

    def test_an_emergency(self):
        self.follow_service(SECOND, THIRD)
        self.server(FIRST).stop()
        self.finished(self.fail_over("--accept-data-loss", "--confirm", NAME))
        self.assert_replicas(SECOND, SERVICE, THIRD)


class Repairs(ServiceFollowers):
    def test_a_guard_leaves_the_replicas_of_a_hardened_release_alone(self):
        hook = ["sh", "-c", "", "redisctl-start-hook", "version=1", f"service={SERVICE}", f"service_port={self.proxy.port}"]
        for pod in PODS:
            self.cluster.change("pods", pod, lambda one: one["spec"]["containers"][0].update(lifecycle={"postStart": {"exec": {"command": hook}}}))
        self.follow_service(SECOND, THIRD)
        self.server(SECOND).command("CONFIG", "RESETSTAT")
        guard = self.begin("guard", "--interval", "100ms")
        eventually("the guard has polled often", lambda: self.calls(SECOND, "info") > 10 + 2 * self.calls(SECOND, "auth"), 60, 0.2)
        guard.send(signal.SIGTERM)
        guard.finish()
        self.assertEqual(self.calls(SECOND, "replicaof"), 0)

    def test_a_late_proxy_delays_no_second_hand_over(self):
        self.follow_service(SECOND, THIRD)
        self.proxy.stale_route = FIRST
        guard = self.begin("guard", "--interval", "300ms")
        guard.until_event("watch", "started")
        self.start_deletion(FIRST)
        eventually("a replica is led to the old master", lambda: self.proxy.stale_connections, 60)
        [master] = (pod for pod in PODS if self.server(pod).info()["role"] == "master")
        [last] = {SECOND, THIRD} - {master}
        self.start_deletion(master)
        eventually("the last pod is the master", lambda: self.server(last).info()["role"] == "master", 60)
        self.assertLess(self.proxy.stale_connections, 10, "a manual failover tries once a second, for 15 s")

    def start_deletion(self, pod: str) -> None:
        self.cluster.change("pods", pod, lambda one: one["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))

    def calls(self, pod: str, command: str) -> int:
        return int(self.server(pod).info("commandstats").get(f"cmdstat_{command}", "calls=0").split(",")[0].removeprefix("calls="))

    def test_heal(self):
        self.follow_service(SECOND, THIRD)
        self.server(THIRD).command("REPLICAOF", "NO", "ONE")
        self.finished(self.begin("heal", "--apply", "--yes", "--keep", FIRST, "--confirm", NAME))
        self.assert_replicas(FIRST, SERVICE, SECOND, THIRD)

    def test_resync_replica(self):
        self.follow_service(SECOND, THIRD)
        self.server(THIRD).command("REPLICAOF", "127.0.0.1", self.server(SECOND).port)
        self.finished(self.begin("resync-replica", THIRD))
        self.assert_replicas(FIRST, SERVICE, SECOND, THIRD)

    def test_guard(self):
        self.follow_service(SECOND, THIRD)
        self.finished(self.fail_over())
        running = self.begin("guard", "--interval", "300ms")
        running.until_event("watch", "started")
        old = self.server(FIRST)
        old.stop()
        assert old.start()
        running.until_event("attach", "done")
        eventually("it follows the Service", lambda: (old.info()["master_host"], old.info()["master_link_status"]) == (SERVICE, "up"))
        running.send(signal.SIGINT)
        self.finished(running)
        self.assert_replicas(SECOND, SERVICE, FIRST, THIRD)


if __name__ == "__main__":
    unittest.main()
