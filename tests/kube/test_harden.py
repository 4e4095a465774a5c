"""`harden` on real servers behind the fake API server. tests/cluster/test_hardened.py deploys what it prints."""
import hashlib
import json
import os
import re
import select
import shlex
import tempfile
import textwrap
from pathlib import Path

import yaml
from api_server import Answer
from argo import SelfHealing
from changing import PASSWORD, Changing
from cluster import NAME, POD_NAME, SERVICES, refused
from hardenable import CONFIG_FILE, Hardenable
from instance import Instance
from program import redisctl
from servers import eventually
from switching import FIRST, SECOND, THIRD, Switching

HOOKS = Path(__file__).resolve().parents[2] / "lib" / "features" / "harden"
SETTINGS = (HOOKS / "hook_settings.sh").read_text()
SCRIPT = SETTINGS + (HOOKS / "data_position.sh").read_text() + (HOOKS / "start_hook.sh").read_text()
MASTER_SERVICE = f"{NAME}-master"
FENCE = ["--min-replicas-to-write", "1", "--min-replicas-max-lag", "5", "--repl-ping-replica-period", "1"]


class Harden(Switching):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Hardenable(self.servers))
        self.config = self.cluster.kubeconfig()

    def run_command(self, *words, code=0):
        answer = redisctl(*words, "--kubeconfig", self.config, "--via", "port-forward", env=self.environment({}))
        if code is not None:
            self.assertEqual(answer.code, code, answer)
        return answer

    def values(self, *flags):
        return yaml.safe_load(self.run_command("harden", *flags).out)

    def refusal(self, *flags):
        return json.loads(self.run_command("harden", "--json", *flags, code=6).out)["errors"][0]

    def findings(self, command="doctor", code="HARDENING_INCOMPLETE"):
        found = json.loads(self.run_command(command, "--json", code=None).out)["findings"]
        return [finding for finding in found if finding["code"] == code]

    def harden(self):
        self.run_command("harden", "--apply", "--yes")
        self.cluster.deploy(self.values())

    def promote(self, pod):
        """The fake cluster has no DNS, so the replicas cannot be pointed at the master's Service."""
        answer = self.run_command("failover", "--promote", pod, "--yes", "--override", "latency", "--json", code=9)
        self.assertEqual([error["code"] for error in json.loads(answer.out.splitlines()[-1])["errors"]], ["SERVICE_NOT_FOLLOWED"])


