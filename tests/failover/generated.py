"""Seeded generators of healthy instances and of outages, on real servers. tests/failover/score runs many, and test_seeded a sample."""
import random
import re
import shlex
import time
from contextlib import ExitStack
from dataclasses import dataclass, field
from tempfile import TemporaryDirectory
from typing import Any

from changing import Running
from instance import NAME, Instance
from namespaces import TOOL, ServerNetwork
from program import Answer, environment
from resp import ReplyError
from servers import Server, eventually, wait_until
from watched import PERIODS
from writer import Writer

VERSIONS = ("installed", "installed", "6.0", "6.2", "7.4", "8.0", "8.8", "valkey-8.1", "valkey-9")
PERSISTENCE = {"none": (), "rdb": ("save 3600 1",), "aof": ("appendonly yes", "appendfsync always")}
PASSWORD = "pa55-of-the-test"
MOST_COMMANDS = 3
COMMAND = re.compile(r"redisctl (?:failover|heal) .*")


@dataclass
class Outcome:
    seed: int
    traits: list[str] = field(default_factory=list)
    problem: str = ""  # empty if the case passed
    commands: int = 0
    seconds: float = 0  # from the first pasted command to the end of the last
    lost: int = 0


class Case(ExitStack):
    def __init__(self, seed: int):
        super().__init__()
        self.dice, self.outcome = random.Random(seed), Outcome(seed)
        self.env = environment(XDG_STATE_HOME=self.enter_context(TemporaryDirectory(prefix="redisctl-test-")))
        self.inside: list[str] = []

    def pick(self, trait: str, *values: Any) -> Any:
        value = self.dice.choice(values)
        self.outcome.traits.append(f"{trait}={value}")
        return value

    def redisctl(self, *words: str) -> Answer:
        with Running(*words, env=self.env, inside=self.inside) as running:
            return running.finish(120)


def fill(master: Server, first: int, count: int) -> None:
    master.command("MSET", *(word for number in range(first, first + count) for word in (f"key:{number}", number)))


def ordinary_system(seed: int) -> Outcome:
    """A planned failover of a healthy instance under load, without any override."""
    with Case(seed) as case:
        version = case.pick("version", *VERSIONS)
        options = ["repl-backlog-size 1mb"]
        # The writer's keys have no expiry, so only the filling is evicted, and a missing key is a lost write.
        if eviction := case.pick("eviction", None, None, "volatile-lru", "volatile-lfu", "volatile-random"):
            options += ["maxmemory 12mb", f"maxmemory-policy {eviction}"]
        disabled = case.pick("disabled", (), (), ("FLUSHDB", "FLUSHALL"), ("KEYS", "DEBUG", "SHUTDOWN"), ("CONFIG",), ("FAILOVER",))
        if version == "6.0":  # it has no FAILOVER, and therefore needs CONFIG
            disabled = tuple(name for name in disabled if name not in ("CONFIG", "FAILOVER"))
        options += [f'rename-command {name} ""' for name in disabled]
        login = case.pick("login", None, "password", "acl")
        password, flags = (PASSWORD if login else None), []
        if login:
            options.append(f"masterauth {PASSWORD}")
            case.env["REDISCLI_AUTH"] = PASSWORD
        if login == "acl":
            options += [f"user ops on >{PASSWORD} ~* {'' if version == '6.0' else '&*'} +@all -@scripting", "user shop on >shop ~shop:* +@read +@write"]
            flags = ["--user", "ops"]

        sentinels = case.pick("sentinels", "none", "none", "own", "shared")
        instance = case.enter_context(Instance(sentinels=0, replicas=0, password=password, version=version, server_options=tuple(options),
                                               master_options=PERSISTENCE[case.pick("master", *PERSISTENCE)], down_after=5_000, periods=PERIODS))
        nodes = [instance.master]
        instance.replica_count = case.pick("replicas", 1, 2, 2, 3)
        for _ in range(instance.replica_count):
            nodes.append(instance.start_server(*PERSISTENCE[case.pick("replica", *PERSISTENCE)], replica_of=instance.master).wait_linked())
        if not any(node.info("persistence")["aof_enabled"] == "1" or node.command("CONFIG", "GET", "save")[1]
                   for node in nodes[1:]):
            flags += ["--override", "persistence"]
        upstream = nodes[-1]
        chained = instance.start_server(replica_of=upstream).wait_linked() if case.pick("chain", False, False, True) else None
        if sentinels != "none":
            other = [f"sentinel monitor other 127.0.0.1 {instance.add(Server()).port} 2"] if sentinels == "shared" else []
            instance.sentinels = [instance.start_sentinel(*other) for _ in range(3)]
            instance.wait_settled()
        if eviction:
            fill_cache(instance.master)
            for replica in nodes[1:]:
                replica.wait_linked()

        target = [*instance.flags(), "--master-name", NAME] if instance.sentinels else ["--host", instance.master.address]
        rate = case.pick("writes-per-second", 20, 200, 1000)
        with Writer([node.address for node in nodes], rate=rate, password=password) as writer:
            answer = case.redisctl("failover", "--yes", *flags, *target)
            master, = (node for node in nodes if is_writable(node))
            case.outcome.lost = writer.stop(master=master.address).lost
        if answer.code != 0 or master is instance.master or case.outcome.lost != 0:
            case.outcome.problem = f"{case.outcome.lost} writes lost\n{answer}"
        elif chained and chained.info()["master_port"] != str(upstream.port):
            case.outcome.problem = f"the chain was flattened\n{answer}"
        return case.outcome


