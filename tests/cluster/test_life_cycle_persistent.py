"""The life cycle of the charts without Sentinels, on PVCs as they install by default: a replaced pod returns with its old data."""
from world import charts, systems
from world.life_cycle import LifeCycle


class Bitnami(LifeCycle, charts.Switching):
    system, instance, nodes, service = systems.with_pvcs(systems.BITNAMI), "shop", charts.SHOP_PODS, charts.SHOP_SERVICE


class SbHelmCharts(LifeCycle, charts.Switching):
    system, instance, nodes, service = systems.with_pvcs(systems.SWITCHED), "my-redis", charts.PODS, "my-redis-master"
