"""Chooses which of the long modules in tiers/sampled.txt a run of tests/all has time for."""
import random
from dataclasses import dataclass

# In seconds of the modules' own durations. Modules with one worker run three at a time, and those with three workers one at a time.
# Another build of the whole program would take a tenth of the run's processor time, so none fits.
# Those that need the real charts have budgets of their own, because a run without the charts skips them.
BUDGETS = {"one-worker": 1200, "three-workers": 350, "charts": 1200, "charts-workers": 800, "builds": 0}
UNKNOWN_SECONDS = 600


@dataclass(frozen=True)
class LongModule:
    name: str
    group: str
    directories: tuple[str, ...]  # whose changes it is most likely to show
    seconds: float


def read_modules(lines: list[str], durations: dict[str, float]) -> list[LongModule]:
    return [LongModule(name, group, tuple(directories), durations.get(name, UNKNOWN_SECONDS)) for name, group, *directories in map(str.split, lines)]


def weight_of(module: LongModule, changed_lines: dict[str, int]) -> int:
    """A change to the module's own file outweighs any other."""
    if f"tests/{module.name}.py" in changed_lines:
        return 10 ** 9
    return 1 + sum(count for file, count in changed_lines.items() if set(file.split("/")[:-1]) & set(module.directories) and not file.startswith("tests/"))


def choose(modules: list[LongModule], changed_lines: dict[str, int], seed: str) -> list[LongModule]:
    """A weighted random order (Efraimidis and Spirakis), from which each group takes what fits its budget."""
    generator = random.Random(seed)
    ordered = sorted(modules, key=lambda module: generator.expovariate(weight_of(module, changed_lines)))
    chosen: list[LongModule] = []
    for module in ordered:
        taken = [other.seconds for other in chosen if other.group == module.group]
        if sum(taken) + module.seconds <= BUDGETS[module.group]:
            chosen.append(module)
    return chosen
