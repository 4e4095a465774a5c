"""The commands that the user types, and the first hint of `status`."""
import os
import re
from pathlib import Path

from outages.audit import keys_in_files
from program import REDISCTL, Answer
from testbed import helm
from walking import Pasted, Walk
from world.program import environment, redisctl

from .release import Release

# How late a busy machine lets a server reply is not the subject of these trials.
LOAD_FLAGS = ("--override", "latency", "--handover-timeout", "8s")
MOVES_MASTER = re.compile(r"redisctl (failover|return-home)\b(?!.*--accept-data-loss)")
# A command stands alone in its line or after a colon, and ends its clause.
COMMAND = re.compile(r"(?:^|:) +((?:redisctl|kubectl|helm) [^;\n]+)", re.MULTILINE)
MAX_WAITS = 2


def first_hint(output: str) -> str | None:
    label = re.search(r"^(?:redisctl: )? *(?:hint|next)(?=:)", output, re.MULTILINE | re.IGNORECASE)
    command = label and COMMAND.search(re.sub(r"\\\n *", "", output[label.end():]))
    return command[1].strip() if command else None


def is_plan(command: str) -> bool:
    return "--dry-run" in command or (command.startswith("redisctl heal") and "--apply" not in command)


class User:
    def __init__(self, release: Release):
        self.release, self.note = release, release.note
        self.home, programs = release.directory / "home", release.directory / "bin"
        self.home.mkdir()
        programs.mkdir()
        (programs / "redisctl").symlink_to(REDISCTL)  # a hint needs that name, whatever the program's own is
        (programs / "helm").symlink_to(helm.program(release.helm_version))
        self.terminal = Walk([], environment(HOME=str(self.home)))
        self.terminal.env["PATH"] = f"{programs}{os.pathsep}{os.environ['PATH']}"
        self.findings: list[list[str]] = []  # the codes of each status
        self.pasted: list[str] = []

    def run(self, *words: str) -> Answer:
        """Without a terminal, so a change that needs more than its flags is refused."""
        self.note(f"$ redisctl {' '.join(words)}")
        answer = redisctl(*words, "-n", self.release.namespace, HOME=str(self.home), timeout=300)
        self.note(f"exit {answer.code}\n{answer.said}")
        return answer

    def type(self, command: str) -> Pasted:
        """On a terminal, where the user agrees to every prompt."""
        self.note(f"$ {command}")
        output = self.terminal.paste(command)
        self.note(f"exit {output.code}\n{output.text}")
        return output

    def status_document(self) -> dict:
        return redisctl("status", "--json", "-n", self.release.namespace, HOME=str(self.home), timeout=120).document

    def instance_name(self) -> str:
        return self.status_document()["items"][0]["name"]

    def status(self) -> str | None:
        """Returns the first hint."""
        screen = self.type(f"redisctl status -n {self.release.namespace}").text
        findings = self.status_document().get("findings", [])
        self.findings.append([finding["code"] for finding in findings])
        self.note("\n    ".join(["findings of status --json:", *(f"{f['code']}: {f['message']}" for f in findings)]))
        return first_hint(screen)

    def paste(self, command: str) -> Pasted:
        self.pasted.append(command)
        return self.type(" ".join([command, *LOAD_FLAGS]) if MOVES_MASTER.match(command) else command)

    def follow_first_hint(self) -> None:
        """At most one change. A wait leads to the next status, and a plan to the command that applies it."""
        command = self.status()
        for _ in range(MAX_WAITS):
            if command and command.startswith("redisctl wait"):
                self.paste(command)
                command = self.status()
        if not command:
            return
        output = self.paste(command)
        if is_plan(command) and (change := first_hint(output.text)):
            self.paste(change)

    def saved_files(self) -> list[Path]:
        return [file for file in self.home.rglob("*") if file.suffix in (".resp", ".rdb", ".aof")]

    def saved_keys(self) -> set[str]:
        return keys_in_files(self.saved_files())
