"""Drains all three workers in turn, on each system: `tests/cluster/run measure_drains`."""
from world import placed
from world.charts import Switching
from world.drains import Drains

THREE_WORKERS = True
NO_TIME_LIMIT = True


class SbHelmCharts(Drains, Switching):
    kind = placed.SB


class BitnamiReplication(Drains, Switching):
    kind = placed.BITNAMI


class BitnamiSentinel(Drains, Switching):
    kind = placed.ISMASTER


class HandWrittenSentinel(Drains, Switching):
    kind = placed.MANIFESTS


class Spotahome(Drains, Switching):
    kind = placed.SPOTAHOME
