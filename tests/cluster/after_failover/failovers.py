"""The planned failover, and the emergency failover of a master that later wakes up or restarts."""
import contextlib
import os
import signal
from collections.abc import Iterator
from dataclasses import dataclass, field

from servers import wait_until

from .clients import Clients
from .events import wait_for_restart
from .observation import nodes_of
from .release import Release
from .user import LOAD_FLAGS, User

DIVERGENT_WRITES = 3  # before the master fails, and again when it wakes up


@dataclass(frozen=True)
class FailedMaster:
    run_id: str = ""
    replicated: set[str] = field(default_factory=set)  # the keys that had reached a replica
    was_killed: bool = False


@contextlib.contextmanager
def stopped(*pids: int) -> Iterator[None]:
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


def promote(release: Release, user: User, *flags: str) -> None:
    code = user.run("failover", "--promote", release.new, *flags).code
    assert code == 0, f"failover exits with {code}"


def fail_over_as_planned(release: Release, user: User) -> FailedMaster:
    promote(release, user, "--yes", *LOAD_FLAGS)
    return FailedMaster()


def fail_over_in_emergency(release: Release, user: User, clients: Clients, kills: bool) -> FailedMaster:
    """The master always has writes that no replica has received, so that each trial shows what becomes of them."""
    name, writer = user.instance_name(), clients.occasional
    [before] = [node for node in nodes_of(release) if node.name == release.old]
    master, *replicas = map(release.process, release.chart.pods)

    def write() -> None:
        for _ in range(DIVERGENT_WRITES):
            writer.write()

    assert wait_until(lambda: writer.write() or writer.connection, 10), "the third client cannot connect"
    with contextlib.ExitStack() as failure:
        # Stopped replicas cannot reconnect. The closed links also spare them the 60 s of repl-timeout.
        with stopped(*replicas):
            writer.connection.client.command("CLIENT", "KILL", "TYPE", "replica")
            write()
            failure.enter_context(stopped(master))
        release.note(f"SIGSTOP to {release.old}, after its replicas' links were closed")
        replicated = set().union(*map(release.keys_on, release.chart.pods[1:]))
        promote(release, user, "--accept-data-loss", "--confirm", name, "--override", "latency")
        # The kubelet kills a server whose liveness probe has failed for too long.
        is_alive = os.path.exists(f"/proc/{master}")
        if kills and is_alive:
            os.kill(master, signal.SIGKILL)
    was_killed = kills or not is_alive
    release.note(f"{release.old} {'was killed' if was_killed else 'continues'}")
    if was_killed:
        wait_for_restart(release, before)
    else:
        write()
    return FailedMaster(before.run_id, replicated, was_killed)
