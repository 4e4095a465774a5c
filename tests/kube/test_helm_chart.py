"""What real Helm renders from packaging/helm, and that it agrees with the manifests in docs/. tests/packages/image installs it."""
import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import servers  # noqa: F401, makes testbed importable
import yaml
from program import REDISCTL, environment
from testbed import helm

ROOT = Path(__file__).resolve().parents[2]
VERSION = yaml.safe_load((ROOT / "packaging/helm/Chart.yaml").read_text())["version"]
EVERYTHING = ("guard.failoverAfter=30s", "guard.masterService=writes", "guard.existingClaim=files", "backup.enabled=true", "backup.existingClaim=files",
              "recorder.enabled=true", "recorder.existingClaim=files", "exporter.enabled=true", "monitoring.podMonitor=true", "monitoring.rules=true",
              "networkPolicy.enabled=true", "networkPolicy.redisPodLabels.app=redis")

WHOLE_NAMESPACE = ("rbac.allSecrets=true", "rbac.allPods=true")
LISTS = {"redisSecrets": ["redis"], "redisPods": ["redis-0"]}


def template(*settings, namespace="shop", chart=ROOT / "packaging/helm", access=WHOLE_NAMESPACE, **more):
    values = ",".join(("instance=redis", f"image=redisctl:{VERSION}", *access, *settings))
    command = [helm.program(3), "template", "ops", chart, "-n", namespace, "--set", values, "-f", "-"]
    return subprocess.run(command, input=json.dumps(more), capture_output=True, text=True, timeout=60)


def rendered(*settings, **options):
    done = template(*settings, **options)
    assert done.returncode == 0, done.stderr
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def documented(*files):
    return [each for file in files for each in yaml.safe_load_all((ROOT / "docs" / file).read_text())]


def permissions(objects):
    return {(resource, verb) for each in objects for rule in each.get("rules", []) for resource in rule["resources"] for verb in rule["verbs"]}


def pod_of(workload):
    return workload["spec"].get("jobTemplate", workload)["spec"]["template"]["spec"]


