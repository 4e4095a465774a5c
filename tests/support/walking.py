"""The walk: a tired person types `redisctl status`, pastes the first command that is printed, as it is printed, and answers what is asked; and so on."""
import os
import re
import select
import shlex
from typing import Callable

from hints import VIEW
from keyboard import Keyboard
from program import REDISCTL
from servers import eventually

# A command to paste stands after what it is for ("hint:", "Next:"), or alone in its line.
DRIFT_REMEDY = r"to (?:protect the failover|keep this master|return to the initial)[^:]*: "
COMMAND = re.compile(rf"^\s*(?:[a-z -]+: +)?(?:{DRIFT_REMEDY})?(redisctl .+?)\s*$", re.MULTILINE | re.IGNORECASE)
YES = re.compile(r"\[y/N\] $")
NAME = re.compile(r"To confirm, type the name of the instance \((.+)\): $")
MOST_PASTED = 3
SETTLED_IN = 20  # links come up, a Sentinel hears
SILENT_FOR = 90  # longer than any command says nothing: it waits for an answer


def answer_to_prompt(terminal: Keyboard) -> str:
    """Waits for the question of a change, and returns the keys that agree to it."""
    while not YES.search(terminal.shown):
        if name := NAME.search(terminal.shown):
            return f"{name[1]}\n"
        assert select.select([terminal.fd], [], [], SILENT_FOR)[0] and terminal.read(), f"no prompt\n{terminal.shown}"
    return "y\n"


class Pasted:
    """One line in a shell on a terminal of its own."""

    def __init__(self, line: str, env: dict):
        self.line, answered = line, 0
        with Keyboard(["bash", "--norc", "-c", line], env, columns=500) as shell:
            while self.speaks(shell):
                asked = shell.shown[answered:]
                if name := NAME.search(asked):
                    os.write(shell.fd, f"{name[1]}\n".encode())
                elif YES.search(asked):
                    os.write(shell.fd, b"y\n")
                else:
                    continue
                answered = len(shell.shown)
            self.text, self.code = shell.shown, shell.end()

    def speaks(self, shell: Keyboard) -> bool:
        assert select.select([shell.fd], [], [], SILENT_FOR)[0], f"$ {self.line}\n{shell.shown}\nsays nothing more"
        return shell.read()

    def __str__(self) -> str:
        return f"$ {self.line}\n{self.text}exit {self.code}\n"


class Walk:
    """What was typed and shown, from the first `status` on."""

    def __init__(self, aim: list, env: dict):
        self.status = shlex.join(["redisctl", "status", "--fail-on", "warning", *aim])
        self.env = env | {"PATH": f"{REDISCTL.parent}:{os.environ['PATH']}", "TERM": "dumb"}
        self.seen = []

    def paste(self, line: str) -> Pasted:
        self.seen.append(Pasted(line, self.env))
        return self.seen[-1]

    def go(self, meanwhile: Callable = lambda: None) -> "Walk":
        """Until `status` is content. Fails where no way on is printed, or the way is longer than it may be. `meanwhile`: what others do behind each command."""
        said, pasted, has_waited = self.paste(self.status), [], False
        while said.code:
            # The fixtures have no chart to deploy values to, so the user ends a drift by moving the master back.
            text = said.text.replace("redisctl harden", "redisctl return-home")
            commands = COMMAND.findall(text)
            assert commands, f"no command is printed\n{self}"
            # A remedy in words, such as "wait", is all that a passing state needs.
            if VIEW.fullmatch(commands[0]) and not has_waited:
                said, has_waited = self.settled(), True
                continue
            has_waited = False
            assert commands[0] not in pasted, f"the first hint returns to an earlier one\n{self}"
            assert not VIEW.fullmatch(commands[0]), f"the first hint only names another view\n{self}"
            assert len(pasted) < MOST_PASTED, f"more than {MOST_PASTED} commands\n{self}"
            pasted.append(commands[0])
            said = self.paste(commands[0])
            meanwhile()
            if said.code == 0:
                said = self.settled()
        return self

    def follow(self, text: str) -> "Walk":
        """Pastes the first command in the text, then the first one in its output, until one succeeds."""
        for _ in range(MOST_PASTED):
            commands = COMMAND.findall(text)
            assert commands, f"no command is printed\n{text}\n{self}"
            said = self.paste(commands[0])
            if said.code == 0:
                return self
            text = said.text
        raise AssertionError(f"more than {MOST_PASTED} commands\n{self}")

    def settled(self) -> Pasted:
        """The status once it is good, or as it stays."""
        last = []

        def good() -> bool:
            last[:] = [Pasted(self.status, self.env)]
            return last[0].code == 0

        try:
            eventually("status is content", good, SETTLED_IN, 0.5)
        except AssertionError:
            pass
        self.seen += last
        return last[0]

    def __str__(self) -> str:
        return "\n".join(map(str, self.seen))
