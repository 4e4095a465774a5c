"""Two writers behind the master's Service: one keeps its connection until an error, and one connects for each write.

They are threads, because a process for each would take a large share of a small machine.
"""
import contextlib
import itertools
import threading
import time

from resp import ReplyError
from servers import wait_until
from world.application import TIMEOUT_SECONDS, Target, connect_to_server
from world.writers import Write

from .observation import info_of

INTERVAL_SECONDS = 0.25


class Connection:
    """Knows which server process acknowledges its writes."""

    def __init__(self, target: Target):
        self.client = connect_to_server(target.service_ip, target.ca_file, TIMEOUT_SECONDS)
        try:
            self.client.command("AUTH", target.password)
            self.run_id = info_of(self.client, "server")["run_id"]
        except BaseException:
            self.client.close()
            raise


class Writer:
    def __init__(self, target: Target, number: int):
        self.target, self.number = target, number
        self.attempts: list[Write] = []
        self.connection: Connection | None = None

    def write(self) -> None:
        key = f"<n{self.number}:0:{len(self.attempts)}>"  # as world.writers.keys_in finds it
        server = failure = ""
        try:
            self.connection = self.connection or Connection(self.target)
            server = self.connection.run_id
            self.connection.client.command("SET", key, 1)
        except (OSError, ReplyError) as error:
            failure = error.word if isinstance(error, ReplyError) else type(error).__name__
            self.disconnect()
        self.attempts.append(Write(time.monotonic(), key, server, failure))

    def disconnect(self) -> None:
        if self.connection:
            with contextlib.suppress(OSError):
                self.connection.client.close()
        self.connection = None

    def acknowledged(self) -> list[Write]:
        return [write for write in list(self.attempts) if not write.failure]


class Clients:
    def __init__(self, target: Target):
        self.keeping, self.connecting = Writer(target, 1), Writer(target, 2)
        # It writes only when a trial says so, and so its connection outlasts a frozen master.
        self.occasional = Writer(target, 3)
        self.writers = {"keeping": self.keeping, "connecting": self.connecting, "occasional": self.occasional}
        self.stopped = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=[each]) for each in (self.keeping, self.connecting)]

    def __enter__(self) -> Clients:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def run(self, writer: Writer) -> None:
        while not self.stopped.wait(INTERVAL_SECONDS):
            writer.write()
            if writer is self.connecting:
                writer.disconnect()

    def stop(self) -> None:
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        for writer in self.writers.values():
            writer.disconnect()

    def acknowledged(self) -> list[Write]:
        return [write for writer in self.writers.values() for write in writer.acknowledged()]

    def can_write(self, seconds: float) -> bool:
        """Whether both writers get an acknowledgement within that time."""
        since = time.monotonic()

        def has_written(writer: Writer) -> bool:
            return any(write.at > since for write in writer.acknowledged()[-1:])

        return wait_until(lambda: has_written(self.keeping) and has_written(self.connecting), seconds, 0.5)

    def timeline(self, start: float, lost: set[str]) -> str:
        def outcome(write: Write) -> str:
            return write.failure or f"OK from {write.server[:8]}{', LOST' if write.key in lost else ''}"

        lines = ["writes:"]
        for name, writer in self.writers.items():
            for reply, group in itertools.groupby(list(writer.attempts), outcome):
                writes = list(group)
                lines.append(f"{name} from {writes[0].at - start:.1f} s: {len(writes)} x {reply}")
        return "\n    ".join(lines)