class Chart(unittest.TestCase):
    def test_the_default_is_a_guard_with_a_standby(self):
        objects = rendered()
        self.assertEqual([name for kind, name in objects if kind in ("Deployment", "CronJob")], ["ops-guard"])
        self.assertEqual(objects["Deployment", "ops-guard"]["spec"]["replicas"], 2)
        self.assertEqual(rendered("guard.enabled=false"), {})

    def test_wrong_values_are_named(self):
        for setting, name in (("instance=", "instance"), ("guard.failoverafter=30s", "failoverafter"), ("guard.failoverAfter=soon", "failoverAfter"),
                              ("backup.enabled=true", "backup.dir"), ("guard.dir=/tmp/saved", "dir"), ("monitoring.rules=true", "exporter.enabled")):
            with self.subTest(setting):
                done = template(setting)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(name, done.stderr)

    def test_the_guards_copies_are_encrypted_with_its_passphrase(self):
        objects = rendered("guard.dir=s3://bucket/saved", "guard.passphraseSecret=words")
        pod = pod_of(objects["Deployment", "ops-guard"])
        [container] = pod["containers"]
        self.assertLessEqual({"--encrypt", "--passphrase-file=/secret/passphrase"}, set(container["args"]))
        self.assertIn({"name": "passphrase", "secret": {"secretName": "words"}}, pod["volumes"])
        self.assertIn({"name": "passphrase", "mountPath": "/secret", "readOnly": True}, container["volumeMounts"])
        self.assertIn("also set guard.dir", template("guard.passphraseSecret=words").stderr)

    def test_without_a_cluster_the_operators_rules_stay_unless_they_are_turned_off(self):
        for value, is_granted in ("auto", True), ("true", True), ("false", False):
            granted = permissions(rendered(*EVERYTHING, f"rbac.operator={value}").values())
            self.assertEqual(any(resource == "redisfailovers" for resource, _ in granted), is_granted, value)

    def test_two_namespaces_share_no_cluster_object(self):
        first, second = ({key for key in rendered(namespace=name) if key[0].startswith("Cluster")} for name in ("a", "b"))
        self.assertEqual((len(first), first & second), (2, set()))

    def test_permissions_follow_the_values_and_stay_within_the_documented_roles(self):
        objects = rendered(*EVERYTHING)
        manifest = documented("kubernetes/guard.yaml")
        bound = {each["roleRef"]["name"] for each in manifest if "roleRef" in each}
        roles = [each for each in manifest + documented("rbac.yaml") if each["metadata"]["name"] in bound]
        self.assertEqual(permissions(objects.values()) - permissions(roles), set())
        # Only a person's failover holds a pod back.
        self.assertEqual(permissions(each for each in roles if each["metadata"]["name"] != "redisctl-view") - permissions(objects.values()),
                         {("statefulsets", "patch")})
        readers = [objects["Role", f"ops-{name}"] for name in ("backup", "recorder", "exporter")]
        self.assertEqual({verb for _, verb in permissions(readers)}, {"get", "list"})
        self.assertNotIn("delete", {verb for _, verb in permissions(rendered("guard.evacuate=false").values())})

    def test_the_pods_agree_with_the_manifests(self):
        objects = rendered("guard.failoverAfter=30s", "backup.enabled=true", "backup.dir=s3://backups/redis", "backup.passphraseSecret=redisctl-backup",
                           "recorder.enabled=true", "recorder.dir=s3://backups/redis-recordings", "recorder.passphraseSecret=redisctl-backup")
        for name in "guard", "backup", "recorder":
            with self.subTest(name):
                workload = documented(f"kubernetes/{name}.yaml")[-1]
                ours, theirs = pod_of(objects[workload["kind"], f"ops-{name}"]), pod_of(workload)
                for field in "securityContext", "terminationGracePeriodSeconds":
                    self.assertEqual(ours.get(field), theirs.get(field))
                for field in "image", "securityContext", "resources":
                    self.assertEqual(ours["containers"][0][field], theirs["containers"][0][field])
                if name != "guard":  # the chart's guard also has a standby and probes
                    self.assertCountEqual(ours["containers"][0]["args"], theirs["containers"][0]["args"])

    def test_the_alert_rules_are_those_of_the_program(self):
        printed = subprocess.check_output([REDISCTL, "metrics", "rules"], env=environment(), text=True)
        self.assertEqual(rendered(*EVERYTHING)["PrometheusRule", "ops-metrics"]["spec"], yaml.safe_load(printed))