class Values(Harden):
    def test_the_values_name_this_release_and_change_nothing(self):
        version = self.cluster.version
        answer = self.run_command("harden", "--read-only")
        values = yaml.safe_load(answer.out)
        self.assertLessEqual({"helm.sh/hook": "pre-install", "argocd.argoproj.io/hook": "Skip"}.items(), values["service"]["annotations"].items())
        self.assertTrue(answer.out.startswith("# Written by `redisctl harden`"))
        self.assertEqual(values["redis"]["args"][:3], ["--replicaof", MASTER_SERVICE, "6379"])
        command = values["lifecycle"]["postStart"]["exec"]["command"]
        self.assertEqual(command[:3], ["sh", "-c", SCRIPT])
        settings = {f"service={MASTER_SERVICE}", f"headless={NAME}-headless", f"statefulsets={NAME}:3", "password_variable=REDIS_PASSWORD"}
        self.assertLessEqual(settings, set(command))
        self.assertEqual(values["lifecycle"]["preStop"]["exec"]["command"][2], SETTINGS + (HOOKS / "stop_hook.sh").read_text())
        self.assertNotIn(PASSWORD, answer.out + answer.err)
        for step in ("harden --apply", f"upgrade {NAME} CHART", "harden --self-fence", "helm rollback", "subchart"):
            self.assertIn(step, answer.err)
        self.assertEqual(json.loads(self.run_command("harden", "--json").out)["items"][0]["values"], values)
        self.assertEqual(self.cluster.version, version)

    def test_a_terminal_gets_only_the_three_steps(self):
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        answer = redisctl("harden", "--kubeconfig", self.config, "--via", "port-forward", env=self.environment({}), stdout=terminal)
        self.assertEqual((answer.code, select.select([screen], [], [], 0)[0]), (0, []), answer)
        steps = re.findall(r"(?m)^redisctl: \d\. .*\n +(.*)", answer.err)
        self.assertEqual(len(steps), 3, answer)
        self.assertRegex(steps[0], r"redisctl harden .*> harden\.yaml$")

    def test_a_password_in_the_repeated_flags_gets_a_note(self):
        def notes():
            return set(json.loads(self.run_command("harden", "--json").out)["items"][0]["notes"])

        usual = notes()
        for rule, count in (">$(APP_PASSWORD)", 0), (">pa55-of-the-app", 1):
            self.cluster.change_container(lambda container, rule=rule: container.update(args=[CONFIG_FILE, "--user", "app", "on", rule]))
            self.assertEqual(len(notes() - usual), count)

    def test_the_users_arguments_and_hooks_stay_and_a_second_run_prints_the_same(self):
        own_flags = ["--maxmemory", "1gb", "--notify-keyspace-events", "", "--proc-title-template", "no: {title} # 'é'\n"]
        own_hooks = {"postStart": {"exec": {"command": ["sh", "-c", "echo -- a=b"]}}, "preStop": {"sleep": {"seconds": 5}}}
        self.cluster.change_container(lambda container: container.update(args=[CONFIG_FILE, *own_flags], lifecycle=own_hooks))
        values = self.values("--self-fence", "--on-crash", "wait")
        self.assertEqual(values["redis"]["args"][:len(own_flags) + len(FENCE)], own_flags + FENCE)
        self.assertEqual(values["lifecycle"]["preStop"], own_hooks["preStop"])
        command = values["lifecycle"]["postStart"]["exec"]["command"]
        self.assertEqual(command[-4:], ["--", "sh", "-c", "echo -- a=b"])
        self.assertIn("on_crash=wait", command)
        self.cluster.deploy(values)
        self.assertEqual(self.values(), values)

    def test_each_tool_gets_the_same_values_and_its_own_steps(self):
        values = self.values()
        tools = {"argocd-controller": "Argo CD", "helm-controller": "spec.values", "kustomize-controller": "substitute: disabled", "kubectl": "--kustomize"}
        for manager, text in tools.items():
            self.cluster.change("statefulsets", NAME, lambda workload, name=manager: workload["metadata"].update(managedFields=[{"manager": name}]))
            answer = self.run_command("harden")
            self.assertEqual(yaml.safe_load(answer.out), values)
            self.assertIn(text, answer.err)
            self.assertEqual(("--kustomize" in answer.err, "CHART" in answer.err), (manager == "kubectl", False), answer.err)
        patches = self.values("--kustomize")["patches"]
        self.assertEqual(sorted(patch["target"]["name"] for patch in patches), SERVICES)
        self.assertIn({"op": "remove", "path": "/spec/selector"}, json.loads(patches[0]["patch"]))

    def test_without_volumes_it_recommends_a_guard(self):
        self.cluster.change("pods", SECOND, lambda pod: pod["spec"].update(volumes=[{"name": "data", "emptyDir": {}}]))
        refusal = self.refusal()
        self.assertEqual(refusal["code"], "NOT_SUITABLE")
        self.assertIn("redisctl guard", refusal["hint"])
        self.assertEqual(self.run_command("harden", "--self-fence").out, "min-replicas-to-write 1\nmin-replicas-max-lag 5\n")
        self.run_command("harden", "--apply", "--yes", code=6)

    def test_a_hook_that_is_no_command_is_not_dropped(self):
        self.cluster.change_container(lambda container: container.update(lifecycle={"postStart": {"httpGet": {"port": 80}}}))
        self.assertEqual(self.refusal()["code"], "NOT_SUITABLE")


