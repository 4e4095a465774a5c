"""What real Helm renders from packaging/helm, and that it agrees with the manifests in docs/. tests/packages/image installs it."""
import subprocess
import unittest
from pathlib import Path

import servers  # noqa: F401, makes testbed importable
import yaml
from program import REDISCTL, environment
from testbed import helm

ROOT = Path(__file__).resolve().parents[2]
EVERYTHING = ("guard.failoverAfter=30s", "guard.masterService=writes", "guard.existingClaim=files", "backup.enabled=true", "backup.existingClaim=files",
              "recorder.enabled=true", "recorder.existingClaim=files", "exporter.enabled=true", "monitoring.podMonitor=true", "monitoring.rules=true",
              "networkPolicy.enabled=true", "networkPolicy.redisPodLabels.app=redis")


def template(*settings, namespace="shop"):
    values = ",".join(("instance=redis", "image=redisctl:0.1.0", *settings))
    command = [helm.program(3), "template", "ops", ROOT / "packaging/helm", "-n", namespace, "--set", values]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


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

    def test_two_namespaces_share_no_cluster_object(self):
        first, second = ({key for key in rendered(namespace=name) if key[0].startswith("Cluster")} for name in ("a", "b"))
        self.assertEqual((len(first), first & second), (2, set()))

    def test_permissions_follow_the_values_and_stay_within_the_documented_roles(self):
        objects = rendered(*EVERYTHING)
        manifest = documented("kubernetes/guard.yaml")
        bound = {each["roleRef"]["name"] for each in manifest if "roleRef" in each}
        roles = [each for each in manifest + documented("rbac.yaml") if each["metadata"]["name"] in bound]
        self.assertEqual(permissions(objects.values()) - permissions(roles), set())
        self.assertEqual(permissions(each for each in roles if each["metadata"]["name"] != "redisctl-view") - permissions(objects.values()), set())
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


if __name__ == "__main__":
    unittest.main()