class Values(unittest.TestCase):
    def test_the_usual_values_reach_every_object_and_pod(self):
        variable, volume, mount = {"name": "A", "value": "1"}, {"name": "ca", "emptyDir": {}}, {"name": "ca", "mountPath": "/ca"}
        objects = rendered(*EVERYTHING, commonLabels={"team": "a"}, commonAnnotations={"owner": "b"}, podAnnotations={"mesh": "off"}, priorityClassName="high",
                           affinity={"nodeAffinity": {"a": "b"}}, extraEnv=[variable], extraVolumes=[volume], extraVolumeMounts=[mount])
        for (kind, name), each in objects.items():
            self.assertEqual((each["metadata"]["labels"]["team"], each["metadata"]["annotations"]["owner"]), ("a", "b"))
            if kind not in ("Deployment", "CronJob"):
                continue
            pod = pod_of(each)
            self.assertEqual(each["spec"].get("jobTemplate", each)["spec"]["template"]["metadata"]["annotations"]["mesh"], "off")
            self.assertEqual((pod["priorityClassName"], pod["affinity"]["nodeAffinity"]), ("high", {"a": "b"}))
            self.assertEqual("podAntiAffinity" in pod["affinity"], name == "ops-guard")
            self.assertIn(volume, pod["volumes"])
            self.assertIn(mount, pod["containers"][0]["volumeMounts"])
            self.assertIn(variable, pod["containers"][0]["env"])

    def test_a_preferred_anti_affinity_is_added_to_that_of_the_guards(self):
        key = "preferredDuringSchedulingIgnoredDuringExecution"
        term = {"weight": 10, "podAffinityTerm": {"topologyKey": "zone"}}
        affinity = {"podAntiAffinity": {key: [term], "requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "rack"}]}}
        [spread] = pod_of(rendered()["Deployment", "ops-guard"])["affinity"]["podAntiAffinity"][key]
        objects = rendered(*EVERYTHING, affinity=affinity)
        self.assertEqual(pod_of(objects["Deployment", "ops-guard"])["affinity"], {"podAntiAffinity": affinity["podAntiAffinity"] | {key: [term, spread]}})
        for other in ("Deployment", "ops-exporter"), ("CronJob", "ops-backup"):
            self.assertEqual(pod_of(objects[other])["affinity"], affinity)

    def test_the_guards_must_spread_unless_the_user_spreads_by_host_too(self):
        def constraints(name="ops-guard", **values):
            return pod_of(rendered(*EVERYTHING, **values)["Deployment", name]).get("topologySpreadConstraints", [])

        [own] = constraints()
        self.assertEqual((own["topologyKey"], own["whenUnsatisfiable"], own["nodeTaintsPolicy"]), ("kubernetes.io/hostname", "DoNotSchedule", "Honor"))
        self.assertEqual(constraints("ops-exporter"), [])
        by_zone, by_host = {"topologyKey": "zone"}, {"topologyKey": "kubernetes.io/hostname"}
        self.assertEqual(constraints(topologySpreadConstraints=[by_zone]), [by_zone, own])
        self.assertEqual(constraints(topologySpreadConstraints=[by_host]), [by_host])

    def test_a_security_context_overrides_only_the_defaults_that_it_names(self):
        objects = rendered(securityContext={"runAsUser": 1000, "readOnlyRootFilesystem": False, "capabilities": {"add": ["NET_BIND_SERVICE"]}})
        self.assertEqual(pod_of(objects["Deployment", "ops-guard"])["containers"][0]["securityContext"],
                         {"runAsUser": 1000, "readOnlyRootFilesystem": False, "allowPrivilegeEscalation": False,
                          "capabilities": {"add": ["NET_BIND_SERVICE"], "drop": ["ALL"]}})

    def test_more_sources_of_variables_keep_the_storage_secret(self):
        source = {"configMapRef": {"name": "proxy"}}
        objects = rendered("storageSecret=s3", "backup.enabled=true", "backup.dir=s3://a/b", extraEnvFrom=[source])
        self.assertEqual(pod_of(objects["Deployment", "ops-guard"])["containers"][0]["envFrom"], [source])
        self.assertEqual(pod_of(objects["CronJob", "ops-backup"])["containers"][0]["envFrom"], [source, {"secretRef": {"name": "s3"}}])

    def test_a_component_overrides_the_annotations_and_the_node_selector(self):
        common, own = {"a": "all", "b": "all"}, {"b": "", "c": "own"}
        objects = rendered(*EVERYTHING, podAnnotations=common, nodeSelector=common, recorder={"podAnnotations": own, "nodeSelector": own})
        for name, expected in ("recorder", common | own), ("guard", common), ("exporter", common):
            pod = objects["Deployment", f"ops-{name}"]["spec"]["template"]
            self.assertEqual((pod["metadata"]["annotations"], pod["spec"]["nodeSelector"]), (expected, expected))

    def test_an_existing_account_and_roles(self):
        objects = rendered("guard.existingServiceAccount=mine")
        self.assertEqual(pod_of(objects["Deployment", "ops-guard"])["serviceAccountName"], "mine")
        self.assertEqual({subject["name"] for each in objects.values() for subject in each.get("subjects", [])}, {"mine"})
        self.assertEqual(list(rendered("guard.existingServiceAccount=mine", "rbac.create=false")), [("Deployment", "ops-guard")])

    def test_as_a_subchart(self):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "packaging/helm", parent / "charts/redisctl")
        (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0"}))
        self.assertEqual(rendered(chart=parent, redisctl={"enabled": False}), {})
        values = {"enabled": True, "instance": "redis", "image": "a"} | LISTS
        self.assertIn(("Deployment", "ops-guard"), rendered(chart=parent, redisctl=values))
        self.assertEqual(rendered(*EVERYTHING, "enabled=false"), {})

    def test_an_upgrade_that_reuses_released_values_lacks_the_new_defaults(self):
        chart = shutil.copytree(ROOT / "packaging/helm", Path(self.enterContext(tempfile.TemporaryDirectory())) / "chart")
        shutil.copy(ROOT / "tests/stored/chart-values-1.yaml", chart / "values.yaml")
        self.assertEqual(rendered(*EVERYTHING, chart=chart), rendered(*EVERYTHING))
        self.assertEqual(rendered(chart=chart, access=(), **LISTS), rendered(access=(), **LISTS))
        self.assertIn("--print-values", template(chart=chart, access=()).stderr)

    def test_only_a_component_with_an_s3_directory_gets_the_credentials(self):
        objects = rendered("storageSecret=s3", "serviceAccountAnnotations.role=s3", "exporter.enabled=true", "backup.enabled=true", "backup.dir=s3://a/b",
                           "recorder.enabled=true", "recorder.existingClaim=files")
        with_secret = [name for (_, name), each in objects.items() if "secretRef" in json.dumps(each)]
        with_role = [name for (_, name), each in objects.items() if "role" in each["metadata"].get("annotations", {})]
        self.assertEqual((with_secret, with_role), (["ops-backup"], ["ops-backup"]))

    def test_with_named_pods_no_other_object_can_be_changed(self):
        rules = rendered(*EVERYTHING, redisPods=["redis-0"])["Role", "ops-guard"]["rules"]
        self.assertEqual({verb for rule in rules if not rule.get("resourceNames") for verb in rule["verbs"]}, {"get", "list", "watch", "create"})
        self.assertEqual({name for rule in rules for name in rule.get("resourceNames", [])}, {"redis-0", "writes", "redisctl-redis", "redisctl-guard-redis"})
        self.assertIn("redisPods", template(redisServices=["redis"]).stderr)


class Access(unittest.TestCase):
    def assert_refused(self, done, target, settings):
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"redisctl guard {target} --print-values", done.stderr)
        self.assertEqual(re.findall(r"--set (\S+)", done.stderr), [",".join(settings)])

    def unlimited(self, *settings, **options):
        """What a Role grants on every Secret or pod, beyond finding the pods."""
        rules = [rule for each in rendered(*settings, **options).values() for rule in each.get("rules", [])]
        granted = permissions([{"rules": [rule for rule in rules if not rule.get("resourceNames")]}])
        return granted & {("secrets", "get"), ("pods", "patch"), ("pods", "delete"), ("pods/log", "get")}

    def test_a_missing_list_fails_and_names_both_remedies(self):
        target = "-n shop --instance redis"
        self.assert_refused(template(access=()), target, WHOLE_NAMESPACE)
        self.assert_refused(template(access=(), redisPods=["redis-0"]), target, ["rbac.allSecrets=true"])
        self.assert_refused(template(access=(), redisSecrets=["redis"]), target, ["rbac.allPods=true"])
        exporter = template("guard.enabled=false", "exporter.enabled=true", access=(), redisSecrets=["redis"])
        self.assert_refused(exporter, target, ["rbac.allPods=true"])

    def test_every_instance_needs_its_lists(self):
        instances = [{"instance": "cache"} | LISTS, {"instance": "queue", "redisSecrets": ["queue"]}]
        done = template("instance=", access=(), instances=instances)
        self.assert_refused(done, "-A", ["rbac.allPods=true"])
        self.assertIn("shop/queue", done.stderr)

    def test_only_a_value_opens_the_namespace_and_a_list_overrides_it(self):
        self.assertEqual(self.unlimited(*EVERYTHING, access=(), **LISTS), set())
        self.assertEqual(self.unlimited(*EVERYTHING, **LISTS), set())
        self.assertEqual(self.unlimited(access=["rbac.allSecrets=true"], redisPods=["redis-0"]), {("secrets", "get")})
        self.assertEqual(self.unlimited(access=["rbac.allPods=true"], redisSecrets=["redis"]),
                         {("pods", "patch"), ("pods", "delete"), ("pods/log", "get")})

    def test_a_list_that_no_role_uses_is_not_required(self):
        backup = ("guard.enabled=false", "backup.enabled=true", "backup.dir=s3://a/b")
        self.assertEqual(self.unlimited(*backup, access=(), redisSecrets=["redis"]), set())
        self.assert_refused(template(*backup, access=()), "-n shop --instance redis", ["rbac.allSecrets=true"])
        self.assertIn(("Deployment", "ops-guard"), rendered("rbac.create=false", access=()))


class Monitoring(unittest.TestCase):
    def test_the_manuals_values_give_the_exporter_the_backups_and_the_recordings(self):
        table = (ROOT / "docs/guard.md").read_text().partition("### Add more")[2].partition("###")[0]
        settings = re.findall(r"`((?:backup|recorder|exporter|monitoring)\.\w+=.+?)`", table)
        objects = rendered("storageSecret=s3", *settings)

        def flags(kind, name):
            return dict(word.partition("=")[::2] for word in pod_of(objects[kind, name])["containers"][0]["args"])

        exporter = flags("Deployment", "ops-exporter")
        self.assertEqual((exporter["--dir"], exporter["--recordings"]),
                         (flags("CronJob", "ops-backup")["--dir"], flags("Deployment", "ops-recorder")["--dir"]))
        self.assertIn("secretRef", json.dumps(objects["Deployment", "ops-exporter"]))
        self.assertLessEqual({"PodMonitor", "PrometheusRule"}, {kind for kind, _ in objects})

    def test_without_its_dir_the_exporter_reads_no_store(self):
        objects = rendered("exporter.enabled=true", "recorder.enabled=true", "recorder.dir=s3://a/b")
        self.assertNotIn("s3://", json.dumps(objects["Deployment", "ops-exporter"]))

    def test_the_dashboard_is_a_config_map_for_grafanas_sidecar(self):
        self.assertNotIn(("ConfigMap", "ops-dashboard"), rendered())
        found = rendered("monitoring.dashboard=true", "monitoring.labels.team=a")["ConfigMap", "ops-dashboard"]
        self.assertLessEqual({"grafana_dashboard": "1", "team": "a"}.items(), found["metadata"]["labels"].items())
        self.assertEqual(found["data"], {"redisctl.json": (ROOT / "packaging/helm/files/dashboard.json").read_text()})

    def test_the_user_chooses_who_may_scrape(self):
        def ingress(**policy):
            return rendered(networkPolicy={"enabled": True} | policy)["NetworkPolicy", "ops-pods"]["spec"]["ingress"]

        peers = [{"namespaceSelector": {"matchLabels": {"team": "monitoring"}}}, {"ipBlock": {"cidr": "10.0.0.0/8"}}]
        self.assertEqual(ingress(), [{"ports": [{"port": 9121}]}])
        self.assertEqual(ingress(scrapeFrom=peers), [{"ports": [{"port": 9121}], "from": peers}])
        self.assertIn("networkPolicy.enabled=true", template(networkPolicy={"scrapeFrom": peers}).stderr)
        self.assertIn("matchLabels", template(networkPolicy={"scrapeFrom": [{"matchLabels": {"a": "b"}}]}).stderr)


class Names(unittest.TestCase):
    def parent_with(self, *aliases):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "packaging/helm", parent / "charts/redisctl")
        dependencies = [{"name": "redisctl", "version": "*", "alias": alias} for alias in aliases]
        (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}))
        return parent

    def test_aliases_with_overrides_share_no_object_and_no_pod(self):
        overrides = {"a": {}, "b": {"nameOverride": "cache"}, "c": {"fullnameOverride": "queue"}}
        parent = self.parent_with(*overrides)
        for target in {"instance": "redis"}, {"instances": [{"instance": "redis"}]}:
            values = {"image": "a", "networkPolicy": {"enabled": True}, "monitoring": {"podMonitor": True}} | target | LISTS
            alone = rendered(chart=self.parent_with("a"), a=values)
            objects = rendered(chart=parent, **{alias: values | override for alias, override in overrides.items()})
            self.assertEqual(len(objects), 3 * len(alone))
            pods = {name: objects["Deployment", f"{name}-guard"]["spec"]["template"]["metadata"]["labels"] for name in ("ops", "ops-cache", "queue")}
            for name in pods:
                for selector in (objects["Deployment", f"{name}-guard"]["spec"]["selector"], objects["PodMonitor", f"{name}-metrics"]["spec"]["selector"],
                                 objects["NetworkPolicy", f"{name}-pods"]["spec"]["podSelector"]):
                    self.assertEqual([other for other, labels in pods.items() if selector["matchLabels"].items() <= labels.items()], [name])

    def test_an_alias_alone_keeps_the_released_names_and_selectors(self):
        objects = rendered(chart=self.parent_with("cache"), cache={"instance": "redis", "image": "a"} | LISTS)
        self.assertEqual({name for _, name in objects}, {"ops-guard", "redisctl:shop:ops"})
        self.assertEqual(objects["Deployment", "ops-guard"]["spec"]["selector"]["matchLabels"],
                         {"app.kubernetes.io/name": "redisctl", "app.kubernetes.io/instance": "ops", "app.kubernetes.io/component": "guard"})

    def test_an_override_that_is_invalid_or_would_be_truncated_is_refused(self):
        self.assertIn("nameOverride", template(nameOverride="My_Cache").stderr)
        self.assertIn("43 characters", template(nameOverride="a" * 40).stderr)


