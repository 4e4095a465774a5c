"""`status` says how an instance is protected, and what its guard cannot do. `guard --print-values` has its names."""
import json
import signal
import subprocess

import yaml
from api_server import Answer
from changing import PASSWORD, Changing
from cluster import NAME, POD_NAME, SERVICES, refused
from five_systems import SystemCluster
from instance import Instance
from manual import DOCS
from program import redisctl
from servers import eventually
from switching import FIRST, SECOND, THIRD
from test_guard_reconciler import LEASE, SECONDS, Guarded
from test_harden import Harden
from testbed import helm


def protection_in(answer):
    protection = answer.document["items"][0]["protection"]
    return protection["permanent"], protection["automaticFailover"], protection["failoverAfterMs"]


class WithGuard(Guarded):
    def protection(self):
        return protection_in(redisctl("status", *self.target, "--json"))

    def deny(self, name):
        def review(request):
            is_allowed = json.loads(request.content)["spec"]["resourceAttributes"].get("name") != name
            status = {"allowed": is_allowed}
            self.cluster.say(request, Answer(201, {"kind": "SelfSubjectAccessReview", "spec": {}, "status": status}))
            return True

        return self.cluster.on("POST", "selfsubjectaccessreviews", review, for_ever=True)

    def test_the_line_follows_the_guard(self):
        self.assertEqual(self.protection(), (False, "none", None))
        repairing = self.guard()
        self.assertEqual(self.protection(), (False, "none", None))
        repairing.process.send_signal(signal.SIGTERM)
        repairing.finish()
        replacing = self.guard("--failover-after", "7s")
        self.assertEqual(self.protection(), (False, "guard", 7000))
        self.assertRegex(redisctl("status", *self.target).out, r"\nProtection: .*guard.* 7s")
        self.assertRegex(redisctl("status", "-A", *self.target).out, r"PROTECTION.*\n.* temporary, guard 7s ")
        self.assertEqual(protection_in(redisctl("doctor", *self.target, "--json")), self.protection())
        replacing.process.kill()
        eventually("a dead guard protects nothing", lambda: self.protection() == (False, "none", None), SECONDS, 1)
        stopped = eventually("that is a finding", lambda: self.findings("status").get("GUARD_STOPPED"), SECONDS, 1)
        self.assertEqual(stopped["severity"], "warning")
        self.assertIn(f"delete lease {LEASE}", stopped["hint"])
        self.assertNotIn(" -A ", stopped["hint"].splitlines()[0], "a tenant may not list all namespaces")
        self.assertIn('failoverAfter: "7s"', redisctl("guard", "--print-values", *self.target).out)
        self.cluster.remove("leases", LEASE)
        self.assertEqual(self.findings("status"), {})

    def test_a_long_wait_for_a_silent_server_does_not_expire_the_lease(self):
        self.guard("--failover-after", "5m")
        self.servers[FIRST].freeze()
        self.addCleanup(self.servers[FIRST].process.send_signal, signal.SIGCONT)
        answer = redisctl("status", *self.target, "--json", "--timeout", "12s")
        self.assertGreater(answer.seconds, 10)
        self.assertEqual(protection_in(answer), (False, "guard", 300_000))

    def test_doctor_says_that_a_guard_sees_no_cordon(self):
        self.cluster.on("GET", "/nodes", refused(403, "Forbidden"), for_ever=True)
        self.guard(evacuates=True)
        self.await_polls()
        self.assertIn("rbac.cluster=true", self.findings("doctor")["DRAIN_EVICTS_MASTER"]["hint"])

    def test_an_unreadable_lease_is_unknown(self):
        self.cluster.on("GET", LEASE, refused(403, "Forbidden"), for_ever=True)
        self.assertEqual(self.protection(), (False, "unknown", None))

    def test_an_alarm_is_a_finding_until_it_clears_and_no_alarm_again(self):
        denied = self.deny(SECOND)
        guard = self.guard("--failover-after", "2s")
        self.await_alarm(guard, "FAILOVER_NOT_PERMITTED")
        self.await_polls()
        for command in ("status", "doctor"):
            finding = self.findings(command)["GUARD_ALARM"]
            self.assertRegex(finding["message"], f"FAILOVER_NOT_PERMITTED.*{SECOND}")
            self.assertIn("redisctl guard --print-values", finding["hint"])
        self.assertEqual(self.protection(), (False, "none", None))
        self.assertEqual(set(self.open_alarms(guard)), {"FAILOVER_NOT_PERMITTED"})
        self.assertNotIn("GUARD_ALARM", redisctl("metrics", *self.target).out)
        denied.clear()
        self.await_calm(guard)
        self.await_polls()
        self.assertEqual((self.findings("status"), self.protection()), ({}, (False, "guard", 2000)))

    def test_an_alarm_that_status_finds_itself_is_shown_once_and_not_after_the_recovery(self):
        guard = self.guard()
        server = self.servers[FIRST]
        server.freeze()
        self.addCleanup(server.process.send_signal, signal.SIGCONT)
        self.await_alarm(guard, "NO_MASTER")
        eventually("it is on the Lease", lambda: self.record().get("alarms"), SECONDS, 0.2)
        found = self.findings("status")
        self.assertEqual(len(found.keys() & {"NO_MASTER", "GUARD_ALARM"}), 1, found)
        server.process.send_signal(signal.SIGCONT)
        self.await_master(FIRST)
        self.assertNotIn("GUARD_ALARM", self.findings("status"))

    def test_the_text_of_an_alarm_stays_text(self):
        guard = self.guard()
        guard.process.kill()
        guard.process.wait()
        alarm = {"subject": THIRD, "code": "SAVE_NOT_COPIED", "message": "\x1b[2Jfull", "advice": "redisctl flush\nrm"}
        record = json.dumps(self.record() | {"alarms": [alarm, 7, {}]})
        self.cluster.change("leases", LEASE, lambda lease: lease["metadata"]["annotations"].update({
            "redisctl.io/guard": record}))
        answer = redisctl("status", *self.target, "--json")
        finding = next(each for each in answer.document["findings"] if each["node"] == THIRD)
        self.assertNotIn("\x1b", finding["message"])
        self.assertRegex(finding["hint"], "^redisctl explain SAVE_NOT_COPIED$")

    def test_scale_warns_of_pods_that_the_role_of_the_guard_leaves_out(self):
        listed = {"verbs": ["patch"], "apiGroups": [""], "resources": ["pods"],
                  "resourceNames": [f"{NAME}-{ordinal}" for ordinal in range(4)]}
        review = {"kind": "SelfSubjectRulesReview", "status": {"resourceRules": [listed]}}

        def answer(request):
            self.cluster.say(request, Answer(201, review))
            return True

        self.cluster.on("POST", "selfsubjectrulesreviews", answer, for_ever=True)
        self.guard()
        eventually("the guard records its pods", lambda: self.record().get("permittedPods"), SECONDS, 0.2)
        within, beyond = (redisctl("scale", "replicas", count, "--dry-run", *self.target) for count in ("4", "6"))
        self.assertEqual((within.code, beyond.code, "--print-values" in within.err), (0, 0, False), within)
        self.assertRegex(beyond.err, f"(?s){NAME}-4.*{NAME}-5.*redisctl guard --print-values")

    def test_a_guess_starts_no_guard(self):
        for word in ("status", "stop", "logs", "start"):
            answer = redisctl("guard", word, *self.target, "--json")
            hint = answer.document["errors"][0]["hint"]
            self.assertNotRegex(hint, rf"redisctl guard (?!--print-values)|--instance {word}", answer)
        self.assertIn("redisctl status", redisctl("guard", "status", *self.target).err)
        self.assertIsNone(self.cluster.get("leases", LEASE))

    def test_printed_values_keep_what_the_running_guard_does(self):
        self.assertNotIn("guard", yaml.safe_load(redisctl("guard", "--print-values", *self.target).out))
        self.guard("--failover-after", "7s")
        values = yaml.safe_load(redisctl("guard", "--print-values", "--read-only", *self.target).out)
        self.assertEqual(values["guard"], {"failoverAfter": "7s"})
        self.assertEqual(values["redisServices"], sorted(SERVICES))
        self.assertEqual(values["redisPods"], [f"{NAME}-{ordinal}" for ordinal in range(6)])

    def test_the_spare_pods_follow_the_first_ordinal(self):
        self.cluster.change("statefulsets", NAME, lambda workload: workload["spec"].update(ordinals={"start": 1}))
        values = yaml.safe_load(redisctl("guard", "--print-values", *self.target).out)
        self.assertEqual(values["redisPods"][-1], f"{NAME}-6")

    def test_pods_without_stable_names_need_the_value_that_the_note_names(self):
        for name in self.servers:
            self.cluster.change("pods", name, lambda pod: pod["metadata"].pop("ownerReferences"))
        self.cluster.remove("statefulsets", NAME)
        printed = redisctl("guard", "--print-values", *self.target)
        self.assertEqual(printed.code, 0, printed)
        self.assertEqual(yaml.safe_load(printed.out)["redisPods"], [], printed)
        self.assertIn("--set rbac.allPods=true", " ".join(printed.err.split()))
        template = [helm.program(3), "template", DOCS.parent / "packaging/helm", "-f", "-", "--set", "image=a"]
        for flags, code in ([], 1), (["--set", "rbac.allPods=true"], 0):
            done = subprocess.run(template + flags, input=printed.out, capture_output=True, text=True)
            self.assertEqual(done.returncode, code, done.stderr)

    def test_a_guarded_instance_stays_listed_while_its_type_is_not_recognized(self):
        self.guard("--failover-after", "7s")
        for pod in self.servers:
            self.cluster.change("pods", pod, lambda found: found["spec"].pop("initContainers"))
        for service in SERVICES:
            self.cluster.change("services", service, lambda found: found["spec"]["selector"].pop(POD_NAME))
        self.assertEqual(redisctl("guard", "--print-values", *self.target, "--json").code, 6)
        [entry] = yaml.safe_load(redisctl("guard", "-A", "--print-values", *self.target).out)["instances"]
        self.assertEqual(entry["failoverAfter"], "7s")

    def test_values_are_not_printed_from_an_incomplete_view(self):
        for kind in ("poddisruptionbudgets", "services"):
            denial = self.cluster.on("GET", f"/{kind}", refused(403, "Forbidden"), for_ever=True)
            answer = redisctl("guard", "--print-values", *self.target)
            self.assertEqual((answer.code != 0, answer.out), (True, ""), answer)
            denial.clear()


