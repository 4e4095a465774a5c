"""Workloads, and whether `status` agrees with what their clients experience.

A harmful workload must hurt a real client in the way that its row says, and `status` must name the cause first.
A harmless one must cause no error, and `status` must say HEALTHY.
"""
import contextlib
import time
from collections.abc import Callable
from dataclasses import dataclass

from load import PASSWORD, LoadedSystem
from program import redisctl
from resp import ReplyError
from servers import eventually

KIB, MIB = 1 << 10, 1 << 20
SPIN = "local function now() local t = redis.call('TIME') return t[1] * 1e6 + t[2] end local s = now() while now() - s < 300000 do end"
CACHE = ("maxmemory 6mb", "maxmemory-policy allkeys-lru")
Step = Callable[[LoadedSystem], object]


@dataclass
class Workload:
    id: str
    start: Step
    code: str = ""  # the finding that must come first; empty for a harmless workload
    word: str = ""  # which its message must contain
    harm: Callable[[LoadedSystem], bool] | None = None  # true once the harm has occurred, measured without redisctl
    options: tuple[str, ...] = ()
    link_rate: int | None = None
    is_standing: bool = False  # one sample shows it, so every command reports it


def errors(word: str) -> Callable[[LoadedSystem], bool]:
    return lambda system: system.experience.errors.count(word) >= 12


def stalls(system: LoadedSystem) -> bool:
    return system.experience.stalls >= 5


def counter(name: str, least: int) -> Callable[[LoadedSystem], bool]:
    return lambda system: int(system.master.info("all")[name]) >= least


def sends(*words: object, **how: object) -> Step:
    return lambda system: system.client(*words, **how)


def sends_to_replica(*words: object) -> Step:
    return lambda system: system.client(*words, node=system.replica)


def both(*steps: Step) -> Step:
    return lambda system: [step(system) for step in steps]


def once(*words: object) -> Step:
    return lambda system: system.master.command(*words)


def past_readonly_errors(system: LoadedSystem) -> None:
    for _ in range(50):
        with contextlib.suppress(ReplyError):
            system.replica.command("SET", "a", 1)


def cut_links(system: LoadedSystem) -> None:
    system.every(0.2, lambda _: system.master.command("CLIENT", "KILL", "TYPE", "replica") if system.experience.replies < 160 else None)


def after_cuts(system: LoadedSystem) -> bool:
    return system.experience.replies > 170 and system.replica.info()["master_link_status"] == "up"


def subscriber(reads: bool) -> Step:
    def start(system: LoadedSystem) -> None:
        client = system.enter_context(system.master.client())
        client.command("SUBSCRIBE", "news")
        if reads:
            system.every(0, lambda _: client.reply())

    return start


def unread_replies(system: LoadedSystem) -> None:
    system.master.command("SETRANGE", "large", 100 * KIB, "x")
    client = system.enter_context(system.master.client())
    for _ in range(300):
        client.send("GET", "large")


def idle_connections(count: int) -> Step:
    return lambda system: [system.enter_context(system.master.client()) for _ in range(count)]


def fill_aof(system: LoadedSystem) -> None:
    with system.master.client() as client:
        for _ in range(280):
            client.command("SET", "key", b"x" * 256 * KIB)
            client.command("WAIT", 1, 5000)


def switched(system: LoadedSystem) -> None:
    answer = redisctl("switchover", "--host", system.master.address, "--yes", "--override", "latency", env={"REDISCLI_AUTH": PASSWORD})
    assert answer.code == 0, answer
    system.master, system.replica = system.replica, system.master


