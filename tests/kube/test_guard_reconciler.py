"""An unattended guard on real servers: what it repairs, when it replaces a master, and how it hands over to a standby guard."""
import json
import re
import signal
import socket
import subprocess
import unittest
import urllib.error
import urllib.parse
import urllib.request

from changing import PASSWORD, Changing
from cluster import NAME, POD_NAME, SERVICES, meanwhile, refused
from object_store import BUCKET, ObjectStore
from program import REDISCTL, environment
from servers import Server, eventually, free_port
from switching import FIRST, SECOND, THIRD
from workloads import Workloads

LEASE = f"redisctl-guard-{NAME}"
KEYS = [f"key:{n}" for n in range(200)]
SECONDS = 60


class Guarded(Changing):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Workloads(self.system(f"masterauth {PASSWORD}", password=PASSWORD)))
        self.servers = self.cluster.servers
        self.target = ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward"]
        self.servers[FIRST].command("MSET", *[word for key in KEYS for word in (key, "1")])
        self.await_master(FIRST)

    def start_guard(self, *flags, machine="guard", evacuates=False, inside=(), **env):
        env["XDG_STATE_HOME"] = str(self.state / machine)
        flags = flags if evacuates else ("--no-evacuate", *flags)
        return self.start("guard", *self.target, "--yes", "--interval", "500ms", *flags, env=env, inside=inside)

    def guard(self, *flags, **env):
        guard = self.start_guard(*flags, **env)
        self.addCleanup(lambda: print("".join(guard.lines), guard.stderr()))  # shown if the test fails
        guard.until_event("watch", "started", seconds=SECONDS)
        return guard

    def move_master(self):
        self.change("failover", *self.target, "--yes", "--promote", SECOND, "--settle", "0ms")

    def selected(self, service=NAME):
        return self.cluster.get("services", service)["spec"]["selector"][POD_NAME]

    def reset_selector(self):
        self.cluster.change("services", NAME, lambda service: service["spec"]["selector"].update({POD_NAME: FIRST}))

    def await_master(self, *candidates, pods=(FIRST, SECOND, THIRD)):
        """One of them has the Services, and the other pods replicate all keys from it."""
        def settled():
            master = self.selected()
            if master not in candidates or {self.selected(name) for name in SERVICES} != {master} or (self.cluster.lease() or {}).get("holder"):
                return None
            for pod in pods:
                info = self.servers[pod].info()
                follows = (info.get("master_port"), info.get("master_link_status")) == (str(self.servers[master].port), "up")
                has_role = info["role"] == "master" if pod == master else follows
                if not has_role or self.servers[pod].command("EXISTS", *KEYS) != len(KEYS):
                    return None
            return master

        return eventually("one master with all keys", settled, SECONDS, 0.2)

    def restart(self, pod, keeps_data=False):
        """In the role that the chart assigns."""
        server = self.servers[pod]
        if keeps_data:
            server.command("SAVE")
        file = server.folder / "dump.rdb"
        server.dump = file.read_bytes() if keeps_data else None
        server.stop()
        file.unlink(missing_ok=True)
        server.master = None if pod == FIRST else self.servers[FIRST]
        server.options = [*server.options, "repl-diskless-sync-delay 5"]  # the default of Redis
        assert server.start()

    def open_alarms(self, guard):
        last = {event["node"]: event for event in guard.events() if event.get("step") in ("alarm", "calm")}
        return {event["error"]["code"]: event["error"] for event in last.values() if event["step"] == "alarm"}

    def await_alarm(self, guard, code):
        return eventually(code, lambda: self.open_alarms(guard).get(code), SECONDS, 0.2)

    def await_calm(self, guard):
        eventually("no alarm is open", lambda: not self.open_alarms(guard), SECONDS, 0.2)

    def findings(self, command):
        return {finding["code"]: finding for finding in self.start(command, *self.target).finish().document["findings"]}

    def record(self):
        return json.loads(self.cluster.get("leases", LEASE)["metadata"]["annotations"]["redisctl.io/guard"])

    def await_polls(self, count=2):
        for _ in range(count):
            before = self.record()["observedAtMs"]
            eventually("the guard polls", lambda before=before: self.record()["observedAtMs"] != before, SECONDS, 0.2)


