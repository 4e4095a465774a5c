"""The users, passwords and minimal rights of the systems under test."""
MASTER_NAME = "mymaster"
HELLO_CHANNEL = "__sentinel__:hello"

APPLICATION, REPLICATION, SENTINEL, PEER, OPERATOR, HARNESS = "shop", "replicator", "watcher", "voter", "oncall", "harness"
NODE_PASSWORD, SENTINEL_PASSWORD, WRONG_PASSWORD = "node-secret-4f1c9a7e2b", "sentinel-secret-8d3e6b0a51", "other-secret-c27b95e0d4"

APPLICATION_COMMANDS = ("select", "role", "set", "get", "del", "hset", "hgetall", "rpush", "lrange", "sadd", "smembers", "zadd", "zrange", "xadd", "xrange",
                        "pexpire", "pttl", "multi", "exec", "eval", "publish")
# These two lists are those of the Redis manual's page on ACLs.
REPLICATION_COMMANDS = ("psync", "replconf", "ping")
SENTINEL_COMMANDS = ("multi", "slaveof", "ping", "exec", "subscribe", "config|rewrite", "role", "publish", "info", "client|setname", "client|kill",
                     "script|kill")
# What one Sentinel sends to another, and what a client needs to find the master.
PEER_COMMANDS = ("ping", "publish", "client|setname", "sentinel|is-master-down-by-addr")
DISCOVERY_COMMANDS = ("sentinel|get-master-addr-by-name", "sentinel|master")


def allow(commands: tuple[str, ...]) -> str:
    return " ".join(f"+{command}" for command in commands)


NODE_USERS = {
    APPLICATION: f"~app:* &app:* {allow(APPLICATION_COMMANDS)}",
    REPLICATION: allow(REPLICATION_COMMANDS),
    SENTINEL: f"&{HELLO_CHANNEL} {allow(SENTINEL_COMMANDS)}",
    OPERATOR: "~* &* +@all",
    HARNESS: "~* &* +@all",
}
SENTINEL_USERS = {
    APPLICATION: allow(DISCOVERY_COMMANDS),
    PEER: f"&{HELLO_CHANNEL} {allow(PEER_COMMANDS)}",
    OPERATOR: "~* &* +@all",
    HARNESS: "~* &* +@all",
}


def password_of(user: str) -> str:
    return f"{user[::-1]}-secret-6a90f3d1c8"


def user_lines(users: dict[str, str]) -> list[str]:
    return ["user default off", *(f"user {name} on >{password_of(name)} resetchannels {rights}" for name, rights in users.items())]