WRITER = sends("SET", "key:{}", "value")
READER_USER = once("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read")
WORKLOADS = [
    Workload("slow.sleep", sends("DEBUG", "SLEEP", 0.3, pause=0.3), "SLOW_COMMANDS", "DEBUG", stalls),
    Workload("slow.several_clients", both(*[sends("DEBUG", "SLEEP", 0.25, pause=0)] * 3), "SLOW_COMMANDS", "DEBUG",
             lambda system: system.experience.stalls >= 8),
    Workload("slow.rare_and_long", sends("DEBUG", "SLEEP", 1.2, pause=3), "SLOW_COMMANDS", "DEBUG", lambda system: system.experience.stalls >= 2),
    Workload("slow.script", sends("EVAL", SPIN, 0, pause=0.5), "SLOW_COMMANDS", "EVAL", stalls),
    Workload("slow.many_short", sends("DEBUG", "SLEEP", 0.03, pause=0), "SLOW_COMMANDS", "DEBUG", lambda system: system.experience.replies >= 60),
    Workload("slow.without_slow_log", sends("DEBUG", "SLEEP", 0.1, pause=0), "SLOW_COMMANDS", "DEBUG", lambda system: system.experience.replies >= 25,
             ("slowlog-log-slower-than -1",)),
    Workload("slow.only_in_the_latency_monitor", sends("DEBUG", "SLEEP", 0.7, pause=1.5), "SLOW_COMMANDS", "DEBUG",
             lambda system: system.experience.stalls >= 2, ("slowlog-log-slower-than -1", "latency-monitor-threshold 100")),
    Workload("slow.after_one_longer_command", both(once("DEBUG", "SLEEP", 2), sends("EVAL", SPIN, 0, pause=0.5)), "SLOW_COMMANDS", "EVAL", stalls),
    Workload("slow.on_the_replica", lambda system: system.client("DEBUG", "SLEEP", 0.3, pause=0.3, node=system.replica), "SLOW_COMMANDS", "DEBUG", stalls),
    Workload("rejected.readonly", sends_to_replica("SET", "key", 1), "WRITES_TO_REPLICA", "READONLY", errors("READONLY")),
    Workload("rejected.readonly_per_request", lambda system: system.client("SET", "key", 1, node=system.replica, reconnects=True),
             "WRITES_TO_REPLICA", "READONLY", errors("READONLY")),
    Workload("rejected.full", sends("SET", "key:{}", b"x" * 200 * KIB), "WRITES_REFUSED", "OOM", errors("OOM"), ("maxmemory 5mb",)),
    Workload("rejected.nothing_to_evict", sends("SET", "key:{}", b"x" * 200 * KIB), "WRITES_REFUSED", "OOM", errors("OOM"),
             ("maxmemory 5mb", "maxmemory-policy volatile-lru")),
    Workload("rejected.nothing_to_evict_while_idle", both(once("SETRANGE", "large", 8 * MIB, "x"), once("CONFIG", "SET", "maxmemory", "4mb"),
                                                          sends("SET", "key", 1, pause=60)),
             "WRITES_REFUSED", "OOM", lambda system: "OOM" in system.experience.errors, ("maxmemory-policy volatile-lru",)),
    Workload("rejected.buffers_fill_memory", both(unread_replies, WRITER), "WRITES_REFUSED", "client buffers", errors("OOM"), ("maxmemory 12mb",)),
    Workload("rejected.value_empties_the_cache", both(WRITER, sends("SET", "report", b"x" * 7 * MIB, pause=3)), "CACHE_EMPTIED", "peak",
             lambda system: system.experience.errors.count("OOM") >= 2, ("maxmemory 6mb", "maxmemory-policy allkeys-lru"), is_standing=True),
    Workload("growth.accepted_value_empties_the_cache", both(WRITER, sends("SET", "report", b"x" * 9 * MIB, pause=5)), "CACHE_EMPTIED", "peak",
             counter("evicted_keys", 2), ("maxmemory 8mb", "maxmemory-policy allkeys-lru")),
    Workload("rejected.missing_script", sends("EVALSHA", "0" * 40, 0), "COMMANDS_REJECTED", "EVALSHA", errors("NOSCRIPT")),
    Workload("rejected.wrong_type", both(once("SET", "key", 1), sends("LPUSH", "key", 1)), "COMMANDS_REJECTED", "LPUSH", errors("WRONGTYPE")),
    Workload("rejected.missing_module", sends("JSON.GET", "key", pause=0.01), "COMMANDS_REJECTED", "unknown",
             lambda system: system.experience.errors.count("ERR") >= 600),
    Workload("rejected.too_few_replicas", both(once("CONFIG", "SET", "min-replicas-to-write", 2), WRITER), "WRITES_REFUSED", "NOREPLICAS",
             errors("NOREPLICAS")),
    Workload("rejected.old_password", sends("GET", "key", login=("old",), reconnects=True), "COMMANDS_REJECTED", "WRONGPASS", errors("WRONGPASS")),
    Workload("rejected.no_password", sends("GET", "key", login=()), "COMMANDS_REJECTED", "NOAUTH", errors("NOAUTH")),
    Workload("rejected.permission", both(READER_USER, sends("SET", "key", 1, login=("reader", "secret"))), "COMMANDS_REJECTED", "NOPERM", errors("NOPERM")),
    Workload("rejected.client_memory", sends("SET", "large", b"x" * 4 * MIB), "COMMANDS_REJECTED", "maxmemory-clients",
             errors("disconnected"), ("maxmemory-clients 400kb",)),
    Workload("lag.slow_link", sends("SET", "key", b"x" * 200 * KIB), "REPLICA_LAGS", "behind", LoadedSystem.reads_stale_data, link_rate=100 * KIB),
    Workload("lag.link_breaks", both(WRITER, cut_links), "REPLICA_RECONNECTS", "reconnected", after_cuts),
    Workload("growth.subscriber_does_not_read", both(subscriber(reads=False), sends("PUBLISH", "news", b"x" * 256 * KIB)), "BUFFERS_GROW", "buffers",
             counter("mem_clients_normal", 20 * MIB), ("client-output-buffer-limit pubsub 0 0 0",)),
    Workload("growth.buffers_displace_keys", unread_replies, "BUFFERS_GROW", "evicted", counter("mem_clients_normal", 16 * MIB),
             ("maxmemory 30mb", "maxmemory-policy allkeys-lru"), is_standing=True),
    Workload("growth.aof", fill_aof, "AOF_GROWS", "AOF", counter("aof_current_size", 64 * MIB),
             ("appendonly yes", "appendfsync no", "auto-aof-rewrite-percentage 0")),
    Workload("growth.memory", both(once("SETRANGE", "large", 47 * MIB, "x"), sends("SET", "key:{}", b"x" * 10 * KIB)), "MEMORY_NEARLY_FULL", "maxmemory",
             lambda system: system.experience.replies >= 20, ("maxmemory 56mb",)),
    Workload("growth.memory_quickly", both(once("SETRANGE", "large", 47 * MIB, "x"), sends("RPUSH", "queue", b"x" * 40 * KIB)), "MEMORY_NEARLY_FULL",
             "maxmemory", lambda system: system.experience.replies >= 60, ("maxmemory 90mb",)),
    Workload("healthy.idle", lambda system: None),
    Workload("healthy.writes", sends("SET", "key:{}", b"x" * 200, pause=0.005)),
    Workload("healthy.large_values", sends("SET", "key", b"x" * 2 * MIB, pause=0.2)),
    Workload("healthy.cache_evicts", sends("SET", "key:{}", b"x" * 100 * KIB, pause=0.02), options=CACHE),
    Workload("healthy.keys_expire", sends("SET", "key:{}", 1, "PX", 200, pause=0.01)),
    Workload("healthy.reads_from_the_replica", both(WRITER, sends_to_replica("GET", "key:1"))),
    Workload("healthy.blocking_reads", sends("BLPOP", "queue", 1, pause=0)),
    Workload("healthy.waits_for_the_replica", both(WRITER, sends("WAIT", 1, 1000))),
    Workload("healthy.subscriber", both(subscriber(reads=True), sends("PUBLISH", "news", b"x" * 10 * KIB))),
    Workload("healthy.connection_per_request", sends("INCR", "visits", reconnects=True)),
    Workload("healthy.idle_connections", both(idle_connections(300), WRITER)),
    Workload("healthy.one_past_stall", both(once("DEBUG", "SLEEP", 1.1), WRITER)),
    Workload("healthy.past_errors", both(past_readonly_errors, WRITER)),
    Workload("healthy.everything_in_the_slow_log", sends("SET", "key:{}", 1, pause=0.005), options=("slowlog-log-slower-than 0",)),
    Workload("healthy.aof_is_rewritten", both(fill_aof, WRITER), options=("appendonly yes", "appendfsync no", "auto-aof-rewrite-min-size 1gb")),
    Workload("healthy.after_a_switchover", both(switched, WRITER)),
]


