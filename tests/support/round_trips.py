"""Counts the sequential round trips of a program, including the TCP and TLS handshakes."""
import time

from links import UP, Pipe, Relay


class CountingRelay(Relay):
    """A request belongs to the round after the latest one that had been answered when it was sent.

    A busy machine can split one round into two, but cannot join two. So `rounds` is an upper bound."""

    def __init__(self, to: str, round_trip: float):
        super().__init__(to)
        self.delay(round_trip, UP)
        self.rounds = 0
        self.round_of = {}  # by the client's socket
        self.requests = []  # (round, bytes)

    def take(self) -> None:
        known = len(self.pipes)
        super().take()
        if len(self.pipes) > known:
            self.pipes[known].not_before = time.monotonic() + 2 * self.delays[UP]
            self.round_of[self.pipes[known].source] = self.rounds + 2

    def move(self, pipe: Pipe, able: dict) -> None:
        self.moving = pipe
        super().move(pipe, able)

    def rewrite(self, data: bytes) -> bytes:
        if self.moving.way == UP:
            client = self.moving.source
            self.round_of[client] = max(self.round_of[client], self.rounds + 1)
            self.requests.append((self.round_of[client], unmasked(data)))
        return data

    def hear(self, pipe: Pipe, data: bytes) -> None:
        if pipe.way != UP:
            self.rounds = max(self.rounds, self.round_of[pipe.target])

    def round_with(self, text: bytes) -> int:
        """The first round that sent these bytes. Works only without TLS."""
        return next(number for number, data in self.requests if text in data)

    def transcript(self) -> str:
        return "\n".join(f"{number:3} {summary(data)}" for number, data in self.requests)


def unmasked(data: bytes) -> bytes:
    """The payload of a client's binary WebSocket frame. Other data is returned as it is."""
    if len(data) < 8 or data[0] != 0x82:
        return data
    start = {126: 4, 127: 10}.get(data[1] & 0x7F, 2)
    mask = data[start:start + 4]
    return bytes(byte ^ mask[i % 4] for i, byte in enumerate(data[start + 4:]))


def summary(data: bytes) -> str:
    lines = data.lstrip(b"\0").decode("ascii", "replace").split("\r\n")
    if " HTTP/" in lines[0]:
        return lines[0][:120]
    return " ".join(line for line in lines if not line.startswith(("*", "$")))[:120]
