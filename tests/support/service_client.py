"""An application behind a Service: it connects for each write, or keeps its connection until the server closes it."""
import itertools
import socket
import threading
import time
from typing import Callable

from resp import Client, ReplyError
from servers import eventually

INTERVAL_SECONDS = 0.005


def log_in(connection: socket.socket, password: str) -> Client:
    client = Client(connection)
    client.command("AUTH", password)
    return client


class ServiceClient:
    def __init__(self, connect: Callable[[], Client], pooled: bool):
        self.connect, self.pooled = connect, pooled
        self.written: list[float] = []  # the times of the acknowledgements
        self.refusals = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)

    def __enter__(self) -> "ServiceClient":
        self.thread.start()
        return self

    def __exit__(self, *_) -> None:
        self.ended.set()
        self.thread.join()

    def write(self) -> None:
        client = None
        while not self.ended.wait(INTERVAL_SECONDS):
            keeps_connection = self.pooled
            try:
                client = client or self.connect()
                client.command("INCR", "test:service-client")
                self.written.append(time.monotonic())
            except ReplyError:
                self.refusals += 1
            except (OSError, EOFError):
                keeps_connection = False
            if client and not keeps_connection:
                client.close()
                client = None
        if client:
            client.close()

    def until_it_writes(self) -> None:
        before = len(self.written)
        eventually("the client writes", lambda: len(self.written) > before)

    def longest_gap_ms(self) -> float:
        return 1000 * max(later - earlier for earlier, later in itertools.pairwise(self.written))
