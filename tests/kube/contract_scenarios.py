"""For each changing command, an instance on which it has work to do. test_contract.py fails for a command that has none."""
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import dying
from changing import PASSWORD, Changing
from cluster import NAME, POD_NAME, Cluster
from crashing import Crashing
from hardenable import Hardenable
from instance import NAME as MASTER_NAME
from instance import Instance, known
from program import Answer
from servers import Server, eventually
from storage import Storage
from workloads import Workloads, installed_image

INSTANCE = "shop"
CALM = ["--override", "latency"]
ROLL = [*CALM, "--override", "findings", "--wait", "30s"]
BRIEFLY = ["--baseline", "1s", "--settle", "1s"]


@dataclass
class Scenario:
    target: list  # the flags that lead to the instance
    arguments: list
    servers: list
    sentinels: list = field(default_factory=list)
    cluster: Cluster | None = None
    env: dict = field(default_factory=dict)

    @property
    def instance(self) -> str:
        return NAME if self.cluster else INSTANCE


def hosts(test: Changing, *arguments: object, options: Sequence = (), **how: object) -> Scenario:
    nodes = test.written("save 3600 1", "repl-diskless-sync-delay 0", *options, **how)
    return Scenario([*test.hosts(nodes), "--instance", INSTANCE], list(arguments), nodes, env={"REDISCLI_AUTH": PASSWORD} if how.get("password") else {})


def pods(test: Changing, *arguments: object, kind: type = Workloads) -> Scenario:
    nodes = test.written(f"masterauth {PASSWORD}", "repl-diskless-sync-delay 0", password=PASSWORD)
    return in_cluster(test.enterContext(kind(nodes)), nodes, arguments)


def in_cluster(cluster: Cluster, nodes: list, arguments: Sequence) -> Scenario:
    return Scenario(["--kubeconfig", cluster.kubeconfig(), "--via", "port-forward"], list(arguments), nodes, cluster=cluster)


def with_sentinels(test: Changing, *arguments: object, **how: object) -> Scenario:
    group = test.enterContext(Instance(**how))
    return Scenario([*group.flags(), "--instance", INSTANCE], list(arguments), [group.master, *group.replicas], group.sentinels)


def prepare(test: Changing, scenario: Scenario, command: str, *arguments: object, consent: bool = True) -> Answer:
    answer = test.start(command, *scenario.target, *arguments, *(["--confirm", scenario.instance] if consent else []), env=scenario.env).finish()
    test.assertEqual(answer.code, 0, answer)
    return answer


def switch(test: Changing) -> Scenario:
    return hosts(test, *CALM)


def promote_replica(test: Changing) -> Scenario:
    scenario = switch(test)
    scenario.arguments.append(scenario.servers[1].address)
    return scenario


def return_home(test: Changing) -> Scenario:
    scenario = pods(test, *CALM, "--settle", "50ms")
    prepare(test, scenario, "switchover", "--settle", "50ms")
    return scenario


def killed_switch(test: Changing) -> Scenario:
    scenario = hosts(test)
    killed = test.start("switchover", *scenario.target, "--yes", env=dying.at_intent("probe", "die", die_whole=1)).finish()
    test.assertEqual(killed.code, dying.KILLED, killed)
    return scenario


def heal(test: Changing) -> Scenario:
    scenario = hosts(test)
    scenario.servers[2].command("REPLICAOF", "127.0.0.1", 1)
    return scenario


def resync(test: Changing) -> Scenario:
    scenario = heal(test)
    scenario.arguments = [scenario.servers[2].address]
    return scenario


def restore(part: str, *arguments: object) -> Callable:
    def make(test: Changing) -> Scenario:
        scenario = hosts(test)
        directory = str(test.state / "backups")
        saved = prepare(test, scenario, f"backup {part}", "--dir", directory, consent=False)
        scenario.servers[0].command("CONFIG", "SET", "hz", 20)
        scenario.arguments = [saved.document["items"][0]["id"], "--dir", directory, *arguments]
        return scenario

    return make


def restore_aof(test: Changing) -> Scenario:
    scenario = hosts(test, test.state / "appendonly.aof", "--merge", "--no-safety-backup")
    scenario.arguments[0].write_bytes(b"*3\r\n$3\r\nSET\r\n$5\r\nsaved\r\n$1\r\n1\r\n")
    return scenario


def drill(*arguments: object) -> Callable:
    def make(test: Changing) -> Scenario:
        scenario = hosts(test, *BRIEFLY, *arguments)
        prepare(test, scenario, "drill allow")
        return scenario

    return make


def migrate(*earlier: str, arguments: Sequence = ()) -> Callable:
    def make(test: Changing) -> Scenario:
        source, target = (test.enterContext(Server("repl-backlog-size 64mb", "repl-diskless-sync-delay 0")) for _ in range(2))
        source.command("SET", "one", "1")
        scenario = Scenario(["--host", source.address, "--to-host", target.address, "--instance", INSTANCE], list(arguments), [source, target])
        for verb in earlier:
            prepare(test, scenario, f"migrate {verb}", *(CALM if verb == "switch" else []))
        return scenario

    return make


