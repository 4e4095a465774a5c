"""A redisctl process that a test observes and signals while it runs, and what a change printed."""
import json
import signal
import subprocess
import threading
import time
from typing import IO, NamedTuple, Self

from failures import ProcessTimeout
from program import Answer
from servers import eventually

# A change has no deadline of its own; a test has.
HARD_TIMEOUT = 60


def run_warnings(result: dict) -> list:
    """The warnings that arose while the steps ran. The others were in the plan, and some depend on the machine's load."""
    planned = "CHECK_WARNING", "OVERRIDDEN", "HOME_DRIFT", "RESTART_LOSES_WRITES", "DATA_LOSS"
    return [warning for warning in result["warnings"] if warning["code"] not in planned]


class Change(NamedTuple):
    """The output of one run. A killed run has no result."""

    answer: Answer
    events: list
    result: dict

    @property
    def code(self) -> int:
        return self.answer.code

    @property
    def operation(self) -> str:
        return (self.result or self.events[0])["operation"]

    @property
    def run_warnings(self) -> list:
        return run_warnings(self.result)

    def steps(self, status: str = "done") -> list:
        return [event["step"] for event in self.events if event["status"] == status]

    def __str__(self) -> str:
        return str(self.answer)


class RunningProcess:
    """Collects the lines of a started process as they come, from stdout and, if it is a pipe, from stderr."""

    event_seconds, poll_seconds = 20, 0.001

    def __init__(self, process: subprocess.Popen, command: str | None = None):
        self.process, self.command, self.since = process, command or " ".join(map(str, process.args)), time.monotonic()
        self.lines: list[str] = []
        self.error_lines: list[str] = []
        self.readers = [self.read(pipe, lines) for pipe, lines in ((process.stdout, self.lines), (process.stderr, self.error_lines)) if pipe]

    @staticmethod
    def read(pipe: IO[str], lines: list[str]) -> threading.Thread:
        def collect() -> None:
            with pipe:
                lines.extend(pipe)

        reader = threading.Thread(target=collect, daemon=True)
        reader.start()
        return reader

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Kills the process if it still runs, and reads the rest of its output."""
        self.process.kill()
        self.process.wait()
        for reader in self.readers:
            reader.join()

    def send(self, number: signal.Signals) -> None:
        self.process.send_signal(number)

    def stderr(self) -> str:
        return "".join(self.error_lines)

    def events(self) -> list[dict]:
        """The documents printed so far."""
        return [json.loads(line) for line in list(self.lines)]

    def until_event(self, step: str, status: str = "done", node: str | None = None, seconds: float | None = None) -> dict:
        """The first such event."""
        what = f"{status} of {step}" + (f" on {node}" if node else "")

        def matches(event: dict) -> bool:
            return (event.get("step"), event.get("status")) == (step, status) and node in (None, event.get("node"))

        def event() -> dict | None:
            ended = not self.readers[0].is_alive()
            found = next(filter(matches, map(json.loads, list(self.lines))), None)
            assert found or not ended, f"ended without {what}\n{self.finish()}"
            return found

        return eventually(f"{what}: {self.command}\n{''.join(self.lines + self.error_lines)}", event, seconds or self.event_seconds, self.poll_seconds)

    def finish(self, seconds: float = HARD_TIMEOUT) -> Answer:
        late = False
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            late = True
        took = time.monotonic() - self.since
        self.stop()
        answer = Answer(self.process.returncode, "".join(self.lines), self.stderr(), took, self.command)
        if late:
            raise ProcessTimeout(f"did not end within {seconds} s\n{answer}")
        return answer
