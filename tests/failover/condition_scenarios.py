"""What an operator does with an instance, and the outcome that each command must have. test_conditions runs it under each condition."""
import fcntl
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import dying
from asking import PASSWORD
from instance import NAME, Instance, known, master
from program import REDISCTL, Answer, environment
from running import RunningProcess
from servers import Server, eventually

CONFIRMED = ("--confirm", NAME)
BRIEFLY = ("--baseline", "2s", "--observe", "2s", *CONFIRMED)


@dataclass
class Difference:
    """How a command's outcome may differ under a condition. A change that is refused ends its scenario."""

    why: str
    code: int = 0
    says: str = ""
    findings: frozenset[str] = frozenset()  # that `status` or `doctor` may report
    flags: tuple[str, ...] = ()  # that the operator has to add


class ExpectedRefusalError(Exception):
    pass


@dataclass
class Operator:
    instance: Instance
    directory: Path
    differences: dict[str, Difference]
    password: str = PASSWORD
    commands_run: set[str] = field(default_factory=set)

    def start(self, command: str, *arguments: object, **env: str) -> RunningProcess:
        self.commands_run.add(command)
        words = [self.instance.address_of(word) if isinstance(word, Server) else str(word) for word in arguments]
        with self.instance.operator():
            process = subprocess.Popen([REDISCTL, *command.split(), *words, *self.instance.target(), "--instance", NAME], cwd=self.directory,
                                       env=environment(REDISCLI_AUTH=self.password, XDG_STATE_HOME=str(self.directory), **env), text=True,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        return RunningProcess(process)

    def execute(self, command: str, *arguments: object, **env: str) -> Answer:
        return self.start(command, *arguments, **env).finish(300)

    def difference(self, command: str) -> Difference:
        return self.differences.get(command, Difference(""))

    def run(self, command: str, *arguments: object) -> None:
        self.expect_outcome(command, self.execute(command, *arguments, *self.difference(command).flags))

    def expect_outcome(self, command: str, answer: Answer) -> None:
        expected = self.difference(command)
        assert answer.code == expected.code, answer
        assert expected.says in answer.said, answer
        if answer.code == 6:
            raise ExpectedRefusalError

    def expect_healthy(self, command: str = "status") -> None:
        expected = self.difference(command)
        answer = self.execute(command, "--json")
        problems = {finding["code"] for finding in answer.document["findings"] if finding["severity"] != "info"}
        assert problems <= expected.findings, (problems, answer.document["findings"])
        assert answer.code == expected.code, answer

    def expect_master(self, server: Server, follower: Server | None = None) -> None:
        assert server.info()["role"] == "master"
        assert server.command("GET", "order") == b"1"
        if follower:
            server.command("SET", "latest", server.address)
            eventually("a write is replicated", lambda: follower.info().get("master_link_status") == "up"
                       and follower.command("GET", "latest") == server.address.encode(), 90)


@dataclass
class Scenario:
    play: Callable[[Operator, Instance], None]
    commands: tuple[str, ...]
    sentinels: int


SCENARIOS: dict[str, Scenario] = {}


def scenario(*commands: str, sentinels: int = 0) -> Callable:
    def register(play: Callable) -> Callable:
        SCENARIOS[play.__name__] = Scenario(play, commands, sentinels)
        return play

    return register


@scenario("status", "doctor")
def reading(operator: Operator, _: Instance) -> None:
    operator.expect_healthy("status")
    operator.expect_healthy("doctor")


@scenario("failover", "switchover", "promote-replica")
def switches(operator: Operator, instance: Instance) -> None:
    old, new = instance.servers[:2]
    for command, *flag in (("failover", "--promote"), ("switchover", "--promote"), ("promote-replica",)):
        operator.run(command, *flag, new, "--yes")
        operator.expect_master(new, follower=old)
        old, new = new, old


@scenario("failover")
def emergency(operator: Operator, instance: Instance) -> None:
    instance.master.stop()
    eventually("the Sentinels notice", lambda: all("s_down" in master(sentinel)["flags"] for sentinel in instance.sentinels))
    # A dead server has no run ID to join it with its tunnel, so `status` names it by the address that its replicas follow.
    operator.run("failover", "--failed", instance.master.address, "--accept-data-loss", "--promote", instance.replicas[0], *CONFIRMED)
    operator.expect_master(instance.replicas[0])


@scenario("failover", sentinels=1)
def emergency_without_quorum(operator: Operator, instance: Instance) -> None:
    emergency(operator, instance)


@scenario("abort", "resume")
def interrupted(operator: Operator, instance: Instance) -> None:
    old, new = instance.servers[:2]
    for command, step, roles in (("abort", "hand-over", (old, new)), ("resume", "move-clients", (new, old))):
        killed = operator.execute("failover", "--promote", new, "--yes", **dying.at_intent(step, "die", die_whole=1))
        assert killed.code == dying.KILLED, killed
        operator.run(command, "--yes")
        operator.expect_master(*roles)


@scenario("resync-replica", "heal")
def repairs(operator: Operator, instance: Instance) -> None:
    replica = instance.replicas[0]
    operator.run("resync-replica", replica, "--full", "--yes")
    operator.expect_master(instance.master, follower=replica)
    replica.command("REPLICAOF", "NO", "ONE")
    replica.command("SET", "divergent", 1)
    operator.run("heal", "--keep", instance.master, "--apply", *CONFIRMED)
    operator.expect_master(instance.master, follower=replica)


@scenario("flush")
def flush(operator: Operator, instance: Instance) -> None:
    operator.run("flush", "--all", *CONFIRMED)
    assert [server.command("GET", "order") for server in instance.servers[:2]] == [None, None]


@scenario("restore rdb", "restore aof", "restore all")
def restores(operator: Operator, instance: Instance) -> None:
    for kind in ("rdb", "aof", "all"):
        operator.run(f"backup {kind}", "--dir", kind)
        instance.master.command("SET", "order", "overwritten")
        operator.run(f"restore {kind}", "latest", "--dir", kind, "--replace-all", *CONFIRMED)
        operator.expect_master(instance.master, follower=instance.replicas[0])


@scenario("config set", "restore config", "bgsave", "aof-rewrite")
def settings(operator: Operator, instance: Instance) -> None:
    def lengths() -> set[bytes]:
        return {server.command("CONFIG", "GET", "slowlog-max-len")[1] for server in instance.servers}

    operator.run("backup config")
    operator.run("config set", "slowlog-max-len", 200, "--yes")
    assert lengths() == {b"200"}
    operator.run("restore config", "latest", "--yes")
    assert lengths() == {b"128"}
    instance.master.command("CONFIG", "SET", "appendonly", "yes")
    eventually("the first AOF is written", lambda: instance.master.info("persistence")["aof_rewrite_in_progress"] == "0")
    for command, counter in (("bgsave", "rdb_saves"), ("aof-rewrite", "aof_rewrites")):
        before = int(instance.master.info("persistence")[counter])
        operator.run(command, instance.master, "--until-done", "--yes")
        assert int(instance.master.info("persistence")[counter]) > before


@scenario("password sync", "password rotate")
def passwords(operator: Operator, instance: Instance) -> None:
    instance.master.command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@read")
    operator.run("password sync", "--copy-user", "shop", "--yes")
    assert all(b"shop" in replica.command("ACL", "USERS") for replica in instance.replicas)
    (operator.directory / "new").write_text("the-new-pa55")
    operator.run("password rotate", "--new-password-file", "new", "--yes")
    for server in instance.servers:
        server.command("AUTH", "the-new-pa55")


@scenario("migrate start", "migrate cancel", "migrate switch", "migrate back", "migrate finish")
def migration(operator: Operator, instance: Instance) -> None:
    old, new = instance.master, instance.start_server()
    for step, roles in (("start", (old, new)), ("cancel", (old,)), ("start", (old, new)), ("switch", (new, old)), ("back", (old, new)),
                        ("switch", (new, old)), ("finish", (new,))):
        operator.run(f"migrate {step}", "--to-host", new, *CONFIRMED)
        operator.expect_master(*roles)


@scenario("migrate relay")
def relayed_migration(operator: Operator, instance: Instance) -> None:
    # The relay's ports are fixed, so this shares the lock of test_migrate.
    fcntl.flock(instance.stack.enter_context(Path(__file__).with_name("test_migrate.py").open()), fcntl.LOCK_EX)
    old, new = instance.master, instance.start_server()
    with operator.start("migrate relay", "--to-host", new, "--json") as relay:
        eventually("both ports are open", lambda: len(relay.events()) >= 2)
        operator.run("migrate start", "--to-host", new, "--link", "relay", *CONFIRMED)
        operator.expect_master(old, follower=new)
        operator.run("migrate switch", "--to-host", new, *CONFIRMED)
        operator.expect_master(new, follower=old)


@scenario("status", "doctor", "sentinel set", "sentinel sync", "sentinel reset", sentinels=3)
def sentinels(operator: Operator, instance: Instance) -> None:
    reading(operator, instance)
    operator.run("sentinel set", "parallel-syncs", 2, "--yes")
    instance.sentinels[0].command("SENTINEL", "SET", NAME, "parallel-syncs", 3)
    operator.run("sentinel sync", "--yes")
    assert {master(sentinel)["parallel-syncs"] for sentinel in instance.sentinels} == {"2"}

    removed = instance.start_sentinel()
    eventually("it is discovered", lambda: all(len(known(sentinel, "SENTINELS")) == 3 for sentinel in instance.sentinels))
    removed.stop()
    eventually("it is down", lambda: all(any("s_down" in peer["flags"] for peer in known(sentinel, "SENTINELS")) for sentinel in instance.sentinels))
    operator.run("sentinel reset", "--yes")
    assert all(len(known(sentinel, "SENTINELS")) == 2 for sentinel in instance.sentinels)


@scenario("failover", sentinels=3)
def sentinel_switch(operator: Operator, instance: Instance) -> None:
    operator.run("failover", "--promote", instance.replicas[0], "--yes")
    operator.expect_master(instance.replicas[0], follower=instance.master)
    assert {"{ip}:{port}".format(**master(sentinel)) for sentinel in instance.sentinels} == {instance.replicas[0].address}


@scenario("drill allow", "drill hang", "drill switch")
def drills(operator: Operator, instance: Instance) -> None:
    operator.run("drill allow", *CONFIRMED)
    operator.run("drill hang", "--duration", "1s", *BRIEFLY)
    operator.expect_master(instance.master, follower=instance.replicas[0])
    operator.run("drill switch", *BRIEFLY)
    [promoted] = [server for server in instance.servers if server.info()["role"] == "master"]
    operator.expect_master(promoted)


@scenario("drill isolate")
def isolation(operator: Operator, instance: Instance) -> None:
    replicas = " ".join(str(replica.process.pid) for replica in instance.replicas)
    operator.run("drill allow", *CONFIRMED)
    operator.run("drill isolate", "--duration", "1s", "--fault-command", f"kill -STOP {replicas}", "--undo-command", f"kill -CONT {replicas}", *BRIEFLY)
    operator.expect_master(instance.master, follower=instance.replicas[0])


def drill_with_restart(operator: Operator, instance: Instance, command: str, *flags: str) -> None:
    """The fixture restarts the master when the drill asks for it, because only the fixture knows its host."""
    server = instance.master
    server.options.append("appendonly yes")
    server.command("CONFIG", "SET", "appendonly", "yes")
    eventually("the first AOF is written", lambda: server.info("persistence")["aof_rewrite_in_progress"] == "0")
    operator.run("drill allow", *CONFIRMED)
    request = operator.directory / "restart"
    arguments = (*flags, *operator.difference(command).flags, *BRIEFLY)
    with operator.start(command, "--duration", "1s", "--override", "backup", "--undo-command", f"touch {request}", *arguments) as drill:
        eventually("the fault ends", lambda: request.exists() or drill.process.poll() is not None, 60)
        if request.exists():
            server.process.wait(30)
            assert server.start()
        operator.expect_outcome(command, drill.finish(300))
    operator.expect_master(server, follower=instance.replicas[0])


@scenario("drill kill")
def crash(operator: Operator, instance: Instance) -> None:
    drill_with_restart(operator, instance, "drill kill", "--fault-command", f"kill -KILL {instance.master.process.pid}")


@scenario("drill stop")
def shutdown(operator: Operator, instance: Instance) -> None:
    drill_with_restart(operator, instance, "drill stop")
