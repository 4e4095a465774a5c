"""The life cycle of the charts without Sentinels."""
from world import charts, systems
from world.life_cycle import LifeCycle


class Bitnami(LifeCycle, charts.Switching):
    system, instance, nodes, service = systems.BITNAMI, "shop", charts.SHOP_PODS, charts.SHOP_SERVICE


class SbHelmCharts(LifeCycle, charts.Switching):
    system, instance, nodes, service = systems.SWITCHED, "my-redis", charts.PODS, "my-redis-master"
