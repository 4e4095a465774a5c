"""A real HAProxy whose health checks use TLS, and so depend on the server's and its own processor time."""
import signal
import time
import unittest

from asking import codes
from haproxy import connect, first_write, require_haproxy, valid, writes_taken
from servers import Authority, Server
from with_haproxy import WithHaproxy, say

ALONE = True  # HAProxy's health checks are 40 TLS handshakes a second, which need more than one job's share of busy processors


def setUpModule():
    require_haproxy()


class Tls(WithHaproxy):
    def with_tls(self) -> tuple:
        """(the master, its replica, the flags)."""
        authority = self.servers.enter_context(Authority())
        with open(authority["ca.crt"]), open(authority["client.pem"], "w") as client, open(authority["server.pem"], "w") as server:
            for name, file in (("client", client), ("server", server)):
                for end in ("crt", "key"):
                    with open(authority[f"{name}.{end}"]) as part:
                        file.write(part.read())
        master = self.servers.enter_context(Server(tls=authority))
        replica = self.servers.enter_context(Server(tls=authority, replica_of=master))
        replica.wait_linked()
        flags = ["--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"], "--sni", "redis.test",
                 "--certificates", authority.folder]
        return master, replica, flags

    def test_a_busy_master_keeps_its_clients_and_a_former_one_does_not(self):
        for master, replica, flags in (*self.system(replicas=1), []), self.with_tls():
            with self.subTest(tls=bool(flags)):
                haproxy, write, _ = self.running(master, *flags)
                client = self.servers.enter_context(connect(write))
                client.command("PING")
                master.freeze()
                time.sleep(0.5)
                master.process.send_signal(signal.SIGCONT)
                self.assertEqual(client.command("SET", "kept", 1), b"OK", haproxy.log())
                master.command("REPLICAOF", "127.0.0.1", replica.port)
                replica.command("REPLICAOF", "NO", "ONE")
                began = time.monotonic()
                say(f"from a promotion to the first write, TLS {bool(flags)}: {1000 * (first_write(write) - began):.0f} ms")
                self.assertRaises(OSError, client.command, "PING")

    def test_tls_to_the_servers_and_to_the_clients(self):
        master, _, flags = self.with_tls()
        _, write, _ = self.running(master, *flags)
        self.assertEqual(writes_taken(write, 3), 3)
        document = self.document("haproxy generate", "HaproxyConfig", "--host", master.address, *flags)
        self.assertEqual(codes(document), {("HAPROXY_PLAIN_CLIENTS", "warning")})
        document = self.document("haproxy generate", "HaproxyConfig", "--host", master.address, *flags, "--bind-tls")
        self.assertEqual(codes(document), set())
        self.assertEqual(valid(document["items"][0]["text"])[0], True)


if __name__ == "__main__":
    unittest.main()
