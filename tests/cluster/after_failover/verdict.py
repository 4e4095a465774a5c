"""Decides from the observations of a trial whether redisctl has kept its promise."""
from dataclasses import dataclass, field

REVERTS_PATCH = {"helm3", "helm3-changed"}
RESTARTS_OLD_MASTER = {"restart-old", "delete-old", "delete-all"}


def is_documented_limit(events: list[str]) -> bool:
    """The manual's limit: Helm 3 has reverted the patch, and the old master then restarts before any repair.

    `events` are those that took effect, so a refused return-home is not among them.
    """
    is_reverted = False
    for event in events:
        if event == "return-home":
            return False
        if is_reverted and event in RESTARTS_OLD_MASTER:
            return True
        is_reverted |= event in REVERTS_PATCH
    return False


@dataclass
class Evidence:
    """The sets contain keys, one for each write."""

    events: list[str] = field(default_factory=list)  # that took effect
    acknowledged: set[str] = field(default_factory=set)
    on_master: set[str] = field(default_factory=set)
    on_other_nodes: set[str] = field(default_factory=set)
    in_saved_files: set[str] = field(default_factory=set)
    divergent: set[str] = field(default_factory=set)  # acknowledged by the failed master, and received by no replica
    was_old_master_killed: bool = False
    is_loss_reported: bool = False
    can_write: bool = False

    @property
    def missing(self) -> set[str]:
        return self.acknowledged - self.on_master

    @property
    def saved(self) -> set[str]:
        return self.missing & self.in_saved_files

    @property
    def lost(self) -> set[str]:
        """A saved file makes up only for divergent writes: without a failover, the master would have all others."""
        excused = self.divergent if self.was_old_master_killed else self.divergent & self.in_saved_files
        return self.missing - excused

    @property
    def is_loss_accepted(self) -> bool:
        return is_documented_limit(self.events) and (self.is_loss_reported or self.lost <= self.in_saved_files)

    def problems(self) -> list[str]:
        problems = [] if self.can_write else ["OUTAGE"]
        if self.lost and not self.is_loss_accepted:
            if is_documented_limit(self.events):
                problems.append("LIMIT_NOT_REPORTED")
            else:
                problems.append("DIVERGENT_NOT_SAVED" if self.lost <= self.divergent else "LOST")
        return problems

    def remarks(self) -> list[str]:
        """They do not fail the trial."""
        remarks = []
        if self.lost and self.is_loss_accepted:
            remarks.append("documented limit")
        if self.is_loss_reported:
            remarks.append("loss reported" if self.missing else "false WRITES_LOST")
        if stranded := self.lost & self.on_other_nodes:
            remarks.append(f"{len(stranded)} still on another node")
        return remarks
