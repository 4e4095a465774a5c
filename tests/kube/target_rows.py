"""For each command with a target, a command line with which it has work to do in Kubernetes. test_one_target.py fails for a command that has none."""
from collections.abc import Callable, Sequence

import dying
from changing import PASSWORD, Changing
from cluster import NAME
from contract_scenarios import BRIEFLY, CALM, HARMLESS, SCENARIOS, Scenario, in_cluster, pods, prepare
from instance import NAME as MASTER_NAME
from instance import Instance
from servers import Server
from storage import Storage
from workloads import Workloads

FIRST, SECOND, THIRD = (f"{NAME}-{ordinal}" for ordinal in range(3))
SWITCH = [*CALM, "--settle", "50ms"]
Row = Callable[[Changing], Scenario]


def plain(*arguments: object, kind: type = Workloads) -> Row:
    return lambda test: pods(test, *arguments, kind=kind)


def after(command: str, *arguments: object, row: Row) -> Row:
    def make(test: Changing) -> Scenario:
        scenario = row(test)
        prepare(test, scenario, command, *arguments)
        return scenario

    return make


def with_setting(name: str, value: str, row: Row) -> Row:
    def make(test: Changing) -> Scenario:
        scenario = row(test)
        for server in scenario.servers:
            server.command("CONFIG", "SET", name, value)
        return scenario

    return make


def persistent(*arguments: object) -> Row:
    return with_setting("save", "3600 1", plain(*arguments))


def with_sentinels(*arguments: object) -> Row:
    def make(test: Changing) -> Scenario:
        group = test.enterContext(Instance(password=PASSWORD))
        nodes = [group.master, *group.replicas]
        cluster = test.enterContext(Workloads(nodes))
        cluster.add_sentinels(group.sentinels)
        group.sentinels[0].command("SENTINEL", "SET", MASTER_NAME, "parallel-syncs", 4)
        scenario = in_cluster(cluster, nodes, arguments)
        scenario.sentinels = group.sentinels
        return scenario

    return make


def with_backup_directory(*arguments: object) -> Row:
    return lambda test: pods(test, "--dir", test.state / "backups", *arguments)


def with_older_backup(part: str) -> Row:
    """--retain would delete it."""
    def make(test: Changing) -> Scenario:
        scenario = with_backup_directory("--retain", "1")(test)
        prepare(test, scenario, f"backup {part}", *scenario.arguments, consent=False)
        return scenario

    return make


def restore(part: str, *arguments: object) -> Row:
    def make(test: Changing) -> Scenario:
        scenario = with_backup_directory(*arguments)(test)
        saved = prepare(test, scenario, f"backup {part}", *scenario.arguments[:2], consent=False)
        scenario.servers[0].command("CONFIG", "SET", "hz", 20)
        scenario.arguments.insert(0, saved.document["items"][0]["id"])
        return scenario

    return make


def with_file(content: bytes, *arguments: object) -> Row:
    """The word FILE stands for its path."""
    def make(test: Changing) -> Scenario:
        file = test.state / "input"
        file.write_bytes(content)
        return pods(test, *(file if word == "FILE" else word for word in arguments))

    return make


def with_output_of(command: str, *, is_json: bool) -> Row:
    def make(test: Changing) -> Scenario:
        scenario = persistent(test.state / "input")(test)
        answer = test.start(command, *scenario.target).finish()
        scenario.arguments[0].write_text(answer.out if is_json else answer.document["items"][0]["text"])
        return scenario

    return make


def killed_switch(test: Changing) -> Scenario:
    scenario = pods(test)
    killed = test.start("switchover", *scenario.target, "--yes", env=dying.at_intent("probe", "die", die_whole=1)).finish()
    test.assertEqual(killed.code, dying.KILLED, killed)
    return scenario


def migration(*earlier: str, arguments: Sequence = ()) -> Row:
    """The new instance is a plain host."""
    def make(test: Changing) -> Scenario:
        new = test.enterContext(Server("repl-backlog-size 64mb", f"masterauth {PASSWORD}", password=PASSWORD))
        scenario = pods(test, "--to-host", new.address, *arguments)
        scenario.env = {"REDISCLI_AUTH": PASSWORD}
        for verb in earlier:
            prepare(test, scenario, f"migrate {verb}", "--to-host", new.address, *(CALM if verb == "switch" else []))
        return scenario

    return make


