"""A drain of the master's worker loses no write. measure_drains.py drains every worker, on every system."""
from world import placed
from world.charts import Switching
from world.drains import Drains

THREE_WORKERS = True


class SbHelmCharts(Drains, Switching):
    kind = placed.SB
    drained = ("n1",)
