"""Mutations of the directives in redis.conf, and of the servers' files."""
from mutation import BGSAVE, DROP_CLIENTS, FULL_RESYNC, RECONNECT, REDISCOVER, Mutation, Step, config_set, on, read_only, restart_with, row, send
from nodes import Node
from systems import SETUP_SECONDS, System

PLAIN = ("password", "password+sentinel", "tls")
ACL = ("acl", "acl+sentinel")
ANY = ("password", "acl", "tls", "password+sentinel", "acl+sentinel", "tls+sentinel")
SENTINEL = ("password+sentinel", "acl+sentinel", "tls+sentinel")
PLAIN_SENTINEL = ("password+sentinel",)
TLS = ("tls", "tls+sentinel")
TLS_SENTINEL = ("tls+sentinel",)
# Newer and older spellings of one directive.
ALIASES = {"masterauth": ("primaryauth",), "masteruser": ("primaryuser",), "replica-priority": ("slave-priority",)}


def setting(target: str, name: str, systems: tuple[str, ...], settings: str, *then: Step, also: tuple[str, ...] = (), **options: object) -> Mutation:
    """CONFIG SET. The first directive of `settings` is the one to be named, or any of `also`."""
    directive = settings.split()[0]
    return row(target, f"{directive}.{name}", systems, (directive, *ALIASES.get(directive, ()), *also), config_set(settings), *then, **options)


def harmless(target: str, settings: str, *then: Step, systems: tuple[str, ...] = ANY, **options: object) -> Mutation:
    return setting(target, "harmless", systems, settings, *then, harmless=True, **options)


def renamed(target: str, command: str, systems: tuple[str, ...], *then: Step, **options: object) -> Mutation:
    """Only for systems without ACL users: a server does not start if a user's rule names an unknown command."""
    return row(target, f"rename-command.{command.lower()}", systems, ("rename-command", command), restart_with(f'rename-command {command} ""'), *then,
               **options)


def block_rdb_file(system: System, node: Node) -> None:
    """The resync after the restart creates the file, so it must end first."""
    system.require(system.settle(SETUP_SECONDS))
    (node.data_dir / "blocked").unlink(missing_ok=True)
    (node.data_dir / "blocked").mkdir()


def certificate(name: str, prefix: str = "tls") -> str:
    return f"{prefix}-cert-file {{certs}}/{name}.crt {prefix}-key-file {{certs}}/{name}.key"


LOGIN = [
    setting("candidate", "wrong", ANY, "masterauth {wrong}", RECONNECT),
    setting("candidate", "empty", PLAIN, "masterauth ''", RECONNECT),
    setting("candidate", "wrong-for-user", ACL, "masterauth {wrong}", RECONNECT),
    setting("follower", "wrong-latent", ANY, "masterauth {wrong}"),
    setting("follower", "empty-latent", SENTINEL, "masterauth ''"),
    setting("master", "empty", ANY, "masterauth ''"),
    setting("candidate", "empty", ACL, "masteruser ''", RECONNECT),
    setting("candidate", "unknown", ACL, "masteruser nobody", RECONNECT),
    setting("candidate", "without-acl", PLAIN, "masteruser nobody", RECONNECT),
    setting("follower", "empty-latent", ACL, "masteruser ''"),
    setting("follower", "unknown-latent", ("acl+sentinel", "acl"), "masteruser nobody"),
    setting("master", "other", PLAIN, "requirepass {wrong}", RECONNECT, also=("password sync",)),
    setting("candidate", "other", PLAIN, "requirepass {wrong}", also=("password sync",)),
    setting("candidate", "other-with-sentinels", PLAIN_SENTINEL, "requirepass {wrong}", DROP_CLIENTS, also=("password sync",)),
    setting("follower", "other", PLAIN, "requirepass {wrong}", also=("password sync",)),
    setting("candidate", "empty", PLAIN, "requirepass ''", also=("password sync",)),
    harmless("candidate", "protected-mode no"),
    harmless("candidate", "acllog-max-len 0", systems=ACL),
    harmless("candidate", "acl-pubsub-default allchannels", systems=ACL),
]

