"""redisctl guard on the chart that gives out roles by ordinal at every start: what comes back wrongly is attached, or told of."""
import contextlib
import json
import signal
import subprocess
import time
from pathlib import Path

from world import charts
from world.charts import PODS, SERVICES, Chart
from world.kubectl import eventually, kubectl, pods, ready
from world.program import redisctl
from world.switching import change_of, state_folder


class Guard(Chart):
    def away(self, *arguments) -> None:
        """my-redis-1 is the master, and Helm has removed the protection, so a new my-redis-0 starts as a master too."""
        done = self.change("failover", "--promote", "my-redis-1", *arguments)
        self.assertEqual(done.code, 0, done)
        self.redis.remove_protection()

    def guard(self, *arguments):
        return self.begin("guard", *arguments)

    def check_led_to(self, pod: str) -> None:
        self.assertEqual({name: self.redis.leads_to(name) for name in SERVICES}, {name: [pod] for name in SERVICES})

    def until_attached(self, master: str) -> None:
        eventually(f"all follow {master}", lambda: self.redis.roles() == self.redis.settled(master), 30)

    def test_restarts_while_it_guards_lose_nothing_and_only_one_guards(self):
        self.away()
        guard = self.guard()
        self.assertEqual(guard.until_event("watch", "started")["node"], "my-redis-1")
        second = self.guard()
        with self.redis.writer_direct("my-redis-1", rate=500) as writer:
            for pods_restarted in (["my-redis-0"], ["my-redis-2"], ["my-redis-2", "my-redis-0"], ["my-redis-0", "my-redis-2"]):
                for pod in pods_restarted:
                    self.redis.delete(pod)
                eventually(f"{pods_restarted} came back", lambda: sum(map(ready, pods(self.redis.namespace).values())) == 3, 90)
                self.until_attached("my-redis-1")
                self.check_led_to("my-redis-1")
            written = writer.stop(f"{self.redis.ip('my-redis-1')}:6379")
        self.assertEqual((written.lost, written.errors), (0, {}), "the master was never in doubt")
        for pod in ("my-redis-0", "my-redis-2"):
            eventually(f"{pod} has them all", lambda: self.redis.ask(pod, "DBSIZE") == self.redis.ask("my-redis-1", "DBSIZE"))

        refused = second.finish()
        self.assertEqual(refused.code, 6, refused)
        self.assertEqual([error["message"] for error in change_of(refused).result["errors"]], ["another guard is already running for my-redis"], refused)
        guard.send(signal.SIGINT)
        ended = change_of(guard.finish())
        self.assertEqual((ended.code, ended.result["outcome"], ended.result["changed"], ended.result["to"]), (0, "done", True, "my-redis-1"), ended)
        attached = [event["node"] for event in ended.events if (event["step"], event["status"]) == ("attach", "done")]
        self.assertEqual(sorted(attached), ["my-redis-0"] * 3 + ["my-redis-2"] * 3, ended)
        holders = kubectl("get", "leases", "-n", self.redis.namespace, "-o", "jsonpath={.items[*].spec.holderIdentity}")
        self.assertEqual(holders.strip(), "", "the Leases were given back")

    def test_it_stays_while_the_master_goes_away_and_comes_home(self):
        guard = self.guard()
        guard.until_event("watch", "started", "my-redis-0")
        self.away()
        guard.until_event("master", "done", "my-redis-1")
        self.redis.restart("my-redis-0")
        guard.until_event("attach", "done", "my-redis-0")
        eventually("it is ready", lambda: ready(pods(self.redis.namespace)["my-redis-0"]))
        self.until_attached("my-redis-1")
        home = self.change("return-home")
        self.assertEqual((home.code, home.result["lostBytes"]), (0, 0), home)
        guard.until_event("master", "done", "my-redis-0")
        self.until_attached("my-redis-0")
        guard.send(signal.SIGINT)
        ended = change_of(guard.finish())
        attached = [event["node"] for event in ended.events if (event["step"], event["status"]) == ("attach", "done")]
        # On a busy machine my-redis-2 may have no link yet when the switch has let go of the lock: it is told once more.
        self.assertEqual((ended.code, [pod for pod in attached if pod != "my-redis-2"]), (0, ["my-redis-0"]), ended)

    def test_the_master_itself_is_restarted(self):
        """The chart makes it follow pod 0, which follows it: nobody is a master. Everything is still on pod 0, and stays there."""
        self.away()
        guard = self.guard()
        guard.until_event("watch", "started")
        self.redis.ask("my-redis-1", "SET", "order", "42")
        self.redis.ask("my-redis-1", "WAIT", 2, 1000)
        self.redis.restart("my-redis-1")
        alarm = eventually("the alarm", lambda: guard.until_event("alarm", "failed"))
        self.assertEqual((alarm["node"], alarm["error"]["code"], alarm["error"]["message"]), ("my-redis-1", "NO_MASTER", "my-redis has no master"))
        self.assertEqual(self.redis.ask("my-redis-0", "GET", "order"), b"42")
        self.assertEqual(self.redis.ask("my-redis-0", "ROLE")[0], b"slave", "nobody was promoted")
        status = self.ask("status", "-n", self.redis.namespace, code=1)
        self.assertIn("critical", status.out)
        guard.send(signal.SIGTERM)
        self.assertEqual(guard.finish().code, 0)

    def test_without_a_guard_pod_0_comes_back_as_a_second_master_and_a_late_guard_attaches_it(self):
        self.away()
        with self.redis.writer_direct("my-redis-1", rate=200) as writer:
            self.redis.restart("my-redis-0")
            self.assertEqual(self.redis.roles()["my-redis-0"], "master")
            status = self.document("status", "Status", "-n", self.redis.namespace, code=1)
            self.assertIn("SPLIT_BRAIN", [finding["code"] for finding in status["findings"]], status)
            refused = self.change("failover")
            self.assertEqual((refused.code, refused.result["outcome"], refused.result["changed"]), (6, "refused", False), refused)
            self.assertEqual(self.redis.roles(), {"my-redis-0": "master", "my-redis-1": "master", "my-redis-2": "my-redis-1"})
            guard = self.guard()
            guard.until_event("attach", "done", "my-redis-0")
            self.until_attached("my-redis-1")
            self.assertEqual(writer.stop(f"{self.redis.ip('my-redis-1')}:6379").lost, 0)

    def test_what_has_taken_writes_of_its_own_is_left_alone_and_told_of(self):
        self.away()
        self.redis.restart("my-redis-0")
        self.redis.ask("my-redis-0", "SET", "mine", "1")
        guard = self.guard()
        alarm = guard.until_event("alarm", "failed", "my-redis-0")
        self.assertEqual((alarm["error"]["code"], alarm["error"]["hint"].split(" --")[0]), ("DIVERGED", "redisctl heal"))
        self.assertEqual(self.redis.ask("my-redis-0", "GET", "mine"), b"1")
        self.redis.restart("my-redis-0")  # whoever did this wanted to lose it
        guard.until_event("calm", "done", "my-redis-0")
        self.until_attached("my-redis-1")

    def test_bitnamis_master_comes_back(self):
        shop, names, service = charts.shop(), charts.SHOP_PODS, charts.SHOP_SERVICE
        shop.reset(names[0])
        self.assertEqual(shop.change("failover", "--promote", names[1], XDG_STATE_HOME=self.state).code, 0)
        with shop.begin("guard") as guard, shop.writer_direct(names[1], rate=200) as writer:
            guard.until_event("watch", "started", names[1])
            # Neither needs the guard, because their start scripts are patched.
            for pod in (names[0], names[2]):
                shop.restart(pod)
                eventually(f"all follow {names[1]}", lambda: shop.roles() == shop.settled(names[1]))
            self.assertEqual((writer.stop(f"{shop.ip(names[1])}:6379").lost, shop.leads_to(service)), (0, [names[1]]))

    def test_what_it_refuses(self):
        answer = redisctl("guard", "-n", self.redis.namespace)
        self.assertEqual(answer.code, 6, answer)
        self.assertIn("--yes", answer.err)


