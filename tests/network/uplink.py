"""The operator's link. Every packet passes through here, so a fault can begin at an exact request while TCP stays the kernel's own."""
import collections
import itertools
import os
import re
import select
import socket
import struct
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

from hosts import HOST_AT, MTU, OPERATOR, ROUTER, LabNetwork
from pods import API, HOST_OF_POD
from tunnels import unmasked

# Seconds, as from an office to a nearby data centre. It also slows redisctl's polling, which would otherwise be most of a lab's load.
ROUND_TRIP = 0.02
SYN, RST = 0x02, 0x04
HTTP_REQUEST = re.compile(rb"(GET|POST|PUT|PATCH|DELETE) (/\S*) HTTP/1\.1\r\n")
PORT_FORWARD = re.compile(r"/pods/([^/]+)/portforward")
ARRAY, BULK = re.compile(rb"\*(\d+)\r\n"), re.compile(rb"\$(\d+)\r\n")


@dataclass(eq=False)
class Connection:
    port: int  # the operator's
    node: str
    tunnel: bool = False
    dropped: bool = False  # in both directions
    held: list[bytes] | None = None  # the operator's packets, while they are being held back
    last_sequence: int = -1  # tells a retransmission from a new request


class Request(NamedTuple):
    node: str
    words: list[str]
    connection: Connection


@dataclass
class Trigger:
    """Fires once, at the first matching request: `before` runs before its packet is carried, `after` right after that."""

    matches: Callable[[Request], bool]
    before: Callable[[Connection], None] = field(default=lambda _: None)
    after: Callable[[Connection], None] = field(default=lambda _: None)
    fired: bool = False


def commands_in(data: bytes) -> list[list[str]]:
    commands, position = [], 0
    while array := ARRAY.match(data, position):
        words, position = [], array.end()
        while len(words) < int(array[1]) and (bulk := BULK.match(data, position)):
            position = bulk.end() + int(bulk[1]) + 2
            words.append(data[bulk.end():position - 2].decode(errors="replace"))
        commands.append(words)
    return [words for words in commands if words]


def requests_in(data: bytes, connection: Connection) -> list[Request]:
    """Redis commands, also inside a port-forward, and API requests as [method, path]."""
    if http := HTTP_REQUEST.match(data):
        if forward := PORT_FORWARD.search(http[2].decode()):
            connection.node, connection.tunnel = HOST_OF_POD[forward[1]], True
        return [Request(API, [http[1].decode(), http[2].decode()], connection)]
    if connection.tunnel:
        frames, data = data, b""
        while frame := unmasked(frames):
            _, payload, size = frame
            frames, data = frames[size:], data + payload[1:]  # the first byte is the channel
    return [Request(connection.node, words, connection) for words in commands_in(data)]


class Uplink:
    def __init__(self, network: LabNetwork, log: Callable[[str], None]):
        self.operator, self.router, self.log = network.tun[OPERATOR], network.tun[ROUTER], log
        self.round_trip = ROUND_TRIP
        self.down = False
        self.trigger: Trigger | None = None
        self.on_request: Callable[[Request], None] = lambda _: None
        self.connections: dict[tuple[int, bytes], Connection] = {}
        self.in_flight: collections.deque[tuple[float, int, bytes]] = collections.deque()
        self.error: Exception | None = None
        self.lock, self.stop = threading.Lock(), os.eventfd(0)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def close(self) -> None:
        os.eventfd_write(self.stop, 1)
        self.thread.join()
        os.close(self.stop)
        if self.error:
            raise self.error

    def release(self, connection: Connection) -> None:
        """Delivers the held packets in order. A reset comes late, as through a proxy: the server has time to run what was sent before it."""
        with self.lock:
            held, connection.held, connection.dropped = connection.held, None, True
        early = list(itertools.takewhile(lambda packet: not tcp_of(packet)[13] & RST, held))
        for packet in early:
            os.write(self.router, packet)
        time.sleep(0.3)
        connection.dropped = False
        for packet in held[len(early):]:
            os.write(self.router, packet)

    def run(self) -> None:
        try:
            while True:
                timeout = max(0, self.in_flight[0][0] - time.monotonic()) if self.in_flight else None
                readable = select.select([self.operator, self.router, self.stop], [], [], timeout)[0]
                if self.stop in readable:
                    return
                for device in readable:
                    packet = os.read(device, MTU)
                    if packet[0] >> 4 == 4 and packet[9] == socket.IPPROTO_TCP:
                        with self.lock:
                            (self.outbound if device == self.operator else self.inbound)(packet)
                while self.in_flight and self.in_flight[0][0] <= time.monotonic():
                    os.write(*self.in_flight.popleft()[1:])
        except Exception as error:  # close() raises it in the test's thread
            self.error = error

    def carry(self, device: int, packet: bytes) -> None:
        self.in_flight.append((time.monotonic() + self.round_trip / 2, device, packet))

    def inbound(self, packet: bytes) -> None:
        connection = self.connections.get((int.from_bytes(tcp_of(packet)[2:4]), packet[12:16]))
        if not self.down and not (connection and connection.dropped):
            self.carry(self.operator, packet)

    def outbound(self, packet: bytes) -> None:
        segment, destination = tcp_of(packet), packet[16:20]
        port, _, sequence, _, offset, flags = struct.unpack_from("!HHIIBB", segment)
        if flags & SYN or (port, destination) not in self.connections:
            self.connections[port, destination] = Connection(port, HOST_AT.get(socket.inet_ntoa(destination), "nowhere"))
        connection, data = self.connections[port, destination], segment[(offset >> 4) * 4:]
        trigger = None
        if data and sequence != connection.last_sequence:
            connection.last_sequence = sequence
            for request in requests_in(data, connection):
                self.on_request(request)
                if self.trigger and not self.trigger.fired and self.trigger.matches(request):
                    trigger, self.trigger.fired = self.trigger, True
                    self.log("FAULT at this request")
        if trigger:
            trigger.before(connection)
        if flags & RST:
            self.log(f"{port} -> {connection.node}: (reset)")
        if connection.held is not None:
            connection.held.append(packet)
        elif not self.down and not connection.dropped:
            self.carry(self.router, packet)
        if trigger:
            trigger.after(connection)


def tcp_of(packet: bytes) -> bytes:
    return packet[(packet[0] & 0x0F) * 4:]