ADDRESS = [
    setting("candidate", "other-address", ANY, "bind 127.0.0.2", DROP_CLIENTS),
    setting("follower", "other-address", SENTINEL, "bind 127.0.0.2", DROP_CLIENTS),
    setting("candidate", "other-address", SENTINEL, "bind-source-addr 127.0.0.2", RECONNECT, REDISCOVER, also=("replica-announce-ip",)),
    setting("candidate", "closed", ("password", "acl"), "port 0", also=("bind",)),
    setting("candidate", "wrong", SENTINEL, "replica-announce-ip 127.0.0.2", RECONNECT, REDISCOVER),
    setting("follower", "wrong", SENTINEL, "replica-announce-ip 127.0.0.2", RECONNECT, REDISCOVER),
    setting("candidate", "wrong-without-sentinels", PLAIN, "replica-announce-ip 127.0.0.2", RECONNECT),
    setting("candidate", "hostname", SENTINEL, "replica-announce-ip localhost", RECONNECT, REDISCOVER, also=("resolve-hostnames",)),
    setting("candidate", "wrong", SENTINEL, "replica-announce-port {spare_port}", RECONNECT, REDISCOVER),
    setting("follower", "wrong", SENTINEL, "replica-announce-port {spare_port}", RECONNECT, REDISCOVER),
    setting("candidate", "of-the-master", SENTINEL, "replica-announce-port {master_port}", RECONNECT, REDISCOVER),
    setting("candidate", "wrong-without-sentinels", PLAIN, "replica-announce-port {spare_port}", RECONNECT),
    harmless("candidate", "replica-announce-ip 127.0.0.1", RECONNECT, systems=SENTINEL),
    harmless("candidate", "replica-announced no", systems=SENTINEL),
    row("candidate", "replicaof.wrong-port", ANY, ("replicaof", "REPLICAOF", "{spare_port}"), send("REPLICAOF 127.0.0.1 {spare_port}")),
    row("candidate", "replicaof.wrong-address", ANY, ("replicaof", "REPLICAOF", "127.0.0.2"), send("REPLICAOF 127.0.0.2 {master_port}")),
    row("candidate", "replicaof.itself", ANY, ("replicaof", "REPLICAOF", "itself"), send("REPLICAOF 127.0.0.1 {port}")),
    row("candidate", "replicaof.none", PLAIN, ("replicaof", "REPLICAOF", "masters"), send("REPLICAOF NO ONE")),
    row("follower", "replicaof.chained", ("password", "acl"), ("replicaof", "REPLICAOF"), send("REPLICAOF 127.0.0.1 {candidate_port}")),
]

