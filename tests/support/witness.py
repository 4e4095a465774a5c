"""Stands between a client of a drill and its server, and counts for itself."""
import re

from links import DOWN, UP, Pipe, Relay
from servers import Server


class Witness(Relay):
    """Remembers which writes of a drill were acknowledged through it."""

    ASKED = re.compile(rb"SET\r\n\$\d+\r\nredisctl:drill:\w+:witness:(\d+)\r\n")

    def __init__(self, to: str, **how: float):
        super().__init__(to, **how)
        self.asked, self.acknowledged = {}, set()

    def hear(self, pipe: Pipe, data: bytes) -> None:
        if pipe.way == UP and (asked := self.ASKED.search(data)):
            self.asked[pipe.source] = int(asked[1])
        if pipe.way == DOWN and data == b"+OK\r\n" and pipe.target in self.asked:
            self.acknowledged.add(self.asked.pop(pipe.target))

    def lost(self, master: Server) -> int:
        """While the drill has not deleted its keys yet."""
        return len(self.acknowledged - {int(key.rsplit(b":", 1)[1]) for key in master.command("KEYS", "redisctl:drill:*:witness:*")})