class Review(Harden):
    def verify(self, content, code):
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "harden.yaml")
        file.write_bytes(content)
        answer = redisctl("harden", "--verify", file, "--json")
        self.assertEqual(answer.code, code, answer)
        return json.loads(answer.out)

    def test_the_scripts_come_last_and_have_checksums(self):
        text = self.run_command("harden", "--self-fence").out
        reviewed, hooks = text.split("\nlifecycle:\n")
        self.assertLessEqual(len(reviewed.splitlines()), 60)
        self.assertEqual(set(yaml.safe_load(hooks)), {"postStart", "preStop"})
        self.assertEqual(re.findall(r"(?m)^#   ([a-z][\w.]+)(?:$|,)", reviewed), ["service.annotations", "redis.args", "lifecycle"])
        scripts = self.verify(text.encode(), 0)["items"]
        self.assertEqual(scripts[0]["sha256"], hashlib.sha256(SCRIPT.encode()).hexdigest())
        self.assertEqual([f"# {each['name']}, version {each['version']}, SHA-256 {each['sha256']}" for each in scripts], reviewed.splitlines()[-2:])

    def test_verify_accepts_the_file_as_people_save_it(self):
        text = self.run_command("harden").out
        for content in (text.replace("\n", "\r\n").encode("utf-16"), text.encode("utf-8-sig"), ("redis:\n" + textwrap.indent(text, "  ")).encode(),
                        json.dumps(yaml.safe_load(text)).encode(), text.replace("- timeout=30", "- timeout=60").encode()):
            self.assertEqual(len(self.verify(content, 0)["items"]), 2)

    def test_verify_refuses_other_scripts(self):
        text = self.run_command("harden").out
        for other in (text.replace("replicaof no one", "flushall", 1), text.replace("has_guard ||", "true ||", 1), text.replace("- sh\n", "- other\n", 1),
                      re.sub(r"version=\d+", "version=1", text), "", "redis: {args: []}"):
            self.assertEqual(self.verify(other.encode(), 6)["errors"][0]["code"], "SCRIPTS_DIFFER")
        for invalid in (b"a: [", b"a: &a [*a, *a]"):
            self.verify(invalid, 2)

    def test_doctor_notices_a_deployed_script_that_was_changed(self):
        self.harden()
        self.assertEqual(self.findings(), [])
        self.cluster.deploy(json.loads(json.dumps(self.values()).replace("${setting?}", "")))
        self.assertEqual([finding["severity"] for finding in self.findings()], ["warning"])


class ArgoCdRoute(Harden):
    IGNORED = [{"kind": "Service", "name": name, "jsonPointers": ["/spec/selector"]} for name in SERVICES]
    POLICY = {"automated": {"selfHeal": True}, "syncOptions": ["RespectIgnoreDifferences=true"]}
    ASK = ("--deployed-by", "argo-cd")

    def setUp(self):
        super().setUp()
        self.argo = SelfHealing(self.cluster)

    def has_annotations(self, *flags):
        return "service" in self.values(*flags)

    def test_the_annotations_go_only_if_every_selector_is_ignored_in_a_sync(self):
        for spec in ({}, {"ignoreDifferences": self.IGNORED}, {"ignoreDifferences": self.IGNORED[:1], "syncPolicy": self.POLICY}):
            self.argo.publish_application(**spec)
            self.assertTrue(self.has_annotations())
            self.assertIn("RespectIgnoreDifferences=true", self.refusal(*self.ASK, "--override", "gitops")["hint"])
        steps = json.loads(self.run_command("harden", "--json").out)["items"][0]["steps"]
        self.assertIn("ignoreDifferences", steps[0])
        self.assertRegex(steps[1], "--deployed-by argo-cd.* > harden.yaml")
        self.argo.publish_application(ignoreDifferences=self.IGNORED, syncPolicy=self.POLICY)
        self.assertFalse(self.has_annotations())

    def test_an_unreadable_application_needs_the_users_confirmation_once(self):
        self.assertTrue(self.has_annotations())
        self.assertIn("--override gitops", self.refusal(*self.ASK)["hint"])
        self.run_command("harden", "--apply", "--yes")
        self.cluster.deploy(self.values(*self.ASK, "--override", "gitops"))
        self.assertFalse(self.has_annotations())
        self.assertEqual(self.findings(code="GITOPS_UNDOES_FAILOVER"), [])

    def test_the_plan_shows_an_overridden_check(self):
        answer = self.run_command("harden", "--apply", "--dry-run", *self.ASK, "--override", "gitops")
        self.assertIn("overridden: gitops", answer.out + answer.err)

    def test_the_guards_values_name_the_application(self):
        printed = self.run_command("guard", "--print-values", "--json")
        self.assertIn("Argo CD", " ".join(json.loads(printed.out)["items"][0]["notes"]))

    def test_printing_again_keeps_the_route(self):
        self.harden()
        self.argo.publish_application(ignoreDifferences=self.IGNORED, syncPolicy=self.POLICY)
        self.assertTrue(self.has_annotations())
        self.cluster.deploy(self.values(*self.ASK))
        self.assertEqual(self.findings(code="GITOPS_UNDOES_FAILOVER"), [])
        self.argo.publish_application()
        self.assertFalse(self.has_annotations())
        self.assertIn("RespectIgnoreDifferences=true", self.findings(code="GITOPS_UNDOES_FAILOVER")[0]["hint"])
        self.assertTrue(self.has_annotations("--deployed-by", "helm"))


