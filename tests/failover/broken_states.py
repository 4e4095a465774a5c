"""Three real servers in a broken state, reached by a seeded history of failovers, restarts and writes.

Replication settles after each event. So a seed always gives the same state, and that state loses no key by itself.
"""
import re
import shutil

from generated import Case
from ports import free_port
from servers import Server, eventually

KEY = re.compile(rb"key:\d{6}")  # too short to be compressed in an RDB
FILES = {"rdb": (), "aof": ("appendonly yes", "appendfsync no")}


def keys_of(node: Server) -> set[bytes]:
    return set(node.command("KEYS", "key:*"))


class BrokenState:
    def __init__(self, case: Case):
        self.dice, self.log = case.dice, case.outcome.traits.append
        self.persistence = case.pick("persistence", *FILES)
        # Without pings, the offsets do not depend on the speed of the machine.
        options = (*FILES[self.persistence], "repl-ping-replica-period 3600", "repl-timeout 7200")
        self.nodes = [case.enter_context(Server(*options)) for _ in range(3)]
        self.running = list(self.nodes)
        self.written = 0
        self.start_healthy()
        self.run_history()
        # A replica retries every second, so with the delay it connects while redisctl waits for an RDB.
        delay = case.pick("sync-delay", 0, 2)
        for node in self.running:
            node.command("CONFIG", "SET", "repl-diskless-sync-delay", delay)

    def start_healthy(self) -> None:
        for replica in self.nodes[1:]:
            replica.command("REPLICAOF", self.nodes[0].host, self.nodes[0].port)
        self.settle()
        self.add_keys(self.nodes[0], 500)
        self.settle()
        for node in self.nodes:
            self.keep_files(node)
        self.write()
        self.settle()

    def run_history(self) -> None:
        events = (self.fail_over, self.promote, self.restart_master, self.restart_master, self.restart_any, self.write, self.save)
        remaining = self.dice.randint(1, 5)
        while remaining > 0 or self.is_healthy():
            self.dice.choice(events)()
            self.settle()
            remaining -= 1
        if self.dice.random() < 0.15:
            node = self.running.pop(self.dice.randrange(3))
            self.log(f"down({self.nodes.index(node)})")
            node.stop()

    # What the servers say

    def masters(self) -> list[Server]:
        return [node for node in self.running if node.info()["role"] == "master"]

    def upstream_of(self, node: Server) -> Server | None:
        port = node.info().get("master_port")
        return next((other for other in self.running if str(other.port) == port), None)

    def root_of(self, node: Server | None) -> Server | None:
        """The master at the end of the node's chain; None for a cycle or a dead address."""
        for _ in self.nodes:
            if node is None or node.info()["role"] == "master":
                return node
            node = self.upstream_of(node)
        return None

    def is_healthy(self) -> bool:
        roots = {self.root_of(node) for node in self.running}
        return len(roots) == 1 and None not in roots

    def settle(self) -> None:
        """Waits until every replica that can reach a master has its data."""

        def is_in_sync(node: Server, root: Server) -> bool:
            own, source = node.info(), root.info()
            return own["master_link_status"] == "up" and all(own[name] == source[name] for name in ("master_replid", "master_repl_offset"))

        for node in self.running:
            root = self.root_of(node)
            if root not in (None, node):
                eventually(f"{node.address} is in sync", lambda node=node, root=root: is_in_sync(node, root), every=0.1)

    def describe(self) -> str:
        lines = []
        for node in self.running:
            info = node.info()
            role = "master" if info["role"] == "master" else f"replica of {info['master_port']}, link {info['master_link_status']}"
            history = f"ID {info['master_replid'][:6]} at {info['master_repl_offset']}, before {info['master_replid2'][:6]}"
            lines.append(f"| {self.nodes.index(node)} {node.address}: {role}; {len(keys_of(node))} keys; {history}")
        return "\n".join(lines)

    # Events

    def add_keys(self, node: Server, count: int) -> None:
        numbers = range(self.written, self.written + count)
        node.command("MSET", *(word for number in numbers for word in (f"key:{number:06}", "v")))
        self.written += count

    def write(self) -> None:
        if masters := self.masters():
            node, count = self.dice.choice(masters), self.dice.choice((1, 20, 300))
            self.log(f"write({self.nodes.index(node)},{count})")
            self.add_keys(node, count)

    def flush_files(self, node: Server) -> None:
        def is_idle() -> bool:
            info = node.info("persistence")
            return all(info[name] == "0" for name in ("rdb_bgsave_in_progress", "aof_rewrite_in_progress", "aof_rewrite_scheduled"))

        eventually(f"{node.address} has written its files", is_idle, every=0.1)
        if self.persistence == "rdb":
            node.command("SAVE")

    def keep_files(self, node: Server) -> None:
        self.flush_files(node)
        shutil.rmtree(node.folder / "older", ignore_errors=True)
        shutil.copytree(node.folder, node.folder / "older", ignore=shutil.ignore_patterns("older", "log", "*.conf"))

    def save(self) -> None:
        node = self.dice.choice(self.nodes)
        self.log(f"save({self.nodes.index(node)})")
        self.keep_files(node)

    def promote(self) -> None:
        node = self.dice.choice(self.nodes)
        self.log(f"promote({self.nodes.index(node)})")
        node.command("REPLICAOF", "NO", "ONE")
        self.settle()
        self.write()

    def fail_over(self) -> None:
        """One node may miss it, as in a network partition."""
        target, *others = self.dice.sample(self.nodes, self.dice.choice((2, 3, 3)))
        self.log(f"failover(to={self.nodes.index(target)},followers={[self.nodes.index(node) for node in others]})")
        target.command("REPLICAOF", "NO", "ONE")
        for node in others:
            node.command("REPLICAOF", target.host, target.port)
        self.settle()
        self.write()

    def restart_master(self) -> None:
        self.restart(self.dice.choice(self.masters() or self.nodes))

    def restart_any(self) -> None:
        self.restart(self.dice.choice(self.nodes))

    def restart(self, node: Server) -> None:
        data = self.dice.choice(("empty", "older", "current"))
        # A chart starts node 0 as the master of the others. A start script that names the current master makes that node follow itself.
        role = self.dice.choice(("chart", "chart", "same", "self"))
        # A replaced pod has a new address, so its replicas keep their data.
        address = self.dice.choice(("same", "same", "new"))
        self.log(f"restart({self.nodes.index(node)},data={data},role={role},address={address})")
        chart_master = None if node is self.nodes[0] else self.nodes[0]
        node.master = {"chart": chart_master, "same": self.upstream_of(node), "self": node}[role]
        self.flush_files(node)
        node.stop()
        if data != "current":
            (node.folder / "dump.rdb").unlink(missing_ok=True)
            shutil.rmtree(node.folder / "appendonlydir", ignore_errors=True)
        if data == "older":
            shutil.copytree(node.folder / "older", node.folder, dirs_exist_ok=True)
        if address == "new":
            node.port = free_port()
        assert node.start(), node.log()
        if self.dice.random() < 0.5:
            self.settle()
            self.write()
