"""A TCP relay that a test can break. For cuts between whole hosts, see namespaces.py.

    with Relay(server.address) as relay:            # between the tool and a server, or before a replica that announces the relay's port
        relay.silence()                             # nothing comes through any more, and nobody is told
"""
import contextlib
import selectors
import socket
import struct
import threading
import time

UP, DOWN = "up", "down"  # from the client to the server; from the server to the client
LINGER_RST = struct.pack("ii", 1, 0)


class Pipe:
    """One direction of one connection: what was read and not yet sent, each piece with the time when it is due."""

    def __init__(self, source: socket.socket, target: socket.socket, way: str):
        self.source, self.target, self.way = source, target, way
        self.pieces, self.ended, self.not_before = [], False, 0.0

    def waiting(self) -> int:
        return sum(len(data) for _, data in self.pieces)


class Relay:
    """Takes connections on a port of its own and passes the bytes on to `to` ("host:port"; may be set later). One thread; all methods may be called
    from the test at any time and hold for the open connections as for those to come."""

    MOST_WAITING = 1 << 20

    def __init__(self, to: str = None, connects_in: float = 2):
        self.to, self.connects_in, self.passed = to, connects_in, {UP: 0, DOWN: 0}
        self.held, self.delays, self.rates, self.refusing = {UP: False, DOWN: False}, {UP: 0.0, DOWN: 0.0}, {UP: None, DOWN: None}, False
        self.pipes, self.ended, self.lock = [], False, threading.RLock()

    def __enter__(self) -> "Relay":
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()
        return self

    @property
    def address(self) -> str:
        return f"127.0.0.1:{self.port}"

    @property
    def connections(self) -> int:
        return len(self.pipes) // 2

    def silence(self, *ways: str) -> None:
        """Nothing more comes through, in these ways or both; nothing is lost either: mend() lets it go on. New connections are taken and hear nothing."""
        for way in ways or (UP, DOWN):
            self.held[way] = True

    def cut(self) -> None:
        """Every connection is reset, and every new one, until mend()."""
        self.refusing = True
        self.reset()

    def reset(self) -> None:
        """Every open connection is reset; new ones work."""
        with self.lock:
            for each in {pipe.source for pipe in self.pipes}:
                each.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, LINGER_RST)
            self.drop(list(self.pipes))

    def mend(self) -> None:
        self.refusing, self.held = False, {UP: False, DOWN: False}

    def delay(self, seconds: float, *ways: str) -> None:
        for way in ways or (UP, DOWN):
            self.delays[way] = seconds

    def throttle(self, bytes_per_second: float | None, *ways: str) -> "Relay":
        """None: as fast as it goes."""
        for way in ways or (UP, DOWN):
            self.rates[way] = bytes_per_second
        return self

    def serve(self) -> None:
        while not self.ended:
            with selectors.DefaultSelector() as selector:
                selector.register(self.listener, selectors.EVENT_READ)
                with self.lock:
                    now = time.monotonic()
                    wanted = {}
                    for pipe in self.pipes:
                        if not pipe.ended and pipe.waiting() < self.MOST_WAITING:
                            wanted[pipe.source] = wanted.get(pipe.source, 0) | selectors.EVENT_READ
                        if self.due(pipe) <= now:
                            wanted[pipe.target] = wanted.get(pipe.target, 0) | selectors.EVENT_WRITE
                    next_due = min((self.due(pipe) for pipe in self.pipes), default=now + 1)
                    for each, events in wanted.items():
                        selector.register(each, events)
                ready = selector.select(max(0.0005, min(0.005, next_due - now)))
            with self.lock:
                able = {key.fileobj: events for key, events in ready}
                if self.listener in able and not self.ended:
                    self.take()
                for pipe in list(self.pipes):
                    if pipe in self.pipes:
                        self.move(pipe, able)

    def due(self, pipe: Pipe) -> float:
        """When the next piece may go; never while this way is silent."""
        if not pipe.pieces or self.held[pipe.way]:
            return float("inf")
        return max(pipe.pieces[0][0], pipe.not_before)

    def take(self) -> None:
        client, _ = self.listener.accept()
        if self.refusing:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, LINGER_RST)
            client.close()
            return
        host, _, port = self.to.rpartition(":")
        try:
            server = socket.create_connection((host, int(port)), self.connects_in)
        except OSError:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, LINGER_RST)
            client.close()
            return
        for each in (client, server):
            each.setblocking(False)
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.pipes += [Pipe(client, server, UP), Pipe(server, client, DOWN)]

    def move(self, pipe: Pipe, able: dict) -> None:
        now = time.monotonic()
        try:
            if able.get(pipe.source, 0) & selectors.EVENT_READ and not pipe.ended:
                data = pipe.source.recv(65536)
                pipe.ended = not data
                if data:
                    pipe.pieces.append((now + self.delays[pipe.way], self.rewrite(data)))
            if able.get(pipe.target, 0) & selectors.EVENT_WRITE and self.due(pipe) <= now:
                due, data = pipe.pieces.pop(0)
                rate = self.rates[pipe.way]
                # A hundredth of a second's worth at a time.
                size = pipe.target.send(data[:max(1, int(rate / 100))] if rate else data)
                self.passed[pipe.way] += size
                self.hear(pipe, data[:size])
                if rate:
                    pipe.not_before = now + size / rate
                if size < len(data):
                    pipe.pieces.insert(0, (due, data[size:]))
        except BlockingIOError:
            return
        except OSError:
            self.drop([pipe])
            return
        if pipe.ended and not pipe.pieces and not self.held[pipe.way]:
            self.drop([pipe])

    def rewrite(self, data: bytes) -> bytes:
        """A subclass can change what is passed on."""
        return data

    def hear(self, pipe: Pipe, data: bytes) -> None:
        """For those who want to know what was passed on."""

    def drop(self, pipes: list) -> None:
        ends = {end for pipe in pipes for end in (pipe.source, pipe.target)}
        self.pipes = [pipe for pipe in self.pipes if pipe.source not in ends]
        for end in ends:
            end.close()

    def __exit__(self, *_) -> None:
        self.ended = True
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()
        self.drop(self.pipes)