class Pause(unittest.TestCase):
    def test_one_instance(self):
        unset = rendered()
        self.assertEqual(rendered("guard.failoverAfter=30s", "guard.failoverPaused=true"), unset)
        self.assertEqual(rendered("guard.failoverAfter=", guard={"failoverAfter": "30s"}), unset)
        self.assertEqual(rendered("guard.failoverPaused=true", guard={"extraArgs": ["--failover-after", "30s", "--json"]}),
                         rendered(guard={"extraArgs": ["--json"]}))

    def test_many_instances_wherever_they_set_the_flag(self):
        instances = [{"instance": "a"}, {"instance": "b", "failoverAfter": "10s"}, {"instance": "c", "guardArgs": ["--failover-after=5s", "--json"]}]
        running, paused = (rendered("instance=", "guard.failoverAfter=30s", "guard.evacuate=false", f"guard.failoverPaused={value}", instances=instances)
                           for value in ("false", "true"))
        self.assertEqual(running["ConfigMap", "ops-instances"]["data"]["guard"].count("--failover-after"), 4)
        self.assertNotIn("--failover-after", str(paused))
        self.assertIn("--json", paused["ConfigMap", "ops-instances"]["data"]["guard"])
        self.assertEqual([key for key in running if running[key] != paused[key]], [("ConfigMap", "ops-instances")])