class GuardThatFailsOver(Chart):
    """--failover-after: nobody else promotes there. A client writes through the Service all the time."""

    def away(self) -> None:
        done = self.change("failover", "--promote", "my-redis-1")
        self.assertEqual(done.code, 0, done)
        self.redis.remove_protection()

    def guard(self, *arguments):
        self.writer = self.enterContext(self.redis.writer_inside("my-redis-2", "my-redis-master", rate=100))
        return self.next_guard(*arguments)

    def next_guard(self, *arguments):
        guard = self.begin("guard", "--failover-after", "3s", "--interval", "500ms", *arguments)
        self.addCleanup(lambda: print("".join(guard.lines)))  # shown if the test fails
        guard.until_event("watch", "started", seconds=60)
        return guard

    def check_replaced(self) -> None:
        """One master, which has every write but at most the one that was on its way, and what returned follows it."""
        eventually("one master, not the old one", lambda: (roles := self.redis.roles())["my-redis-0"] in PODS[1:] and roles == self.redis.settled(roles["my-redis-0"]), 90)
        master = self.redis.roles()["my-redis-0"]
        self.check_state(master)
        written = self.writer.stop(f"{self.redis.ip(master)}:6379")
        self.assertLessEqual(written.lost, 1, written)

    def test_a_frozen_master_is_replaced_when_its_pod_is_gone(self):
        guard = self.guard()
        self.addCleanup(self.redis.freeze("my-redis-0"))
        self.let_replicas_notice()
        guard.until_event("attach", "done", "my-redis-0", 90)
        steps = [(event["step"], event["status"]) for event in events_of(guard)]
        self.assertLess(steps.index(("old-pod-gone", "done")), steps.index(("promote", "started")))
        self.check_replaced()
        self.assertIn("HOME_DRIFT", [finding["code"] for finding in self.document("status", "Status", "-n", self.redis.namespace, code=1)["findings"]])

    def test_a_master_that_crashes_is_replaced(self):
        """After its second crash the kubelet waits for 10 s."""
        self.redis.kill("my-redis-0")
        eventually("it is back", lambda: self.redis.roles() == self.redis.settled("my-redis-0"))
        # After a diskless resync, a master sends a replica nothing until that replica's next acknowledgement.
        with self.redis.client("my-redis-0") as client:
            client.command("SET", "replicated", 1)
            eventually("the replicas receive writes", lambda: client.command("WAIT", 2, 1000) == 2)
        guard = self.guard()
        self.redis.kill("my-redis-0")
        guard.until_event("attach", "done", "my-redis-0", 90)
        self.check_replaced()

    def test_cut_off_from_all_and_the_guard_killed_meanwhile_the_next_one_ends_it(self):
        """The next one runs in another pod: all that it has is the Lease."""
        guard = self.guard("--via", "direct")
        self.addCleanup(self.redis.restart, "my-redis-0")
        self.in_network_of("my-redis-0", "ip", "link", "set", "eth0", "down")
        self.let_replicas_notice()
        guard.until_event("old-pod-gone", "started", seconds=60)
        guard.send(signal.SIGKILL)
        guard.finish()
        self.state = state_folder("next-guard")
        self.next_guard("--via", "direct")
        self.check_replaced()

    def test_nobody_is_promoted_while_the_old_pod_is_not_gone(self):
        """As on a machine that has died: the pod stays Terminating, and nobody knows whether its process runs."""
        def hold(finalizers: list) -> None:
            kubectl("patch", "pod", "my-redis-0", "-n", self.redis.namespace, "--type=merge", "-p", json.dumps({"metadata": {"finalizers": finalizers}}))

        # Unlike a dead machine's, this server responds until the kubelet stops it, which can be enough for a planned failover.
        guard = self.guard("--no-evacuate")
        hold(["redisctl.io/test"])
        self.addCleanup(hold, [])
        self.redis.delete("my-redis-0")

        def refusal():
            return next((event["error"] for event in events_of(guard) if event["step"] == "alarm" and event["error"]["code"] == "NOT_GONE"), None)

        error = eventually("it says why", refusal, 90)
        self.assertIn("my-redis-0 is being deleted, and its process may still run", error["cause"])
        self.assertIn("make sure that the pod's Kubernetes node is powered off, then run: redisctl failover --accept-data-loss", error["hint"])
        self.assertNotIn("master", [self.redis.ask(pod, "ROLE")[0].decode() for pod in PODS[1:]])

    def test_nothing_is_done_while_a_replica_hears_the_master(self):
        guard = self.guard("--via", "direct")
        gateway = self.in_network_of("my-redis-0", "ip", "route", "show", "default").split()[2]
        roles = self.redis.roles()
        self.addCleanup(self.redis.restart, "my-redis-0")
        self.in_network_of("my-redis-0", "ip", "route", "add", "blackhole", gateway)
        guard.until_event("alarm", "failed", "my-redis-0")
        time.sleep(8)
        self.in_network_of("my-redis-0", "ip", "route", "del", "blackhole", gateway)
        guard.until_event("calm", "done")
        self.assertEqual([event["step"] for event in events_of(guard) if event["step"] != "decision"], ["watch", "alarm", "calm"])
        self.assertEqual(self.redis.roles(), roles)
        self.assertEqual(self.writer.stop(f"{self.redis.ip('my-redis-0')}:6379").lost, 0)

    def test_the_new_masters_pod_is_restarted(self):
        """The chart makes it follow pod 0, which follows it: the one with all data is promoted."""
        self.away()
        guard = self.guard()
        self.redis.restart("my-redis-1")
        eventually("one master", lambda: self.redis.roles() in [self.redis.settled(pod) for pod in PODS], 90)
        guard.send(signal.SIGINT)
        self.assertEqual(guard.finish().code, 0)
        master = next(pod for pod, role in self.redis.roles().items() if role == "master")
        self.assertLessEqual(self.writer.stop(f"{self.redis.ip(master)}:6379").lost, 1)

    def test_what_clients_wrote_to_the_returned_master_is_saved_before_it_follows(self):
        self.away()
        self.redis.restart("my-redis-0")
        self.redis.ask("my-redis-0", "SET", "mine", "1")
        self.next_guard()
        eventually("it follows", lambda: self.redis.roles() == self.redis.settled("my-redis-1"), 60)
        # A try that is undone on a busy machine has saved them too.
        self.assertIn(b"mine", b"".join(saved.read_bytes() for saved in Path(self.state).rglob("*.rdb")))
        self.assertIsNone(self.redis.ask("my-redis-0", "GET", "mine"))

    def in_network_of(self, pod: str, *command) -> str:
        return subprocess.run(["nsenter", f"--net=/proc/{self.redis.process(pod)}/ns/net", *command], check=True, capture_output=True, text=True).stdout


def events_of(guard) -> list:
    return [event for event in map(json.loads, list(guard.lines)) if event["kind"] == "Event"]
