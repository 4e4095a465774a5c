"""Types the commands of docs/valkey.md from outside the cluster, while an application writes.

Only the namespace and CHART are replaced. The old release is Bitnami's real chart. The new one is in REDISCTL_TEST_CHARTS
too: version 0.x in the directory `valkey`, and 1.x in `valkey-1`. Without the latter, charts/valkey-1 imitates it.
"""
import base64
import json
import re
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from pathlib import Path

import yaml
from failures import setting_up
from manual import DOCS, Reader
from testbed import helm, keys
from testbed.places import SOURCE
from world import application, real_charts, systems, volumes
from world.kubectl import eventually, get, kubectl, pods
from world.program import REDISCTL, environment, redisctl, start
from world.switching import RunningInCluster

REAL_CHART = Path(real_charts.FOLDER or "", "valkey")
REAL_CHART_1 = Path(real_charts.FOLDER or "", "valkey-1")
REDIS_8 = {f"{part}image.tag": "8.0" for part in ("", "sentinel.", "kubectl.")}
VALKEY_IMAGE = "--set image.repository=local/valkey --set image.pullPolicy=Never"


def section_of(title, page="valkey.md"):
    return (DOCS / page).read_text(encoding="utf-8").split(f"## {title}")[1].split("\n## ")[0]


def blocks_of(title):
    return [textwrap.dedent(block) for block in re.findall(r"(?:^    .*\n)+", section_of(title), re.MULTILINE)]


def is_version_1(chart):
    return not yaml.safe_load((chart / "Chart.yaml").read_text())["version"].startswith("0.")