REPLICATION = [
    setting("candidate", "zero", SENTINEL, "replica-priority 0", also=("priority 0",)),
    setting("candidate", "zero-without-sentinels", PLAIN, "replica-priority 0", also=("priority 0",)),
    harmless("candidate", "replica-priority 1000", systems=SENTINEL),
    harmless("candidate", "replica-read-only no"),
    setting("candidate", "flushed", ANY, "replica-read-only no", send("FLUSHALL")),
    setting("candidate", "key-deleted", SENTINEL, "replica-read-only no", send("SELECT 1"), send("DEL app:1:list")),
    setting("candidate", "value-overwritten", ANY, "replica-read-only no", send("SELECT 1"), send("SET app:1:string other")),
    setting("follower", "flushed", ANY, "replica-read-only no", send("FLUSHALL")),
    harmless("candidate", "replica-serve-stale-data no", systems=SENTINEL),
    setting("candidate", "no-without-sentinels", PLAIN, "replica-serve-stale-data no"),
    setting("master", "too-many", ANY, "min-replicas-to-write 3"),
    setting("candidate", "two", ANY, "min-replicas-to-write 2"),
    setting("servers", "two", SENTINEL, "min-replicas-to-write 2"),
    harmless("servers", "min-replicas-to-write 1", systems=SENTINEL),
    harmless("candidate", "min-replicas-max-lag 0 min-replicas-to-write 2"),
    setting("master", "long", ANY, "repl-diskless-sync-delay 3600", FULL_RESYNC),
    harmless("candidate", "repl-diskless-sync-delay 3600"),
    harmless("master", "repl-diskless-sync-max-replicas 1", FULL_RESYNC),
    harmless("master", "repl-diskless-sync no", FULL_RESYNC),
    harmless("candidate", "repl-diskless-load swapdb", FULL_RESYNC),
    harmless("follower", "repl-diskless-load on-empty-db", FULL_RESYNC),
    setting("master", "slow", ANY, "rdb-key-save-delay 60000000", FULL_RESYNC),
    setting("candidate", "below-ping-period", ANY, "repl-timeout 1"),
    setting("master", "short", ANY, "repl-timeout 2"),
    harmless("master", "repl-ping-replica-period 3600"),
    harmless("master", "repl-backlog-size 16384", RECONNECT),
    harmless("master", "repl-backlog-ttl 1"),
    harmless("master", "repl-disable-tcp-nodelay yes", RECONNECT),
    harmless("candidate", "replica-lazy-flush yes", FULL_RESYNC),
    harmless("candidate", "propagation-error-behavior panic"),
    harmless("master", "rdbcompression no", FULL_RESYNC),
    harmless("candidate", "sanitize-dump-payload yes", FULL_RESYNC, removed_in_valkey=9),
    harmless("master", "rdb-del-sync-files yes", FULL_RESYNC),
    harmless("master", "shutdown-timeout 0"),
    harmless("candidate", "replica-full-sync-buffer-limit 1", FULL_RESYNC, since="8.0"),
    harmless("servers", "dual-channel-replication-enabled yes", on("candidate", FULL_RESYNC), systems=PLAIN, since="valkey-8.0"),
    row("master", "dual-channel-replication-enabled.without-sync", ACL, ("dual-channel-replication-enabled", "+sync", "SYNC"),
        config_set("dual-channel-replication-enabled yes"), on("candidate", config_set("dual-channel-replication-enabled yes")), on("candidate", FULL_RESYNC),
        since="valkey-8.0"),
    harmless("candidate", "rdb-version-check relaxed", FULL_RESYNC, since="valkey-9.0"),
    row("candidate", "databases.fewer", ANY, "databases", restart_with("databases 4")),
    row("follower", "databases.fewer", SENTINEL, "databases", restart_with("databases 4")),
    row("master", "databases.fewer", PLAIN, "databases", restart_with("databases 4")),
    row("candidate", "databases.more", ANY, "databases", restart_with("databases 32"), harmless=True),
    row("candidate", "databases.fewer-but-enough", ANY, "databases", restart_with("databases 12"), harmless=True),
    row("master", "rdbchecksum.harmless", PLAIN, "rdbchecksum", restart_with("rdbchecksum no"), FULL_RESYNC, harmless=True),
]

