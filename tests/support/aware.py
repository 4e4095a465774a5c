"""A client that asks Sentinels where the master is, as their client libraries do: when a write is refused, its connection ends or no answer comes,
it asks them anew, and goes where one leads."""
import contextlib
import itertools
import select
import socket
import threading
import time

from resp import Client, ReplyError

KEY = "test:aware"
# Until it gives up a master that has served it; from then on it asks the Sentinels so often whether there is another one.
PATIENCE, ASKS_EVERY = 0.5, 0.01


class Moved(Exception):
    """Another master was named while no answer came."""


class Aware:
    """Writes from entering on, a key every `every` seconds; stop() ends it. `sentinels`: addresses."""

    def __init__(self, sentinels: list, name: str, password: str = None, every: float = 0.002, sentinel_password: str = None,
                 connects_in: float = 2):
        self.sentinels, self.count, self.name, self.password, self.every = itertools.cycle(sentinels), len(sentinels), name, password, every
        self.sentinel_password, self.connects_in = sentinel_password, connects_in
        self.ended, self.acked, self.gaps = threading.Event(), [], []
        self.late = 0.0  # how late the machine let it go on, at most, in seconds
        self.thread = threading.Thread(target=self.write, daemon=True)

    def __enter__(self):
        self.thread.start()
        end = time.monotonic() + 10
        while not self.acked and time.monotonic() < end:
            time.sleep(0.005)
        assert self.acked, "it found no master"
        return self

    def connect(self, host: str, port: int) -> Client:
        connection = socket.create_connection((host, int(port)), timeout=self.connects_in)
        connection.settimeout(2)
        return Client(connection)

    def named(self) -> tuple:
        """By the next Sentinel."""
        with self.connect(*next(self.sentinels).rsplit(":", 1)) as asked:
            if self.sentinel_password:
                asked.command("AUTH", self.sentinel_password)
            host, port = asked.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.name)
        return host.decode(), int(port)

    def to_master(self, place: tuple) -> Client:
        client = self.connect(*place)
        if self.password:
            client.command("AUTH", self.password)
        return client

    def set(self, client: Client, number: int, known: set, patience: float) -> None:
        client.send("SET", f"{KEY}:{number}", number)
        while not select.select([client.connection], [], [], patience)[0]:
            patience = ASKS_EVERY
            for _ in range(self.count):
                with contextlib.suppress(OSError):
                    if (place := self.named()) not in known:
                        raise Moved(place)
        client.reply()

    def write(self) -> None:
        client, place, last, known, patience = None, None, None, set(), ASKS_EVERY
        for number in itertools.count(1):
            if self.ended.is_set():
                return
            try:
                place = place or self.named()
                known.add(place)
                client = client or self.to_master(place)
                self.set(client, number, known, patience)
            except (ReplyError, OSError, Moved) as trouble:
                if client:
                    client.close()
                client, place, patience = None, trouble.args[0] if isinstance(trouble, Moved) else None, ASKS_EVERY
                time.sleep(0.001)
                continue
            now = time.monotonic()
            if last:
                self.gaps.append((last, now - last))
            self.acked.append(number)
            last, known, patience = now, {place}, PATIENCE
            time.sleep(self.every)
            self.late = max(self.late, time.monotonic() - now - self.every)

    def longest_ms(self, since: float = 0, until: float = float("inf")) -> float:
        return max((gap for began, gap in self.gaps if began <= until and began + gap >= since), default=0) * 1000

    def lost(self, master) -> int:
        """Acknowledged writes that this Server does not have."""
        there = {int(key.rsplit(b":", 1)[1]) for key in master.command("KEYS", f"{KEY}:*")}
        return len(set(self.acked) - there)

    def stop(self) -> "Aware":
        self.ended.set()
        self.thread.join(10)
        return self

    def __exit__(self, *_):
        self.stop()
