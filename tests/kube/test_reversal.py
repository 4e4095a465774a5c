"""What will undo a failover is a warning of `failover` and a finding of `doctor`."""
import copy
import json
import unittest

from cluster import POD_NAME, SERVICES
from instance import Instance
from program import redisctl
from real_api import RealApi
from switching import FIRST, SECOND, Switching

WRITE = SERVICES[1]
FLUX = {"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "apps"}
RELEASE = {"helm.toolkit.fluxcd.io/name": "redis", "helm.toolkit.fluxcd.io/namespace": "apps"}
TRACKED = {"argocd.argoproj.io/tracking-id": f"shop:/Service:default/{WRITE}"}
ARGO_SETTING = rf"(?s)ignoreDifferences.*name: {WRITE}, jsonPointers: \[/spec/selector\].*RespectIgnoreDifferences=true"


def wrote(manager: str, operation: str, field: str = "selector") -> dict:
    return {"manager": manager, "operation": operation, "fieldsV1": {"f:spec": {f"f:{field}": {}}}}


def applied(spec: dict) -> dict:
    return {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"spec": spec})}


# The Service's labels, annotations and managedFields; then the setting in the hint, or None for no warning.
OWNERS = {
    "Helm": ({}, {}, [wrote("helm", "Update")], None),
    "Argo CD 3": ({}, TRACKED, [wrote("argocd-controller", "Apply")], ARGO_SETTING),
    "Argo CD 2": ({}, applied({"selector": {POD_NAME: FIRST}}), [wrote("argocd-controller", "Update")], ARGO_SETTING),
    "Argo CD without the selector": ({}, TRACKED | applied({"ports": []}), [wrote("argocd-controller", "Update", "ports")], None),
    "Kustomization": (FLUX, {}, [wrote("kustomize-controller", "Apply")], rf"annotate service {WRITE} .*kustomize.toolkit.fluxcd.io/reconcile=disabled"),
    "Kustomization, disabled": (FLUX, {"kustomize.toolkit.fluxcd.io/reconcile": "disabled"}, [wrote("kustomize-controller", "Apply")], None),
    "Kustomization, once": (FLUX, {"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}, [wrote("kustomize-controller", "Apply")], None),
    "Kustomization without the selector": (FLUX, {}, [wrote("kustomize-controller", "Apply", "ports")], None),
    "Kustomization after a switch": (FLUX, {}, [wrote("kustomize-controller", "Apply", "ports"), wrote("redisctl", "Update")], "reconcile=disabled"),
    "HelmRelease": (RELEASE, {}, [wrote("helm-controller", "Update")], r"(?s)driftDetection.ignore.*paths: \[/spec/selector\]"),
    "HelmRelease, excluded": (RELEASE, {"helm.toolkit.fluxcd.io/driftDetection": "disabled"}, [wrote("helm-controller", "Update")], None),
    "HelmRelease, as a hook": ({}, {"helm.sh/hook": "pre-install"}, [wrote("helm-controller", "Update")], None),
}


class GitOps(Switching):
    def manage(self, labels: dict, annotations: dict, managers: list) -> None:
        def mark(service: dict) -> None:
            service["metadata"].update(labels=self.labels | labels, annotations=dict(annotations), managedFields=managers)

        self.cluster.change("services", WRITE, mark)

    def setUp(self):
        super().setUp()
        self.labels = copy.deepcopy(self.cluster.get("services", WRITE)["metadata"]["labels"])

    def checks(self, command: str, *arguments) -> list:
        plan = self.plan(command, "--kubeconfig", self.config, "--via", "port-forward", *arguments)
        return [check for check in plan["checks"] if check["name"] == "gitops"]

    def findings(self) -> list:
        document = self.start("doctor", "--kubeconfig", self.config, "--via", "port-forward").finish().document
        return [finding for finding in document["findings"] if finding["code"] == "GITOPS_UNDOES_FAILOVER"]

    def test_each_owner_has_its_setting(self):
        for name, (*marks, setting) in OWNERS.items():
            with self.subTest(name):
                self.manage(*marks)
                checks = self.checks("failover", "--promote", SECOND)
                self.assertEqual([check["verdict"] for check in checks], ["warn"] if setting else [])
                if setting:
                    self.assertRegex(checks[0]["hint"], setting)

    def test_the_failover_runs_and_doctor_warns_before_and_after(self):
        self.manage(*OWNERS["Argo CD 3"][:3])
        before, = self.findings()
        self.assertEqual(before["severity"], "warning")
        self.assertRegex(before["hint"], ARGO_SETTING)
        warning, = self.done(self.switch()).run_warnings
        self.assertEqual(warning["code"], "GITOPS_UNDOES_FAILOVER")
        self.assertEqual(len(self.findings()), 1)
        self.assertEqual(self.checks("return-home"), [], "it restores the selector of the source")


WRITES_FILE = "echo sentinel monitor main redis-master-0.redis-master 6379 2 >/data/sentinel.conf"
STARTS = "exec redis-sentinel /data/sentinel.conf"


class SentinelManifests(unittest.TestCase):
    """A StatefulSet for the master and one for the replicas, each with a headless Service."""

    def install(self, api: RealApi, instance: Instance, namespace: str, script: str, claim: str, config_map: dict | None = None) -> None:
        api.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
        for name, servers in (("redis-master", [instance.master]), ("redis-slave", instance.replicas), ("redis-sentinel", instance.sentinels)):
            more, spec = {}, {"subdomain": name}
            if name == "redis-sentinel":
                mounts = [{"name": "data", "mountPath": "/data"}] if claim else []
                if config_map:
                    api.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "scripts", "namespace": namespace}, "data": config_map})
                    mounts.append({"name": "scripts", "mountPath": "/scripts"})
                    spec["volumes"] = [{"name": "scripts", "configMap": {"name": "scripts"}}]
                    spec["volumes"] += [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}] if claim else []
                more = {"program": "redis-sentinel", "claim": claim, "container": {"command": ["sh", "-c"], "args": [script], "volumeMounts": mounts}}
                if config_map:
                    more["container"]["name"] = "sentinel"
            else:
                api.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": namespace},
                           "spec": {"clusterIP": "None", "selector": {"app": name}, "ports": [{"port": 6379, "targetPort": "redis"}]}})
            for i, server in enumerate(servers):
                if more:
                    more["container"]["ports"] = [{"name": "sentinel", "containerPort": server.port}]
                owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name, "uid": name, "controller": True}
                api.pod(f"{name}-{i}", server.port, {"app": name}, owner, namespace=namespace, spec=spec, **more)

    def test_what_the_start_command_keeps(self):
        api, instance = self.enterContext(RealApi()), self.enterContext(Instance())
        if_missing = f"[ -f /data/sentinel.conf ] || {WRITES_FILE}; {STARTS}"
        asks = f"redis-cli -h redis-sentinel -p 26379 sentinel get-master-addr-by-name main; {WRITES_FILE}; {STARTS}"
        cases = [(f"{WRITES_FILE}; {STARTS}", "data", True), (if_missing, "", True), (if_missing, "data", False), (asks, "", False)]
        for number, (script, claim, forgets) in enumerate(cases):
            with self.subTest(script=script, claim=claim):
                self.install(api, instance, f"case-{number}", script, claim)
                target = ["--kubeconfig", api.kubeconfig, "--via", "direct", "-n", f"case-{number}", "--json"]
                codes = [finding["code"] for finding in redisctl("doctor", *target).document["findings"]]
                self.assertEqual((codes.count("MASTER_SERVICE_CANNOT_MOVE"), "SENTINELS_FORGET_FAILOVER" in codes), (1, forgets), codes)
                plan = json.loads(redisctl("failover", "--promote", "redis-slave-0", "--dry-run", *target).out.splitlines()[0])
                verdicts = {check["name"]: check["verdict"] for check in plan["checks"]}
                self.assertEqual((verdicts["headless-service"], verdicts.get("sentinels-forget")), ("warn", "warn" if forgets else None))

    def test_a_role_that_the_command_chooses_without_sentinels(self):
        api, instance = self.enterContext(RealApi()), self.enterContext(Instance(sentinels=0))
        script = 'if [ "$(find-master)" = "$HOSTNAME" ]; then redis-server; else redis-server --replicaof $(find-master) 6379; fi'
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "redis", "uid": "redis", "controller": True}
        api.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "inline"}})
        for i, server in enumerate([instance.master, *instance.replicas]):
            api.pod(f"redis-{i}", server.port, {"app": "redis"}, owner, namespace="inline", container={"command": ["sh", "-c"], "args": [script]})
        document = redisctl("doctor", "--kubeconfig", api.kubeconfig, "--via", "direct", "-n", "inline", "--json").document
        self.assertIn("START_SCRIPT_UNKNOWN", [finding["code"] for finding in document["findings"]])

    def test_a_script_whose_configuration_is_not_on_the_volume(self):
        api, instance = self.enterContext(RealApi()), self.enterContext(Instance())
        for folder, forgets in (("tmp", True), ("data", False)):
            with self.subTest(folder):
                script = f"[ -f /data/sentinel.conf ] || {WRITES_FILE}; {STARTS}".replace("/data/", f"/{folder}/")
                self.install(api, instance, folder, "sh /scripts/sentinel.sh", "data", config_map={"sentinel.sh": script})
                document = redisctl("doctor", "--kubeconfig", api.kubeconfig, "--via", "direct", "-n", folder, "--json").document
                self.assertEqual("SENTINELS_FORGET_FAILOVER" in [finding["code"] for finding in document["findings"]], forgets)

    def test_start_scripts_in_a_config_map(self):
        api, instance = self.enterContext(RealApi()), self.enterContext(Instance())
        asks = f"redis-cli -h redis-sentinel -p 26379 sentinel masters; {WRITES_FILE}; {STARTS}"
        cases = [(f"{WRITES_FILE}; {STARTS}", "SENTINELS_FORGET_FAILOVER", "sentinels-forget"), (asks, "START_SCRIPT_UNKNOWN", "start-scripts")]
        for number, (script, code, check) in enumerate(cases):
            with self.subTest(code):
                self.install(api, instance, f"case-{number}", "sh /scripts/sentinel.sh", "", config_map={"sentinel.sh": script})
                target = ["--kubeconfig", api.kubeconfig, "--via", "direct", "-n", f"case-{number}", "--json"]
                codes = {finding["code"] for finding in redisctl("doctor", *target).document["findings"]}
                self.assertEqual(codes & {one[1] for one in cases}, {code})
                plan = json.loads(redisctl("failover", "--promote", "redis-slave-0", "--dry-run", *target).out.splitlines()[0])
                self.assertEqual({one["name"]: one["verdict"] for one in plan["checks"]}[check], "warn")
