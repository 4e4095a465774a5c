"""A switch shows its commands before it asks, and those are the commands that the servers receive."""
import math
import os
import re
import signal
import tempfile
import unittest

import dying
from changing import PASSWORD
from cluster import POD_NAME
from five_systems import CHART, HEADLESS, RELEASE, WITH_SENTINELS, SystemCluster
from instance import Instance
from instance import master as master_seen_by
from keyboard import Keyboard
from program import REDISCTL, environment, redisctl
from servers import Server, eventually
from walking import NAME, YES
from workloads import Workloads

COLUMNS, ROWS = 80, 24
# MONITOR omits administrative commands, so the slow log records everything instead.
SERVER_OPTIONS = (f"masterauth {PASSWORD}", "slowlog-log-slower-than 0", "slowlog-max-len 100000", "repl-backlog-size 64mb", "repl-diskless-sync-delay 0")
CALM = "--override latency"
EMERGENCY = "failover --accept-data-loss"
LONG_NAME = "payments-production-session-store-eu-west-redis"
NODE = r"[\w.:/-]+"
SHOWN_COMMAND = re.compile(rf"({NODE}(?:, {NODE})*)(?: and (\d+) more)?> ((?:FAILOVER TO|REPLICAOF) (?:NO ONE|{NODE}(?: \d+(?![.\d]))?))")
SLOW_MACHINE = re.compile(r"warning: latency on .*\n(?: .*\n)*")
ROUTINE = re.compile(r"redisctl:probe|test key|kubectl patch|Annotate|Wait until")


class NamedCluster(SystemCluster):
    def install_long(self) -> None:
        for pod in self.add_stateful_set(LONG_NAME, len(self.instance.servers), CHART | {"helm.sh/chart": "redis-0.4.0"}):
            pod["spec"]["initContainers"] = [{"name": "setup-replication", "image": "redis:7"}]
        for name in LONG_NAME, f"{LONG_NAME}-master":
            self.add_service(name, RELEASE | {POD_NAME: f"{LONG_NAME}-0"})
        self.add_service(f"{LONG_NAME}-headless", RELEASE, **HEADLESS)