class Repairs(Guarded):
    def test_a_reset_selector_is_repaired_but_not_for_ever(self):
        self.move_master()
        guard = self.guard()
        for _ in range(5):
            self.reset_selector()
            self.await_master(SECOND)
        self.reset_selector()
        self.assertIn("redisctl return-home", self.await_alarm(guard, "SERVICE_REVERTED")["hint"])
        self.change("return-home", *self.target, "--yes", "--settle", "0ms")
        self.await_master(FIRST)
        self.await_calm(guard)

    def test_a_lost_role_label(self):
        self.cluster.store("services", self.cluster.service_of("by-role", {"app.kubernetes.io/instance": NAME, "role": "master"}))
        for pod in self.servers:
            self.cluster.change("pods", pod, lambda one, pod=pod: one["metadata"]["labels"].update(role="master" if pod == FIRST else "replica"))
        self.guard()
        self.cluster.change("pods", FIRST, lambda one: one["metadata"]["labels"].pop("role"))
        eventually("it is back", lambda: self.cluster.get("pods", FIRST)["metadata"]["labels"].get("role") == "master", SECONDS)

    def test_a_stray_replica(self):
        guard = self.guard()
        self.servers[THIRD].command("REPLICAOF", "127.0.0.1", free_port())
        guard.until_event("attach", "done", THIRD, SECONDS)
        self.await_master(FIRST)

    def test_a_client_that_writes_to_a_replica_is_disconnected(self):
        guard = self.guard()
        with socket.create_connection(("127.0.0.1", self.servers[THIRD].port), SECONDS) as client:
            client.sendall(f"AUTH {PASSWORD}\r\nSET late 1\r\n".encode())
            self.assertIn(b"READONLY", client.makefile("rb").read())  # until the connection is closed
        guard.until_event("disconnect", "done", THIRD)

    def test_a_master_service_without_sentinels(self):
        guard = self.guard("--master-service", "writes")
        guard.until_event("service", "done", FIRST)
        self.servers[FIRST].command("FAILOVER", "TO", "127.0.0.1", self.servers[SECOND].port)
        self.await_master(SECOND)
        self.assertEqual(self.selected("writes"), SECOND)

    def test_an_interrupted_restore_is_an_alarm(self):
        guard = self.guard()
        with self.servers[FIRST].client() as client:
            client.command("SELECT", 15)
            client.command("SET", "redisctl:restore", '{"version":1,"operation":"0123456789ab","command":"restore rdb","backup":"dump.rdb"}')
            self.assertIn("redisctl abort", self.await_alarm(guard, "RESTORE_UNFINISHED")["hint"])
            client.command("DEL", "redisctl:restore")
        self.await_calm(guard)

    def test_a_failed_poll_clears_no_alarm(self):
        guard = self.guard()
        self.servers[THIRD].command("REPLICAOF", "NO", "ONE")
        self.await_alarm(guard, "TWO_MASTERS")
        self.cluster.on("GET", "/pods", refused(403, "Forbidden"), for_ever=True)
        self.await_alarm(guard, "FORBIDDEN")
        self.assertNotIn(("calm", THIRD), [(event["step"], event["node"]) for event in guard.events()])

    def test_polls_list_only_the_pods_and_endpoints_of_the_instance(self):
        self.cluster.on("GET", "watch=1", refused(403, "Forbidden"), for_ever=True)  # with watches, it lists nothing
        self.guard()
        paths = []
        self.cluster.on("GET", "/", lambda request: paths.append(urllib.parse.unquote(request.path)), for_ever=True)
        self.await_polls()
        listings = [path for path in paths if re.search(r"/(pods|endpointslices)(\?|$)", path)]
        self.assertTrue(listings)
        self.assertEqual([path for path in listings if f"={NAME}" not in path], [])


