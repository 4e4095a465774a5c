"""Clients that still reach the old master after a failover or a repair, and Services that select the master by a label."""
import json
import shlex
import signal
import socket
import time
import unittest

from cluster import NAME, POD_NAME, SERVICES, meanwhile, refused
from changing import Running
from resp import Client
from running import run_warnings
from servers import eventually
from service_client import ServiceClient
from switching import FIRST, SECOND, Switching

SERVICE = SERVICES[-1]
SELECTOR = {"app.kubernetes.io/instance": NAME, "isMaster": "true"}


class ScriptClient(Client):
    """Writes only through EVAL."""

    def command(self, *words):
        if words[0] == "AUTH":
            return super().command(*words)
        return super().command("EVAL", "return redis.call(ARGV[1], KEYS[1])", 1, words[1], words[0])


class LateProxy(Switching):
    """New connections go to the pod in `route`, whatever the Service selects."""

    def setUp(self):
        super().setUp()
        self.route = FIRST
        self.connections = 0

    def connect(self):
        self.connections += 1
        return self.server(self.route).client()


class Repairs(LateProxy):
    def check_client_is_moved(self, master: str, *words: str) -> None:
        client = self.enterContext(ServiceClient(self.connect, pooled=True))
        running = self.begin(*words)
        eventually("it is disconnected repeatedly", lambda: self.connections > 5 or running.process.poll() is not None, 60)
        self.route = master
        self.finished(running)
        client.until_it_writes()

    def test_heal_moves_the_service_away_from_a_master(self):
        self.server(SECOND).command("REPLICAOF", "NO", "ONE")
        self.check_client_is_moved(SECOND, "heal", "--keep", SECOND, "--apply", "--confirm", NAME)

    def test_heal_demotes_a_master_that_only_a_stale_proxy_leads_to(self):
        self.server(SECOND).command("REPLICAOF", "NO", "ONE")
        self.route = SECOND
        self.check_client_is_moved(FIRST, "heal", "--keep", FIRST, "--apply", "--confirm", NAME)

    def test_failover_replaces_an_emptied_master(self):
        master = self.server(FIRST)
        master.command("MSET", *range(2000))
        master.command("WAIT", 2, 0)
        master.stop()
        (master.folder / "dump.rdb").unlink(missing_ok=True)
        master.options = [*master.options, "repl-diskless-sync-delay 600"]
        self.assertTrue(master.start())
        # By then the replicas are safe, and the save of the old master needs a full resync.
        self.cluster.on("PATCH", f"/services/{SERVICE}", meanwhile(lambda: master.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)))
        self.check_client_is_moved(SECOND, "failover", "--promote", SECOND, "--accept-data-loss", "--confirm", NAME)

    def test_label_sync_moves_the_service_away_from_a_replica(self):
        self.cluster.change("pods", SECOND, lambda pod: pod["metadata"]["labels"].update(isMaster="true"))
        self.cluster.change("services", SERVICE, lambda service: service["spec"].update(selector=SELECTOR))
        self.cluster.reconcile()
        self.route = SECOND
        self.check_client_is_moved(FIRST, "label", "sync")

    def test_the_first_hint_frees_a_client_that_was_left_behind(self):
        self.route = SECOND
        client = self.enterContext(ServiceClient(self.connect, pooled=True))
        # `status` ignores a few refusals, which every failover leaves behind.
        eventually("the replica keeps refusing the client", lambda: client.refusals >= 50)
        self.route = FIRST
        status = self.run_words("status", "--json", "--kubeconfig", self.config, "--via", "port-forward")
        hint = next(one["hint"] for one in json.loads(status.out)["findings"] if one["code"] == "WRITES_TO_REPLICA")
        command, *arguments = shlex.split(hint.splitlines()[0].partition(": redisctl ")[2])
        pasted = self.run_words(command, "--confirm", NAME, *arguments)
        self.assertEqual(pasted.code, 0, pasted)
        client.until_it_writes()

    def run_words(self, *words: str):
        return self.enterContext(Running(*words, env=self.environment(None, self.servers))).finish()