@unittest.skipUnless(real_charts.FOLDER and REAL_CHART.is_dir(), "REDISCTL_TEST_CHARTS has no directory valkey")
class MoveToValkey(unittest.TestCase):
    ca_file = None

    def install_bitnami(self, name, values):
        system = systems.System(name, 3)
        self.addCleanup(systems.end, system)
        self.namespace = system.namespace
        with setting_up():
            chart = Path(real_charts.FOLDER, "bitnami-redis")
            real_charts.install(system, "redis", chart, real_charts.BITNAMI | REDIS_8 | values)
        self.directory = Path(tempfile.mkdtemp(dir=systems.FOLDER))
        for program, target in {"redisctl": REDISCTL, "helm": helm.program(3)}.items():
            (self.directory / program).symlink_to(target)
        self.shell = self.enterContext(Reader(environment(HOME=str(self.directory)), "redis"))
        self.shell.run("cd && PATH=$PWD:$PATH && set -o pipefail")
        self.logs = []

    def type(self, block, chart=""):
        for command in re.sub(r"\|\n +", "| ", block).splitlines():
            typed = self.shell.run(command.replace("shop", self.namespace).replace("CHART", chart))
            # One late reply of a busy machine refuses a switch, and changes nothing.
            if typed.code == 6 and re.search(r"preflight checks: latency\s*$", typed.screen, re.MULTILINE):
                typed = self.shell.run(command.replace("shop", self.namespace) + " --override latency")
            self.assertEqual(typed.code, 0, typed.screen)

    def install_valkey(self, chart, with_sentinel):
        secret, values, values_of_0x, sentinel, install = blocks_of("1.")
        self.type(secret)
        if not is_version_1(chart):
            values = values.partition("replica:")[0] + values_of_0x
        (self.directory / "valkey.yaml").write_text(values)
        if with_sentinel:
            self.type(sentinel)
        if self.ca_file:
            self.create_certificate("valkey-tls", "With TLS", "valkey.md")
            self.type(blocks_of("With TLS")[0])
        storage = "persistence" if is_version_1(chart) else "replica.persistence"
        tag = "9" if chart == REAL_CHART_1 else "8.1"
        self.type(install, f"{chart} {VALKEY_IMAGE} --set-string image.tag={tag} "
                           f"--set {storage}.storageClass={volumes.CLASS}")

    def start_application(self, service, **sentinel_login):
        spec = get("service", service, "-n", self.namespace)["spec"]
        asks_sentinels = any(port["port"] == 26379 for port in spec["ports"])
        target = application.Target(spec["clusterIP"], real_charts.PASSWORD, asks_sentinels, True,
                                    ca_file=self.ca_file, **sentinel_login)
        self.logs.append(self.directory / f"application-{len(self.logs)}.jsonl")
        with self.logs[-1].open("w") as log:
            process = subprocess.Popen([sys.executable, application.__file__, json.dumps(target), service], stdout=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def acknowledged(self, log):
        lines = [json.loads(line) for line in log.read_text().splitlines(keepends=True) if line.endswith("\n")]
        return [(at, key, server) for at, key, server, failure in lines if not failure]

    def ask(self, pod, *words):
        with application.connect_to_server(pods(self.namespace)[pod]["status"]["podIP"], self.ca_file, 5) as client:
            client.command("AUTH", real_charts.PASSWORD)
            return client.command(*words)

    def assert_writes_to(self, pod):
        """The newest application, which also proves that the pod is the master."""
        since, run_id = time.monotonic(), re.search(r"run_id:(\w+)", self.ask(pod, "INFO", "server").decode())[1]
        eventually(f"the application writes to {pod}", lambda: any(
            at > since and server == run_id for at, _, server in self.acknowledged(self.logs[-1])), 20, 0.2)
        written = [key for log in self.logs for _, key, _ in self.acknowledged(log)]
        self.assertEqual(self.ask(pod, "EXISTS", *written), len(written))

    def assert_status_explains_the_migration(self):
        """Of the new release too, where a hint would undo a safeguard of the migration."""
        status = self.shell.run(f"redisctl status -n {self.namespace} --instance valkey").screen
        self.assertIn("MIGRATION_UNDER_WAY", status)
        self.assertNotRegex(status, "replica-priority 100|sentinel sync|redisctl heal")

    def move(self, old_master, old_service):
        """Returns the application, which still uses the old address."""
        old_application = self.start_application(old_service)
        self.assert_writes_to(old_master)
        self.ask(old_master, "XADD", "jobs", "*", "kind", "mail")
        service = get("service", old_service, "-n", self.namespace)
        for title, master in (("2.", old_master), ("3.", "valkey-0"), ("The way back", old_master)):
            self.type(*blocks_of(title))
            self.assert_writes_to(master)
            self.assert_status_explains_the_migration()
        restored = get("service", old_service, "-n", self.namespace)
        self.assertEqual(restored["spec"], service["spec"])
        self.assertEqual(restored["metadata"]["annotations"], service["metadata"]["annotations"])
        self.type(*blocks_of("3."))
        self.assert_writes_to("valkey-0")
        return old_application

    def printed_address(self):
        self.type(*blocks_of("4."))
        return redisctl("uri", "-n", self.namespace, "--instance", "valkey", "--json").document["items"][0]

    def finish(self, old_application):
        self.assert_writes_to("valkey-0")
        old_application.kill()
        self.type(*blocks_of("5."))
        self.assert_writes_to("valkey-0")
        self.assertEqual(self.ask("valkey-0", "XLEN", "jobs"), 1)
        left = [each["metadata"]["name"] for each in get("services,leases", "-n", self.namespace)["items"]]
        self.assertEqual([name for name in left if "valkey" not in name], [])

    def fail_over(self):
        """The new release is whole: it needs no repair before its first failover."""
        moved = redisctl("failover", "-n", self.namespace, "--instance", "valkey", "--promote", "valkey-1", "--yes",
                         "--override", "latency", timeout=180)
        self.assertEqual(moved.code, 0, moved)
        self.assert_writes_to("valkey-1")

    def test_without_sentinel(self):
        self.move_without_sentinel("move", REAL_CHART)

    @unittest.skipUnless(REAL_CHART_1.is_dir(), "REDISCTL_TEST_CHARTS has no directory valkey-1")
    def test_without_sentinel_to_version_1(self):
        self.move_without_sentinel("move-1", REAL_CHART_1)

    def move_without_sentinel(self, name, chart):
        self.install_bitnami(name, real_charts.TWO_REPLICAS)
        self.install_valkey(chart, with_sentinel=False)
        old_application = self.move("redis-master-0", "redis-master")
        self.assertEqual(self.printed_address()["writes"], f"valkey.{self.namespace}.svc:6379")
        self.start_application("valkey")
        self.finish(old_application)
        self.fail_over()

    def harden(self):
        """With the master on another pod than the first, as after any rollout under a guard."""
        chart = Path(real_charts.FOLDER, "bitnami-redis")
        self.type("redisctl harden -n shop --self-fence > harden.yaml\n"
                  "redisctl harden -n shop --self-fence --apply\n"
                  "helm upgrade redis CHART -n shop --reuse-values -f harden.yaml --wait\n"
                  "redisctl wait -n shop --for healthy --timeout 3m\n"
                  "redisctl failover -n shop --promote redis-replicas-0", str(chart))

    def masters_of_old_replicas(self):
        return {self.ask(pod, "ROLE")[1].decode().partition(".")[0] for pod in ("redis-master-0", "redis-replicas-1")}

    def test_from_a_hardened_release(self):
        """Its replicas follow the Service that the switch moves."""
        self.install_bitnami("move-hardened", real_charts.TWO_REPLICAS)
        self.harden()
        self.install_valkey(REAL_CHART, with_sentinel=False)
        self.assertEqual(self.masters_of_old_replicas(), {"redis-master"})
        old_application = self.move("redis-replicas-0", "redis-master")
        self.type(*blocks_of("The way back"))
        self.assertEqual(self.masters_of_old_replicas(), {"redis-master"})
        self.type(*blocks_of("3."))
        self.start_application("valkey")
        self.finish(old_application)
        self.fail_over()

    def test_an_old_service_that_stays_does_not_hide_the_switch(self):
        self.install_bitnami("move-kept", real_charts.TWO_REPLICAS)
        self.harden()
        self.install_valkey(REAL_CHART, with_sentinel=False)
        self.type(*blocks_of("2."))
        self.type(blocks_of("3.")[0].rstrip() + " --keep-services")
        self.type(blocks_of("5.")[0].splitlines()[0])
        self.assertEqual(self.ask("redis-replicas-0", "ROLE")[2], 1, "the old master is detached")

    def create_certificate(self, secret, title, page):
        """With only the names that the manual lists."""
        names = re.findall(r"`(\S+\.svc\S*|localhost)`", section_of(title, page))
        extension = "subjectAltName=" + ",".join(f"DNS:{name.replace('shop', self.namespace)}" for name in names)
        keys.certificate(self.directory, "tls", f"/CN={secret}", extension)
        files = (f"--from-file={self.directory / name}" for name in ("ca.crt", "tls.crt", "tls.key"))
        kubectl("create", "secret", "generic", secret, "-n", self.namespace, *files)

    def turn_tls_on(self):
        keys.authority(self.directory, "shop-ca")
        self.create_certificate("redis-tls", "Turn TLS on", "harden.md")
        [values] = re.findall(r"```yaml\n(.*?)```", section_of("Turn TLS on", "harden.md"), re.DOTALL)
        (self.directory / "tls.yaml").write_text(values)
        self.type("helm upgrade redis CHART -n shop --reuse-values -f tls.yaml --set tls.authClients=false --wait\n"
                  "redisctl wait -n shop --for healthy --timeout 5m", str(Path(real_charts.FOLDER, "bitnami-redis")))
        self.ca_file = str(self.directory / "ca.crt")

    def test_with_tls(self):
        self.install_bitnami("move-tls", real_charts.TWO_REPLICAS)
        self.harden()
        self.turn_tls_on()
        self.install_valkey(REAL_CHART_1 if REAL_CHART_1.is_dir() else REAL_CHART, with_sentinel=False)
        old_application = self.start_application("redis-master")
        self.assert_writes_to("redis-replicas-0")
        self.ask("redis-replicas-0", "XADD", "jobs", "*", "kind", "mail")
        _, *words = blocks_of("With TLS")[1].replace("shop", self.namespace).split()
        relay = self.enterContext(RunningInCluster(start(*words, HOME=str(self.directory))))
        eventually("both relay ports are open", lambda: len(relay.lines) == 2, 30)
        self.type(blocks_of("2.")[0].rstrip() + " --link relay")
        self.type(*blocks_of("3."))
        self.start_application("valkey")
        self.assert_writes_to("valkey-0")
        self.type(*blocks_of("The way back"))
        self.type(*blocks_of("3."))
        host = self.printed_address()["writes"].partition(":")[0]
        keys.openssl("verify", "-CAfile", self.ca_file, "-verify_hostname", host, self.directory / "tls.crt")
        self.finish(old_application)
        self.fail_over()

    def test_a_relay_that_could_not_carry_the_way_back_does_not_start(self):
        volume, mount = "master.extraVolumes[0]", "master.extraVolumeMounts[0]"
        hides_perl = {f"{volume}.name": "text", f"{volume}.configMap.name": "kube-root-ca.crt",
                      f"{mount}.name": "text", f"{mount}.subPath": "ca.crt", f"{mount}.mountPath": "/usr/bin/perl"}
        self.install_bitnami("move-no-perl", real_charts.TWO_REPLICAS | hides_perl)
        self.install_valkey(REAL_CHART, with_sentinel=False)
        _, *words = blocks_of("With TLS")[1].replace("shop", self.namespace).split()
        refused = redisctl(*words, timeout=30)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("redis-master-0", refused.err)

    def test_with_sentinel(self):
        self.install_bitnami("move-sentinel", real_charts.WITH_SENTINEL)
        self.install_valkey(REAL_CHART_1 if REAL_CHART_1.is_dir() else SOURCE / "charts/valkey-1", with_sentinel=True)
        old_application = self.move("redis-node-0", "redis")
        address = self.printed_address()
        password = base64.b64decode(get("secret", "valkey-sentinel", "-n", self.namespace)["data"]["password"]).decode()
        self.start_application(address["sentinels"][0].split(".")[0], sentinel_login=(address["sentinelUser"], password))
        self.finish(old_application)
        self.fail_over()