class RestartedMaster(Guarded):
    def test_an_emptied_master_is_replaced_before_the_replicas_copy_it(self):
        guard = self.guard("--failover-after", "5m")
        self.restart(FIRST)
        self.await_master(SECOND, THIRD)
        self.await_calm(guard)

    def test_a_master_that_has_all_its_data_stays_the_master(self):
        guard = self.guard("--failover-after", "5m")
        self.restart(FIRST, keeps_data=True)
        self.await_master(FIRST)
        self.await_calm(guard)

    def test_a_replica_is_saved_before_it_copies_a_master_without_history(self):
        self.servers[FIRST].command("SET", KEYS[0], "lost-in-the-crash")
        self.servers[FIRST].command("WAIT", 2, 0)
        with Server() as older:
            older.command("MSET", *[word for key in KEYS for word in (key, "1")])
            older.command("SAVE")
            self.servers[FIRST].dump = (older.folder / "dump.rdb").read_bytes()
        guard = self.guard("--failover-after", "5m")
        self.servers[FIRST].stop()
        guard.until_event("detach", seconds=SECONDS)
        assert self.servers[FIRST].start()
        self.await_master(FIRST)
        self.assertEqual([b"lost-in-the-crash" in file.read_bytes() for file in self.state.rglob("*.rdb")], [True])
        eventually("status reports the file", lambda: "WRITES_SAVED" in self.findings("status"), SECONDS, 1)

    def test_the_writes_of_a_second_master_are_copied_to_s3(self):
        store = self.enterContext(ObjectStore())
        directory = f"s3://{BUCKET}/saved"
        self.move_master()
        self.restart(FIRST, keeps_data=True)
        self.servers[FIRST].command("SET", "only-here", "1")
        self.servers[SECOND].command("SET", "newer", "1")
        self.guard("--failover-after", "5m", "--save-dir", directory, **store.env)
        self.await_master(SECOND)
        finding = eventually("status reports the file", lambda: self.findings("status").get("WRITES_SAVED"), SECONDS, 1)
        name, = store.names(directory)
        self.assertIn(f"{directory}/{name}", finding["message"])
        self.assertIn(b"only-here", store.get(f"{directory}/{name}"))

    def test_a_rollout_while_the_master_is_not_on_its_initial_pod(self):
        self.move_master()
        guard = self.guard("--failover-after", "5m")
        for pod in THIRD, SECOND, FIRST:
            self.restart(pod, keeps_data=True)
        master = self.await_master(FIRST, SECOND, THIRD)
        self.await_calm(guard)
        eventually("the guard protects it", lambda: self.record()["master"] == master)

    def test_the_pod_of_a_crashed_master_is_deleted(self):
        guard = self.guard("--failover-after", "2s")
        self.servers[FIRST].stop()
        guard.until_event("promote", seconds=SECONDS)
        self.await_master(SECOND, THIRD)
        self.assertEqual(self.cluster.deleted, [FIRST])

    def test_a_master_whose_pod_does_not_return(self):
        self.guard("--failover-after", "2s")
        self.servers[FIRST].stop()
        with self.cluster.changed:
            self.cluster.remove("pods", FIRST)
        self.await_master(SECOND, THIRD, pods=(SECOND, THIRD))


class FailedWorker(Guarded):
    def partition_master(self):
        """Only the test's own client still reaches it."""
        self.cluster.machine_not_ready(FIRST, tunnels=True)
        self.no_route = self.cluster.on("GET", f"/pods/{FIRST}/portforward", refused(500, "error dialing backend: no route to host"), for_ever=True)
        self.cluster.cut(FIRST)
        self.servers[FIRST].command("ACL", "SETUSER", "default", "-psync", "-sync")
        self.servers[FIRST].command("CLIENT", "KILL", "TYPE", "replica")

    def end_partition(self):
        self.servers[FIRST].command("ACL", "SETUSER", "default", "+psync", "+sync")
        for kind, name in ("nodes", "machine-0"), ("pods", FIRST):
            self.cluster.change(kind, name, lambda one: one["status"]["conditions"][0].update(status="True"))
        self.no_route.clear()

    def test_with_a_self_fence_it_is_replaced(self):
        for server in self.servers.values():
            server.command("CONFIG", "SET", "min-replicas-to-write", 1, "min-replicas-max-lag", 2)
        guard = self.guard("--failover-after", "2s")
        self.assertIn("GUARD_CAN_FENCE", self.findings("doctor"))
        self.partition_master()
        master = self.await_master(SECOND, THIRD, pods=(SECOND, THIRD))
        self.assertEqual(self.cluster.deleted, [])
        self.end_partition()
        self.await_master(master)
        self.await_calm(guard)

    def test_without_one_the_hint_works_and_the_last_writes_are_kept(self):
        durable = self.state / "durable"
        guard = self.guard("--failover-after", "2s", "--save-dir", str(durable))
        self.assertIn("harden --self-fence", self.findings("doctor")["GUARD_CANNOT_FENCE"]["hint"])
        self.partition_master()
        self.servers[FIRST].command("SET", "far-side", "1")
        hint = self.await_alarm(guard, "NOT_GONE")["hint"]
        guard.until_event("detach", seconds=SECONDS)
        self.assertEqual(self.selected(), FIRST)

        master = self.change(*hint.split("run: redisctl ")[1].split(), "--confirm", NAME).result["to"]
        self.end_partition()
        self.await_master(master)
        finding = eventually("status reports the file", lambda: self.findings("status").get("WRITES_SAVED"), SECONDS, 1)
        saved, = durable.iterdir()
        self.assertIn(b"far-side", saved.read_bytes())
        self.assertIn(str(saved), finding["message"])
        self.change(*finding["hint"].splitlines()[0].split(": redisctl ")[1].split(), "--confirm", NAME, "--dir", self.state / "safety")
        self.assertEqual(self.servers[master].command("EXISTS", "far-side"), 1)

    def test_without_one_a_master_that_returns_loses_nothing(self):
        guard = self.guard("--failover-after", "2s")
        self.partition_master()
        self.servers[FIRST].command("SET", "far-side", "1")
        self.await_alarm(guard, "NOT_GONE")
        self.end_partition()
        self.await_master(FIRST)
        eventually("the write is replicated", lambda: self.servers[SECOND].command("GET", "far-side"))
        self.await_calm(guard)


