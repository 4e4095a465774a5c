"""The proofs of test_foreign on DandyDeveloper's chart. Needs `helm`, and redis-ha in REDISCTL_TEST_CHARTS."""
from test_foreign import Proofs
from world import foreign
from world.program import AskingCluster


class RedisHa(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.redis_ha(system, haproxy=False))
    pods, services = 3, tuple(f"shop-redis-ha-announce-{i}" for i in range(3))


class RedisHaProxy(Proofs, AskingCluster):
    install = staticmethod(lambda system: foreign.redis_ha(system, haproxy=True))
    pods, services, proxy = 4, ("shop-redis-ha-haproxy",), "shop-redis-ha-haproxy"
