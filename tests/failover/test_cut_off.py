"""A master that Sentinels watch is cut off from all but one client, and goes on taking his writes: what the failover loses, before and
after the line that `doctor` gives with FAILOVER_CAN_LOSE_WRITES."""
import json
import shlex
import time

import speed
from changing import Running, is_master
from namespaces import TOOL, HostedServer, ServerNetwork
from servers import eventually
from watched import SHORTEST_DOWN_AFTER, Watched

CUT_OFF_FOR = 8  # seconds; the master notices after its min-replicas-max-lag


class CutOff(Watched):
    down_after = SHORTEST_DOWN_AFTER
    failover_timeout = 4_000

    def ask(self, *words) -> dict:
        told = [word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)]
        words = [*words, *(told if "--sentinel" not in words else ()), "--json"]
        answer = self.enterContext(Running(*words, env=self.environment(), inside=self.net.inside(TOOL))).finish()
        self.assertIn(answer.code, (0, 1), answer)
        return json.loads(answer.out)

    def lost(self, nodes: list) -> int:
        """Of a client beside the master, who keeps to it."""
        old = next(node for node in nodes if is_master(node))
        writer = self.writing([old], writers=1, inside=self.net.inside(old))
        time.sleep(1)
        self.net.isolate(old)
        time.sleep(CUT_OFF_FOR)
        new = eventually("the Sentinels have elected a master", lambda: self.elected(nodes, old), 40)
        self.net.repair()
        eventually("the old master follows the new one", lambda: self.follows(old), 30)
        return writer.stop(master=new.address).lost

    def elected(self, nodes: list, old: HostedServer) -> HostedServer | None:
        """A split vote delays the election by twice the failover-timeout."""
        try:
            return next((node for node in nodes if node != old and is_master(node)), None)
        except OSError:
            return None  # the Sentinels close its connections when they promote it

    def follows(self, node: HostedServer) -> bool:
        try:
            return node.info().get("master_link_status") == "up"
        except OSError:
            return False  # the Sentinels close its connections when they make it a replica

    def test_before_and_after_the_line_of_doctor(self):
        self.net = self.enterContext(ServerNetwork())
        nodes = self.system("min-replicas-max-lag 2", net=self.net)
        before = self.lost(nodes)
        eventually("the Sentinels know both replicas again", lambda: all(self.said(one)["num-slaves"] == "2" for one in self.sentinels))
        risk, = (finding for finding in self.ask("doctor")["findings"] if finding["code"] == "FAILOVER_CAN_LOSE_WRITES")
        self.ask(*shlex.split(risk["hint"])[1:], "--yes")
        after = self.lost(nodes)
        print(f"\nlost in {CUT_OFF_FOR} s: {before} writes, and {after} with {risk['hint'].split(' --')[0]}")
        self.assertGreater(before, 0)
        speed.at_most(CUT_OFF_FOR / before, CUT_OFF_FOR / 1000, "time per write while the master is cut off")
        self.assertLess(after, before / 2)