class Preconditions(Harden):
    def check_refused(self, name, *flags):
        version = self.cluster.version
        for mode in [], ["--apply", "--yes"]:
            answer = self.run_command("harden", *mode, *flags, code=6)
            self.assertIn(f"--override {name}", answer.err)
        self.assertEqual(self.cluster.version, version)
        self.assertIn(name, self.run_command("harden", *flags, "--override", name).err)

    def as_user(self, *rules):
        for server in self.servers:
            server.command("ACL", "SETUSER", "admin", "on", f">{PASSWORD}", "~*", "&*", "+@all", *rules)
        return "--user", "admin"

    def test_each_command_of_the_hooks_user(self):
        admin = self.as_user()
        for command in "replicaof", "multi", "exec", "client|list":
            with self.subTest(command):
                self.server(THIRD).command("ACL", "SETUSER", "default", "+@all", f"-{command}")
                self.check_refused("hook-commands", *admin)

    def test_a_replica_that_is_not_ready_without_a_master(self):
        self.server(FIRST).command("CONFIG", "SET", "replica-serve-stale-data", "no")
        self.check_refused("readiness")
        self.server(FIRST).command("CONFIG", "SET", "replica-serve-stale-data", "yes")
        probe = {"exec": {"command": ["sh", "-c", "redis-cli info | grep -E 'role:master|master_link_status:up'"]}}
        self.cluster.change_container(lambda container: container.update(readinessProbe=probe))
        self.check_refused("readiness")
        self.cluster.change("statefulsets", NAME, lambda workload: workload["spec"].update(podManagementPolicy="Parallel"))
        self.run_command("harden")

    def test_volumes_without_persistence(self):
        self.server(THIRD).command("CONFIG", "SET", "save", "")
        self.check_refused("data-files")
        self.server(THIRD).command("CONFIG", "SET", "appendonly", "yes")
        self.assertNotIn("data-files", self.run_command("harden").err)

    def test_unknown_rules_are_not_fine(self):
        self.check_refused("hook-commands", *self.as_user("-acl"))

    def test_a_replica_that_does_not_reach_the_master(self):
        self.server(THIRD).command("REPLICAOF", "127.0.0.1", 2)
        self.check_refused("replication")

    def test_the_password_the_programs_and_the_service_of_the_container(self):
        working = dict(self.cluster.variables)
        for fault in {"REDIS_PASSWORD": "wrong"}, {"PATH": "/nonexistent"}:
            self.cluster.variables = working | fault
            self.check_refused("hook-probe")
        self.cluster.variables, self.cluster.service_port = working, 2
        self.check_refused("hook-probe")

    def test_a_role_without_exec_gets_a_warning(self):
        self.cluster.permits_exec = False
        self.cluster.on("GET", "/exec", refused(403, "Forbidden"), for_ever=True)
        self.assertRegex(self.run_command("harden").err, "(?s)hook-probe.*pods/exec")


