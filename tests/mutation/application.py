"""The application: finds the master as a client library does, keeps its connections open, and remembers every acknowledged write."""
import contextlib
import socket
from collections.abc import Callable
from typing import NamedTuple

from instance import fields
from logins import APPLICATION, MASTER_NAME
from nodes import HOST, REPLY_SECONDS, Node
from resp import Client, ReplyError
from systems import System
from waiting import NotMet

EXPIRY_MS = 3_600_000
FIRST_DATABASES = (0, 1)
# Database 9 is first used after the mutation. A replica with fewer databases would otherwise exit while it loads the data.
LATER_DATABASES = (0, 1, 9)
# Larger than the smallest value of proto-max-bulk-len and client-query-buffer-limit.
LARGE_VALUE = b"0123456789" * 120_000
MARKER = "app:marker"


class Expected(NamedTuple):
    read: tuple
    value: object
    expires: bool = False


class Application:
    def __init__(self, system: System):
        self.system = system
        self.tls = system.certificates.client_context() if system.has_tls else None
        self.connections: dict[str, Client] = {}
        self.expected: dict[tuple[int, str], Expected] = {}
        self.batch = 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for client in self.connections.values():
            client.close()

    def connect(self, slot: str, host: str, port: int, at_sentinel: bool = False) -> Client:
        """Logs in on a new connection. It replaces the one in `slot` only if that succeeds."""
        with contextlib.ExitStack() as stack:
            raw = stack.enter_context(socket.create_connection((host, port), timeout=REPLY_SECONDS))
            raw.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client = stack.enter_context(Client(self.tls.wrap_socket(raw, server_hostname=host) if self.tls else raw))
            client.command("AUTH", *self.system.login(APPLICATION, at_sentinel))
            stack.pop_all()
        if slot in self.connections:
            self.connections[slot].close()
        self.connections[slot] = client
        return client

    def ask_sentinel(self, sentinel: Node) -> tuple[str, int]:
        """Like redis-py, the application does not accept a master that the Sentinel considers down."""
        try:
            client = self.connect(sentinel.name, HOST, sentinel.port, at_sentinel=True)
            flags = fields(client.command("SENTINEL", "MASTER", MASTER_NAME))["flags"]
            host, port = client.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER_NAME)
        except (ReplyError, OSError) as error:
            raise NotMet(f"{sentinel.name}: {error}") from None
        if {"s_down", "o_down"} & set(flags.split(",")):
            node = self.system.node_at(int(port))
            raise NotMet(f"{sentinel.name} names the {node.name if node else 'unknown node'} with the flags {flags}")
        return host.decode(), int(port)

    def addresses(self) -> list[tuple[str, int]]:
        """Clients may list the Sentinels in any order, so every Sentinel has to give the same answer."""
        if not self.system.has_sentinels:
            return [(HOST, node.port) for node in self.system.servers if node.process.poll() is None]
        answers = [self.ask_sentinel(sentinel) for sentinel in self.system.sentinels]
        if len({port for _, port in answers}) > 1:
            raise NotMet("the Sentinels name different masters")
        return list(dict.fromkeys(answers))

    def log_in(self) -> Node:
        """Connects to the master, and returns its node."""
        problems = []
        for host, port in self.addresses():
            node = self.system.node_at(port)
            try:
                if self.connect("probe", host, port).command("ROLE")[0] == b"master":
                    self.connections["probe"], self.connections["master"] = self.connections.get("master"), self.connections["probe"]
                    return node
                problems.append(f"{node.name} is a replica")
            except (ReplyError, OSError) as error:
                problems.append(f"{node.name}: {error}")
            finally:
                if probe := self.connections.pop("probe", None):
                    probe.close()
        raise NotMet("; ".join(problems))

    def write(self, databases: tuple[int, ...] = LATER_DATABASES) -> None:
        """Writes new keys of each type, and last the marker. Stops at the first error."""
        self.batch += 1
        command = self.connections["master"].command
        for database in databases:
            command("SELECT", database)
            self.write_types(command, database)
        command("SELECT", 0)
        command("PUBLISH", "app:events", self.batch)
        for key, value in (("app:large", LARGE_VALUE), (MARKER, b"%d" % self.batch)):
            command("SET", key, value)
            self.expected[0, key] = Expected(("GET", key), value)

    def write_types(self, command: Callable, database: int) -> None:
        value = b"value-%d-%d" % (self.batch, database)

        def put(name: str, write: tuple, read: tuple, result: object, expires: bool = False) -> None:
            key = f"app:{self.batch}:{name}"
            command(write[0], key, *write[1:])
            self.expected[database, key] = Expected((read[0], key, *read[1:]), result, expires)

        put("string", ("SET", value), ("GET",), value)
        put("session", ("SET", value, "PX", EXPIRY_MS), ("GET",), value, expires=True)
        put("hash", ("HSET", "field", value), ("HGETALL",), [b"field", value])
        put("hash", ("PEXPIRE", EXPIRY_MS), ("HGETALL",), [b"field", value], expires=True)
        put("list", ("RPUSH", "first", value), ("LRANGE", 0, -1), [b"first", value])
        put("set", ("SADD", value), ("SMEMBERS",), [value])
        put("zset", ("ZADD", 2, value, 1, "first"), ("ZRANGE", 0, -1), [b"first", value])
        put("stream", ("XADD", "1-1", "field", value), ("XRANGE", "-", "+"), [[b"1-1", [b"field", value]]])
        put("deleted", ("SET", value), ("GET",), value)
        put("deleted", ("DEL",), ("GET",), None)
        scripted, queued = f"app:{self.batch}:scripted", f"app:{self.batch}:queued"
        command("MULTI")
        command("EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", 1, scripted, value)
        command("SET", queued, value)
        command("EXEC")
        self.expected |= {(database, key): Expected(("GET", key), value) for key in (scripted, queued)}

    def check_marker(self, node: Node) -> None:
        try:
            node.command("SELECT", 0)
            arrived = node.command("GET", MARKER) == self.expected[0, MARKER].value
        except (ReplyError, OSError) as error:
            raise NotMet(f"{node.name}: {error}") from None
        if not arrived:
            raise NotMet(f"the last write did not reach the {node.name}")

    def check_data(self, command: Callable) -> None:
        wrong, selected = [], None
        for (database, key), expected in sorted(self.expected.items()):
            if database != selected:
                command("SELECT", selected := database)
            if command(*expected.read) != expected.value or (command("PTTL", key) > 0) != expected.expires:
                wrong.append(f"{key} in db{database}")
        if wrong:
            raise NotMet(f"{len(wrong)} of {len(self.expected)} keys are missing or differ, such as {wrong[0]}")
