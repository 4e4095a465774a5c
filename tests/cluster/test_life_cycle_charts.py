"""The life cycle of the real charts. Needs `helm`, and the directories bitnami-redis and sb-redis in REDISCTL_TEST_CHARTS."""
from pathlib import Path

from world import charts, real_charts
from world.life_cycle import LifeCycle
from world.systems import System


class RealChart(LifeCycle):
    chart: str
    values: dict
    password = real_charts.PASSWORD

    def setUp(self):
        super().setUp()
        if not real_charts.FOLDER or not Path(real_charts.FOLDER, self.chart).is_dir():
            self.skipTest(f"REDISCTL_TEST_CHARTS has no directory {self.chart}")
        real_charts.install(self.system, self.instance, Path(real_charts.FOLDER, self.chart), self.values)


class Bitnami(RealChart, charts.Switching):
    chart, values = "bitnami-redis", real_charts.BITNAMI | real_charts.TWO_REPLICAS
    system, instance, nodes, service = System("bitnami", 3), "shop", charts.SHOP_PODS, charts.SHOP_SERVICE
    new_image = "docker.io/local/chart-redis:8.0"


class BitnamiSentinel(RealChart, charts.Switching):
    chart, values = "bitnami-redis", real_charts.BITNAMI | real_charts.WITH_SENTINEL
    system, instance, service = System("sentinel", 3), "ant", "ant-redis"
    nodes = [f"ant-redis-node-{i}" for i in range(3)]
    new_image = "docker.io/local/chart-redis:8.0"
    has_sentinels = True

    def sentinel_password(self) -> str:
        return self.password


class SbHelmCharts(RealChart, charts.Switching):
    chart, values = "sb-redis", real_charts.SB
    system, instance, nodes, service = System("sb", 3), "my-redis", charts.PODS, "my-redis-master"
