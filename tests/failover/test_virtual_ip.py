"""A virtual IP leaves the old master while a failover still needs that node."""
import dying
from changing import Changing, await_master
from healing import await_link
from namespaces import ROUTER, TOOL, ServerNetwork, address_of
from servers import eventually

VIRTUAL_IP = address_of(100)
TARGET = ("--host", f"{VIRTUAL_IP}:6379")


class VirtualIp(Changing):
    def setUp(self):
        super().setUp()
        self.net = self.enterContext(ServerNetwork())
        self.inside = self.net.inside(TOOL)
        self.holder = None
        self.nodes = [self.server()]
        self.nodes += [self.server(replica_of=self.nodes[0]).wait_linked() for _ in range(2)]
        self.remember(*self.nodes)
        self.move_to(self.nodes[0])

    def server(self, **how):
        server = self.net.server("bind 0.0.0.0", **how)
        server.fixed_port = 6379
        return self.enterContext(server)

    def move_to(self, node):
        if self.holder:
            self.net.ip(self.holder.host_name, f"address delete {VIRTUAL_IP}/32 dev eth0")
        self.net.ip(node.host_name, f"address add {VIRTUAL_IP}/32 dev eth0")
        self.net.ip(ROUTER, f"route replace {VIRTUAL_IP} dev {node.host_name}")
        self.holder = node

    def failover(self, env):
        return self.start("failover", *TARGET, "--promote", self.nodes[1].address, "--yes", inside=self.inside, env=env)

    def test_it_moves_during_the_failover(self):
        running = self.failover(dying.at_intent("repoint")).until_stopped()
        await_master(self.nodes[1])
        self.move_to(self.nodes[1])
        result = self.finished(running.go_on()).result
        self.assertEqual((result["to"], result["lostBytes"]), (self.nodes[1].address, 0))
        self.assert_one_master(self.nodes, self.nodes[1])

    def resume_after_move(self):
        self.assertEqual(self.failover(dying.at_intent("repoint", "die", die_whole=1)).finish().code, dying.KILLED)
        self.move_to(self.nodes[1])
        self.change("resume", *TARGET, "--yes", inside=self.inside)
        # A link through the virtual IP is dead, but the old master lists it until repl-timeout.
        self.nodes[0].command("CLIENT", "KILL", "LADDR", TARGET[1])
        self.assert_one_master(self.nodes, self.nodes[1])

    def test_it_moves_before_the_resume(self):
        self.resume_after_move()

    def test_the_replicas_follow_it_too(self):
        for replica in self.nodes[1:]:
            replica.command("REPLICAOF", VIRTUAL_IP, 6379)
            await_link(replica, "up")
        eventually("both are linked", lambda: self.nodes[0].info()["connected_slaves"] == "2")
        self.resume_after_move()
