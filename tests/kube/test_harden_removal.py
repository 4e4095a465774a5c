"""`harden --remove` behind the fake API server. tests/cluster/test_removal.py runs it on the real charts."""
import json
import os
import subprocess
import time
from pathlib import Path

from changing import PASSWORD, Changing
from cluster import NAME, SERVICES, refused
from five_systems import WITH_SENTINELS, SystemCluster
from hardenable import CONFIG_FILE
from instance import Instance
from program import redisctl
from switching import FIRST, SECOND, THIRD
from test_harden import MASTER_SERVICE, Harden

HEADLESS = f"{NAME}-headless"
LOCK, GUARD_LEASE = f"redisctl-{NAME}", f"redisctl-guard-{NAME}"


def entry(manager, *annotations, publishes=False):
    fields = {"f:metadata": {"f:annotations": {f"f:{key}": {} for key in annotations}},
              "f:spec": {"f:publishNotReadyAddresses": {}} if publishes else {}}
    return {"manager": manager, "operation": "Update", "fieldsV1": fields}


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())


class Removal(Harden):
    def setUp(self):
        super().setUp()
        self.own(HEADLESS, entry("helm", publishes=True))
        for name in SERVICES:
            self.own(name, entry("helm"))
        self.stock = self.services()

    def own(self, name, *entries):
        self.cluster.change("services", name, lambda service: service["metadata"].update(managedFields=list(entries)))

    def annotate(self, annotations, name=MASTER_SERVICE):
        self.cluster.change("services", name,
                            lambda service: service["metadata"].setdefault("annotations", {}).update(annotations))

    def services(self):
        return {each["metadata"]["name"]: (each["metadata"].get("annotations", {}), each["metadata"]["managedFields"],
                                           each["spec"]) for each in self.cluster.all("services")}

    def directory(self, pod):
        return Path(self.server(pod).command("CONFIG", "GET", "dir")[1].decode())

    def add_files(self, pod, *paths):
        for path in paths:
            file = self.directory(pod) / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text("x")

    def files(self, pod):
        return [path.name for path in self.directory(pod).glob("redisctl*")]

    def deploy_stock_values(self, names=None):
        self.cluster.change_container(lambda container: container.update(args=[CONFIG_FILE], lifecycle={}), names)

    def harden_and_return(self):
        self.harden()
        self.deploy_stock_values()
        self.cluster.execute = lambda pod, command: subprocess.check_output(command, env={"PATH": os.environ["PATH"]})

    def add_guard_lease(self, holder):
        spec = {"holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": now()}
        self.cluster.store("leases", {"metadata": {"name": GUARD_LEASE, "uid": "guard"}, "spec": spec})

    def remove(self, *flags, code=0):
        answer = self.run_command("harden", "--remove", "--json", *(flags or ["--yes"]), code=code)
        return json.loads(answer.out.splitlines()[-1] if answer.out.startswith('{"') else answer.out)

    def assert_refused(self, code, command, *flags):
        before = self.services()
        [error] = self.remove(*flags, code=6)["errors"]
        self.assertEqual(error["code"], code, error)
        self.assertRegex(error["hint"], command)
        self.assertEqual(self.services(), before)

    def test_nothing_of_redisctl_is_left(self):
        annotations = self.values()["service"]["annotations"]
        self.harden_and_return()
        self.annotate(annotations | {"redisctl.io/of-a-later-version": "1"})
        self.own(MASTER_SERVICE, entry("helm"), entry("redisctl", "redisctl.io/hardening", publishes=True))
        self.add_files(THIRD, "redisctl.pid", "redisctl/boot", "redisctl/previous/a.rdb", "redisctl/saved.1/a.rdb")
        self.add_guard_lease("")
        self.assertIn("redisctl harden --remove", self.findings()[0]["hint"])

        version = self.cluster.version
        self.assertIn(THIRD, self.run_command("harden", "--remove", "--dry-run", "--read-only").out)
        self.assertEqual(self.remove("--yes", "--read-only", code=6)["errors"][0]["code"], "READ_ONLY")
        self.run_command("harden", "--remove", code=6)
        self.assertEqual((self.cluster.version, len(self.files(THIRD))), (version, 2))

        result = self.remove()
        self.assertEqual((result["outcome"], result["warnings"]), ("done", []))
        self.assertEqual((self.services(), self.files(THIRD), self.cluster.all("leases")), (self.stock, [], []))
        self.assertEqual(self.remove()["outcome"], "noop")

    def test_the_users_own_settings_and_files_stay(self):
        own = {"helm.sh/resource-policy": "keep", "redisctl.io/accepted-findings": "HOME_DRIFT",
               "argocd.argoproj.io/hook": "Skip", "example.com/team": "shop"}
        self.annotate(own)
        self.own(MASTER_SERVICE, entry("helm", *own, publishes=True))
        self.harden_and_return()
        self.add_files(FIRST, "redisctl/boot", "redisctl/my-backup.rdb")
        self.remove()
        annotations, _, spec = self.services()[MASTER_SERVICE]
        self.assertEqual((annotations, spec["publishNotReadyAddresses"]), (own, True))
        self.assertEqual(os.listdir(self.directory(FIRST) / "redisctl"), ["my-backup.rdb"])

    def test_each_refusal_names_the_next_step(self):
        self.run_command("failover", "--promote", SECOND, "--confirm", "my-redis", "--override", "latency")
        self.harden()
        self.add_guard_lease("guard@pod/1/operation")
        self.assert_refused("GUARD_RUNNING", "helm .*uninstall redisctl")
        self.cluster.remove("leases", GUARD_LEASE)
        self.assert_refused("HOME_DRIFT", "redisctl return-home")
        self.deploy_stock_values()
        self.assert_refused("HOME_DRIFT", "redisctl return-home")

    def test_a_hook_in_a_pod_or_in_its_template_refuses(self):
        self.harden()
        values = self.values()
        self.assert_refused("STILL_HARDENED", f"helm .*upgrade {NAME} CHART .*--take-ownership")
        self.deploy_stock_values([SECOND, THIRD])
        self.assert_refused("STILL_HARDENED", "redisctl wait")
        self.cluster.deploy(values)
        for pod in self.cluster.names:
            self.cluster.change("pods", pod, lambda found: found["spec"]["containers"][0].update(lifecycle={}))
        self.assert_refused("STILL_HARDENED", "helm .*upgrade")

    def test_what_cannot_be_read_refuses(self):
        self.harden_and_return()
        before = self.services()
        for path in GUARD_LEASE, f"/statefulsets/{NAME}", "/services":
            denial = self.cluster.on("GET", path, refused(403, "Forbidden"), for_ever=True)
            self.assertNotEqual(self.run_command("harden", "--remove", "--yes", code=None).code, 0, path)
            denial.clear()
        self.cluster.remove("pods", THIRD)
        self.assert_refused("NOT_SETTLED", "redisctl wait")
        self.assertEqual(self.services(), before)

    def test_a_report_must_be_dismissed_first(self):
        reports = {"WRITES_LOST": ("lost-writes", f"version 1\n{now()[:19]}Z {FIRST} {SECOND} lost 10 1 1"),
                   "WRITES_SAVED": ("saved-writes", f"at {now()[:19]}Z in s3://bucket/saved.rdb")}
        for code, (name, text) in reports.items():
            self.annotate({f"redisctl.io/{name}": text})
            self.assert_refused(code, f"kubectl .*annotate service {MASTER_SERVICE} redisctl.io/{name}-")
            self.cluster.change("services", MASTER_SERVICE, lambda found: found["metadata"].update(annotations={}))

    def test_saved_files_need_the_name_of_the_instance(self):
        self.harden_and_return()
        self.add_files(SECOND, "redisctl/saved/dump.rdb")
        self.assertIn("/redisctl/saved", self.run_command("harden", "--remove", "--yes", code=6).out)
        self.assertEqual(self.files(SECOND), ["redisctl"])
        self.remove("--confirm", NAME)
        self.assertEqual(self.files(SECOND), [])

    def test_without_two_permissions_the_rest_is_removed(self):
        self.harden_and_return()
        self.add_files(FIRST, "redisctl/boot")
        self.cluster.permits_exec = False
        denials = [self.cluster.on(method, path, refused(403, "Forbidden"), for_ever=True)
                   for method, path in (("GET", "/exec"), ("DELETE", "/leases"))]
        warnings = {warning["code"]: warning["hint"] for warning in self.remove()["warnings"]}
        self.assertEqual((set(warnings), self.services()), ({"HOOK_FILES_UNKNOWN", "LEASE_LEFT"}, self.stock))
        self.assertIn(f"delete lease {LOCK}", warnings["LEASE_LEFT"])
        self.cluster.permits_exec = True
        for denial in denials:
            denial.clear()
        self.remove()
        self.assertEqual((self.files(FIRST), self.cluster.all("leases")), ([], []))

    def test_a_release_that_had_only_a_guard(self):
        self.cluster.execute = lambda pod, command: subprocess.check_output(command)
        self.annotate({"helm.sh/resource-policy": "keep"})
        stock = self.services()
        self.annotate({"redisctl.io/endpoints-refreshed": now()})
        self.add_guard_lease("")
        self.remove()
        self.assertEqual((self.services(), self.cluster.all("leases")), (stock, []))

    def test_the_options_of_the_values_are_refused(self):
        for flags in ["--self-fence"], ["--kustomize"], ["--verify", "harden.yaml"]:
            self.run_command("harden", "--remove", *flags, code=2)


class WithSentinels(Changing):
    def test_the_annotations_of_a_guard_are_removed(self):
        instance = self.enterContext(Instance(sentinels=3, password=PASSWORD))
        cluster = self.enterContext(SystemCluster(sorted(WITH_SENTINELS)[0], instance))
        name = cluster.all("services")[0]["metadata"]["name"]
        cluster.change("services", name, lambda found: found["metadata"].update(annotations={"redisctl.io/old": "1"}))
        answer = redisctl("harden", "--remove", "--yes", "--kubeconfig", cluster.kubeconfig(), "--via", "port-forward",
                          env=self.environment({}))
        self.assertEqual((answer.code, cluster.get("services", name)["metadata"]["annotations"]), (0, {}), answer)

    def test_plain_hosts_have_nothing_to_remove(self):
        answer = redisctl("harden", "--remove", "--yes", "--json", *self.enterContext(Instance()).flags())
        self.assertEqual((answer.code, answer.document["errors"][0]["code"]), (6, "NOT_SUITABLE"), answer)
