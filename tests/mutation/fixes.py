"""Carries out the fix that a hint prints: redisctl commands, and these forms in words.

    set "DIRECTIVE VALUE", … in FILE on NODE, and restart it
    remove "DIRECTIVE…" from FILE on NODE, and restart it       removes the lines that start with these words
    make PATH writable on NODE                                  exactly this file or directory
    send "COMMAND" to NODE, NODE…                               for what `redisctl exec` refuses
    if NODE replicates from itself, send it "COMMAND"
    send SIGUSR1 to the child process of NODE                   the fork that saves, if there is one

NODE is HOST:PORT. FILE is the path of the node's config file, or its base name (redis.conf, sentinel.conf) for a node that cannot be asked.
PASSWORD and `--value-file FILE` stand for the correct password of the login concerned, `--to-password-file FILE` for the one that a mutation has set.
"""
import contextlib
import functools
import os
import re
import shlex
import signal
import stat
from pathlib import Path

import config_file
import logins
import operator_cli
from hints import COMMAND
from nodes import Node
from systems import System
from waiting import NotMet, problem_of

NODE = r"(?P<node>[\w.]+:\d+)"
SET = re.compile(rf'\bset "(?P<directive>[^\n]+?)" in (?P<file>\S+) on {NODE}, and restart it')
REMOVE = re.compile(rf'\bremove "(?P<directive>[^\n]+?)" from (?P<file>\S+) on {NODE}, and restart it')
MAKE_WRITABLE = re.compile(rf"\bmake (?P<path>\S+) writable on {NODE}")
SEND = re.compile(r'\bsend "(?P<command>[^"\n]+)" to (?P<nodes>[\w.]+:\d+(?:, [\w.]+:\d+)*)')
SEND_IF_OWN_REPLICA = re.compile(rf'\bif {NODE} replicates from itself, send it "(?P<command>[^"\n]+)"')
STOP_CHILD = re.compile(rf"\bsend SIGUSR1 to the child process of {NODE}")
# hints.COMMAND ends a command at an unquoted | or >, as a shell does. A rule such as +config|rewrite or >PASSWORD has to be quoted.
PATTERNS = (SET, REMOVE, MAKE_WRITABLE, SEND, SEND_IF_OWN_REPLICA, STOP_CHILD, COMMAND)


def steps_in(hint: str) -> list[re.Match]:
    found = [match for pattern in PATTERNS for match in pattern.finditer(hint) if pattern is not COMMAND or match[1] == "redisctl"]
    return sorted(found, key=re.Match.start)


def node_named(system: System, address: str) -> Node:
    if node := system.node_at(int(address.rpartition(":")[2])):
        return node
    raise NotMet(f"{address} is not a node of the system")


def password_for(system: System, words: list[str], position: int, at_sentinel: bool) -> str:
    """The nearest setting or user before the placeholder says which login is meant."""
    settings = {"masterauth": (logins.REPLICATION, False), "primaryauth": (logins.REPLICATION, False), "auth-pass": (logins.SENTINEL, False),
                "sentinel-pass": (logins.PEER, True), "requirepass": (logins.APPLICATION, at_sentinel)}
    for index in reversed(range(position)):
        word = words[index].lower()
        if word in settings:
            return system.login(*settings[word])[-1]
        if word in ("setuser", "user"):
            return system.login(words[index + 1], at_sentinel)[-1]
    raise NotMet("the login that PASSWORD stands for is not clear")


def with_passwords(system: System, words: list[str], at_sentinel: bool) -> list[str]:
    filled = list(words)
    for index, word in enumerate(words):
        if word in ("PASSWORD", ">PASSWORD"):
            filled[index] = word.replace("PASSWORD", password_for(system, words, index, at_sentinel))
        elif word == "FILE" and words[index - 1] == "--value-file":
            filled[index] = operator_cli.password_file(system, "value", password_for(system, words, len(words), at_sentinel))
        elif word == "FILE" and words[index - 1] == "--to-password-file":
            filled[index] = operator_cli.password_file(system, "other-login", logins.WRONG_PASSWORD)
    return filled


def run_command(system: System, line: str) -> None:
    try:
        words = shlex.split(line)
    except ValueError as error:
        raise NotMet(f"a shell cannot parse it: {error}") from None
    if not {"--host", "--sentinel"} & set(words):
        raise NotMet("it lacks the target")
    selected = {value for flag, value in zip(words, words[1:], strict=False) if flag == "--node"}
    at_sentinel = any(sentinel.address in selected for sentinel in system.sentinels)
    answer = operator_cli.run_confirmed(system, with_passwords(system, words, at_sentinel))
    if answer.code != 0:
        raise NotMet(operator_cli.error_of(answer))


def edit_and_restart(system: System, step: re.Match) -> None:
    node = node_named(system, step["node"])
    if step["file"] not in (str(node.config_file), node.config_file.name):
        raise NotMet(f"the node's config file is {node.config_file}")
    # Otherwise the restart alone would undo a mutation that was made by a command. A Sentinel saves by itself.
    if not node.sentinel:
        problem_of(lambda: node.command("CONFIG", "REWRITE"))
    if step.re is SET:
        directives = [" ".join(with_passwords(system, text.split(" "), node.sentinel)) for text in step["directive"].split('", "')]
        node.restart(lambda lines: functools.reduce(config_file.with_directive, directives, lines))
        return
    prefix = step["directive"].rstrip(" .…")
    current = node.config_file.read_text().splitlines()
    if config_file.without(current, prefix) == current:
        raise NotMet("the file has no such line")
    node.restart(lambda lines: config_file.without(lines, prefix))


def make_writable(system: System, step: re.Match) -> None:
    path = Path(step["path"]).resolve()
    if not path.is_relative_to(node_named(system, step["node"]).folder.resolve()) or not path.exists():
        raise NotMet("the node has no such file or directory")
    path.chmod(path.stat().st_mode | stat.S_IWUSR)


def send(system: System, step: re.Match) -> None:
    for address in step["nodes"].split(", "):
        node_named(system, address).command(*step["command"].split())


def send_if_own_replica(system: System, step: re.Match) -> None:
    node = node_named(system, step["node"])
    if node.info("replication").get("master_port") == str(node.port):
        node.command(*step["command"].split())


def stop_child(system: System, step: re.Match) -> None:
    for pid in node_named(system, step["node"]).children():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGUSR1)


def carry_out(system: System, step: re.Match) -> None:
    """Raises NotMet if the step cannot be done as printed."""
    if step.re is COMMAND:
        run_command(system, step[2])
        return
    actions = {SET: edit_and_restart, REMOVE: edit_and_restart, MAKE_WRITABLE: make_writable, SEND: send, SEND_IF_OWN_REPLICA: send_if_own_replica,
               STOP_CHILD: stop_child}
    actions[step.re](system, step)
