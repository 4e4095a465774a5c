"""Mutations of the directives in sentinel.conf, and of the Sentinels' files.

A setting that matters only on the leader of a failover is mutated on all Sentinels, because the leader is chosen by chance.
"""
import config_file
from dataclasses import replace

from logins import WRONG_PASSWORD
from mutation import DROP_CLIENTS, Mutation, Step, read_only, restart_with, restart_without, row, send

ANY = ("password+sentinel", "acl+sentinel", "tls+sentinel")
PLAIN = ("password+sentinel", "tls+sentinel")
ACL = ("acl+sentinel",)
TLS = ("tls+sentinel",)


def per_master(target: str, name: str, systems: tuple[str, ...], settings: str, **options: object) -> Mutation:
    directive = settings.split()[0]
    return row(target, f"{directive}.{name}", systems, directive, send(f"SENTINEL SET {{name}} {settings}"), **options)


def overall(target: str, name: str, systems: tuple[str, ...], settings: str, *then: Step, **options: object) -> Mutation:
    directive = settings.split()[0]
    return row(target, f"{directive}.{name}", systems, directive, send(f"SENTINEL CONFIG SET {settings}"), *then, **options)


def in_file(name: str, systems: tuple[str, ...], directive: str, **options: object) -> Mutation:
    return row("sentinel", f"{directive.split()[0]}.{name}", systems, directive.split()[0], restart_with(directive), **options)


def monitor(name: str, master_name: str, address: str, words: tuple[str, ...]) -> Mutation:
    return row("sentinel", f"monitor.{name}", ("password+sentinel",), ("monitor", "MONITOR", *words), send("SENTINEL REMOVE {name}"),
               send(f"SENTINEL MONITOR {master_name} {address} 3"), send(f"SENTINEL SET {master_name} down-after-milliseconds 2000 failover-timeout 3000"),
               Step("with the same auth-pass", lambda system, node: node.command("SENTINEL", "SET", master_name, "auth-pass", *system.login(""))))


