"""One application.py on each worker, and the writes that were acknowledged to them."""
import itertools
import json
import re
import subprocess
import sys
import time
from typing import NamedTuple

from failures import setting_up
from resp import ReplyError

from . import application, workers
from .kubectl import eventually
from .placed import Placed
from .systems import FOLDER

KEY = re.compile(rb"<n\d:\d+:\d+>")


class Write(NamedTuple):
    at: float  # time.monotonic()
    key: str
    server: str  # its run ID
    failure: str  # empty if it was acknowledged


def keys_in(data: bytes) -> set[str]:
    return {key.decode() for key in KEY.findall(data)}


class Writers:
    def __init__(self, redis: Placed):
        self.redis = redis
        address = redis.service(redis.kind.service)["spec"]["clusterIP"]
        self.target = application.Target(address, redis.password, redis.kind.clients_ask_sentinels, redis.kind.sentinels_need_password)
        self.logs = {worker: FOLDER / f"{redis.namespace}-{worker}.jsonl" for worker in workers.NAMES}
        self.processes: list[subprocess.Popen] = []
        self.counted_from = dict.fromkeys(workers.NAMES, 0)  # offsets in the logs

    def __enter__(self) -> "Writers":
        try:
            for worker in workers.NAMES:
                self.start(worker)
            with setting_up():
                self.wait_until_writing()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self, worker: str) -> None:
        """Call it again for a worker that was powered off."""
        command = workers.on(worker, sys.executable, application.__file__, json.dumps(self.target), f"{worker}:{len(self.processes)}")
        with self.logs[worker].open("a") as log:
            self.processes.append(subprocess.Popen(command, stdout=log))

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def change_password(self, password: str, old_password: str | None = None) -> None:
        """As a rolling update does it: the new clients write before the old ones end."""
        previous = list(self.processes)
        self.target = self.target._replace(password=password, old_password=old_password)
        for worker in workers.NAMES:
            prefix = f"<{worker}:{len(self.processes)}:"
            self.start(worker)
            eventually(f"the new client on {worker} writes", lambda prefix=prefix: any(write.key.startswith(prefix) for write in self.acknowledged()))
        for process in previous:
            process.kill()

    def take_acknowledged(self) -> dict[str, list[Write]]:
        """By worker. All methods then ignore these writes, which keeps them fast in a long run."""
        taken = {}
        for worker in workers.NAMES:
            lines = self.complete_lines(worker)
            self.counted_from[worker] += sum(len(line) + 1 for line in lines)
            attempts = (Write(*json.loads(line)) for line in lines)
            taken[worker] = [write for write in attempts if not write.failure]
        return taken

    def complete_lines(self, worker: str) -> list[bytes]:
        with self.logs[worker].open("rb") as log:
            log.seek(self.counted_from[worker])
            return log.read().split(b"\n")[:-1]

    def attempts(self, worker: str) -> list[Write]:
        return [Write(*json.loads(line)) for line in self.complete_lines(worker)]

    def acknowledged(self, *names: str) -> list[Write]:
        """On the named workers, or on all."""
        return [write for worker in names or workers.NAMES for write in self.attempts(worker) if not write.failure]

    def have_written(self, since: float, *names: str) -> bool:
        return all(any(write.at > since for write in self.acknowledged(worker)) for worker in names or workers.NAMES)

    def wait_until_writing(self, *names: str) -> None:
        since = time.monotonic()
        try:
            eventually(f"the clients of {self.redis.namespace} write", lambda: self.have_written(since, *names))
        except AssertionError as failure:
            latest = {worker: self.attempts(worker)[-1:] for worker in workers.NAMES}
            raise AssertionError(f"{failure} after {since}; their last attempts: {latest}") from None

    def new_client_can_write(self) -> bool:
        try:
            with self.target.connect() as client:
                client.command("DEL", "no-such-key")
        except (OSError, ReplyError):
            return False
        return True

    def timeline(self, start: float) -> str:
        """A line for each worker: when its client's replies changed, in seconds from `start`."""
        def line_of(worker: str) -> str:
            series = itertools.groupby(self.attempts(worker), lambda write: write.failure or f"OK from {write.server[:6]}")
            return ", ".join(f"{next(writes).at - start:.1f} {reply}" for reply, writes in series)

        return "\n".join(f"{worker}: {line_of(worker)}" for worker in workers.NAMES)

    def longest_gap(self, worker: str) -> float:
        return max(later.at - earlier.at for earlier, later in itertools.pairwise(self.acknowledged(worker)))

    def missing_on(self, pod: str) -> set[str]:
        acknowledged = {write.key for write in self.acknowledged()}
        return acknowledged - keys_in(b"".join(self.redis.ask(pod, "KEYS", "*")))
