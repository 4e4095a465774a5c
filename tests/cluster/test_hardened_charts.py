"""A failover of a hardened release of sb-helm-charts is permanent. Needs the directory sb-redis in REDISCTL_TEST_CHARTS."""
from world import releases
from world.hardened_chart import RealChart
from world.releases import Helm4Release

THREE_WORKERS = True


class SbHelmCharts(RealChart):
    def test_helm(self):
        self.check_helm(releases.SB)

    def test_installed_by_helm_4(self):
        self.check_adoption(releases.SB, Helm4Release)

    def test_manifests(self):
        self.check_manifests(releases.SB)
