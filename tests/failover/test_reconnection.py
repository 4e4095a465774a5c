"""`status` on a replica that reconnects while it is being read."""
from changing import Changing
from healing import await_link
from links import Relay
from servers import Server


class RepairingRelay(Relay):
    """Repairs the link between the replica's report that it is down and the arrival of that report."""

    def __init__(self, replica: Server):
        super().__init__(replica.address)
        self.replica, self.has_repaired = replica, False

    def rewrite(self, data: bytes) -> bytes:
        if b"master_link_status:down" in data:
            self.replica.command("CONFIG", "SET", "masterauth", "")
            await_link(self.replica, "up")
            self.has_repaired = True
        return data


class Reconnection(Changing):
    def test_a_link_that_has_come_up_is_no_finding(self):
        master, replica, _ = self.system()
        relay = self.enterContext(RepairingRelay(replica))
        replica.command("CONFIG", "SET", "replica-announce-port", relay.port)
        replica.command("CONFIG", "SET", "masterauth", "wrong")
        replica.command("CLIENT", "KILL", "TYPE", "master")
        await_link(replica, "down")

        answer = self.start("status", "--host", master.address, "--host", relay.address, "--timeout", "20s").finish()
        self.assertTrue(relay.has_repaired, answer)
        self.assertEqual((answer.code, answer.document["findings"]), (0, []), answer)
