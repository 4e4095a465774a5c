"""The life cycle of hand-written manifests whose Sentinels monitor a host name."""
import time

from world import charts, systems
from world.kubectl import eventually
from world.life_cycle import LifeCycle
from world.watched import MEMBERS, SentinelDeployment


class Manifests(LifeCycle, charts.Switching):
    system, instance, service = systems.WATCHED, "redis", "redis-sentinel"
    nodes = MEMBERS
    password = None
    has_sentinels = True

    def keep_away(self, pod: str) -> None:
        """The harder of two elections: the Sentinels do not choose the pod that the start commands name."""
        self.redis.ask(MEMBERS[0], "CONFIG", "SET", "replica-priority", 200)
        self.away = pod
        super().keep_away(pod)

    def let_return(self) -> None:
        """The pod returns as a replica of a replica, where no Sentinel finds it."""
        self.redis.ask(MEMBERS[0], "CONFIG", "SET", "replica-priority", 100)
        super().let_return()
        eventually("it is back", lambda: self.masters() and self.redis.roles()[self.away] == MEMBERS[0], 120, 1)
        walk = self.walk()
        walk.follow(walk.paste(walk.status).text)


class ReplacedPod(SentinelDeployment):
    def test_the_pod_with_the_monitored_name_stays_the_master(self):
        """It is promoted as soon as the Sentinels list its new IP, as in a rollout."""
        named, other = MEMBERS[:2]
        self.check_lossless(self.change("failover", "--promote", other), named, other)
        self.redis.restart(named)
        self.redis.ask(named, "REPLICAOF", self.redis.ip(other), 6379)
        eventually("it is in sync", lambda: self.redis.roles() == self.redis.settled(other))
        self.check_lossless(self.redis.change("failover", "--promote", named, timeout=150, XDG_STATE_HOME=self.state), other, named)
        # A Sentinel reconnects after 15 s, and reconfigures a node after up to 18 s more.
        for _ in range(40):
            self.assertEqual(self.master(), named)
            time.sleep(1)
