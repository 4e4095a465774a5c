"""Every fault of a worker, at every moment, on every system: `tests/all worker-matrix`.

REDISCTL_WORKER_MATRIX narrows it to some faults, moments or systems, such as "power-off partition early sb".
"""
import os

from outages.trial import FAULTS, MOMENTS, Trials
from world.placed import KINDS

THREE_WORKERS = True
NO_TIME_LIMIT = True

CHOICES = [*FAULTS, *MOMENTS, *KINDS]
WORDS = os.environ.get("REDISCTL_WORKER_MATRIX", "").split()
if unknown := [word for word in WORDS if word not in CHOICES]:
    raise ValueError(f"REDISCTL_WORKER_MATRIX names {' '.join(unknown)}; choose from: {' '.join(CHOICES)}")


def selected(choices):
    return [choice for choice in choices if choice in WORDS] or list(choices)


def trial_of(fault, moment):
    return lambda self: self.check(fault, moment, [KINDS[name] for name in selected(KINDS)])


class Matrix(Trials):
    pass


for fault in selected(FAULTS):
    for moment in selected(MOMENTS):
        setattr(Matrix, f"test_{fault}_{moment}".replace("-", "_"), trial_of(fault, moment))
