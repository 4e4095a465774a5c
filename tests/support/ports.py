"""Loopback ports that no other test process uses, not even while their server is stopped. Needs no root.

A process claims a block of ports by listening on the block's first one, so the kernel releases the claim when the process ends. The blocks
lie below Linux's ephemeral ports, which outgoing connections take, and below Sentinel's default port, which redisctl tries.
"""
import collections
import os
import random
import socket
import threading
from collections.abc import Iterator

from failures import SetupError

BLOCK_SIZE = 50
BLOCKS = range(11000, 26000, BLOCK_SIZE)
# A long-lived process gives up its oldest block when it needs another.
MAX_CLAIMS = 6

_lock = threading.Lock()
_ports_by_process: dict[int, Iterator[int]] = {}  # a forked child must not continue in its parent's block


def _listen(port: int) -> socket.socket | None:
    try:
        return socket.create_server(("127.0.0.1", port))
    except OSError:
        return None


def _claim_block() -> socket.socket:
    for first in random.SystemRandom().sample(BLOCKS, len(BLOCKS)):
        if claim := _listen(first):
            return claim
    raise SetupError(f"every block of ports from {BLOCKS.start} to {BLOCKS.stop} is in use")


def _unused_ports() -> Iterator[int]:
    claims: collections.deque[socket.socket] = collections.deque()
    try:
        while True:
            claims.append(_claim_block())
            if len(claims) > MAX_CLAIMS:
                claims.popleft().close()
            first = claims[-1].getsockname()[1]
            for port in range(first + 1, first + BLOCK_SIZE):
                if probe := _listen(port):
                    probe.close()
                    yield port
    finally:
        for claim in claims:
            claim.close()


def free_port() -> int:
    with _lock:
        return next(_ports_by_process.setdefault(os.getpid(), _unused_ports()))
