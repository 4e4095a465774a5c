"""A failover of a hardened release of Bitnami's charts is permanent.

Needs these directories in REDISCTL_TEST_CHARTS, each with the chart `common` in charts/: bitnami-redis, bitnami-redis-17 and
bitnami-valkey.
"""
from dataclasses import replace

from world import releases
from world.hardened_chart import RealChart
from world.kubectl import eventually, get, kubectl, pods, ready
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

    def test_parallel_rollout(self):
        """From Kubernetes 1.37, a Parallel StatefulSet deletes all outdated pods that are not Ready at once."""
        values = releases.BITNAMI.values | {"replica.podManagementPolicy": "Parallel"}
        self.install_chart(replace(releases.BITNAMI, values=values))
        namespace = self.redis.namespace
        replicas = get("statefulset", self.promoted.rpartition("-")[0], "-n", namespace)
        self.assertEqual(replicas["spec"]["podManagementPolicy"], "Parallel")
        self.upgrade(3)

        before = {pod["metadata"]["uid"] for pod in pods(namespace).values()}
        with self.unharmed_by("helm upgrade while the master and its sibling are not Ready"):
            self.fail_readiness(self.promoted, self.third)
            self.redis.upgrade(3, marker="not-ready")
        self.assertEqual(before & {pod["metadata"]["uid"] for pod in pods(namespace).values()}, set())
        self.check_healthy()

    def fail_readiness(self, *names: str) -> None:
        """A hardened pod's probe runs its own copy of the chart's script, which ends with the pod."""
        namespace, script = self.redis.namespace, "ping_readiness_local.sh"
        command = f"cd /tmp && printf '#!/bin/sh\\nexit 1\\n' >new && chmod +x new && mv -f new {script}"
        for name in names:
            kubectl("exec", name, "-n", namespace, "-c", "redis", "--", "sh", "-c", command)
        eventually("the pods are not Ready", lambda: not any(ready(pods(namespace)[name]) for name in names), 120)