class Standby(Guarded):
    def standby(self, *flags):
        guard = self.start_guard("--standby", *flags, machine="standby")
        guard.until_event("standby", "started", seconds=SECONDS)
        return guard

    def test_it_takes_over_from_a_guard_that_shares_the_masters_worker(self):
        self.cluster.store("pods", {"metadata": {"name": "guard", "labels": {}}, "spec": {"nodeName": "machine-1", "containers": []},
                                    "status": {"phase": "Running", "podIP": "", "conditions": [{"type": "Ready", "status": "True"}]}})
        first = self.guard("--failover-after", "5m", "--standby", HOSTNAME="guard", KUBERNETES_SERVICE_HOST="127.0.0.1")
        second = self.standby("--failover-after", "5m")
        self.move_master()
        second.until_event("watch", "started", SECOND, SECONDS)
        first.until_event("standby", "started", seconds=SECONDS)

    def test_it_ends_the_failover_of_a_killed_guard(self):
        first = self.guard("--failover-after", "2s")
        second = self.standby("--failover-after", "2s")
        self.cluster.on("PATCH", f"/services/{NAME}", meanwhile(lambda: first.send(signal.SIGKILL)))
        self.servers[FIRST].stop()
        second.until_event("promote", seconds=SECONDS)
        self.await_master(SECOND, THIRD)
        self.await_calm(second)
        eventually("no change is left open", lambda: self.cluster.lease() == {"holder": "", "note": None}, SECONDS)

    def test_a_guard_that_has_lost_its_lease_neither_continues_nor_undoes_its_change(self):
        first = self.guard("--failover-after", "2s", "--standby")
        second = self.standby("--failover-after", "2s")
        self.cluster.on("PATCH", f"/services/{NAME}", meanwhile(lambda: first.send(signal.SIGSTOP)))
        self.servers[FIRST].stop()
        second.until_event("promote", seconds=SECONDS)
        master = self.await_master(SECOND, THIRD)
        self.await_polls()

        def changes():
            patches = [path for method, path, _ in self.cluster.asked if method in ("PATCH", "DELETE")]
            return patches, [server.info("commandstats").get("cmdstat_replicaof") for server in self.servers.values()]

        before = changes()
        first.send(signal.SIGCONT)
        first.until_event("standby", "started", seconds=SECONDS)
        self.assertEqual(changes(), before)
        self.await_master(master)


class Health(Guarded):
    def get(self, guard, path):
        address = eventually("it serves", lambda: re.search(r"http://127\.0\.0\.1:\d+", guard.stderr()))[0]
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(address + path, timeout=SECONDS) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""

    def test_doctor_says_whether_a_guard_would_replace_the_master(self):
        def protection():
            done = subprocess.run([REDISCTL, "doctor", *self.target], env=environment(), capture_output=True, text=True, timeout=SECONDS)
            return re.search(r"^Protection: .*", done.stdout, re.MULTILINE)[0]

        self.assertIn("nothing replaces", protection())
        self.guard("--failover-after", "5m")
        self.assertIn("a guard replaces", protection())
        self.cluster.on("GET", "/leases", refused(403, "Forbidden"), for_ever=True)
        self.assertIn("unknown", protection())

    def test_probes_and_metrics(self):
        guard = self.guard("--serve", "0")
        self.assertEqual([self.get(guard, path)[0] for path in ("/livez", "/readyz", "/other")], [200, 200, 404])
        self.servers[THIRD].command("REPLICAOF", "NO", "ONE")
        self.await_alarm(guard, "TWO_MASTERS")
        metrics = self.get(guard, "/metrics")[1]
        self.assertRegex(metrics, r"redisctl_guard_active\{.*\} 1")
        self.assertRegex(metrics, r'redisctl_guard_alarm\{.*code="TWO_MASTERS".*\} 1')
        self.assertRegex(guard.stderr(), r"(?m)^\d{4}-\d\d-\d\dT[\d:]+Z redisctl: serving")

    def test_nothing_relies_on_a_guard_that_reaches_no_server(self):
        deny = refused(500, "error dialing backend: i/o timeout")
        self.cluster.on("GET", "/portforward", lambda request: request.headers.get("Impersonate-User") == "guard" and deny(request), for_ever=True)
        guard = self.start_guard("--serve", "0", "--as", "guard")
        guard.until_event("alarm", "failed", seconds=SECONDS)
        self.assertEqual([self.get(guard, path)[0] for path in ("/livez", "/readyz")], [200, 503])
        self.assertIn("GUARD_BLIND", self.findings("doctor"))
        refusal = self.change("evacuate", "machine-0", *self.target, "--yes", "--override", "latency", code=6, outcome="refused")
        self.assert_says(refusal, "CHECK_FAILED", NAME, "guard")


if __name__ == "__main__":
    unittest.main()
