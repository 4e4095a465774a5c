"""An address belongs to a process only if that is observed, and every replica that a master lists is reported."""
from changing import Changing, is_master
from instance import NAME
from links import Relay
from namespaces import TOOL, ServerNetwork
from servers import Sentinel, Server, eventually


class Addresses(Changing):
    def status(self, nodes: list[Server], *arguments: str, **how) -> tuple[set[str], set[str]]:
        """The names of the rows, and the codes of the findings."""
        document = self.start("status", *arguments, nodes=nodes, **how).finish().document
        return {node["name"] for node in document["items"][0]["nodes"]}, {finding["code"] for finding in document["findings"]}

    def linked(self, replica: Server) -> Server:
        self.enterContext(replica)
        eventually("the link is up", lambda: replica.info()["master_link_status"] == "up")
        return replica

    def test_an_unreachable_master_is_not_its_replica_on_the_same_port(self):
        net = self.enterContext(ServerNetwork())
        master = self.enterContext(net.server())
        replica = self.linked(net.server(f"replica-announce-port {master.port}", replica_of=master))
        net.ip(TOOL, f"route add unreachable {master.host}/32")
        rows, codes = self.status([replica], inside=net.inside(TOOL))
        self.assertEqual(rows, {master.address, replica.address})
        self.assertNotIn("SELF_FOLLOWING", codes)
        self.change("heal", "--apply", "--yes", nodes=[replica], inside=net.inside(TOOL), code=None)
        self.assertFalse(is_master(replica))

    def test_the_unreachable_middle_of_a_chain_has_a_row(self):
        net = self.enterContext(ServerNetwork())
        master, middle = self.system(net=net, replicas=1)
        last = self.linked(net.server(replica_of=middle))
        net.ip(TOOL, f"route add unreachable {middle.host}/32")
        rows, _ = self.status([master, last], inside=net.inside(TOOL))
        self.assertEqual(rows, {master.address, middle.address, last.address})

    def test_a_failover_asks_for_the_address_of_an_unreachable_replica(self):
        net = self.enterContext(ServerNetwork())
        master, replica = self.system(net=net, replicas=1)
        net.ip(TOOL, f"route add unreachable {replica.host}/32")
        change = self.change("failover", "--yes", nodes=[master], inside=net.inside(TOOL), code=6, outcome="refused")
        self.assertIn("--host HOST:PORT", change.result["errors"][0]["hint"])

    def test_a_replica_in_its_first_sync_has_a_row(self):
        master = self.enterContext(Server("repl-diskless-sync yes", "repl-diskless-sync-delay 600"))
        replica = self.enterContext(Server(replica_of=master))
        eventually("the master lists it", lambda: "slave0" in master.info())
        rows, _ = self.status([master])
        self.assertEqual(rows, {master.address, replica.address})
        self.assertNotEqual(self.start("wait", "--for", "healthy", "--timeout", "1s", nodes=[master]).finish().code, 0)

    def test_a_listed_address_that_leads_back_to_the_master(self):
        master = self.enterContext(Server())
        gateway = self.enterContext(Relay(master.address))
        replica = self.linked(Server(f"replica-announce-port {gateway.port}", replica_of=master))
        self.assertEqual(self.status([master]), ({master.address}, {"REPLICA_UNIDENTIFIED"}))
        self.assertEqual(self.status([master, replica]), ({master.address, replica.address}, set()))

        # The renamed command keeps the Sentinel from making the master follow itself during the test.
        sentinel = self.enterContext(Sentinel(f"sentinel rename-command {NAME} SLAVEOF DISABLED", monitors={NAME: master}))
        _, codes = self.status([master, replica], "--sentinel", sentinel.address)
        self.assertIn("REPLICA_UNIDENTIFIED", codes)

    def test_two_replicas_that_are_listed_under_one_address(self):
        master, first = self.system(replicas=1)
        self.linked(Server(f"replica-announce-port {first.port}", replica_of=master))
        eventually("both acknowledge", lambda: "REPLICA_UNIDENTIFIED" in self.status([master])[1], seconds=10, every=0.5)

    def test_a_listed_address_that_leads_to_another_instance(self):
        master, other = self.enterContext(Server()), self.enterContext(Server())
        self.linked(Server(f"replica-announce-port {other.port}", replica_of=master))
        self.assertEqual(self.status([master]), ({master.address}, {"REPLICA_UNIDENTIFIED"}))