class Manual(unittest.TestCase):
    def test_it_has_the_pause_and_the_rules_for_lists(self):
        manual = (ROOT / "docs/guard.md").read_text() + (ROOT / "docs/reference/guard.md").read_text()
        for phrase in "--set guard.failoverPaused=true", "namespace must exist", "every Service that selects the master's pod", "TLS Secret":
            self.assertIn(phrase, manual)


class ManyInstances(unittest.TestCase):
    INSTANCES = ({"namespace": "pay", "instance": "queue"}, {"instance": "cache", "failoverAfter": "", "guardArgs": ["--interval=2s"]})

    def test_each_has_its_flags_and_a_role_in_its_namespace(self):
        objects = rendered("instance=", "guard.failoverAfter=10s", instances=self.INSTANCES)
        self.assertEqual(objects["ConfigMap", "ops-instances"]["data"]["guard"].splitlines(),
                         ["pay/queue --failover-after=10s --owner-role=shop.ops-guard.queue", "shop/cache --owner-role=shop.ops-guard.cache --interval=2s"])
        roles = {name: each["metadata"].get("namespace") for (kind, name), each in objects.items() if kind.endswith("Role")}
        self.assertEqual(roles, {"shop.ops-guard.queue": "pay", "shop.ops-guard.cache": "shop", "ops-guard": "shop", "redisctl:shop:ops": None})

    def test_another_instance_replaces_no_pod(self):
        before, after = (rendered("instance=", "exporter.enabled=true", instances=self.INSTANCES[:count]) for count in (1, 2))
        self.assertEqual([key for key in before if before[key] != after[key]], [("ConfigMap", "ops-instances")])

    def test_wrong_values_are_named(self):
        for settings, count, name in (("instance=redis", 1, "instances"), ("instance=", 2, "pay/queue"),
                                      ("instance=,backup.enabled=true", 1, "backup.enabled")):
            self.assertIn(name, template(settings, instances=self.INSTANCES * count).stderr)


if __name__ == "__main__":
    unittest.main()