class Adoption(Harden):
    def test_apply_prepares_the_services(self):
        selectors = {name: self.cluster.get("services", name)["spec"]["selector"] for name in SERVICES}
        self.run_command("harden", "--apply", "--yes")
        for service in self.cluster.all("services"):
            self.assertEqual(service["metadata"]["annotations"]["helm.sh/resource-policy"], "keep")
            self.assertTrue(service["spec"]["publishNotReadyAddresses"])
        self.assertEqual({name: self.cluster.get("services", name)["spec"]["selector"] for name in SERVICES}, selectors)
        self.assertEqual(json.loads(self.run_command("harden", "--apply", "--yes", "--json").out)["outcome"], "noop")

    def test_doctor_notices_each_missing_step(self):
        self.assertEqual(self.findings(), [])
        values = self.values()
        self.run_command("harden", "--apply", "--yes")
        self.assertEqual(len(self.findings()), 1)
        self.cluster.deploy(values, [THIRD])
        self.assertIn(FIRST, self.findings()[0]["message"])
        self.cluster.deploy(values | {"redis": {"args": []}})
        self.assertEqual([finding["severity"] for finding in self.findings()], ["critical"])
        self.assertIn(f"upgrade {NAME} CHART", self.findings("status")[0]["hint"])
        self.cluster.deploy(values)
        self.assertEqual(self.findings(), [])
        self.cluster.change("services", MASTER_SERVICE, lambda service: service["spec"].update(publishNotReadyAddresses=False))
        self.assertIn("harden --apply", self.findings()[0]["hint"])

    def test_a_missing_service_or_selector_is_the_first_finding_of_status(self):
        def first_finding():
            return json.loads(self.run_command("status", "--json", code=1).out)["findings"][0]

        self.cluster.deploy(self.values("--deployed-by", "manifests"))
        self.cluster.change("services", MASTER_SERVICE, lambda service: service["spec"].update(selector={}))
        self.assertEqual(first_finding()["code"], "MASTER_SERVICE_MISSING")
        self.assertIn("redisctl harden --apply", first_finding()["hint"])
        self.cluster.deploy(self.values("--deployed-by", "helm"))
        del self.cluster.objects["services", MASTER_SERVICE]
        self.server(FIRST).command("REPLICAOF", "127.0.0.1", 2)
        self.assertEqual(first_finding()["code"], "MASTER_SERVICE_MISSING")
        self.assertIn("redisctl harden --apply", first_finding()["hint"])

    def test_apply_creates_missing_services_for_the_promoted_pod(self):
        self.harden()
        self.promote(SECOND)
        before = {service["metadata"]["name"]: service["spec"]["selector"] for service in self.cluster.all("services")}
        for name in before:
            del self.cluster.objects["services", name]
        self.run_command("harden", "--apply", "--yes")
        self.assertEqual({name: self.cluster.get("services", name)["spec"]["selector"] for name in before}, before)

    def test_under_argo_cd_only_the_present_values_end_the_warning(self):
        self.enterContext(SelfHealing(self.cluster)).publish_application()
        values = self.values()
        older = json.loads(re.sub(r'"version=\d+"', '"version=1", "deployed_by=manifests"', json.dumps(values)))
        self.cluster.deploy(older)
        for name in SERVICES:  # as `harden --apply` of that version left them
            self.cluster.change("services", name, lambda service: service["metadata"].update(
                managedFields=[{"manager": "argocd-controller"}, {"manager": "redisctl"}],
                annotations={"redisctl.io/hardening": "manifests", "kubectl.kubernetes.io/last-applied-configuration": '{"spec": {}}'}))
        self.assertIn("redisctl harden", self.findings(code="GITOPS_UNDOES_FAILOVER")[0]["hint"])
        self.cluster.deploy(values)
        self.assertEqual(self.findings(code="GITOPS_UNDOES_FAILOVER"), [])

    def test_status_names_a_failed_helm_rollback_that_changed_no_object(self):
        def add_revision(version, status):
            labels = {"owner": "helm", "name": NAME, "version": str(version), "status": status}
            self.cluster.store("secrets", {"metadata": {"name": f"sh.helm.release.v1.{NAME}.v{version}", "labels": labels}})

        self.harden()
        add_revision(9, "superseded")
        add_revision(10, "failed")
        self.assertIn("-f harden.yaml", self.findings("status")[0]["hint"])
        add_revision(11, "deployed")
        self.assertEqual(self.findings("status"), [])

    def test_status_says_which_pod_holds_back_the_masters(self):
        self.harden()
        self.promote(THIRD)
        self.cluster.remove("pods", THIRD)
        self.server(THIRD).stop()
        self.cluster.change("pods", SECOND, lambda pod: pod["status"].update(conditions=[{"type": "Ready", "status": "False"}]))
        self.cluster.reconcile()
        [finding] = eventually("the links are down", lambda: self.findings("status", "NO_MASTER"))
        self.assertIn(f"describe pod {SECOND}", finding["hint"].splitlines()[0])

    def test_status_names_the_master_that_a_scale_down_has_removed(self):
        self.harden()
        self.promote(THIRD)
        self.cluster.remove("pods", THIRD)
        self.server(THIRD).stop()
        self.cluster.reconcile()
        [finding] = eventually("the links are down", lambda: self.findings("status", "NO_MASTER"))
        self.assertNotIn("scale-down", finding["message"])
        self.cluster.change("statefulsets", NAME, lambda workload: workload["spec"].update(replicas=2))
        self.assertRegex(self.findings("status", "NO_MASTER")[0]["message"], f"{THIRD}.*scale-down")

    def test_status_quotes_a_hook_that_cannot_promote(self):
        def log(request):
            self.cluster.say(request, Answer(200, "2026-01-01T00:00:00Z redisctl start hook: replicaof no one failed on 127.0.0.1: NOPERM\n"))
            return True

        self.harden()
        self.cluster.on("GET", f"/pods/{FIRST}/log", log, for_ever=True)
        self.server(FIRST).command("REPLICAOF", "127.0.0.1", self.server(FIRST).port)
        [finding] = self.findings("status", "NO_MASTER")
        self.assertIn("NOPERM", finding["message"])
        self.assertRegex(finding["hint"], "^redisctl heal")

    def test_status_advises_waiting_for_the_start_hook(self):
        self.harden()
        self.server(FIRST).command("REPLICAOF", "127.0.0.1", self.server(FIRST).port)
        self.assertRegex(self.findings("status", "NO_MASTER")[0]["hint"], r"redisctl wait --for healthy.*\n.*redisctl heal")

    def test_a_failover_is_drift_only_until_the_release_is_hardened(self):
        self.run_command("failover", "--promote", SECOND, "--confirm", "my-redis", "--override", "latency")
        self.assertIn("redisctl harden", self.findings("status", "HOME_DRIFT")[0]["hint"])
        self.harden()
        self.run_command("status")
        self.assertEqual(self.cluster.get("services", MASTER_SERVICE)["spec"]["selector"][POD_NAME], SECOND)
        steps = json.loads(self.run_command("restart", "--dry-run", "--json", "--override", "findings").out)["steps"]
        self.assertEqual([step["id"] for step in steps if step["id"] in ("switch", "return-home")], ["switch"])


