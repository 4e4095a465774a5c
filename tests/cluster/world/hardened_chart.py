"""The life cycle of a hardened release of a real chart."""
import re

from world import releases
from world.hardened import Hardened
from world.kubectl import kubectl
from world.releases import HelmRelease, RenderedRelease

OWN_HOOKS = {"postStart": {"exec": {"command": ["sh", "-c", "echo 'it ran' >/data/own-hook"]}}, "preStop": {"exec": {"command": ["true"]}}}
OWN_FLAGS = ["--hz", "17"]
# Only the first values need to lift the partition of a failover on Bitnami's charts.
LIFTED_PARTITION = re.compile(r"#   \w+\.updateStrategy\.rollingUpdate\.partition\n"
                              r"| +updateStrategy:\n +rollingUpdate:\n +partition: 0\n")


class RealChart(Hardened):
    def install_chart(self, chart: releases.Chart, make: type = HelmRelease) -> None:
        chart.require()
        own = {"extraFlags": OWN_FLAGS, "lifecycleHooks": OWN_HOOKS}
        values = {"redis": {"args": OWN_FLAGS}, "lifecycle": OWN_HOOKS} if chart is releases.SB else dict.fromkeys(("master", "primary", "replica"), own)
        self.install(chart.kind, lambda _: make(chart, values))
        for pod in self.redis.names:
            (self.redis.volume_of(pod) / "own-hook").unlink()
        self.adopt()
        for pod in self.redis.names:
            self.assertEqual((self.redis.volume_of(pod) / "own-hook").read_text(), "it ran\n")
            self.assertEqual(self.redis.ask(pod, "CONFIG", "GET", "hz")[1], b"17")
        self.assertEqual(self.redis.run("harden"), LIFTED_PARTITION.sub("", self.redis.values.read_text()))

    def upgrade(self, major: int) -> None:
        with self.unharmed_by(f"helm upgrade with Helm {major}"):
            self.redis.upgrade(major, marker=f"helm-{major}")

    def check_helm(self, chart: releases.Chart) -> None:
        self.install_chart(chart)
        self.fail_over_again()
        self.delete_pods()
        self.upgrade(3)
        self.upgrade(4)
        self.crash()
        self.leave()

    def check_adoption(self, chart: releases.Chart, make: type = HelmRelease) -> None:
        self.install_chart(chart, make)
        self.delete_new_master()
        self.crash()
        self.leave()

    def check_manifests(self, chart: releases.Chart) -> None:
        self.install_chart(chart, RenderedRelease)
        self.sync()

    def leave(self) -> None:
        """The core of docs/remove.md, under writers on three workers. test_removal.py types the whole page."""
        with self.unharmed_by("the way back", self.initial):
            self.check_result(self.redis.change("return-home", XDG_STATE_HOME=self.state), 0, "done", True)
            self.redis.helm(self.redis.major, "upgrade", "--take-ownership")
            kubectl("annotate", "services", "-l", f"app.kubernetes.io/instance={self.redis.instance}", "-n", self.redis.namespace,
                    "helm.sh/resource-policy-", "helm.sh/hook-", "redisctl.io/hardening-")
        self.assertNotIn("HARDENING_INCOMPLETE", self.findings("doctor"))
