"""After redisctl has written the fields of a release, Helm 4 can change each of them. The chart is made of the Bitnami fixture."""
import base64
import json
import os
import subprocess

from testbed import helm
from world import placed
from world.charts import Switching
from world.kubectl import KUBECONFIG, get
from world.releases import Release

THREE_WORKERS = True
SAME_IMAGE = "local/redis:7.0"  # under another name: the workers have only one version


class FixtureAsChart(Release):
    def apply(self):
        self.installed = self.objects()
        (self.folder / "templates").mkdir()
        (self.folder / "Chart.yaml").write_text("{apiVersion: v2, name: redis, version: 1.0.0}")
        (self.folder / "templates" / "all.yaml").write_text('{{ .Files.Get "objects" }}')
        done = self.deploy()
        assert done.returncode == 0, done.stderr

    def deploy(self):
        (self.folder / "objects").write_text("\n---\n".join(map(json.dumps, self.installed)))
        words = [helm.program(4), "upgrade", "--install", self.instance, self.folder, "-n", self.namespace]
        return subprocess.run(words, env=os.environ | {"KUBECONFIG": KUBECONFIG}, capture_output=True, text=True, timeout=180)


def change_every_field(thing):
    """The number of replicas, the image and the update strategy already differ from the live object's."""
    if thing["kind"] == "ConfigMap":
        thing["data"] = {name: text + "\n# changed\n" for name, text in thing["data"].items()}
    if thing["kind"] == "Secret":
        thing["data"] = dict.fromkeys([*thing.pop("stringData", {}), *thing.get("data", {})], base64.b64encode(b"changed").decode())
    if thing["kind"] == "Service":
        thing["spec"]["selector"]["changed"] = "yes"


class Helm4(Switching):
    def test_an_upgrade_changes_what_redisctl_has_written(self):
        [redis] = self.enterContext(placed.install(placed.BITNAMI, make=FixtureAsChart))

        def owned():
            found = get("services,configmaps,secrets,statefulsets", "-n", redis.namespace, "--show-managed-fields")["items"]
            return {thing["kind"] for thing in found if any(entry["manager"] == "redisctl" for entry in thing["metadata"].get("managedFields", []))}

        def run(*words):
            self.check_result(redis.change(*words, XDG_STATE_HOME=self.state, timeout=400), 0, "done", True)

        run("failover")
        self.assertEqual(owned(), {"Service", "ConfigMap", "StatefulSet"})
        upgrade = ["upgrade", "run", "--image", SAME_IMAGE, "--override", "latency", "--override", "findings", "--override", "backup"]
        for words in ["return-home"], upgrade, ["scale", "replicas", "1"], ["password", "rotate"]:
            run(*words)
            self.assertEqual(owned(), set(), words)
        for thing in redis.installed:
            change_every_field(thing)
        done = redis.deploy()
        self.assertEqual(done.returncode, 0, done.stderr)