def drill(*arguments: object) -> Row:
    return after("drill allow", row=persistent("--context", "fake", *BRIEFLY, *arguments))


def detached(*arguments: object) -> Row:
    def make(test: Changing) -> Scenario:
        scenario = pods(test, *arguments)
        scenario.servers[2].command("REPLICAOF", "127.0.0.1", 1)
        return scenario

    return make


IN_KUBERNETES = ("evacuate", "harden", "label sync", "rebuild", "restart", "return-home", "scale replicas", "scale sentinels", "snapshot create",
                 "snapshot restore", "upgrade rollback", "upgrade run")
WITHOUT_ARGUMENTS = ("bgsave", "bigkeys", "clients", "data diff", "dbsize", "delete-check", "drill allow", "events", "haproxy generate",
                     "history", "info", "keys", "logs", "master-info", "memory", "metrics", "persistence", "ping", "pods", "replica-lag", "replication-info",
                     "role", "services", "slowlog", "status", "uri", "version")
MANIFEST = b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\n"

ROWS: dict[str, Row] = {command: SCENARIOS[command] for command in IN_KUBERNETES} | {command: plain() for command in WITHOUT_ARGUMENTS} | {
    "abort": killed_switch,
    "aof-rewrite": with_setting("appendonly", "yes", plain()),
    "backup all": with_older_backup("all"),
    "backup aof": with_older_backup("aof"),
    "backup config": with_older_backup("config"),
    "backup k8s": with_older_backup("k8s"),
    "backup rdb": with_older_backup("rdb"),
    "cli": plain("--", "SET", "key", "value"),
    "config diff": plain("hz"),
    "config get": plain("hz"),
    "config origin": plain("hz"),
    "config set": plain("hz", "20"),
    "doctor": persistent(),
    "drill hang": drill("--hold", "1s"),
    "drill isolate": drill(*HARMLESS),
    "drill kill": drill(*HARMLESS, "--override", "backup"),
    "drill stop": drill(*HARMLESS, "--override", "backup"),
    "drill switch": drill(),
    "exec": plain("--", "DEL", "one"),
    "failover": plain(*SWITCH),
    "flush": plain("--all"),
    "forward": plain("0", "--duration", "100ms"),
    "guard": detached(),
    "haproxy check": with_output_of("haproxy generate", is_json=False),
    "heal": detached("--apply"),
    "latency": plain("--duration", "100ms"),
    "migrate back": migration("start", "switch", arguments=CALM),
    "migrate cancel": migration("start"),
    "migrate finish": migration("start", "switch"),
    "migrate relay": migration(),
    "migrate start": migration(),
    "migrate status": migration(),
    "migrate switch": migration("start", arguments=CALM),
    "monitor": plain("--duration", "100ms"),
    "password rotate": with_file(b"pa55-of-tomorrow", "--new-password-file", "FILE"),
    "password sync": plain(),
    "promote-replica": plain(SECOND, *SWITCH),
    "reach": plain(),
    "report": after("config set", "hz", "20", row=plain()),
    "restore all": restore("all", "--replace-all"),
    "restore aof": with_file(b"*3\r\n$3\r\nSET\r\n$5\r\nsaved\r\n$1\r\n1\r\n", "FILE", "--merge", "--no-safety-backup"),
    "restore config": restore("config"),
    "restore rdb": restore("rdb", "--replace-all"),
    "resume": killed_switch,
    "resync-replica": detached(THIRD),
    "sentinel": with_sentinels(),
    "sentinel check": with_sentinels(),
    "sentinel reset": with_sentinels(),
    "sentinel set": with_sentinels("parallel-syncs", "2"),
    "sentinel sync": with_sentinels(),
    "shell": plain("--", "redis-cli", "SET", "key", "value"),
    "snapshot list": plain(kind=Storage),
    "stats": plain("--interval", "100ms"),
    "switchover": plain(*SWITCH),
    "upgrade check": persistent(),
    "upgrade manifests": with_file(MANIFEST, "FILE"),
    "upgrade verify": with_output_of("upgrade check", is_json=True),
    "wait": plain("--for", "healthy"),
    "watch": plain("--duration", "100ms"),
}