CAPACITY = [
    setting("master", "full", ANY, "maxmemory 1mb"),
    setting("candidate", "full", ANY, "maxmemory 1mb"),
    setting("candidate", "evicts-as-master", SENTINEL, "maxmemory 1mb maxmemory-policy allkeys-lru"),
    setting("candidate", "evicts-expiring-keys", ANY, "maxmemory 1mb maxmemory-policy volatile-ttl"),
    setting("candidate", "evicts", ANY, "replica-ignore-maxmemory no maxmemory 1mb maxmemory-policy allkeys-random", also=("maxmemory",)),
    setting("follower", "evicts", ANY, "replica-ignore-maxmemory no maxmemory 1mb maxmemory-policy allkeys-random", also=("maxmemory",)),
    harmless("follower", "maxmemory 1mb"),
    harmless("candidate", "maxmemory 1gb"),
    harmless("candidate", "maxmemory-policy allkeys-lru"),
    harmless("candidate", "replica-ignore-maxmemory no"),
    setting("candidate", "small", ANY, "maxmemory-clients 256kb"),
    setting("master", "full", PLAIN, "maxclients 1"),
    setting("candidate", "full", ANY, "maxclients 1"),
    setting("follower", "full", SENTINEL, "maxclients 1", DROP_CLIENTS),
    harmless("candidate", "maxclients 100"),
    setting("master", "small", ANY, "proto-max-bulk-len 1mb"),
    setting("candidate", "small", ANY, "proto-max-bulk-len 1mb"),
    setting("master", "small", ANY, "client-query-buffer-limit 1mb"),
    setting("candidate", "small", ANY, "client-query-buffer-limit 1mb"),
    setting("master", "replica-small", ANY, "client-output-buffer-limit 'replica 16kb 0 0'"),
    setting("candidate", "normal-small", ANY, "client-output-buffer-limit 'normal 256kb 0 0'"),
    harmless("candidate", "client-output-buffer-limit 'pubsub 64kb 0 0'", systems=SENTINEL),
    harmless("candidate", "timeout 5", systems=SENTINEL),
    harmless("master", "tcp-keepalive 0"),
    harmless("candidate", "hz 2"),
    harmless("candidate", "busy-reply-threshold 1000"),
    harmless("candidate", "notify-keyspace-events KEA"),
    harmless("candidate", "hash-max-listpack-entries 0 zset-max-listpack-entries 0", FULL_RESYNC),
    harmless("candidate", "max-new-connections-per-cycle 1", since="valkey-8.0"),
    row("candidate", "tcp-backlog.harmless", ANY, "tcp-backlog", restart_with("tcp-backlog 16"), harmless=True),
]

DATA_DIR = ("{data_dir}", "dir")
CONFIG = ("{config_dir}", "{config_file}")
DISK = [
    row("master", "data-dir.save-fails", PLAIN, (*DATA_DIR, "stop-writes-on-bgsave-error"), read_only("data_dir"), BGSAVE),
    row("master", "data-dir.disk-sync-fails", PLAIN, DATA_DIR, config_set("repl-diskless-sync no stop-writes-on-bgsave-error no"), read_only("data_dir"),
        FULL_RESYNC),
    row("master", "data-dir.errors-ignored", ANY, DATA_DIR, config_set("stop-writes-on-bgsave-error no"), read_only("data_dir"), BGSAVE, harmless=True),
    row("candidate", "data-dir.sync-fails", ANY, DATA_DIR, read_only("data_dir"), FULL_RESYNC),
    row("follower", "data-dir.sync-fails", SENTINEL, DATA_DIR, read_only("data_dir"), FULL_RESYNC),
    row("candidate", "data-dir.save-fails", ANY, (*DATA_DIR, "stop-writes-on-bgsave-error"), config_set("replica-ignore-disk-write-errors yes"),
        read_only("data_dir"), BGSAVE),
    row("candidate", "data-dir.save-fails-and-exits", PLAIN, (*DATA_DIR, "replica-ignore-disk-write-errors"), read_only("data_dir"), BGSAVE,
        invisible="the replica exits at the next replicated write, and only its log has the reason"),
    row("candidate", "data-dir.latent", ANY, DATA_DIR, read_only("data_dir"), harmless=True),
    row("candidate", "data-dir.diskless-load", ANY, DATA_DIR, config_set("repl-diskless-load swapdb"), read_only("data_dir"), FULL_RESYNC, harmless=True),
    row("candidate", "config-dir.read-only", SENTINEL, CONFIG, read_only("config_dir"), harmless=True),
    row("follower", "config-dir.read-only", ANY, CONFIG, read_only("config_dir")),
    row("candidate", "config-file.read-only", ANY, CONFIG, read_only("config_file"), harmless=True),
    row("candidate", "dbfilename.is-a-directory", PLAIN, "dbfilename", restart_with("dbfilename blocked"),
        Step("mkdir blocked", block_rdb_file), FULL_RESYNC),
    harmless("candidate", "appendonly yes"),
    harmless("candidate", "appendfsync always appendonly yes"),
    harmless("follower", "save ''"),
]

