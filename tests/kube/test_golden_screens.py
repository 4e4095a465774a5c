"""The main screens on a terminal of 80x24. The manual shows the same files, tests/golden/screen-*.txt.

UPDATE_GOLDEN=1 rewrites the files that differ.
"""
import os
import re
import tempfile
import unittest
from pathlib import Path

from changing import PASSWORD
from five_systems import WITH_SENTINELS, SystemCluster
from hardenable import Hardenable
from instance import Instance
from keyboard import Keyboard
from program import REDISCTL, environment, redisctl
from servers import eventually
from walking import NAME, YES

GOLDEN = Path(__file__).resolve().parents[1] / "golden"
COLUMNS, ROWS = 80, 24
SERVER_OPTIONS = (f"masterauth {PASSWORD}", "appendonly yes", "maxmemory 256mb", "repl-backlog-size 64mb")
# What depends on the machine's load, and is left out of the files.
SLOW_MACHINE = re.compile(r"(\d+) of (\d+) checks passed\.\nwarning: latency on .*\n(?: .*\n)*")
# What differs between runs, and is ignored in the comparison.
VARYING = re.compile(r"""in\ sync,\ |at\ most\ |\b[\d.]+(?:[KM]i)?B\b|\b\d+\ (?:m?s|bytes|checks)\b|\b\d+\ of(?=\ \d+\ checks)|\b\d+\.\d+\.\d+\b(?!\.)
                         |\ plus\ about\ \d+\ ms,\ because\ a\ round\ trip\ from\ this\ machine\ takes\ \d+\ ms
                         |(?:port\ |offset\ |127\.0\.0\.1:)\d+|[\w-]+(?=-lost-)""", re.VERBOSE)


def comparable(screen: str) -> list[str]:
    """Only the words, because a longer number can move a line break."""
    return VARYING.sub("", " ".join(screen.replace("\\\n", "").split())).split()


def visible(screen: str) -> str:
    """What is left on the terminal above the shell's next prompt."""
    rows = [line[at:at + COLUMNS] for line in screen.splitlines() for at in range(0, len(line) or 1, COLUMNS)]
    return "\n".join(rows[1 - ROWS:])


class ScreenTest(unittest.TestCase):
    def install(self, system: str) -> None:
        sentinels = 3 if system in WITH_SENTINELS else 0
        self.instance = self.enterContext(Instance(sentinels=sentinels, down_after=60_000, failover_timeout=180_000, password=PASSWORD,
                                                   server_options=SERVER_OPTIONS))
        for first in range(0, 2400, 100):
            self.instance.master.command("MSET", *(word for i in range(first, first + 100) for word in (f"user:{i}", "x" * 100)))
        eventually("the replicas have the keys", lambda: all(replica.command("DBSIZE") == 2400 for replica in self.instance.replicas))
        self.cluster = self.enterContext(SystemCluster(system, self.instance))
        self.state = self.enterContext(tempfile.TemporaryDirectory())
        self.env = environment(TERM="dumb", XDG_STATE_HOME=self.state, KUBECONFIG=self.cluster.kubeconfig_for("prod"))

    def screen(self, command: str, code: int = 0, rows: int = ROWS) -> str:
        """Runs the command, and agrees to its questions."""
        answered = 0
        with Keyboard([REDISCTL, *command.split()], self.env, columns=COLUMNS, rows=rows) as terminal:
            while terminal.read():
                asked = terminal.shown[answered:]
                if question := NAME.search(asked) or YES.search(asked):
                    os.write(terminal.fd, f"{question[1] if question.groups() else 'y'}\n".encode())
                    answered = len(terminal.shown)
            self.assertEqual(terminal.end(), code, terminal.transcript())
        text = SLOW_MACHINE.sub(self.count_latency_as_passed, terminal.transcript())
        return f"$ redisctl {command}\n" + text.replace(self.state, "/home/me/.local/state")

    @staticmethod
    def count_latency_as_passed(found: re.Match) -> str:
        passed, total = int(found[1]) + 1, int(found[2])
        return f"All {total} checks passed.\n" if passed == total else f"{passed} of {total} checks passed.\n"

    def kill_master(self) -> None:
        self.instance.master.stop()
        eventually("the links are down", lambda: all(replica.info()["master_link_status"] == "down" for replica in self.instance.replicas))

        def crash(pod: dict) -> None:
            pod["status"]["conditions"][0]["status"] = "False"
            pod["status"]["containerStatuses"][0].update(ready=False, restartCount=4, state={"waiting": {"reason": "CrashLoopBackOff"}})

        self.cluster.change("pods", self.cluster.names[0], crash)


