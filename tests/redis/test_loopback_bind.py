"""A master that kept the packaged `bind 127.0.0.1`, seen from its own machine."""
import unittest

from namespaces import ServerNetwork
from program import redisctl
from servers import Server


class LoopbackBind(unittest.TestCase):
    def test_the_setting_is_on_the_first_line(self):
        net = self.enterContext(ServerNetwork())
        host = net.new_host()
        address = net.addresses[host]
        with net.entered(host), Server() as master, Server(f"replicaof {address} {master.port}") as replica:
            target = ["--host", master.address, "--host", replica.address]
            text, document = redisctl("status", *target), redisctl("status", "--json", *target)
        self.assertIn("bind 127.0.0.1", text.out.splitlines()[1], text)
        self.assertEqual([line.split()[1] for line in text.out.splitlines() if line.startswith("critical ")], ["NODE_UNREACHABLE"], text)
        self.assertIn("MASTER_DISAGREEMENT", document.out)
