"""What can happen at a request. Each fault returns the hooks that run before and after the request's packet is carried."""
import time
from collections.abc import Callable
from typing import NamedTuple

from hosts import OPERATOR, SENTINELS, SERVERS
from lab import Lab
from servers import wait_until
from uplink import Connection

# Seconds. The short cut outlasts a request's timeout and ends during the undo. The long one outlasts the undo too.
SHORT_CUT, LONG_CUT = 8, 15
LONGEST_DELAY = 45


class Hooks(NamedTuple):
    before: Callable[[Connection], None] = lambda _: None
    after: Callable[[Connection], None] = lambda _: None


def drop(connection: Connection) -> None:
    """For good, as when a NAT forgets the connection. Losing one packet would only make TCP send it again."""
    connection.dropped = True


def request_lost(lab: Lab) -> Hooks:
    return Hooks(before=drop)


def reply_lost(lab: Lab) -> Hooks:
    return Hooks(after=drop)


def request_delayed(lab: Lab) -> Hooks:
    """The request arrives after redisctl and its watchdog have ended, even if they reset the connection: a proxy or a tunnel holds bytes like this."""

    def deliver(connection: Connection) -> None:
        wait_until(lambda: lab.closing.is_set() or not lab.network.processes(OPERATOR), LONGEST_DELAY, every=1)
        lab.log("FAULT ends: the held request is delivered")
        lab.writers.speed_up(2)
        lab.uplink.release(connection)

    def hold(connection: Connection) -> None:
        connection.held = []
        lab.in_background(lambda: deliver(connection))

    return Hooks(before=hold)


def cut_operator(lab: Lab, seconds: float) -> None:
    def restore() -> None:
        lab.log("FAULT ends: the operator is back")
        lab.writers.speed_up(2)
        lab.uplink.down = False

    lab.uplink.down = True
    lab.in_background(restore, delay=seconds)


def operator_cut(lab: Lab) -> Hooks:
    """The request is the last packet that arrives."""
    return Hooks(after=lambda _: cut_operator(lab, SHORT_CUT))


def operator_cut_long(lab: Lab) -> Hooks:
    """The request is the first packet that is dropped. TCP sends it again after the cut, unless redisctl has reset the connection."""
    return Hooks(before=lambda _: cut_operator(lab, LONG_CUT))


def killed(lab: Lab) -> Hooks:
    """The machine is lost: redisctl and its watchdog die, and no server sees their connections close."""

    def kill(_: Connection) -> None:
        lab.uplink.down = True
        lab.network.kill_processes(OPERATOR)

    return Hooks(after=kill)


def cut_nodes(lab: Lab, left: list[str], right: list[str]) -> None:
    def restore() -> None:
        lab.log("FAULT ends: the nodes reach each other")
        lab.writers.speed_up(2)
        lab.network.repair()

    started = time.monotonic()
    lab.network.partition(left, right)
    lab.in_background(restore, delay=started + SHORT_CUT - time.monotonic())


def nodes_cut(lab: Lab) -> Hooks:
    """The old master and the target cannot reach each other. Everybody else reaches both."""
    return Hooks(before=lambda _: cut_nodes(lab, ["master"], ["target"]))


def sentinel_cut(lab: Lab) -> Hooks:
    """One Sentinel loses all other nodes: the one that the request is for, or else the first."""

    def isolate(connection: Connection) -> None:
        sentinel = connection.node if connection.node in SENTINELS else SENTINELS[0]
        cut_nodes(lab, [sentinel], [host for host in (*SERVERS, *SENTINELS) if host != sentinel])

    return Hooks(before=isolate)


FAULTS: dict[str, Callable[[Lab], Hooks]] = {
    fault.__name__.replace("_", "-"): fault
    for fault in (request_lost, reply_lost, request_delayed, operator_cut, operator_cut_long, killed, nodes_cut, sentinel_cut)}