class Golden(ScreenTest):
    def check(self, name: str, command: str, code: int = 0) -> None:
        screen, file = self.screen(command, code), GOLDEN / f"screen-{name}.txt"
        expected = file.read_text() if file.exists() else ""
        if os.environ.get("UPDATE_GOLDEN") != "1":
            self.assertEqual(comparable(screen), comparable(expected), f"\n{screen}")
        elif comparable(screen) != comparable(expected):
            file.write_text(screen)

    def test_failover(self) -> None:
        self.install("ismaster")
        self.check("status", "status")
        self.check("failover-plan", "failover --promote redis-node-1 --dry-run")
        self.check("failover", "failover --promote redis-node-1")

    def test_doctor_and_refusal(self) -> None:
        self.install("ismaster")
        self.instance.replicas[0].command("CONFIG", "SET", "replica-read-only", "no")
        self.check("doctor", "doctor")
        self.check("failover-refused", "failover --promote redis-node-1", 6)

    def test_emergency(self) -> None:
        self.install("sb")
        self.kill_master()
        self.check("status-broken", "status", 1)
        self.check("failover-emergency", "failover --accept-data-loss --failed redis-0")

    def test_heal(self) -> None:
        self.install("sb")
        master, other, _ = self.instance.servers
        other.command("REPLICAOF", "NO", "ONE")
        eventually("the master has one replica", lambda: master.info()["connected_slaves"] == "1")
        for i in range(12):
            master.command("SET", f"order:{i}", 1)
        for i in range(3):
            other.command("HSET", f"cart:{i}", "item", 1)
        self.check("heal", "heal", 1)
        self.check("heal-plan", "heal --keep redis-0 --yes", 1)
        self.check("heal-apply", "heal --keep redis-0 --apply")

    def test_step(self) -> None:
        self.install("ismaster")
        self.check("failover-step", "failover --promote redis-node-1 --step --yes")

    def test_the_values_of_a_guard(self) -> None:
        self.install("sb")
        for server in self.instance.servers:
            server.command("CONFIG", "SET", "min-replicas-to-write", "1")
        self.check("guard-values", "guard --print-values --failover-after 10s")

    def test_the_steps_of_harden(self) -> None:
        self.install("sb")
        self.cluster = self.enterContext(Hardenable(self.instance.servers))
        self.env["KUBECONFIG"] = self.cluster.kubeconfig()
        self.check("harden", "harden --self-fence")

    def test_watch_says_that_it_cuts_the_screen(self) -> None:
        self.install("sb")
        with Keyboard([REDISCTL, "watch"], self.env, columns=COLUMNS, rows=10) as terminal:
            terminal.wait_for("HEALTHY", "more lines", "started watching")


class Fits(ScreenTest):
    def check(self, system: str) -> None:
        self.install(system)
        self.assertRegex(visible(self.screen("status")), r"\A\$ .*\nHEALTHY ")
        self.assertRegex(visible(self.screen("doctor")), r"(?m)^(HEALTHY|DEGRADED) ")
        self.assertRegex(visible(self.screen("failover --dry-run")), r"(?m)^Switch the master .*\n  from .*lag ")
        self.kill_master()
        for command in "status", "doctor":
            self.assertRegex(visible(self.screen(command, 1)), r"(?ms)^CRITICAL .*NO_MASTER.*hint: .*redisctl failover --accept-data-loss")

    def test_sb(self) -> None:
        self.check("sb")

    def test_bitnami(self) -> None:
        self.check("bitnami")

    def test_ismaster(self) -> None:
        self.check("ismaster")

    def test_manifests(self) -> None:
        self.check("manifests")

    def test_spotahome(self) -> None:
        self.check("spotahome")

    def test_a_verdict_that_scrolls_off_is_repeated(self) -> None:
        self.install("sb")
        self.kill_master()
        self.assertEqual(self.screen("status", 1).count("NO_MASTER"), 1)
        self.assertRegex(self.screen("status", 1, rows=10).rpartition("\n\n")[2], r"(?s)\ACRITICAL .*NO_MASTER.*hint: ")


class Verdicts(ScreenTest):
    def test_a_restarted_spotahome_replica_is_a_warning(self) -> None:
        self.install("spotahome")
        replica = self.instance.replicas[0]
        replica.stop()
        replica.options.append(f"replicaof 127.0.0.1 {replica.port}")
        replica.start()
        screen = self.screen("status")
        self.assertEqual(re.findall(r"(?m)^(critical|warning) +(\w+)", screen)[0], ("warning", "SELF_FOLLOWING"), screen)

    def test_the_first_hint_for_a_pending_pod_describes_it(self) -> None:
        self.install("bitnami")
        for server in self.instance.servers:
            server.stop()
        unscheduled = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes are available"}
        for pod in self.cluster.all("pods"):
            self.cluster.store("pods", pod | {"status": {"phase": "Pending", "conditions": [unscheduled]}})
        for endpoints in self.cluster.all("endpointslices"):
            self.cluster.store("endpointslices", endpoints | {"endpoints": []})
        screen = self.screen("status", 4)
        self.assertRegex(screen.partition("hint: ")[2], r"\Akubectl describe pod .*redis-master-0", screen)

    def test_the_generated_proxy_is_listed_also_without_pods(self) -> None:
        self.install("spotahome")
        name = "redisfailover-haproxy"
        labels = {"app.kubernetes.io/name": "haproxy", "app.kubernetes.io/instance": name}
        self.cluster.add_service(name, labels, ports=[{"name": "write", "port": 6379, "targetPort": self.instance.master.port}])
        self.cluster.reconcile()
        self.assertIn("PROXY_DOWN", self.screen("status", 1))
        self.cluster.add_pod(f"{name}-x", 0, labels, {"kind": "ReplicaSet", "name": name}, [{"name": "haproxy", "image": "haproxy:3"}])
        self.cluster.reconcile()
        self.assertIn(f"Service {name} routes to the master", self.screen("status"))


class Errors(ScreenTest):
    def test_a_wrong_password_is_reported_once(self) -> None:
        self.install("sb")
        file = Path(self.state) / "password"
        file.write_text("wrong")
        for command in "status", "doctor", "ping", "failover":
            with self.subTest(command):
                screen = self.screen(f"{command} --password-file {file}", 5).partition("\n")[2]
                self.assertEqual(screen.count("rejected the password"), 1, screen)
                self.assertNotIn("--password-file", screen)

    def test_each_failed_check_has_its_own_line_in_a_log(self) -> None:
        self.install("sb")
        for server in self.instance.servers:
            server.command("CONFIG", "SET", "replica-read-only", "no")
        answer = redisctl("failover", "--yes", env=self.env)
        causes = [line for line in answer.err.splitlines() if "required: " in line]
        self.assertGreater(len(causes), 1, answer)
        self.assertEqual(len(causes), answer.err.count("required: "), answer)