class WithoutMaster(Harden):
    def leave_newest_data_on(self, newest):
        self.server(FIRST).command("SET", "old", 1)
        self.server(newest).wait_linked()
        for pod in {SECOND, THIRD} - {newest}:
            self.server(pod).command("CONFIG", "SET", "masterauth", "wrong")
            self.server(pod).command("CLIENT", "KILL", "TYPE", "master")
        with self.server(FIRST).client() as client:
            client.command("SET", "new", 1)
            self.assertEqual(client.command("WAIT", 1, 4000), 1)
        master = self.server(FIRST)
        master.stop()
        master.options.append(f"replicaof 127.0.0.1 {master.port}")
        master.start()

    def remove_selector(self):
        self.cluster.change("services", MASTER_SERVICE, lambda service: service["spec"].update(selector={}))

    def test_a_missing_selector_gets_the_best_data(self):
        self.remove_selector()
        self.assertIn(f"{POD_NAME}={FIRST}", self.run_command("harden", "--apply", "--dry-run").out)
        self.leave_newest_data_on(THIRD)
        self.assertIn(f"{POD_NAME}={THIRD}", self.run_command("harden", "--apply", "--dry-run").out)

    def test_after_a_restart_from_aofs_the_hooks_positions_decide(self):
        self.harden()
        self.server(FIRST).command("SET", "key", 1)
        for pod in SECOND, THIRD, FIRST:
            server = self.server(pod).wait_linked() if pod != FIRST else self.server(pod)
            server.command("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always")
            eventually("the AOF is written", lambda server=server: server.info("persistence")["aof_rewrite_in_progress"] == "0")
            server.stop()
            server.master, server.options = None, [*server.options, "appendonly yes", "replicaof 127.0.0.1 2"]
            server.start()
        self.remove_selector()
        self.assertEqual(self.refusal("--apply", "--yes")["code"], "NO_MASTER")
        for pod, offset in (FIRST, 1000), (SECOND, 3000), (THIRD, 2000):
            name = f"redisctl-position:a,{offset},{offset + 177},-,0,files,a"
            self.enterContext(self.server(pod).client()).command("CLIENT", "SETNAME", name)
        self.assertIn(f"{POD_NAME}={SECOND}", self.run_command("harden", "--apply", "--dry-run").out)

    def test_a_silent_node_is_not_taken_for_an_empty_one(self):
        self.remove_selector()
        self.leave_newest_data_on(THIRD)
        for pod in THIRD, SECOND:
            self.server(pod).stop()
            self.assertEqual(self.refusal("--apply", "--yes")["code"], "NO_MASTER")
        self.server(FIRST).stop()
        self.cluster.change_container(lambda container: container["volumeMounts"].append({"name": "data", "mountPath": "/data"}))
        self.assertEqual(self.refusal("--apply", "--yes")["code"], "NO_MASTER")
        self.assertEqual(self.cluster.get("services", MASTER_SERVICE)["spec"]["selector"], {})

    def test_the_first_hint_names_the_node_to_keep_if_the_hook_waits(self):
        self.cluster.deploy(self.values("--on-crash", "wait"))
        self.leave_newest_data_on(THIRD)
        first = json.loads(self.run_command("status", "--json", code=1).out)["findings"][0]
        self.assertEqual(shlex.split(first["hint"])[1:5], ["heal", "--keep", THIRD, "--apply"])


class WithSentinels(Changing):
    def test_only_the_self_fence_is_offered(self):
        instance = self.enterContext(Instance())
        offered = redisctl("harden", *instance.flags(), "--json")
        self.assertEqual(offered.code, 0, offered)
        self.assertIn("--self-fence", offered.document["items"][0]["notes"][-1])
        self.assertEqual(redisctl("harden", *instance.flags(), "--self-fence").out, "min-replicas-to-write 1\nmin-replicas-max-lag 5\n")

    def test_one_replica_gets_no_self_fence(self):
        instance = self.enterContext(Instance(replicas=1))
        refused = redisctl("harden", *instance.flags(), "--self-fence", "--json")
        self.assertEqual((refused.code, refused.document["errors"][0]["code"]), (6, "TOO_FEW_REPLICAS"), refused)