class LateClients(LateProxy):
    def fail_over_with_client(self):
        self.client = self.enterContext(ServiceClient(self.connect, pooled=True))
        self.client.until_it_writes()
        return self.begin("failover", "--promote", SECOND, "--settle", "50ms")

    def test_a_late_client_is_moved_and_counts_as_downtime(self):
        running = self.fail_over_with_client()
        eventually("the old master refuses the client", lambda: self.client.refusals, 30)
        refused_since = time.monotonic()
        eventually("it is disconnected repeatedly", lambda: self.connections > 8, 15)
        refused_ms = 1000 * (time.monotonic() - refused_since)
        eventually("it is disconnected once more", lambda: self.connections > 9)
        self.route = SECOND
        result = self.done(running).result
        self.client.until_it_writes()
        self.assertEqual(run_warnings(result), [])
        self.assertGreater(result["writeOutageMs"], refused_ms)

    def test_a_host_that_writes_only_by_script_is_moved_beside_other_writers(self):
        routes = []

        def connect_from_other_host() -> Client:
            routes.append(self.route)
            server = self.server(self.route)
            client = ScriptClient(socket.create_connection(("127.0.0.1", server.port), 5, ("127.0.0.2", 0)))
            client.command("AUTH", server.password)
            return client

        script = self.enterContext(ServiceClient(connect_from_other_host, pooled=True))
        script.until_it_writes()
        running = self.fail_over_with_client()
        eventually("the other writer is disconnected repeatedly", lambda: self.connections > 12, 40)
        self.assertGreater(len(routes), 8)
        self.route = SECOND
        self.done(running)

    def test_a_client_of_the_old_masters_own_address_is_reported(self):
        result = self.ended(self.fail_over_with_client(), 9, "incomplete", SECOND).result
        error, = result["errors"]
        self.assertEqual(error["code"], "CLIENTS_ON_REPLICA")
        self.assertIn(f"redisctl clients {FIRST}", error["hint"])
        self.assertIsNone(result["writeOutageMs"])


class LabelledService(Switching):
    def setUp(self):
        super().setUp()
        self.cluster.change("pods", FIRST, lambda pod: pod["metadata"]["labels"].update(isMaster="true"))
        for name in SERVICES:
            self.cluster.change("services", name, lambda service: service["spec"].update(selector=SELECTOR))

    def selector(self) -> dict:
        return self.cluster.get("services", SERVICE)["spec"]["selector"]

    def record_routes(self) -> list:
        """The pods that the Service selects before each patch."""
        routes = []

        def record() -> None:
            self.cluster.reconcile()
            routes.append(tuple(self.cluster.leads_to()[SERVICE]))

        self.cluster.on("PATCH", "/pods/", meanwhile(record), for_ever=True)
        return routes

    def fail_over(self, settle: str = "50ms"):
        return self.begin("failover", "--promote", SECOND, "--settle", settle)

    def assert_selects(self, pod: str) -> None:
        self.assertEqual(self.selector(), SELECTOR)
        eventually("the endpoints follow", lambda: self.cluster.leads_to()[SERVICE] == [pod])
        self.assertEqual(self.server(pod).info()["role"], "master")

    def test_the_endpoints_stay_while_the_label_moves(self):
        routes = self.record_routes()
        self.finished(self.fail_over())
        self.assertEqual(set(routes), {(FIRST,)})
        self.assert_selects(SECOND)

    def test_a_rollback_restores_the_selector(self):
        routes = self.record_routes()
        running = self.fail_over("20s")
        running.until_event(f"endpoints-{SERVICE}", "started")
        running.send(signal.SIGINT)
        self.finished(running, 8, "rolled-back")
        self.assertEqual(set(routes), {(FIRST,)})
        self.assert_selects(FIRST)

    def test_the_watchdog_removes_the_pin(self):
        selectors = []

        def kill() -> None:
            selectors.append(self.selector())
            running.send(signal.SIGKILL)

        self.cluster.on("PATCH", f"/pods/{FIRST}", meanwhile(kill))
        running = self.fail_over()
        eventually("the lock is free again", lambda: selectors and not self.cluster.lease()["holder"], 60)
        self.assertEqual(selectors[0][POD_NAME], FIRST)
        self.assert_selects(FIRST)

    def test_it_needs_no_permission_for_the_service(self):
        routes = self.record_routes()
        self.cluster.on("GET", f"/services/{SERVICE}", refused(403, "Forbidden"), for_ever=True)
        self.finished(self.fail_over())
        self.assertNotIn((), routes)
        self.assert_selects(SECOND)


if __name__ == "__main__":
    unittest.main()
