"""Runs redisctl as the operator of a system does: with all addresses and the operator's logins."""
import re
from typing import NamedTuple

from logins import OPERATOR
from program import Answer, redisctl
from systems import System

# With the default of 10 s, doctor reports healthy nodes as unreachable on an overloaded test machine.
DOCTOR_TIMEOUT = "25s"


class Finding(NamedTuple):
    code: str
    severity: str
    message: str
    hint: str


def password_file(system: System, name: str, password: str) -> str:
    path = system.root / name
    path.touch(0o600)
    path.write_text(password)
    return str(path)


def target_flags(system: System) -> list[str]:
    flags = [word for node in system.servers for word in ("--host", node.address)]
    flags += ["--password-file", password_file(system, "node-login", system.login(OPERATOR)[-1]), *(["--user", OPERATOR] if system.has_acl else [])]
    if system.has_sentinels:
        flags += [word for node in system.sentinels for word in ("--sentinel", node.address)]
        flags += ["--sentinel-password-file", password_file(system, "sentinel-login", system.login(OPERATOR, at_sentinel=True)[-1])]
        flags += ["--sentinel-user", OPERATOR] if system.has_acl else []
    if system.has_tls:
        flags += ["--tls", "--cacert", system.certificates["ca.crt"], "--cert", system.certificates["client.crt"], "--key", system.certificates["client.key"]]
    return flags


def run(system: System, *words: str) -> Answer:
    return redisctl(*words, env={"XDG_STATE_HOME": str(system.root / "state")})


def run_confirmed(system: System, words: list[str]) -> Answer:
    """Adds --apply, --yes or --confirm when redisctl asks for it. Not every command accepts these flags."""
    end = words.index("--") if "--" in words else len(words)
    added: list[str] = []
    while True:
        answer = run(system, *words[:end], *added, *words[end:])
        asked = re.findall(r"--confirm [^\s']+|--yes", answer.err) if answer.code != 0 and "not confirmed" in answer.err else []
        if words[0] == "heal" and answer.code == 1 and "--apply" in answer.out + answer.err:
            asked.append("--apply")
        missing = [flag for flag in asked if flag.split()[0] not in [*words[:end], *added]]
        if not missing:
            return answer
        added += missing[0].split()


def error_of(answer: Answer) -> str:
    return f"exit {answer.code}: {' '.join((answer.err or answer.out).split())[:400]}"


def doctor(system: System) -> list[Finding]:
    return findings(system, "doctor")


def findings(system: System, command: str) -> list[Finding]:
    """Errors of the document are listed too, with the severity "error", which the judge does not count as a warning."""
    document = run(system, command, "--json", "--timeout", DOCTOR_TIMEOUT, *target_flags(system)).document
    errors = [*document.get("errors", []), *([document["error"]] if "error" in document else [])]
    entries = [*document.get("findings", []), *({**error, "severity": "error"} for error in errors)]
    return [Finding(*(entry.get(name) or "" for name in Finding._fields)) for entry in entries]
