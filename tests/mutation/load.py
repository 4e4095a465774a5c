"""A master and a replica under a workload, and what its real clients experience."""
import contextlib
import itertools
import socket
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from conditions import add_old_errors, backdate
from links import DOWN, Relay
from resp import Client, ReplyError
from servers import Server, eventually

PASSWORD = "pa55-of-the-workload"
# Waits this long are the server's doing, even on a busy machine.
STALL_SECONDS = 0.2


@dataclass
class Experience:
    errors: list[str] = field(default_factory=list)
    stalls: int = 0
    replies: int = 0


class LoadedSystem(contextlib.ExitStack):
    def start(self, options: tuple[str, ...], link_rate: int | None, is_old: bool = False) -> None:
        self.ended, self.experience = threading.Event(), Experience()
        options = ("enable-debug-command yes", f"masterauth {PASSWORD}", *options)
        self.master, self.replica = Server(*options, password=PASSWORD), Server(*options, password=PASSWORD)
        for server in (self.master, self.replica):
            self.enter_context(backdate(server) if is_old else server)
        self.link = self.enter_context(Relay(self.master.address).throttle(link_rate, DOWN)) if link_rate else None
        self.replica.command("REPLICAOF", *(self.link or self.master).address.split(":"))
        eventually("the replica is linked", lambda: self.replica.info()["master_link_status"] == "up")
        if is_old:
            add_old_errors(self.master)
            add_old_errors(self.replica)

    def every(self, seconds: float, action: Callable[[int], object]) -> None:
        def repeat() -> None:
            for number in itertools.count():
                with contextlib.suppress(OSError, ReplyError):
                    action(number)
                if self.ended.wait(seconds):
                    return

        thread = threading.Thread(target=repeat)
        thread.start()
        self.callback(thread.join)
        self.callback(self.ended.set)

    def client(self, *words: object, pause: float = 0.05, node: Server | None = None, login: tuple[str, ...] = (PASSWORD,),
               reconnects: bool = False) -> None:
        """Sends the command again and again, with its number in place of {}, and records the outcome."""
        server = node or self.master
        connections: list[Client] = []

        def connect() -> Client:
            connections.append(Client(socket.create_connection(("127.0.0.1", server.port), timeout=30)))
            if login:
                connections[0].command("AUTH", *login)
            return connections[0]

        def disconnect() -> None:
            while connections:
                connections.pop().close()

        def send(number: int) -> None:
            started = time.monotonic()
            try:
                (connections[0] if connections else connect()).command(*(word.format(number) if isinstance(word, str) else word for word in words))
                self.experience.replies += 1
            except ReplyError as error:
                self.experience.errors.append(error.word)
            except OSError:
                self.experience.errors.append("disconnected")
                disconnect()
            self.experience.stalls += time.monotonic() - started >= STALL_SECONDS
            if reconnects:
                disconnect()

        self.callback(disconnect)
        self.every(pause, send)

    def reads_stale_data(self) -> bool:
        """Whether a write is still missing on the replica two seconds later."""
        marker = str(time.monotonic()).encode()
        self.master.command("SET", "marker", marker)
        time.sleep(2)
        return self.replica.command("GET", "marker") != marker
