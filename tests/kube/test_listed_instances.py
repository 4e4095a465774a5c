"""--instances: one process for each instance, behind one port."""
import os
import re
import signal
import unittest
import urllib.request

from changing import PASSWORD, Running
from neighbors import NEIGHBOR, TARGET, Neighbors
from program import environment
from servers import eventually, free_port
from switching import FIRST, SECOND, THIRD
from test_guard_reconciler import LEASE, SECONDS, Guarded

MISSING = "default/missing"


def pid_of(holder):
    return int(holder.split("/")[1])


class Listed(Guarded):
    def setUp(self):
        super().setUp()
        self.others = Neighbors(self.cluster, self.system(f"masterauth {PASSWORD}", password=PASSWORD), self.system(replicas=0))
        self.others.allows_foreign_writes = True
        self.file, self.port = self.state / "instances", free_port()

    def list(self, *lines):
        self.file.write_text("\n".join(lines))

    def supervise(self, *words, **variables):
        env = environment(XDG_STATE_HOME=str(self.state), TMPDIR=str(self.state), **variables)
        running = self.enterContext(Running(*words, *self.target, f"--instances={self.file}", f"--serve=[::]:{self.port}", env=env))
        self.addCleanup(lambda: print("".join(running.lines), running.stderr()))  # shown if the test fails
        return running

    def get(self, path, host="127.0.0.1"):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{host}:{self.port}{path}", timeout=SECONDS) as response:
                return response.read().decode()
        except OSError:
            return ""

    def await_gauge(self, name, expected):
        def values():
            found = re.findall(rf'^{name}{{namespace="(.*?)",instance="(.*?)".* (\S+)$', self.get("/metrics"), re.MULTILINE)
            return {f"{namespace}/{instance}": float(value) > 0 for namespace, instance, value in found}

        eventually(f"{name} is {expected}", lambda: values() == expected, SECONDS, 0.3)

    def await_guards(self, expected):
        self.await_gauge("redisctl_guard_last_observation_timestamp_seconds", expected)

    def neighbors_guard(self):
        return self.others.neighbor.lease("redisctl-guard-sessions")["holder"]

    def test_the_list_changes_while_the_others_stay_guarded(self):
        self.list("# comment", f"{TARGET} --interval=700ms")
        running = self.supervise("guard", "--yes", "--no-evacuate", "--interval=2s")
        self.await_guards({TARGET: True})
        holder = self.cluster.lease(LEASE)["holder"]
        self.assertEqual(self.record()["intervalMs"], 700)

        self.list(f"{TARGET} --interval=700ms", NEIGHBOR)
        self.await_guards({TARGET: True, NEIGHBOR: True})
        self.list("../invalid")
        eventually("the error is logged", lambda: "--instances" in running.stderr(), SECONDS)
        self.list(f"{TARGET} --interval=700ms")
        self.await_guards({TARGET: True})
        self.assertEqual((self.cluster.lease(LEASE)["holder"], self.neighbors_guard()), (holder, ""))

        running.send(signal.SIGTERM)
        self.assertEqual((running.finish().code, self.cluster.lease(LEASE)["holder"]), (0, ""))

    def test_an_empty_list_gets_one_warning_and_can_be_filled(self):
        self.list("# nothing yet")
        running = self.supervise("guard", "--yes", "--no-evacuate")
        eventually("it warns", lambda: "lists no instance" in running.stderr(), SECONDS)
        self.assertIn("add a line NAMESPACE/NAME", running.stderr())
        self.list(TARGET)
        self.await_guards({TARGET: True})
        self.assertEqual(running.stderr().count("lists no instance"), 1)
        self.list()
        eventually("it warns again", lambda: running.stderr().count("lists no instance") == 2, SECONDS)

    def test_a_missing_frozen_or_killed_one_does_not_affect_the_others(self):
        self.list(MISSING, NEIGHBOR, TARGET)
        self.supervise("guard", "--yes", "--no-evacuate", "--standby")
        self.await_guards({MISSING: False, NEIGHBOR: True, TARGET: True})
        holder = self.neighbors_guard()
        os.kill(pid_of(holder), signal.SIGSTOP)
        self.servers[THIRD].command("REPLICAOF", "127.0.0.1", free_port())
        self.await_master(FIRST)
        self.await_guards({MISSING: False, NEIGHBOR: False, TARGET: True})
        os.kill(pid_of(holder), signal.SIGKILL)
        eventually("it is restarted", lambda: self.neighbors_guard() not in ("", holder), SECONDS)
        self.assertTrue(self.get("/readyz"))

    def test_saved_writes_are_found_in_a_pod_of_another_namespace(self):
        self.move_master()
        self.restart(FIRST, keeps_data=True)
        self.servers[FIRST].command("SET", "only-here", "1")
        self.servers[SECOND].command("SET", "newer", "1")
        self.others.twin.store("pods", {"metadata": {"name": "guard"}, "spec": {"nodeName": "elsewhere", "containers": []}})
        self.list(f"{TARGET} --failover-after 5m")
        self.supervise("guard", "--yes", f"--save-dir={self.state}/saved", HOSTNAME="guard", POD_NAMESPACE="shop", KUBERNETES_SERVICE_HOST="127.0.0.1")
        finding = eventually("status reports the file", lambda: self.findings("status").get("WRITES_SAVED"), SECONDS, 1)
        [file] = (self.state / "saved" / TARGET).iterdir()
        self.assertIn(b"only-here", file.read_bytes())
        self.assertIn(f"shop/guard:{file} guard-{file.name}", finding["hint"])
        self.assertEqual(self.cluster.get("poddisruptionbudgets", LEASE)["metadata"]["ownerReferences"], [])

    def test_the_exporter_serves_each_family_once_on_ipv4_and_ipv6(self):
        self.list(MISSING, NEIGHBOR, TARGET)
        self.supervise("metrics")
        self.await_gauge("redisctl_up", {MISSING: False, NEIGHBOR: True, TARGET: True})
        text = self.get("/metrics", "[::1]")
        families = re.findall(r"^# TYPE (\S+)", text, re.MULTILINE)
        self.assertEqual(families, sorted(set(families)))
        self.assertEqual(text.count("\nredis_up{"), 6)

    def test_a_scrape_lists_no_namespace_and_still_sees_a_change(self):
        def asks_nothing():
            known = len(self.cluster.asked)
            return self.get("/metrics").count("\nredis_up{") == 3 and not self.cluster.asked[known:]

        self.list(TARGET)
        self.supervise("metrics")
        self.await_gauge("redisctl_up", {TARGET: True})
        eventually("a scrape needs no request", asks_nothing)
        self.cluster.remove("pods", self.cluster.names[2])
        eventually("the pod is no longer exported", lambda: self.get("/metrics").count("\nredis_up{") == 2)

    def test_usage_errors_start_nothing(self):
        for lines, flags in (([TARGET], []), (["redis"], ["--yes"]), ([TARGET, TARGET], ["--yes"]), ([TARGET], ["--yes", "--dry-run"]),
                             ([TARGET], ["--yes", "--instance=redis"]), ([TARGET], ["--yes", "--password-secret=a:b"])):
            self.list(*lines)
            self.assertEqual(self.supervise("guard", *flags).finish().code, 2, (lines, flags))
        self.assertEqual(self.cluster.asked, [])


if __name__ == "__main__":
    unittest.main()
