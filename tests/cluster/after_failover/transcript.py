"""The record of one trial, written as it happens."""
import time
from pathlib import Path


class Transcript:
    def __init__(self, file: Path):
        self.file, self.began = file, time.monotonic()
        file.write_text("")

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.began

    def note(self, text: object) -> None:
        """With the time of day in UTC, which the servers' logs have."""
        with self.file.open("a") as file:
            file.write(f"[{time.strftime('%T', time.gmtime())} {self.seconds:5.1f} s] {str(text).rstrip()}\n")
