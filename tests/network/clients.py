"""Independent writers: one stays with each server whatever its role, and one asks the Sentinels whenever it has to connect."""
import contextlib
import itertools
import socket
import threading
import time
from typing import NamedTuple

from hosts import HOST_AT, IP, SENTINELS, SERVERS
from pods import REDIS_PORT, SENTINEL_PORT
from resp import Client, ReplyError

MASTER_NAME = "mymaster"
VIA_SENTINELS = "via-sentinels"
KEY = "writes"
# Seconds between two writes. Windows of milliseconds open around a fault; the long waits after it need few writes, and many labs wait at once.
FAST, SLOW = 0.02, 0.25


def port_of(host: str) -> int:
    return SENTINEL_PORT if host in SENTINELS else REDIS_PORT


def connect(host: str, timeout: float = 10) -> Client:
    return Client(socket.create_connection((IP[host], port_of(host)), timeout))


def ask(host: str, *words: object) -> object:
    """Tries again if redisctl or a Sentinel closes the node's clients at this moment, or the node is loading a full resync."""
    for _ in range(5):
        try:
            return ask_once(host, *words)
        except ConnectionRefusedError:
            raise
        except (ConnectionError, ReplyError) as error:
            if isinstance(error, ReplyError) and error.word != "LOADING":
                raise
            time.sleep(0.2)
    return ask_once(host, *words)


def ask_once(host: str, *words: object) -> object:
    with connect(host) as client:
        return client.command(*words)


def master_named_by(sentinel: str) -> str:
    address = ask(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER_NAME)
    return HOST_AT.get(address[0].decode(), address[0].decode()) if address else "nobody"


class Write(NamedTuple):
    value: str
    writer: str
    server: str
    acknowledged: float


class Writers:
    def __init__(self, sentinels: tuple[str, ...]):
        self.writes: list[Write] = []
        self.fast_until = 0.0
        self.stopped, self.sentinels = threading.Event(), itertools.cycle(sentinels)
        for writer in (*SERVERS, *([VIA_SENTINELS] if sentinels else [])):
            threading.Thread(target=self.run, args=(writer,), daemon=True).start()

    def speed_up(self, seconds: float) -> None:
        self.fast_until = time.monotonic() + seconds

    def stop(self) -> None:
        self.stopped.set()

    def longest_gap(self, since: float) -> float:
        """The longest time in which no server acknowledged a write."""
        times = sorted([since, time.monotonic(), *(write.acknowledged for write in self.writes if write.acknowledged > since)])
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def pause(self) -> bool:
        return not self.stopped.wait(FAST if time.monotonic() < self.fast_until else SLOW)

    def run(self, writer: str) -> None:
        values = (f"{writer}:{number}" for number in itertools.count())
        while self.pause():
            with contextlib.suppress(OSError, ReplyError):
                server = master_named_by(next(self.sentinels)) if writer == VIA_SENTINELS else writer
                if server not in SERVERS:
                    continue
                # The timeout outlasts any pause: a write that the server held and then ran must be counted.
                with connect(server, timeout=120) as client:
                    for value in values:
                        try:
                            client.command("SADD", KEY, value)
                            self.writes.append(Write(value, writer, server, time.monotonic()))
                        except ReplyError:
                            if writer == VIA_SENTINELS:
                                raise
                        if not self.pause():
                            return