def fill_cache(master: Server) -> None:
    with master.client() as client:
        for first in range(0, 1500, 100):
            batch = range(first, first + 100)
            for number in batch:
                client.send("SET", f"cached:{number}", "x" * 10_000, "EX", 3600)
            for _ in batch:
                client.reply()
    assert int(master.info("stats")["evicted_keys"]) > 0, "the cache is not full"


def is_writable(node: Server) -> bool:
    try:
        return node.command("SET", "written", 1) == b"OK"
    except (ConnectionError, ReplyError):
        return False


def data_keys(node: Server) -> int:
    return len(node.command("KEYS", "key:*"))


def outage(seed: int) -> Outcome:
    """The master fails, and perhaps replicas too. Then only what redisctl prints is pasted."""
    with Case(seed) as case:
        net = case.enter_context(ServerNetwork())
        case.inside = net.inside(TOOL)
        persistence = case.pick("persistence", *PERSISTENCE)
        down_after = case.pick("sentinel-down-after", None, None, 5_000, 30_000)
        options = (*PERSISTENCE[persistence], "user behind on >behind +@all")
        instance = case.enter_context(Instance(sentinels=3 if down_after else 0, replicas=case.pick("replicas", 2, 2, 3), down_after=down_after or 0,
                                               version=case.pick("version", *VERSIONS), server_options=options, periods=PERIODS, net=net))
        master, replicas = instance.master, instance.replicas
        write_and_save(instance, 0, persistence)
        master_fault = case.pick("master", "killed", "killed", "hung", "unreachable", "emptied")
        replica_faults = [case.pick("replica", None, None, "restarted", "behind") for _ in replicas]
        if case.pick("one-replica-down", False, False, False, False, True):
            replica_faults[-1] = case.pick("replica-down", "killed", "hung", "unreachable")
        for replica, fault in zip(replicas, replica_faults, strict=True):
            if fault == "behind":
                fall_behind(master, replica)
        write_and_save(instance, 100, persistence, [node for node, fault in zip(replicas, replica_faults, strict=True) if fault != "behind"])

        break_node(net, master, "killed" if master_fault == "emptied" else master_fault)
        for replica, fault in zip(replicas, replica_faults, strict=True):
            break_node(net, replica, fault)
        reachable = [node for node, fault in zip(replicas, replica_faults, strict=True) if fault in (None, "restarted", "behind")]
        best = max(map(data_keys, reachable))
        if master_fault == "emptied":
            come_back_empty(master)
            reachable.append(master)

        target = [*instance.flags(), "--master-name", NAME] if down_after else [word for node in (master, *replicas) for word in ("--host", node.address)]
        transcript = paste_hints(case, target, NAME if down_after else master.address)
        masters = wait_until(lambda: [node for node in reachable if is_writable(node)], 5)
        if len(masters) != 1:
            case.outcome.problem = f"{len(masters)} writable masters\n{transcript}"
        elif lost := best - data_keys(masters[0]):
            case.outcome.lost, case.outcome.problem = lost, f"{lost} reachable keys were lost\n{transcript}"
        return case.outcome


def write_and_save(instance: Instance, first: int, persistence: str, replicas: list[Server] | None = None) -> None:
    fill(instance.master, first, 100)
    for replica in instance.replicas if replicas is None else replicas:
        eventually("it has the keys", lambda replica=replica: data_keys(replica) == first + 100)
        if persistence == "rdb":
            replica.command("SAVE")


def fall_behind(master: Server, replica: Server) -> None:
    """The replica loses its link, and stays out for as long as this master's process lives."""
    master.command("ACL", "SETUSER", "behind", "off")
    replica.command("CONFIG", "SET", "masteruser", "behind")
    replica.command("CONFIG", "SET", "masterauth", "behind")
    replica.command("CLIENT", "KILL", "TYPE", "master")


def break_node(net: ServerNetwork, node: Server, fault: str | None) -> None:
    if fault in ("killed", "restarted"):
        node.stop()
    if fault == "restarted":
        node.start()
    elif fault == "hung":
        node.freeze()
    elif fault == "unreachable":
        net.isolate(node)


def come_back_empty(master: Server) -> None:
    """Its resyncs start late. Otherwise the replicas would copy it within seconds, and nothing could be saved."""
    for file in master.folder.rglob("*"):
        if file.is_file():
            file.unlink()
    master.options += ["repl-diskless-sync yes", "repl-diskless-sync-delay 600"]
    master.start()


def paste_hints(case: Case, target: list[str], name: str) -> str:
    answer = case.redisctl("status", *target)
    transcript, began = str(answer), time.monotonic()
    hints = COMMAND.findall(answer.out)[:1]
    while hints and case.outcome.commands < MOST_COMMANDS:
        words = shlex.split(hints[0])[1:]
        answer = case.redisctl(*words, *([] if "--confirm" in words else ["--confirm", name]))
        case.outcome.commands += 1
        transcript += f"\n{answer}"
        hints = COMMAND.findall(answer.out + answer.err)[-1:] if answer.code else []
    case.outcome.seconds = time.monotonic() - began
    return transcript