ROWS = [
    per_master("sentinel", "wrong", ANY, "auth-pass {wrong}"),
    per_master("sentinel", "wrong-for-user", ACL, "auth-pass {wrong}"),
    per_master("sentinels", "wrong", ANY, "auth-pass {wrong}"),
    row("sentinel", "auth-pass.missing", ANY, "auth-pass", restart_without("sentinel auth-pass")),
    row("sentinels", "auth-pass.missing", ANY, "auth-pass", restart_without("sentinel auth-pass")),
    per_master("sentinel", "unknown", ACL, "auth-user nobody"),
    per_master("sentinel", "without-acl", PLAIN, "auth-user nobody"),
    row("sentinel", "auth-user.missing", ACL, "auth-user", restart_without("sentinel auth-user")),
    overall("sentinels", "wrong", ACL, "sentinel-pass {wrong}", DROP_CLIENTS),
    overall("sentinels", "wrong-without-acl", PLAIN, "sentinel-pass {wrong}", DROP_CLIENTS),
    overall("sentinel", "wrong", ACL, "sentinel-pass {wrong}"),
    row("sentinels", "sentinel-pass.missing", ACL, "sentinel-pass", restart_without("sentinel sentinel-pass")),
    overall("sentinels", "unknown", ACL, "sentinel-user nobody", DROP_CLIENTS),
    row("sentinels", "sentinel-user.missing", ACL, "sentinel-user", restart_without("sentinel sentinel-user")),
    # A Sentinel saves its password a second time in a "user default" line, which takes precedence.
    row("sentinel", "requirepass.other", PLAIN, "requirepass", Step("restart with another requirepass", lambda _, node: node.restart(
        lambda lines: config_file.with_directive(config_file.without(lines, "user default"), f"requirepass {WRONG_PASSWORD}")))),
    row("sentinel", "requirepass.missing", PLAIN, "requirepass", restart_without("requirepass"), restart_without("user default")),
    per_master("sentinels", "too-high", ANY, "quorum 4"),
    per_master("sentinel", "too-high", ANY, "quorum 4", harmless=True),
    per_master("sentinels", "one", ANY, "quorum 1", harmless=True),
    per_master("sentinel", "one-hour", ANY, "down-after-milliseconds 3600000"),
    per_master("sentinels", "one-hour", ANY, "down-after-milliseconds 3600000"),
    per_master("sentinel", "shorter", ANY, "down-after-milliseconds 1500", harmless=True),
    per_master("sentinels", "one-millisecond", ANY, "failover-timeout 1"),
    per_master("sentinel", "longer", ANY, "failover-timeout 4000", harmless=True),
    per_master("sentinels", "many", ANY, "parallel-syncs 10", harmless=True),
    per_master("sentinels", "set", ANY, "master-reboot-down-after-period 5000", harmless=True),
    *(replace(per_master(target, command.lower(), ANY, f"rename-command {command} UNKNOWN"), invisible="a Sentinel does not show its rename-command")
      for target, command in [*(("sentinels", command) for command in ("SLAVEOF", "CONFIG", "CLIENT", "EXEC", "INFO")), ("sentinel", "PING")]),
    overall("sentinels", "wrong", ANY, "announce-ip 127.0.0.2"),
    overall("sentinel", "wrong", ANY, "announce-ip 127.0.0.2"),
    overall("sentinels", "wrong", ANY, "announce-port {spare_port}"),
    overall("sentinel", "correct", ANY, "announce-ip 127.0.0.1", harmless=True),
    row("sentinels", "announce-ip.hostname", ANY, ("announce-ip", "resolve-hostnames"), send("SENTINEL CONFIG SET announce-ip localhost"),
        send("SENTINEL RESET {name}")),
    overall("sentinels", "on", ANY, "resolve-hostnames yes", harmless=True),
    overall("sentinels", "on", ANY, "announce-hostnames yes", harmless=True),
    row("sentinel", "monitor.removed", ANY, ("monitor", "MONITOR", "sentinel sync"), send("SENTINEL REMOVE {name}")),
    monitor("other-name", "othermaster", "127.0.0.1 {master_port}", ("othermaster",)),
    monitor("wrong-port", "mymaster", "127.0.0.1 {spare_port}", ("{spare_port}",)),
    monitor("wrong-address", "mymaster", "127.0.0.2 {master_port}", ("127.0.0.2",)),
    row("sentinels", "myid.duplicate", ANY, ("myid", "run id"), restart_with(f"sentinel myid {'5' * 40}"), send("SENTINEL RESET {name}")),
    row("sentinels", "known-sentinel.stale", ANY, ("known-sentinel", "sentinel reset"),
        Step("restart with four known-sentinel lines for processes that do not exist", lambda _, node: node.restart(
            lambda lines: [*lines, *(f"sentinel known-sentinel mymaster 127.0.0.{n} {node.spare_port} {str(n) * 40}" for n in (2, 3, 4, 5))]))),
    row("sentinel", "known-replica.stale", ANY, ("known-replica", "sentinel reset"),
        Step("restart with a known-replica line for a process that does not exist",
             lambda _, node: node.restart(lambda lines: [*lines, f"sentinel known-replica mymaster 127.0.0.1 {node.spare_port}"])), harmless=True),
    row("sentinels", "notification-script.fails", ANY, "notification-script", restart_with("sentinel notification-script {name} /bin/false"), harmless=True),
    row("sentinels", "client-reconfig-script.fails", ANY, "client-reconfig-script", restart_with("sentinel client-reconfig-script {name} /bin/false"),
        harmless=True),
    row("sentinel", "deny-scripts-reconfig.off", ANY, "deny-scripts-reconfig", restart_with("sentinel deny-scripts-reconfig no"), harmless=True),
    in_file("other-address", ANY, "bind 127.0.0.2"),
    in_file("full", ANY, "maxclients 1"),
    in_file("on", ANY, "protected-mode yes", harmless=True),
    in_file("off", TLS, "tls-replication no"),
    in_file("other-authority", TLS, "tls-ca-cert-file {certs}/other.crt"),
    in_file("no-shared-cipher", TLS, "tls-ciphersuites TLS_AES_128_CCM_SHA256"),
    row("sentinels", "config-dir.read-only", ANY, ("{config_dir}", "{config_file}"), read_only("config_dir")),
    row("sentinel", "config-file.read-only", ANY, ("{config_dir}", "{config_file}"), read_only("config_file"), harmless=True),
]
