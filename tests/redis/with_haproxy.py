"""The base of the tests that put a real HAProxy in front of real servers."""
import sys
import tempfile
from contextlib import ExitStack

from asking import Asking
from haproxy import Haproxy, first_write
from program import redisctl
from servers import Server, free_port


def say(text: str) -> None:
    print(f"measured: {text}", file=sys.stderr, flush=True)


class WithHaproxy(Asking):
    def setUp(self) -> None:
        self.servers = self.enterContext(ExitStack())

    def system(self, replicas: int = 2, password: str = None, **how) -> list:
        master = self.servers.enter_context(Server(password=password, **how))
        nodes = [master, *(self.servers.enter_context(Server(password=password, replica_of=master, **how)) for _ in range(replicas))]
        for node in nodes[1:]:
            node.wait_linked()
        if password:
            master.command("CONFIG", "SET", "masterauth", password)
        return nodes

    def login(self, node: Server) -> dict:
        return {"REDISCLI_AUTH": node.password} if node.password else {}

    def generated(self, node: Server, *arguments, show: bool = False) -> tuple:
        """(the text, the port for writes, the port for reads)."""
        write, read = free_port(), free_port()
        words = ["haproxy", "generate", "--host", node.address, "--bind", "127.0.0.1", "--write-port", write, "--read-port", read, *arguments]
        answer = redisctl(*words, env=self.login(node)) if show else self.ask(*words, env=self.login(node))
        self.assertEqual(answer.code, 0, answer)
        return answer.out, write, read

    def running(self, node: Server, *arguments, **variables) -> tuple:
        text, write, read = self.generated(node, *arguments)
        if node.password:
            variables["REDIS_PASSWORD"] = node.password
        haproxy = self.servers.enter_context(Haproxy(text, **variables))
        haproxy.until_up(f"redis_write/{node.address}")
        # Until every other one was asked too, nobody is let in.
        first_write(write, node.password)
        return haproxy, write, read

    def beside(self, template: str, nodes: list) -> int:
        """The port of another HAProxy, with this file."""
        port = free_port()
        servers = "\n".join(f"    server redis-{i} {node.address} check" for i, node in enumerate(nodes))
        self.servers.enter_context(Haproxy(template.format(port=port, servers=servers), port))
        return port

    def failover(self, nodes: list, to: Server) -> None:
        state = self.servers.enter_context(tempfile.TemporaryDirectory(prefix="redisctl-test-"))
        answer = redisctl("failover", *(word for node in nodes for word in ("--host", node.address)), "--promote", to.address, "--override", "latency", "--yes",
                          env={"XDG_STATE_HOME": state, **self.login(nodes[0])})
        self.assertEqual(answer.code, 0, answer)
