"""Mutations of ACL users: each permission removed, and each user missing, disabled or with another password."""
import logins
from logins import APPLICATION, HELLO_CHANNEL, OPERATOR, PEER, REPLICATION, SENTINEL
from mutation import RECONNECT, Mutation, Step, row, send

ANY = ("acl", "acl+sentinel")
WITH_SENTINELS = ("acl+sentinel",)
WITHOUT_SENTINELS = ("acl",)
# The operator has all rights. These are the ones that a failover by redisctl or a diagnosis may use.
OPERATOR_COMMANDS = ("replicaof", "info", "role", "ping", "config|get", "config|set", "config|rewrite", "client|kill", "client|list", "acl|log", "multi", "set")


def without_command(target: str, user: str, command: str, systems: tuple[str, ...], *then: Step) -> Mutation:
    words = (f"+{command}", command.upper().replace("|", " "), *([command] if "|" in command else []))
    return row(target, f"acl.{user}.no-{command.replace('|', '-')}", systems, words, send(f"ACL SETUSER {user} -{command}"), *then)


def with_rules(target: str, user: str, name: str, rules: str, systems: tuple[str, ...], words: tuple[str, ...], **options: object) -> Mutation:
    return row(target, f"acl.{user}.{name}", systems, words, send(f"ACL SETUSER {user} {rules}"), **options)


def locked_out(target: str, user: str, systems: tuple[str, ...]) -> list[Mutation]:
    """An open connection stays logged in unless its user is deleted, so the user's connections are closed."""
    changes = {"missing": f"ACL DELUSER {user}", "disabled": f"ACL SETUSER {user} off", "other-password": f"ACL SETUSER {user} resetpass >{{wrong}}"}
    disconnect = {name: [] if name == "missing" else [send(f"CLIENT KILL USER {user}")] for name in changes}
    return [row(target, f"acl.{user}.{name}", systems, user, send(change), *disconnect[name]) for name, change in changes.items()]


KEYS, CHANNELS, HELLO = ("~app:*", "app:*"), ("&app:*", "app:*"), (f"&{HELLO_CHANNEL}", HELLO_CHANNEL)

APPLICATION_ROWS = [
    *(without_command("candidate", APPLICATION, command, ANY) for command in logins.APPLICATION_COMMANDS),
    *(without_command("master", APPLICATION, command, ANY) for command in ("set", "select")),
    with_rules("candidate", APPLICATION, "no-keys", "resetkeys", ANY, KEYS),
    with_rules("candidate", APPLICATION, "other-keys", "resetkeys ~other:*", ANY, KEYS),
    with_rules("candidate", APPLICATION, "read-only-keys", "resetkeys %R~app:*", ANY, KEYS),
    with_rules("candidate", APPLICATION, "write-only-keys", "resetkeys %W~app:*", ANY, KEYS),
    with_rules("candidate", APPLICATION, "no-channels", "resetchannels", ANY, CHANNELS),
    with_rules("candidate", APPLICATION, "no-write-category", "-@write", ANY, ("@write", "+@write", "-@write", "+set", "SET")),
    with_rules("master", APPLICATION, "no-keys", "resetkeys", ANY, KEYS),
    with_rules("candidate", APPLICATION, "more-rights", "+@read ~other:*", ANY, (APPLICATION,), harmless=True),
    with_rules("candidate", APPLICATION, "second-password", ">{wrong}", ANY, (APPLICATION,), harmless=True),
    with_rules("master", "report", "unused-user", "on >{wrong} ~* +@read", ANY, ("report",), harmless=True),
    *locked_out("candidate", APPLICATION, ("acl+sentinel", "acl")),
    *locked_out("master", APPLICATION, ANY),
    *locked_out("follower", APPLICATION, ANY)[:1],
    *(without_command("sentinel", APPLICATION, command, WITH_SENTINELS) for command in logins.DISCOVERY_COMMANDS),
    *locked_out("sentinel", APPLICATION, WITH_SENTINELS),
]

REPLICATION_ROWS = [
    *(without_command("master", REPLICATION, command, ANY, RECONNECT) for command in logins.REPLICATION_COMMANDS),
    *(without_command("candidate", REPLICATION, command, ANY) for command in logins.REPLICATION_COMMANDS),
    *locked_out("master", REPLICATION, ANY),
    *locked_out("candidate", REPLICATION, ANY),
]

SENTINEL_ROWS = [
    *(without_command("candidate", SENTINEL, command, WITH_SENTINELS) for command in logins.SENTINEL_COMMANDS),
    *(without_command("follower", SENTINEL, command, WITH_SENTINELS) for command in ("slaveof", "ping", "info", "config|rewrite")),
    *(without_command("master", SENTINEL, command, WITH_SENTINELS) for command in ("ping", "info", "publish")),
    with_rules("candidate", SENTINEL, "no-channels", "resetchannels", WITH_SENTINELS, HELLO),
    row("servers", f"acl.{SENTINEL}.no-channels", WITH_SENTINELS, HELLO, send(f"ACL SETUSER {SENTINEL} resetchannels"),
        Step("the Sentinels are reset", lambda system, _: [each.command("SENTINEL", "RESET", logins.MASTER_NAME) for each in system.sentinels])),
    *locked_out("candidate", SENTINEL, WITH_SENTINELS),
    *locked_out("follower", SENTINEL, WITH_SENTINELS)[:1],
    *locked_out("master", SENTINEL, WITH_SENTINELS)[:1],
]

PEER_ROWS = [
    *(without_command("sentinel", PEER, command, WITH_SENTINELS) for command in logins.PEER_COMMANDS),
    without_command("sentinels", PEER, "sentinel|is-master-down-by-addr", WITH_SENTINELS),
    with_rules("sentinel", PEER, "no-channels", "resetchannels", WITH_SENTINELS, HELLO),
    *locked_out("sentinels", PEER, WITH_SENTINELS),
]

OPERATOR_ROWS = [
    *(without_command("candidate", OPERATOR, command, WITHOUT_SENTINELS) for command in OPERATOR_COMMANDS),
    without_command("follower", OPERATOR, "replicaof", WITHOUT_SENTINELS),
    with_rules("candidate", OPERATOR, "no-keys", "resetkeys", WITHOUT_SENTINELS, ("~*", "allkeys")),
    with_rules("candidate", OPERATOR, "no-channels", "resetchannels", WITHOUT_SENTINELS, ("&*", "allchannels")),
    *locked_out("candidate", OPERATOR, WITHOUT_SENTINELS),
]

ROWS = [*APPLICATION_ROWS, *REPLICATION_ROWS, *SENTINEL_ROWS, *PEER_ROWS, *OPERATOR_ROWS]
