"""The life cycle of Bitnami's chart with Sentinels."""
from world import charts, systems
from world.life_cycle import LifeCycle


class Bitnami(LifeCycle, charts.Switching):
    system, instance, service = systems.NODES, "ant", "ant-redis"
    nodes = [f"ant-redis-node-{i}" for i in range(3)]
    has_sentinels = True

    def sentinel_password(self) -> str:
        return self.password


class PersistentBitnami(Bitnami):
    system = systems.with_pvcs(systems.NODES)