class Visible(unittest.TestCase):
    maxDiff = None

    def start(self, sentinels: int, **how: object) -> None:
        self.instance = self.enterContext(Instance(sentinels=sentinels, down_after=60_000, failover_timeout=180_000, password=PASSWORD,
                                                   server_options=SERVER_OPTIONS, **how))
        self.instance.master.command("SET", "key", "value")
        eventually("the replicas have the key", lambda: all(replica.command("EXISTS", "key") for replica in self.instance.replicas))
        self.nodes = {server.address: server for server in self.instance.servers}
        self.cluster = None
        self.env = environment(TERM="dumb", XDG_STATE_HOME=self.enterContext(tempfile.TemporaryDirectory()))

    def on_hosts(self, sentinels: int = 0, **how: object) -> None:
        self.start(sentinels, **how)
        self.env["REDISCLI_AUTH"] = PASSWORD
        self.target = self.instance.flags() if sentinels else [word for address in self.nodes for word in ("--host", address)]

    def in_cluster(self, system: str, **how: object) -> None:
        self.start(3 if system in WITH_SENTINELS else 0, **how)
        self.cluster = self.enterContext(NamedCluster(system, self.instance))
        self.nodes, self.target = self.cluster.servers, []
        self.env["KUBECONFIG"] = self.cluster.kubeconfig_for("prod")

    def kill_master(self) -> None:
        self.instance.master.stop()
        name = next(iter(self.nodes))
        self.nodes = {other: server for other, server in self.nodes.items() if other != name}
        eventually("the links are down", lambda: all(replica.info()["master_link_status"] == "down" for replica in self.instance.replicas))
        # A Sentinel is not `disconnected` while it tries to reconnect. After a recent reply, redisctl would announce a second check.
        eventually("the Sentinels' last replies are old",
                   lambda: all(int(master_seen_by(sentinel)["last-ok-ping-reply"]) >= 3_000 for sentinel in self.instance.sentinels))

        def crash(pod: dict) -> None:
            pod["status"]["conditions"][0]["status"] = "False"
            pod["status"]["containerStatuses"][0].update(ready=False, restartCount=4, state={"waiting": {"reason": "CrashLoopBackOff"}})

        if self.cluster:
            self.cluster.change("pods", name, crash)

    def terminal(self, command: str) -> Keyboard:
        return Keyboard([REDISCTL, *command.split(), *self.target], self.env, columns=COLUMNS, rows=ROWS)

    def questions(self, command: str) -> list[str]:
        """Runs the command and agrees. Returns each question with the text since the previous one."""
        for server in self.nodes.values():
            server.command("SLOWLOG", "RESET")
        asked, answered = [], 0
        with self.terminal(command) as terminal:
            while terminal.read():
                text = terminal.transcript()[answered:]
                if question := NAME.search(text) or YES.search(text):
                    asked.append(text)
                    answered += len(text)
                    os.write(terminal.fd, f"{question[1] if question.groups() else 'y'}\n".encode())
            self.assertEqual(terminal.end(), 0, terminal.transcript())
        return asked

    def received(self) -> set[tuple[str, str]]:
        """The role commands that redisctl has sent, with addresses as they appear in a plan."""
        names = {str(server.port): name.replace(":", " ") for name, server in self.nodes.items()}
        found = set()
        for name, server in self.nodes.items():
            for entry in server.command("SLOWLOG", "GET", 100_000):
                words = [word.decode(errors="replace") for word in entry[3]]
                if not entry[5].startswith(b"redisctl:") or words[0] not in ("REPLICAOF", "FAILOVER"):
                    continue
                verb, (host, port) = ("FAILOVER TO", words[2:4]) if words[0] == "FAILOVER" else ("REPLICAOF", words[1:3])
                found.add((name, f"{verb} {names.get(port, f'{host} {port}')}"))
        return found

    def check_commands(self, screen: str, may_be_skipped: bool = False) -> None:
        """`may_be_skipped`: a Sentinel may repoint a replica first."""
        shown, received = set(), self.received()
        for nodes, more, command in SHOWN_COMMAND.findall(" ".join(screen.split())):
            named = {(node, command) for node in nodes.split(", ")}
            unnamed = {one for one in received - named if one[1] == command} if more else set()
            self.assertEqual(len(unnamed), int(more or 0), screen)
            shown |= named | unnamed
        self.assertEqual(received - shown, set(), screen)
        skipped = {one for one in shown - received if not (may_be_skipped and re.match(r"REPLICAOF (?!NO ONE)", one[1]))}
        self.assertEqual(skipped, set(), screen)

    def check_fits(self, screen: str) -> None:
        rows = sum(math.ceil(len(line) / COLUMNS) or 1 for line in SLOW_MACHINE.sub("", screen).splitlines())
        self.assertLess(rows, ROWS, screen)  # one row is for the command

    def check_switch(self, command: str, promotion: str, questions: int = 0) -> str:
        """Returns the plan. `questions`: those of --step after that about the plan."""
        plan, *steps = self.questions(f"{command} --step")
        self.assertEqual(len(steps), questions, steps)
        master, = (name for name, server in self.nodes.items() if server.info()["role"] == "master")
        for screen in plan, *steps[-1:]:
            self.check_fits(screen)
            text = " ".join(screen.split())
            self.assertRegex(text, rf"Promote:? {NODE}> {promotion}")
            self.assertRegex(text, r"Repoint:? .*> REPLICAOF ")
            self.check_commands(screen, may_be_skipped=bool(self.instance.sentinels))
        names = re.findall(r"(?m)^ +\d+\. ([A-Z][a-z]+(?: [a-z]+)?(?: \(\d\))?)", plan)
        self.assertEqual(len(set(names)), len(names), plan)
        self.assertIn("Notify" if self.instance.sentinels else "Move clients", names)
        for screen in steps[-1:]:
            self.assertIn("These run together", screen)
        self.assertNotRegex("".join(steps), ROUTINE)
        if self.instance.sentinels:
            self.assertIn("3 Sentinels> PUBLISH __sentinel__:hello", plan)
        for service in re.findall(rf"Services? ({NODE}(?:, {NODE})*) -> {master}", " ".join(plan.split())):
            self.assertLessEqual(set(service.split(", ")), {one["metadata"]["name"] for one in self.cluster.all("services")})
        return plan


