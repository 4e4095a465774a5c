"""Accounts for every acknowledged write of an outage."""
import contextlib
from dataclasses import dataclass
from pathlib import Path

from resp import ReplyError
from world.placed import Placed
from world.writers import Write, keys_in


@dataclass(frozen=True)
class Counts:
    """The acknowledged writes, and what became of those that are not on the master."""

    acknowledged: int
    saved: int  # in a file that redisctl named
    unreplicated: int  # only in the memory of a master that lost power
    discarded: int  # by the Sentinels, the operator or the chart
    lost: int


def keys_in_files(files: list[Path]) -> set[str]:
    return {key for file in files if file.is_file() for key in keys_in(file.read_bytes())}


class Audit:
    def __init__(self, redis: Placed):
        self.redis = redis
        self.unreplicated: set[str] = set()
        self.required: set[str] = set()  # their loss is never attributed to the Sentinels

    def keys_on(self, nodes: list[str]) -> set[str]:
        """Of the nodes that respond."""
        found: set[str] = set()
        self.redis.addresses.clear()
        for node in nodes:
            with contextlib.suppress(OSError, ReplyError, KeyError):
                found |= keys_in(b"".join(self.redis.ask(node, "KEYS", "*")))
        return found

    def require_keys_of(self, nodes: list[str]) -> None:
        self.required |= self.keys_on(nodes)

    def record_power_loss(self, acknowledged: list[Write]) -> None:
        """Call it at once after the master's power-off. A replica that does not respond is an error, because its keys would be excused."""
        master, *replicas = self.redis.names
        surviving = keys_in_files(list(self.redis.volume_of(master).rglob("*")))
        for replica in replicas:
            surviving |= keys_in(b"".join(self.redis.ask(replica, "KEYS", "*")))
        self.unreplicated = {write.key for write in acknowledged} - surviving

    def count(self, acknowledged: list[Write], master: str, saved_files: list[Path]) -> Counts:
        missing = {write.key for write in acknowledged} - self.keys_on([master])
        saved = missing & keys_in_files(saved_files)
        unreplicated = (missing - saved) & self.unreplicated
        gone = missing - saved - unreplicated
        discarded: set[str] = set()
        if self.redis.kind.has_sentinels:
            # A replaced master is made a replica as soon as it returns, and nothing saves the writes that only it has.
            run_id = self.redis.field(master, "server", "run_id")
            of_replaced_masters = {write.key for write in acknowledged if write.server != run_id}
            discarded = (gone & of_replaced_masters) - self.required
        return Counts(len(acknowledged), len(saved), len(unreplicated), len(discarded), len(gone - discarded))
