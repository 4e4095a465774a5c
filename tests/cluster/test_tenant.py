"""The `admin` of one namespace types the commands of "As a tenant" in docs/guard.md, and the guard does its work."""
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

import yaml
from failures import setting_up
from manual import DOCS
from testbed import helm
from testbed.places import ROOT
from testbed.worker import Worker
from world import guards, placed, systems
from world.kubectl import OWN, eventually, get, kubectl, pods, ready
from world.program import REDISCTL
from world.releases import Release

TENANT = "team"
IMAGE = "docker.io/local/redisctl:tenant"


def documented_installation() -> str:
    section = (DOCS / "guard.md").read_text(encoding="utf-8").split("\n### As a tenant\n")[1].split("\n### ")[0]
    return re.search(r"(?m)(?:^    .*\n)+", section)[0].rstrip()


@unittest.skipUnless(OWN, "the guard's pods mount the program from this machine")
class Tenant(unittest.TestCase):
    def install_redis(self) -> None:
        self.redis = redis = Release(placed.SB)
        self.addCleanup(systems.end, redis.system)

        def has_all_pods() -> bool:
            return redis.provision_volumes() and len(pods(redis.namespace)) == redis.system.pods

        with setting_up():
            # Under its own name, the Redis image would make the guard's pods look like servers.
            Worker().ctr("images", "tag", "--force", systems.image("redis:7.0")["IMAGE"], IMAGE).check_returncode()
            systems.make_namespace(redis.system)
            kubectl("create", "rolebinding", TENANT, "-n", redis.namespace, "--clusterrole=admin", "--user", TENANT)
            redis.apply()
            eventually("all pods exist", has_all_pods, 180, 1)
            redis.wait_until_installed()
        redis.ask(redis.names[0], "SET", "kept", "1")

        config = yaml.safe_load(kubectl("config", "view", "--raw", "--minify", "--flatten"))
        config["users"][0]["user"]["as"] = TENANT
        self.kubeconfig = redis.folder / "tenant.yaml"
        self.kubeconfig.write_text(yaml.safe_dump(config))

    def type(self, script: str, succeeds: bool = True) -> str:
        words = {"shop": self.redis.namespace, "guard.yaml": str(self.redis.folder / "guard.yaml"),
                 "/usr/share/redisctl/chart": "packaging/helm"}
        script = re.sub("|".join(words), lambda word: words[word[0]], script)
        script = re.sub(r"registry\.example\.com\S+", IMAGE, script)
        variables = {"KUBECONFIG": str(self.kubeconfig), "PATH": f"{helm.program(3).parent}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-ec", script], cwd=ROOT, env=os.environ | variables, text=True, timeout=180,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout)
        return done.stdout

    def start_guard(self) -> None:
        """IMAGE lacks the program, so the installed Deployment mounts it from this machine."""
        namespace = self.redis.namespace
        deployment = get("deployment", guards.DEPLOYMENT, "-n", namespace)
        pod = deployment["spec"]["template"]["spec"]
        guards.mount_program(pod)
        pod["containers"][0]["image"] = IMAGE
        pod["containers"][0]["args"].append("--override=latency")
        del deployment["metadata"]["resourceVersion"]
        kubectl("replace", "-f", "-", text_in=yaml.safe_dump(deployment))
        self.addCleanup(lambda: print(self.guard_logs()))  # shown if the test fails

        def is_guarded() -> bool:
            running = [pod for name, pod in pods(namespace).items() if name.startswith(guards.DEPLOYMENT)]
            return len(running) == 2 and all(map(ready, running))

        eventually("the guard and its standby are ready", is_guarded, 180, 1)

    def guard_logs(self) -> str:
        selector = "app.kubernetes.io/component=guard"
        return kubectl("logs", "-n", self.redis.namespace, "-l", selector, "--tail=-1", check=False)

    def await_new_master(self) -> None:
        redis = self.redis

        def promoted() -> str | None:
            master = redis.settled_master()
            return master if master in redis.names[1:] and redis.leads_to("my-redis-master") == [master] else None

        master = eventually("a replica is the master, and the others follow it", promoted, 240, 1)
        self.assertEqual(redis.ask(master, "GET", "kept"), b"1")

    def test_the_guard_replaces_a_master_that_hangs(self):
        self.install_redis()
        self.type(f"{REDISCTL} guard -n shop --print-values --failover-after 10s > guard.yaml")
        script = documented_installation()
        default = self.type(script.replace("--set rbac.cluster=false", "--wait=false"), succeeds=False)
        self.assertIn("set rbac.cluster=false", default)
        self.type(script)
        self.start_guard()

        [container] = self.redis.pod(self.redis.names[0])["status"]["containerStatuses"]
        for process in guards.processes_of(container):
            if Path(process, "comm").read_text().startswith("redis-server"):
                os.kill(int(process.name), signal.SIGSTOP)
        self.await_new_master()
        self.assertNotRegex(self.guard_logs(), "not permitted to (?!get|list|watch)|FAILOVER_NOT_PERMITTED")

        self.type("helm uninstall redisctl -n shop")
        left = get("deployments,roles", "-n", self.redis.namespace, "-l", "app.kubernetes.io/name=redisctl")
        self.assertEqual(left["items"], [])

    def test_a_hardened_master_hands_over(self):
        self.install_redis()
        self.redis.harden()
        self.redis.wait_until_master(self.redis.names[0])
        self.type(f"{REDISCTL} guard -n shop --print-values > guard.yaml")
        self.type(documented_installation())
        self.start_guard()
        eventually("the guard runs without the nodes", lambda: "cordons are not watched" in self.guard_logs())

        self.type(f"kubectl delete pod -n shop {self.redis.names[0]} --wait=false")
        self.await_new_master()
        self.assertIn("is being deleted; moving the master", self.guard_logs())
        self.assertEqual(get("poddisruptionbudgets", "-n", self.redis.namespace)["items"], [])