def disagreement(workload: Workload, is_old: bool = False) -> str | None:
    """Runs the workload, and returns what is wrong with the verdict of `status`."""
    with LoadedSystem() as system:
        system.start(workload.options, workload.link_rate, is_old)
        workload.start(system)
        if workload.harm:
            eventually("the workload does harm", lambda: workload.harm(system), 60, 0.1)
        else:
            time.sleep(2)  # the workload has to run for a while
        target = ("--host", system.master.address, "--host", system.replica.address)
        answer = redisctl("status", *target, env={"REDISCLI_AUTH": PASSWORD})
        if workload.is_standing and f'code="{workload.code}"' not in redisctl("metrics", *target, env={"REDISCLI_AUTH": PASSWORD}).out:
            return f"metrics does not export {workload.code}"
    first_line = answer.out.partition("\n")[0]
    if not workload.code:
        if system.experience.errors:
            return f"the row is marked as harmless, but clients got {set(system.experience.errors)}"
        return None if first_line.startswith("HEALTHY") else f"false alarm: {answer}"
    codes = [line.split()[1] for line in answer.out.splitlines() if line.startswith(("critical ", "warning "))]
    if first_line.startswith("HEALTHY") or codes[:1] != [workload.code] or workload.word not in answer.out.splitlines()[1]:
        return f"{workload.code} with {workload.word!r} is not first: {answer}"
    return None
