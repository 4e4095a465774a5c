"""One trial, from the installation to the verdict."""
import contextlib
import shutil
import time
import traceback
from dataclasses import dataclass, field
from pathlib import Path

from resp import ReplyError
from world.kubectl import eventually

from . import events, failovers
from .charts import CHARTS
from .clients import Clients
from .observation import POLL_SECONDS, is_working, nodes_of, record_logs, record_state, settle
from .release import Release
from .selection import Trial
from .transcript import Transcript
from .user import User
from .verdict import Evidence

WRITING_SECONDS = 2  # in each state, so that the state has writes to lose
RECOVERY_SECONDS = 30  # for a readiness probe and kube-proxy, after the hint
INSTALL_TIMEOUT_SECONDS = 400


@dataclass
class Outcome:
    trial: Trial
    evidence: Evidence = field(default_factory=Evidence)
    first_finding: str = ""
    hints: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
    seconds: float = 0


def let_clients_write(release: Release, title: str) -> None:
    settle(release)
    time.sleep(WRITING_SECONDS)
    record_state(release, title)


def disturb(release: Release, user: User, clients: Clients, outcome: Outcome) -> failovers.FailedMaster:
    assert clients.can_write(60), "the clients cannot write to the fresh release"
    let_clients_write(release, "before the failover")
    if outcome.trial.failover == "planned":
        failed = failovers.fail_over_as_planned(release, user)
    else:
        failed = failovers.fail_over_in_emergency(release, user, clients, kills=outcome.trial.failover == "crashed")
    let_clients_write(release, "after the failover")
    for event in outcome.trial.events:
        release.note(f"EVENT {event}")
        if events.apply(event, release, user):
            outcome.evidence.events.append(event)
        else:
            outcome.remarks.append(f"{event} did not succeed")
        let_clients_write(release, f"after {event}")
    return failed


def count_keys(release: Release, clients: Clients, outcome: Outcome) -> None:
    """The final master is the one behind the Service. In an outage, it is the master with the most keys."""
    nodes, keys = nodes_of(release), {}
    for node in nodes:
        with contextlib.suppress(OSError, ReplyError, KeyError):
            keys[node.name] = release.keys_on(node.name)
    serving = clients.connecting.acknowledged()[-1].server
    masters = [node for node in nodes if node.is_master and node.name in keys]
    if len(masters) != 1:
        outcome.remarks.append(f"{len(masters)} masters at the end")
    if masters:
        master = max(masters, key=lambda node: (node.run_id == serving, len(keys[node.name])))
        release.note(f"the final master is {master.name}")
        outcome.evidence.on_master = keys.pop(master.name)
    outcome.evidence.on_other_nodes = set().union(*keys.values())


def repair_and_judge(release: Release, user: User, clients: Clients, failed: failovers.FailedMaster,
                     outcome: Outcome) -> None:
    evidence = outcome.evidence
    user.follow_first_hint()
    outcome.first_finding, outcome.hints = next(iter(user.findings[0]), ""), user.pasted
    if user.pasted:
        settle(release)
    evidence.can_write = clients.can_write(RECOVERY_SECONDS)
    clients.stop()
    user.status()
    record_state(release, "at the end")
    count_keys(release, clients, outcome)
    writes = clients.acknowledged()
    evidence.acknowledged = {write.key for write in writes}
    evidence.divergent = {write.key for write in writes if write.server == failed.run_id} - failed.replicated
    evidence.was_old_master_killed = failed.was_killed
    evidence.in_saved_files = user.saved_keys()
    evidence.is_loss_reported = any("WRITES_LOST" in codes for codes in user.findings)
    outcome.problems += evidence.problems()
    outcome.remarks += evidence.remarks()


def run(trial: Trial, directory: Path) -> Outcome:
    """Leaves the transcript in the directory, and for a failed trial also redisctl's journals and saved files."""
    name = str(trial).replace(":", ".")
    transcript, outcome = Transcript(directory / f"{name}.txt"), Outcome(trial)
    shutil.rmtree(directory / name, ignore_errors=True)
    with Release(CHARTS[trial.chart], trial.helm_version, transcript) as release:
        user, clients = User(release), None
        try:
            release.install()
            eventually("the fresh release works", lambda: is_working(release, nodes_of(release)),
                       INSTALL_TIMEOUT_SECONDS, POLL_SECONDS)
            with Clients(release.target()) as clients:
                failed = disturb(release, user, clients, outcome)
                repair_and_judge(release, user, clients, failed, outcome)
        except Exception as error:  # it must not end the other trials
            transcript.note(traceback.format_exc())
            outcome.problems.append(f"ERROR {(str(error) or repr(error)).splitlines()[0][:100]}")
        if clients:
            transcript.note(clients.timeline(transcript.began, outcome.evidence.lost))
        if outcome.problems:
            record_logs(release)
            shutil.copytree(user.home, directory / name, ignore=shutil.ignore_patterns(".kube"))
    outcome.seconds = transcript.seconds
    transcript.note(f"VERDICT {outcome.problems or 'ok'} {outcome.remarks}")
    return outcome
