"""Only the backup is left: the printed lines alone bring a deleted namespace back, and make a copy beside the living one, which stays as it is."""
import os
import re
import subprocess
import tempfile
from pathlib import Path

from world import systems
from world.kubectl import delete_namespaces, eventually, get, kubectl, pods, ready
from world.program import REDISCTL, Answer, AskingCluster, environment, redisctl
from world.switching import Switched, state_folder

from walking import Walk  # of tests/support, which world has put on the path

KEYS = 50
SB = systems.System("lost-sb", 3, own_only=True, parts=[systems.sb("my-redis", "my-redis", 3, systems.PASSWORD)])
SHOP = systems.System("lost-shop", 3, own_only=True, parts=[("bitnami-replication.yaml", systems.bitnami_sentinel("shop"))])
BEE = systems.System("lost-bee", 3, own_only=True, parts=[
    ("bitnami-sentinel.yaml", systems.bitnami_sentinel("bee")), ("bitnami-ismaster.yaml", systems.bitnami_sentinel("bee"))])


class Disaster:
    """All of them are deleted once, and come back."""

    system: systems.System
    instance: str

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(systems.end, cls.system)
        systems.need(cls.system)

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "passphrase").write_text("of a test")
        self.state = state_folder("disaster")
        redis = Switched(self.system, self.instance, systems.PASSWORD)
        Walk(["-n", redis.namespace], environment()).go()  # nobody has labelled the master yet
        master = redisctl("status", "--json", "-n", redis.namespace).document["items"][0]["master"]
        for number in range(KEYS):
            redis.ask(master, "SET", f"key:{number}", number)
        saved = self.document("backup all", "Backup", "-n", redis.namespace, "--with-secrets", *self.where(), timeout=120)
        self.backup = self.only(saved["items"])["id"]

    def where(self) -> list:
        return ["--dir", self.folder / "backups", "--passphrase-file", self.folder / "passphrase"]

    def restore(self, namespace: str) -> Answer:
        return redisctl("restore", "all", self.backup, "-n", namespace, *self.where(), "--confirm", self.instance, XDG_STATE_HOME=self.state, timeout=120)

    def paste(self, line: str) -> None:
        env = environment() | {"PATH": f"{REDISCTL.parent}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], env=env, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, f"$ {line}\n{done.stdout}{done.stderr}")

    def bring_back(self, namespace: str) -> None:
        """As printed: the objects in their order, then the same command again."""
        refused = self.restore(namespace)
        lines = re.findall(r"redisctl backup show .+", refused.said)
        self.assertTrue(lines, refused)
        for line in lines:
            self.paste(line)
        eventually(f"the pods of {namespace} are ready", lambda: sum(map(ready, pods(namespace).values())) == self.system.pods, 180, 1)
        self.check_answer(self.restore(namespace), 0)
        Walk(["-n", namespace], environment()).go()
        copy = Switched(systems.System(namespace.removesuffix(systems.SUFFIX).removeprefix("redisctl-"), self.system.pods), self.instance, systems.PASSWORD)
        self.assertEqual({name: copy.ask(name, "DBSIZE") for name in copy.names}, dict.fromkeys(copy.names, KEYS))

    def test_the_namespace_was_deleted(self):
        delete_namespaces(self.system.namespace, wait=True)
        kubectl("create", "namespace", self.system.namespace)
        self.bring_back(self.system.namespace)


class OfSbHelmCharts(Disaster, AskingCluster):
    system, instance = SB, "my-redis"


class OfBitnami(Disaster, AskingCluster):
    system, instance = SHOP, "shop"


class OfBitnamiWithSentinel(Disaster, AskingCluster):
    system, instance = BEE, "bee"

    def as_it_is(self) -> dict:
        """What somebody set, and who each pod is."""
        kinds = "statefulsets,services,configmaps,secrets,serviceaccounts,roles,rolebindings,pods"
        return {(each["kind"], each["metadata"]["name"]): (each["metadata"]["uid"], each.get("spec"), each.get("data"))
                for each in get(kinds, "-n", self.system.namespace)["items"]}

    def test_a_copy_beside_the_living_one(self):
        """Its Sentinels and replicas find each other, and nobody of the other system."""
        living, copy = self.as_it_is(), self.system.namespace.replace("lost", "drill")
        kubectl("create", "namespace", copy)
        self.addCleanup(delete_namespaces, copy)
        self.bring_back(copy)
        self.assertEqual(self.as_it_is(), living)
        self.ask("status", "--fail-on", "warning", "-n", self.system.namespace)