class Hardening(Harden):
    def protection(self):
        return protection_in(self.run_command("status", "--json", code=None))

    def test_doctor_points_to_harden_until_the_release_is_hardened(self):
        self.assertRegex(self.run_command("doctor", code=None).out, r"(?s)FAILOVER_NOT_PERMANENT.*redisctl harden")
        self.cluster.deploy(self.values())
        self.assertIs(self.protection()[0], False, "the Services are not prepared")
        self.run_command("harden", "--apply", "--yes")
        self.assertEqual(self.protection(), (True, "none", None))
        self.assertEqual(self.findings("doctor", "FAILOVER_NOT_PERMANENT"), [])


class FiveSystems(Changing):
    def check(self, system, protection, lists):
        with_sentinels = protection[1] == "sentinel"
        instance = self.enterContext(Instance(sentinels=3 if with_sentinels else 0, password=PASSWORD))
        cluster = self.enterContext(SystemCluster(system, instance))
        target = ["--kubeconfig", cluster.kubeconfig(), "--via", "port-forward"]
        self.assertEqual(protection_in(redisctl("status", *target, "--json"))[:2], protection)

        one = yaml.safe_load(redisctl("guard", "--print-values", *target).out)
        self.assertEqual({name: one[name] for name in lists}, lists)
        printed = redisctl("guard", "-A", "--print-values", "--failover-after", "10s", *target).out
        [entry] = yaml.safe_load(printed)["instances"]
        self.assertEqual(entry, one | {"namespace": entry["namespace"]} | (
            {} if with_sentinels else {"failoverAfter": "10s"}))
        chart = DOCS.parent / "packaging/helm"
        rendered = subprocess.run([helm.program(3), "template", chart, "-f", "-", "--set", "image=local/redisctl"],
                                  input=printed, capture_output=True, text=True, check=True).stdout
        self.assertIn(one["redisPods"][-1], rendered)
        self.assertEqual(cluster.changes, [])

    def test_bitnami(self):
        pods = ["redis-master-0", *(f"redis-replicas-{ordinal}" for ordinal in range(5))]
        self.check("bitnami", (False, "none"), {"redisPods": pods, "redisServices": ["redis-master", "redis-replicas"]})

    def test_ismaster(self):
        pods = [f"redis-node-{ordinal}" for ordinal in range(6)]
        self.check("ismaster", (True, "sentinel"), {"redisPods": pods, "redisServices": ["redis-master"]})

    def test_spotahome(self):
        services = ["rfrm-redisfailover", "rfrs-redisfailover"]
        self.check("spotahome", (True, "sentinel"), {"redisServices": services, "redisConfigMaps": []})


class PlainHosts(Changing):
    def test_a_single_server_has_none(self):
        [server] = self.system(replicas=0)
        self.assertEqual(protection_in(redisctl("status", "--host", server.address, "--json")), (None, "none", None))

    def test_sentinels_replace_the_master_after_their_own_delay(self):
        instance = self.enterContext(Instance(sentinels=3))
        for sentinel, delay in zip(instance.sentinels, (4000, 9000, 60_000), strict=True):
            sentinel.command("SENTINEL", "SET", "mymaster", "down-after-milliseconds", delay, "quorum", 2)
        answer = redisctl("status", "--sentinel", instance.sentinels[0].address, "--json")
        self.assertEqual(protection_in(answer), (True, "sentinel", 9000))