def password_rotate(test: Changing) -> Scenario:
    return hosts(test, "--new-password-file", test.state / "new", options=[f"masterauth {PASSWORD}"], password=PASSWORD)


def password_sync(test: Changing) -> Scenario:
    scenario = hosts(test, "--to-password-file", test.state / "other", options=[f"masterauth {PASSWORD}"], password=PASSWORD)
    scenario.servers[1].command("CONFIG", "SET", "requirepass", "pa55-of-one")
    scenario.servers[1].password = "pa55-of-one"
    (test.state / "other").write_text("pa55-of-one")
    return scenario


def sentinel_sync(test: Changing) -> Scenario:
    scenario = with_sentinels(test)
    scenario.sentinels[0].command("SENTINEL", "SET", MASTER_NAME, "parallel-syncs", 4)
    return scenario


def sentinel_reset(test: Changing) -> Scenario:
    scenario = with_sentinels(test, sentinels=4)
    scenario.sentinels.pop().stop()
    del scenario.target[6:8]
    eventually("it is down for all", lambda: all(any("s_down" in one["flags"] for one in known(sentinel, "SENTINELS")) for sentinel in scenario.sentinels))
    return scenario


def scale_sentinels(test: Changing) -> Scenario:
    group = test.enterContext(Instance(sentinels=4, password=PASSWORD))
    nodes = [group.master, *group.replicas]
    cluster = test.enterContext(Workloads(nodes))
    cluster.add_sentinels(group.sentinels)
    return in_cluster(cluster, nodes, ["3"])


def label_sync(test: Changing) -> Scenario:
    scenario = pods(test, kind=Cluster)
    selector = {"app.kubernetes.io/instance": NAME, "isMaster": "true"}
    for service in scenario.cluster.all("services"):
        if POD_NAME in service["spec"]["selector"]:
            scenario.cluster.change("services", service["metadata"]["name"], lambda one: one["spec"].update(selector=selector))
    return scenario


def rebuild(test: Changing) -> Scenario:
    pod = f"{NAME}-2"
    scenario = pods(test, pod, kind=Crashing)
    scenario.servers.pop().command("SAVE")
    scenario.cluster.damage(pod, "dump.rdb")
    return scenario


def upgrade_rollback(test: Changing) -> Scenario:
    scenario = pods(test, *ROLL)
    prepare(test, scenario, "upgrade run", "--image", installed_image(), *ROLL)
    return scenario


def snapshot_restore(test: Changing) -> Scenario:
    scenario = pods(test, kind=Storage)
    name = prepare(test, scenario, "snapshot create").document["items"][0]["snapshot"]
    scenario.arguments = [name, "--merge", "--dir", test.state]
    return scenario


# A fault that does nothing keeps the drill short; tests/failover/test_drill.py has real ones.
HARMLESS = ["--hold", "1s", "--fault-command", "true", "--undo-command", "true"]

SCENARIOS = {
    "abort": killed_switch,
    "aof-rewrite": lambda test: hosts(test, options=["appendonly yes"]),
    "bgsave": hosts,
    "config set": lambda test: hosts(test, "hz", "20"),
    "drill allow": hosts,
    "drill hang": drill("--hold", "1s"),
    "drill isolate": drill(*HARMLESS),
    "drill kill": drill(*HARMLESS, "--override", "backup"),
    "drill stop": drill(*HARMLESS, "--override", "backup"),
    "drill switch": drill(),
    "evacuate": lambda test: pods(test, "machine-0", "--override", "guard", *CALM),
    "failover": switch,
    "flush": lambda test: hosts(test, "--all"),
    "guard": pods,
    "harden": lambda test: pods(test, "--apply", kind=Hardenable),
    "heal": heal,
    "label sync": label_sync,
    "migrate back": migrate("start", "switch", arguments=CALM),
    "migrate cancel": migrate("start"),
    "migrate finish": migrate("start", "switch"),
    "migrate relay": migrate(),
    "migrate start": migrate(),
    "migrate switch": migrate("start", arguments=CALM),
    "password rotate": password_rotate,
    "password sync": password_sync,
    "promote-replica": promote_replica,
    "rebuild": rebuild,
    "restart": lambda test: pods(test, *ROLL),
    "restore all": restore("all", "--replace-all"),
    "restore aof": restore_aof,
    "restore config": restore("config"),
    "restore rdb": restore("rdb", "--replace-all"),
    "resume": killed_switch,
    "resync-replica": resync,
    "return-home": return_home,
    "scale replicas": lambda test: pods(test, "2"),
    "scale sentinels": scale_sentinels,
    "sentinel reset": sentinel_reset,
    "sentinel set": lambda test: with_sentinels(test, "parallel-syncs", "2"),
    "sentinel sync": sentinel_sync,
    "shell": pods,
    "snapshot create": lambda test: pods(test, kind=Storage),
    "snapshot restore": snapshot_restore,
    "switchover": switch,
    "upgrade rollback": upgrade_rollback,
    "upgrade run": lambda test: pods(test, "--image", installed_image(), *ROLL),
}
