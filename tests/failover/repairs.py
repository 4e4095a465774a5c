"""Repairs the states of broken_states.py by the printed hints and with each --keep, and compares the keys before and after every command."""
import json
import re
import shlex
from pathlib import Path

from broken_states import KEY, BrokenState, keys_of
from generated import Case, Outcome, is_writable
from program import Answer
from servers import Server

MOST_COMMANDS = 8
HINT = re.compile(r'"hint":\s*("(?:[^"\\]|\\.)*")')
COMMAND = re.compile(r"redisctl ((?:failover|heal|resume|abort)\b[^;\n]*)")
REFUSED_BY_KEEP = re.compile(r"preflight checks: .*\bkeep\b")


class Violation(Exception):
    pass


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Violation(otherwise)


def last_document(answer: Answer) -> dict:
    """A change prints one line for each event before its result."""
    if '"kind":"Event"' in answer.out:
        return json.loads(answer.out.splitlines()[-1])
    return answer.document if answer.out else {}


def hinted_commands(answer: Answer) -> list[list[str]]:
    hints = "\n".join(json.loads(hint) for hint in HINT.findall(answer.out))
    return [shlex.split(command) for command in COMMAND.findall(hints or answer.err) if "--dry-run" not in command]


def kept_by(words: list[str]) -> str | None:
    return words[words.index("--keep") + 1] if "--keep" in words else None


class Repair:
    def __init__(self, case: Case, state: BrokenState):
        self.case, self.state = case, state
        self.target = [word for node in state.nodes for word in ("--host", node.address)]
        self.transcript = [state.describe()]
        self.own_choice: Server | None = None  # chosen without a recommendation
        self.tried: list[list[str]] = []  # since the last change

    def run(self, keep: Server | None) -> None:
        answer = self.start_with(keep) if keep else None
        while not self.state.is_healthy():
            words = (answer and self.next_command(answer)) or self.next_command(self.redisctl("status", *self.target, "--json"))
            require(words, "the hints lead to a dead end")
            require(self.case.outcome.commands < MOST_COMMANDS, "the hints do not end")
            answer = self.change(words)
        require(is_writable(self.state.masters()[0]), "the hints end with a master that refuses writes")

    def start_with(self, keep: Server) -> Answer:
        # The replica of a running master is promoted by a failover.
        has_master = self.state.root_of(keep) not in (None, keep)
        self.own_choice = keep
        answer = self.change(["heal", "--keep", keep.address, *self.target])
        require(has_master or not REFUSED_BY_KEEP.search(answer.err), "--keep refused a node that responds")
        return answer

    def next_command(self, answer: Answer) -> list[str] | None:
        return next((words for words in hinted_commands(answer) if words not in self.tried), None)

    def redisctl(self, *words: str) -> Answer:
        answer = self.case.redisctl(*words)
        self.transcript.append(f"$ {answer.command}\nexit {answer.code} {answer.err}".strip())
        if words[0] == "status":
            self.transcript += [f"  hint: {hint}" for hint in dict.fromkeys(HINT.findall(answer.out))]
        return answer

    def change(self, words: list[str]) -> Answer:
        self.tried.append(words)
        flags = [["--json"], ["--confirm", self.state.nodes[0].address]]
        if words[0] == "heal":
            flags.append(["--apply"])
        before = {node: keys_of(node) for node in self.state.running}
        answer = self.redisctl(*words, *(word for flag in flags if flag[0] not in words for word in flag))
        self.case.outcome.commands += 1
        self.case.outcome.seconds += answer.seconds
        self.state.settle()
        result = last_document(answer)
        if result.get("changed"):
            self.tried.clear()
            self.transcript.append(self.state.describe())

        kept_address = kept_by(words) or result.get("to")
        kept = next((node for node in before if node.address == kept_address), None)
        if kept:
            require(before[kept] <= keys_of(kept), "the kept node lost keys")
        self.check_discarded(before, result)
        if answer.code == 0 and words[0] == "heal":
            require(self.state.is_healthy(), "heal exited with 0, but the instance is still broken")
        if result.get("outcome") == "done":
            require(self.state.masters() == [kept], "the result is done, but the kept node is not the only master")
            self.check_choice(before, kept)
        return answer

    def check_discarded(self, before: dict[Server, set[bytes]], result: dict) -> None:
        discarded = set().union(*before.values()).difference(*map(keys_of, before))
        files = [Path(entry["file"]) for entry in result.get("unshared", []) if entry["file"]]
        unsaved = discarded.difference(*(KEY.findall(file.read_bytes()) for file in files))
        self.case.outcome.lost += len(unsaved)
        require(not unsaved, "discarded keys are in no file that the result names")
        require(not discarded or result["lostBytes"] != 0, "keys were discarded, but the result reports no loss")

    def check_choice(self, before: dict[Server, set[bytes]], kept: Server) -> None:
        if kept is self.own_choice:
            return
        chosen = keys_of(kept)
        for other in before.values():
            # Clients begin to fill an empty master at once, so it need not have zero keys.
            is_emptied = chosen.isdisjoint(other) and 10 * len(chosen) < len(other)
            require(not is_emptied, "the hints chose an empty node")
            require(not chosen < other, "the hints chose a strictly older node")


def repair(seed: int, keep: int | None = None) -> Outcome:
    """Starts with `heal --keep` for the node with this number, or else with `status`."""
    with Case(seed) as case:
        state = BrokenState(case)
        node = None if keep is None else state.nodes[keep]
        if node and node not in state.running:
            return case.outcome
        attempt = Repair(case, state)
        try:
            attempt.run(node)
        except Violation as violation:
            start = "the hints" if node is None else f"--keep {keep}"
            case.outcome.problem = "\n".join([f"violation: {violation} (starting with {start})", *attempt.transcript])
        return case.outcome


def every_repair(seed: int) -> Outcome:
    """Builds the state four times. The commands and seconds are those of following the hints."""
    outcomes = [repair(seed, keep) for keep in (None, 0, 1, 2)]
    first = outcomes[0]
    first.problem = "\n".join(outcome.problem for outcome in outcomes if outcome.problem)
    first.lost = sum(outcome.lost for outcome in outcomes)
    return first