class PlainHosts(Visible):
    def test_failover_command(self) -> None:
        self.on_hosts()
        self.check_switch(f"failover {CALM}", "FAILOVER TO")

    def test_fenced(self) -> None:
        self.on_hosts()
        plan = self.check_switch(f"switchover --engine fenced {CALM}", "REPLICAOF NO ONE")
        self.assertEqual(plan.count("("), plan.count(")"), plan)
        self.assertIn("CONFIG SET min-replicas-to-write", plan)

    def test_sentinel_ahead(self) -> None:
        self.on_hosts(3)
        self.check_switch(f"promote-replica {self.instance.replicas[1].address} {CALM}", "FAILOVER TO")

    def test_sentinel(self) -> None:
        self.on_hosts(3)
        self.check_switch(f"failover --engine sentinel {CALM}", "SENTINEL FAILOVER mymaster", questions=2)
        self.assertEqual(sum("user requested FAILOVER" in sentinel.log() for sentinel in self.instance.sentinels), 1)

    def test_sentinel_coordinated(self) -> None:
        self.on_hosts(3, version="valkey-9", sentinel_versions=("valkey-9",))
        self.check_switch(f"failover --engine sentinel-coordinated {CALM}", "SENTINEL FAILOVER mymaster COORDINATED", questions=2)

    def test_emergency(self) -> None:
        self.on_hosts()
        self.kill_master()
        self.check_switch(EMERGENCY, "REPLICAOF NO ONE")

    def test_a_single_replica_needs_no_repointing(self) -> None:
        self.on_hosts(replicas=1)
        plan, = self.questions(f"failover {CALM}")
        self.assertRegex(plan, r"Repoint +no other replica")
        self.check_commands(plan)

    def test_resume(self) -> None:
        self.on_hosts()
        killed = redisctl("switchover", *self.target, "--yes", *CALM.split(), env=self.env | dying.at_intent("probe", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)
        for screen in self.questions("resume --step"):
            self.assertIn("FAILOVER TO", screen)
            self.check_commands(screen)

    def test_heal_that_promotes(self) -> None:
        self.on_hosts()
        master = self.instance.master
        master.command("REPLICAOF", "127.0.0.1", 1)
        plan, *steps = self.questions(f"heal --apply --keep {master.address} --step")
        self.assertIn("REPLICAOF NO ONE", plan)
        self.check_commands(plan)
        self.assertEqual(steps, [], "the promotion and its CONFIG REWRITE run together, and are the whole plan")

    def test_drill(self) -> None:
        self.on_hosts()
        self.questions("drill allow --step")
        for screen in self.questions("drill switch --baseline 1s --settle 1s --step"):
            self.assertIn("FAILOVER TO", screen)
            self.check_commands(screen)

    def test_migrate(self) -> None:
        self.on_hosts()
        new = self.enterContext(Server(*SERVER_OPTIONS, password=PASSWORD))
        self.nodes[new.address] = new
        self.target = ["--host", self.instance.master.address, "--to-host", new.address]
        self.questions("migrate start")
        [plan] = self.questions(f"migrate switch --step {CALM}")
        self.assertIn("FAILOVER TO", plan)
        self.check_fits(plan)
        self.check_commands(plan)

    def test_ctrl_c_in_a_wait_is_no_failure(self) -> None:
        self.on_hosts(3, periods=())
        with self.terminal(f"failover --engine sentinel --yes {CALM}") as terminal:
            terminal.wait_for("has read the priorities")
            os.kill(terminal.pid, signal.SIGINT)
            self.assertEqual(terminal.end(), 8, terminal.transcript())
        self.assertIn("Interrupted: Wait until", terminal.transcript())
        self.assertNotIn("Failed", terminal.transcript())


class Kubernetes(Visible):
    def check(self, system: str, service: str, **how: object) -> None:
        self.in_cluster(system, **how)
        plan = self.check_switch(f"failover --promote {self.cluster.names[1]} {CALM}", "FAILOVER TO")
        if service:
            self.assertRegex(" ".join(plan.split()), rf"Services? {service} -> {self.cluster.names[1]}")

    def check_emergency(self, system: str, **how: object) -> None:
        self.in_cluster(system, **how)
        self.kill_master()
        self.check_switch(EMERGENCY, "(REPLICAOF NO ONE|SENTINEL FAILOVER)")

    def test_sb(self) -> None:
        self.check("sb", "redis, redis-master")
        self.check_switch(f"return-home {CALM}", "FAILOVER TO redis-0")

    def test_reports_stay_one_table_and_errors_break_between_words(self) -> None:
        self.in_cluster("bitnami")
        self.questions(f"failover --yes {CALM}")
        for command, title in (("replication-info", "NODE "), ("history", "OPERATION ")):
            with self.terminal(command) as terminal:
                terminal.end()
            self.assertEqual(terminal.transcript().count(title), 1, terminal.transcript())
        with self.terminal("failover --promote no-such-node-in-this-instance-or-in-any-other --dry-run") as terminal:
            self.assertNotEqual(terminal.end(), 0)
        self.assertLessEqual(max(map(len, terminal.transcript().splitlines())), COLUMNS, terminal.transcript())

    def test_bitnami(self) -> None:
        self.check("bitnami", "redis-master")

    def test_ismaster(self) -> None:
        self.check("ismaster", "redis-master")

    def test_manifests(self) -> None:
        self.check("manifests", "")

    def test_spotahome(self) -> None:
        self.check("spotahome", "rfrm-redisfailover")

    def test_long_names_and_many_replicas(self) -> None:
        self.check("long", f"{LONG_NAME}, {LONG_NAME}-master", replicas=8)

    def test_sb_emergency(self) -> None:
        self.check_emergency("sb")

    def test_bitnami_emergency(self) -> None:
        self.check_emergency("bitnami")

    def test_ismaster_emergency(self) -> None:
        self.check_emergency("ismaster")

    def test_manifests_emergency(self) -> None:
        self.check_emergency("manifests")

    def test_spotahome_emergency(self) -> None:
        self.check_emergency("spotahome")

    def test_long_names_and_many_replicas_emergency(self) -> None:
        self.check_emergency("long", replicas=8)


class Rollout(Visible):
    def setUp(self) -> None:
        self.start(0)
        self.cluster = self.enterContext(Workloads(self.instance.servers))
        self.nodes, self.target = self.cluster.servers, ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward"]
        self.command = f"restart {self.cluster.names[0]} --step --yes {CALM}"

    def test_each_switch_asks_once_with_its_commands(self) -> None:
        away, replace, home = self.questions(self.command)
        self.assertIn(f"{self.cluster.names[0]}> FAILOVER TO", away.partition("These run together")[2])
        self.assertIn("delete pod", replace)
        self.assertIn(f"FAILOVER TO {self.cluster.names[0]}", home.partition("These run together")[2])

    def test_a_declined_switch_changes_nothing(self) -> None:
        with self.terminal(self.command) as terminal:
            terminal.wait_for("Continue? [y/N]")
            terminal.type("n\n")
            self.assertEqual(terminal.end(), 6, terminal.transcript())
        self.assertEqual(self.received(), set())


if __name__ == "__main__":
    unittest.main()
