"""The enumeration of trials, and the words that select a part of it."""
import itertools
import random
from typing import NamedTuple

DEFAULT_CHARTS = ("sb", "bitnami")
CHARTS = (*DEFAULT_CHARTS, "bitnami-valkey", "valkey", "bitnami-tls", "bitnami-valkey-tls", "valkey-tls")
FAILOVERS = ("planned", "frozen", "crashed")
# "old" is the chart's initial master and "new" the promoted pod, whatever their roles are by then.
EVENTS = ("restart-old", "restart-new", "delete-old", "delete-new", "delete-all", "return-home",
          "helm3", "helm3-changed", "helm4", "helm4-changed")
LENGTHS = ("alone", "sequences")
SEQUENCES_PER_CHART = 40
SAMPLE_SIZE = 4


def helm_versions(events: tuple[str, ...]) -> set[int]:
    return {major for major in (3, 4) for event in events if event.startswith(f"helm{major}")}


class Trial(NamedTuple):
    chart: str
    failover: str
    events: tuple[str, ...]

    @property
    def helm_version(self) -> int:
        """It installs the release too, because Helm 4 applies server-side only to a release that began so."""
        return max(helm_versions(self.events), default=3)

    def __str__(self) -> str:
        return f"{self.chart}:{self.failover}:{','.join(self.events)}"


def parse(word: str) -> Trial:
    """The inverse of str(). A trial may have no events."""
    chart, failover, events = (*word.split(":", 2), "")[:3]
    trial = Trial(chart, failover, tuple(filter(None, events.split(","))))
    if chart not in CHARTS or failover not in FAILOVERS or not set(trial.events) <= set(EVENTS):
        raise ValueError(f"{word} is not CHART:FAILOVER:EVENT,…; choose from: {' '.join(CHARTS + FAILOVERS + EVENTS)}")
    if len(helm_versions(trial.events)) > 1:
        raise ValueError(f"{word} has two versions of Helm")
    return trial


def enumeration(chart: str, seed: str) -> list[Trial]:
    trials = [Trial(chart, failover, (event,)) for failover in FAILOVERS for event in EVENTS]
    generator = random.Random(f"{seed} {chart}")
    # Half of the sequences follow a planned failover, which is the usual kind.
    failovers = itertools.cycle(("planned", "frozen", "planned", "crashed"))
    for length in (2, 3):
        sequences = [events for events in itertools.product(EVENTS, repeat=length) if len(helm_versions(events)) <= 1]
        chosen = generator.sample(sequences, SEQUENCES_PER_CHART // 2)
        trials += [Trial(chart, next(failovers), events) for events in chosen]
    return trials


def matches(trial: Trial, words: set[str]) -> bool:
    """Words of one kind are alternatives, and each kind narrows the selection."""
    length = "alone" if len(trial.events) == 1 else "sequences"
    kinds = ((FAILOVERS, {trial.failover}), (EVENTS, set(trial.events)), (LENGTHS, {length}))
    return all(words.isdisjoint(choices) or words & own for choices, own in kinds)


def sample(seed: str) -> list[Trial]:
    """From each chart, as many trials after a planned failover as after an emergency."""
    generator = random.Random(seed)
    count = SAMPLE_SIZE // len(DEFAULT_CHARTS) // 2
    trials = []
    for chart, words in itertools.product(DEFAULT_CHARTS, ({"planned", "sequences"}, {"frozen", "crashed"})):
        short = [trial for trial in enumeration(chart, seed) if len(trial.events) <= 2 and matches(trial, words)]
        trials += generator.sample(short, count)
    return trials


def select(text: str, seed: str) -> list[Trial]:
    """The explicit trials, and those of the enumeration that the other words match. No word at all means the sample."""
    if not text.split():
        return sample(seed)
    trials = [parse(word) for word in text.split() if ":" in word]
    words = {word for word in text.split() if ":" not in word}
    choices = ("all", *CHARTS, *FAILOVERS, *EVENTS, *LENGTHS)
    if unknown := words - set(choices):
        raise ValueError(f"unknown: {' '.join(sorted(unknown))}; choose from: {' '.join(choices)}")
    if words:
        charts = [chart for chart in CHARTS if chart in words] or DEFAULT_CHARTS
        trials += [trial for chart in charts for trial in enumeration(chart, seed) if matches(trial, words)]
    if not trials:
        raise ValueError(f"no trial of seed {seed} matches: {text}")
    return list(dict.fromkeys(trials))