RENAMED = [
    *(renamed("candidate", command, PLAIN_SENTINEL) for command in ("SLAVEOF", "CONFIG", "CLIENT", "INFO", "PING", "SUBSCRIBE", "PUBLISH")),
    *(renamed("candidate", command, PLAIN) for command in ("REPLICAOF", "PSYNC", "REPLCONF", "MULTI", "EXEC", "HSET", "PEXPIREAT", "EVAL", "DEL")),
    *(renamed("follower", command, PLAIN_SENTINEL) for command in ("SLAVEOF", "CONFIG")),
    *(renamed("follower", command, PLAIN) for command in ("REPLICAOF", "XADD")),
    *(renamed("master", command, PLAIN) for command in ("PSYNC", "REPLCONF", "PING")),
    *(renamed("candidate", command, PLAIN, harmless=True) for command in ("FLUSHALL", "KEYS", "DEBUG")),
]

TLS_SETTINGS = [
    setting("candidate", "off", TLS, "tls-replication no", RECONNECT),
    setting("follower", "off-latent", TLS, "tls-replication no"),
    setting("follower", "on-without-tls", ("password", "acl"), "tls-replication yes " + certificate("server") + " tls-ca-cert-file {certs}/ca.crt"),
    setting("master", "other-authority", TLS, "tls-ca-cert-file {certs}/other.crt", RECONNECT),
    setting("candidate", "other-authority", TLS, "tls-ca-cert-file {certs}/other.crt", RECONNECT),
    setting("follower", "other-authority", TLS_SENTINEL, "tls-ca-cert-file {certs}/other.crt", DROP_CLIENTS),
    setting("master", "expired", TLS, certificate("expired"), RECONNECT),
    setting("candidate", "expired", TLS, certificate("expired")),
    setting("candidate", "untrusted", TLS_SENTINEL, certificate("other"), DROP_CLIENTS),
    setting("candidate", "other-name", TLS, certificate("misnamed")),
    setting("candidate", "client-only", TLS, certificate("client")),
    setting("follower", "server-only", TLS, certificate("server-only"), also=("tls-client-cert-file",)),
    harmless("candidate", certificate("expiring"), systems=TLS),
    setting("candidate", "untrusted", TLS, certificate("other", "tls-client"), RECONNECT),
    setting("candidate", "expired", TLS, certificate("expired", "tls-client"), RECONNECT),
    setting("follower", "untrusted-latent", TLS, certificate("other", "tls-client")),
    harmless("follower", certificate("client", "tls-client"), RECONNECT, systems=TLS),
    setting("follower", "disjoint", TLS, "tls-protocols TLSv1.2", on("candidate", config_set("tls-protocols TLSv1.3"))),
    setting("candidate", "disjoint", TLS, "tls-protocols TLSv1.2", on("master", config_set("tls-protocols TLSv1.3")), RECONNECT),
    harmless("candidate", "tls-protocols TLSv1.2", RECONNECT, systems=TLS),
    setting("candidate", "no-shared-cipher", TLS, "tls-ciphers AES128-SHA tls-protocols TLSv1.2", RECONNECT, also=("tls-protocols",)),
    setting("candidate", "no-shared-cipher", TLS, "tls-ciphersuites TLS_AES_128_CCM_SHA256", RECONNECT),
    setting("candidate", "closed", TLS, "tls-port 0", also=("bind",)),
    harmless("candidate", "tls-auth-clients no", systems=TLS),
    harmless("master", "tls-session-caching no", RECONNECT, systems=TLS),
    harmless("master", "tls-prefer-server-ciphers yes", RECONNECT, systems=TLS),
]

ROWS = [*LOGIN, *ADDRESS, *REPLICATION, *CAPACITY, *DISK, *RENAMED, *TLS_SETTINGS]
