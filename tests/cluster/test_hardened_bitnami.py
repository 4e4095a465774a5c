"""A failover of a hardened release of Bitnami's charts is permanent.

Needs these directories in REDISCTL_TEST_CHARTS, each with the chart `common` in charts/: bitnami-redis, bitnami-redis-17 and
bitnami-valkey.
"""
from world import releases
from world.hardened_chart import RealChart
from world.releases import Helm4Release

THREE_WORKERS = True


class Bitnami(RealChart):
    def test_helm(self):
        self.check_helm(releases.BITNAMI)

    def test_manifests(self):
        self.check_manifests(releases.BITNAMI)

    def test_version_17(self):
        self.check_adoption(releases.BITNAMI_17)

    def test_valkey(self):
        self.check_adoption(releases.VALKEY, Helm4Release)
