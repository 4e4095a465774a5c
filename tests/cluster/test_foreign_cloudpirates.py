"""The proofs of test_foreign on the charts of CloudPirates-io/helm-charts.

Needs `helm`, and cloudpirates-redis and cloudpirates-valkey in REDISCTL_TEST_CHARTS, each with the chart `common` in
charts/.
"""
from test_foreign import Proofs
from world import foreign
from world.program import AskingCluster


class PiratesRedis(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.cloudpirates(system, "redis", sentinel=False))
    pods, services, system_name = 3, ("shop-redis-master",), "fixed-master"


class PiratesRedisSentinel(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.cloudpirates(system, "redis", sentinel=True))
    pods, services = 4, ("shop-redis-master",)


class PiratesValkey(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.cloudpirates(system, "valkey", sentinel=False))
    pods, services, system_name = 3, ("shop-valkey-master",), "fixed-master"


class PiratesValkeySentinel(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.cloudpirates(system, "valkey", sentinel=True))
    pods, services, proxy = 3, ("shop-valkey-master",), "shop-valkey-master"
