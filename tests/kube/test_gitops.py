"""Under Argo CD's selfHeal, each changing command refuses, has a lasting result, or ends with working writes and says why."""
import contextlib
import itertools
import threading

from argo import SelfHealing
from changing import PASSWORD, Changing
from cluster import NAME, SERVICES
from contract_scenarios import SCENARIOS
from resp import ReplyError
from servers import eventually
from target_rows import FIRST, ROWS

# They run until they are stopped. test_guard_reconciler.py has the guard against a controller.
ENDLESS = ("guard", "migrate relay", "shell")
# Their purpose is to remove keys, or to move the clients elsewhere.
DISCARD_WRITES = ("flush", "restore", "snapshot restore", "migrate")


class ServiceWriter(threading.Thread):
    """Connects for each write, because an open connection hides a wrong selector."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.acknowledged, self.stopped = cluster, [], threading.Event()

    def server(self):
        return self.cluster.servers[self.cluster.leads_to()[NAME][0]]

    def run(self):
        for number in itertools.count():
            with contextlib.suppress(OSError, ReplyError, IndexError):
                self.server().command("SET", f"written:{number}", 1)
                self.acknowledged.append(f"written:{number}")
            if self.stopped.wait(0.1):
                return


class UnderSelfHeal(Changing):
    def prepare(self, command, delay=1):
        self.command, self.scenario = command, ROWS[command](self)
        self.cluster = self.scenario.cluster
        self.argo = self.enterContext(SelfHealing(self.cluster, delay))
        self.writer = ServiceWriter(self.cluster)
        if not command.startswith(DISCARD_WRITES):
            self.writer.start()
            self.addCleanup(self.writer.stopped.set)

    def begin(self, *flags):
        scenario = self.scenario
        return self.start(self.command, *scenario.target, "--confirm", NAME, *scenario.arguments, *flags, env=scenario.env)

    def check_writes(self):
        if not self.writer.is_alive():
            return
        count = len(self.writer.acknowledged)
        eventually("a new connection writes", lambda: len(self.writer.acknowledged) > count)
        self.writer.stopped.set()
        self.writer.join()
        self.assertEqual(self.writer.server().command("EXISTS", *self.writer.acknowledged), len(self.writer.acknowledged))

    def check_reset_is_reported(self, answer, *codes):
        self.assertIn(answer.code, codes, answer)
        self.assertIn("GITOPS_REVERTED", answer.out, answer)
        self.assertEqual(self.argo.drifted(), [], answer)
        self.check_writes()
        self.assert_journals_closed()


class EveryCommand(UnderSelfHeal):
    def check_command(self, command):
        self.prepare(command)
        answer = self.begin().finish(120)
        if not self.argo.resets:
            self.assertEqual((answer.code, self.argo.drifted()), (0, []), answer)
            self.check_writes()
            return
        self.check_reset_is_reported(answer, *((6,) if command == "drill switch" else (8, 9)))  # a drill without a fault has no report
        if command == "resume":  # its checks have passed before the first run
            return
        self.prepare(command)
        self.argo.publish_application()
        answer = self.begin().finish(120)
        self.assertEqual((answer.code, self.cluster.changes[self.argo.earlier_changes:]), (6, []), answer)
        self.assertIn("--override gitops", answer.said)


for name in SCENARIOS.keys() - set(ENDLESS):
    setattr(EveryCommand, "test_" + name.replace(" ", "_").replace("-", "_"), lambda self, command=name: self.check_command(command))


class Resets(UnderSelfHeal):
    def test_a_failover_is_undone_whenever_the_reset_comes(self):
        for delay in 0, 0.3, 4:
            with self.subTest(delay=delay):
                self.prepare("failover", delay)
                self.argo.publish_application()
                self.check_reset_is_reported(self.begin("--override", "gitops").finish(120), 8)
                self.assert_one_master(self.scenario.servers, self.cluster.servers[FIRST], journal=False)

    def select_by_pod_index(self):
        """As on Bitnami, the source selects a label of the initial master. The merged selector matches no pod."""
        label = {"apps.kubernetes.io/pod-index": "0"}
        self.cluster.change("pods", FIRST, lambda pod: pod["metadata"]["labels"].update(label))
        for service in SERVICES:
            spec = self.argo.manifests["services", service]["spec"]
            spec["selector"] = {"app.kubernetes.io/instance": NAME} | label
            self.cluster.change("services", service, lambda thing, spec=spec: thing["spec"].update(spec))

    def test_a_selector_that_is_merged_with_its_source_is_restored(self):
        for delay in 0.3, 3:
            with self.subTest(delay=delay):
                self.prepare("failover", delay)
                self.select_by_pod_index()
                self.check_reset_is_reported(self.begin("--settle", "1s").finish(120), 8)

    def test_the_switch_back_is_planned_again_if_another_service_is_reset_meanwhile(self):
        self.prepare("failover", 2)
        self.select_by_pod_index()
        first, second = SERVICES
        source = self.argo.manifests.pop(("services", second))
        late_resets = []

        def reset_second(_):
            if self.argo.resets and not late_resets:
                with self.cluster.changed:
                    late_resets.append(self.cluster.patch("services", second, source))

        self.cluster.on("PATCH", f"/services/{first}(\\?|$)", reset_second, for_ever=True)
        self.check_reset_is_reported(self.begin().finish(120), 8)
        self.assertEqual(len(late_resets), 1)

    def test_a_failover_works_if_the_application_ignores_the_selector(self):
        self.prepare("failover")
        for service in SERVICES:
            del self.argo.manifests["services", service]
        self.argo.publish_application(ignoreDifferences=[{"kind": "Service", "jsonPointers": ["/spec/selector"]}])
        self.finished(self.begin(), 0, "done")
        self.check_writes()

    def test_heal_names_the_controller_and_the_way_back(self):
        self.prepare("failover", 600)
        warnings = self.finished(self.begin(), 0, "done").result["warnings"]
        self.assertTrue(any("five minutes" in warning["message"] for warning in warnings), warnings)
        self.argo.delay = 0.5
        eventually("the selectors are reset", lambda: not self.argo.drifted())
        answer = self.start("heal", *self.scenario.target, "--apply", "--yes").finish(120)
        self.assertRegex(answer.out, "GITOPS_REVERTED.*redisctl return-home", answer)
        self.change("return-home", *self.scenario.target, "--yes")
        self.check_writes()

    def test_the_replicas_return_to_the_password_of_the_secret(self):
        self.prepare("password rotate")
        self.check_reset_is_reported(self.begin().finish(), 8)
        self.assertEqual({server.command("CONFIG", "GET", "masterauth")[1] for server in self.scenario.servers}, {PASSWORD.encode()})

    def test_doctor_notices_a_password_that_is_reset_later(self):
        def hints():
            findings = self.start("doctor", *self.scenario.target, env=self.scenario.env).finish().document["findings"]
            return [finding["hint"] for finding in findings if finding["code"] == "LINK_MISCONFIGURED"]

        self.prepare("password rotate", 600)
        answer = self.begin().finish()
        self.assertEqual((answer.code, hints()), (0, []), answer)
        self.argo.delay = 0
        eventually("the Secret is reset", lambda: self.argo.resets and not self.argo.drifted())
        self.assertIn("redisctl password sync", hints()[0])
        self.change("password sync", *self.scenario.target, "--yes", env=self.scenario.env)
        self.assertEqual(hints(), [])

    def test_no_pod_gets_an_image_that_is_reset(self):
        self.prepare("upgrade run", 4)
        self.check_reset_is_reported(self.begin().finish(), 8)
        self.assertEqual(self.cluster.deleted, [])

    def test_a_late_reset_stops_an_upgrade(self):
        self.prepare("upgrade run", 600)
        running = self.begin()
        eventually("a pod is replaced", lambda: self.cluster.deleted, 60)
        self.argo.delay = 0
        self.check_reset_is_reported(running.finish(), 9)
