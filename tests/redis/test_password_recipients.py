"""Who receives a password on plain hosts."""
import socket
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking, by_name, said
from servers import Authority, Server, Speaker, eventually


def logins_at(server: Server) -> int:
    """Counts AUTH commands, except the one of this query."""
    calls = server.info("commandstats").get("cmdstat_auth", "calls=0").split(",")[0].removeprefix("calls=")
    return int(calls) - bool(server.password)


def unread_bytes(connection: socket.socket) -> bytes:
    try:
        return connection.recv(65536)
    except ConnectionResetError:  # a reset is reported only after the data
        return b""


class WithPassword(Asking):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.password_file = self.home / "password"
        self.password_file.write_text(PASSWORD)
        self.login = ["--password-file", str(self.password_file)]

    def configure(self, text: str) -> list:
        (self.home / "config.yaml").write_text(text)
        return ["--config", str(self.home / "config.yaml")]


class CertificateFlags(WithPassword):
    @classmethod
    def setUpClass(cls):
        cls.authority = cls.enterClassContext(Authority())

    def test_each_flag_implies_tls(self):
        client = ["--cert", self.authority["client.crt"], "--key", self.authority["client.key"]]
        for flags in (["--cacert", self.authority["ca.crt"]], client, ["--sni", "redis.test"], ["--insecure"]):
            with self.subTest(flags[0]), Speaker(b"+OK\r\n") as peer:
                answer = self.ask("ping", "--host", peer.address, *self.login, *flags, "--json", code=4)
                self.assertTrue(peer.heard.startswith(b"\x16\x03"), peer.heard)
                self.assertEqual(said(self.error(answer)).count("remove --cacert"), 1)

    def test_a_named_system_needs_no_tls_key(self):
        server = self.enterContext(Server(password=PASSWORD, tls=self.authority))
        files = {"cacert": "ca.crt", "cert": "client.crt", "key": "client.key"}
        keys = ", ".join(f"{key}: {self.authority[file]}" for key, file in files.items())
        entry = f"{{host: {server.address}, password-file: {self.password_file}, {keys}}}"
        config = self.configure(f"systems: {{orders: {entry}}}")
        for target in ("orders", "-A"):
            self.assertEqual(self.ask("ping", target, *config).err, "")


class DiscoveredAddresses(WithPassword):
    def setUp(self):
        super().setUp()
        self.master = self.enterContext(Server(password=PASSWORD))

    def announce(self, port: int) -> None:
        replica = Server(f"replica-announce-port {port}", password=PASSWORD, replica_of=self.master)
        self.enterContext(replica)
        eventually("the master lists it", lambda: f"port={port}," in str(self.master.info()))

    def status(self, *flags: str) -> dict:
        answer = self.redisctl("status", "--host", self.master.address, *self.login, *flags, "--json")
        return by_name(answer.document["items"][0]["nodes"])

    def test_another_program_gets_no_password(self):
        replies = [b"", b"+OK POP3 ready\r\n", b"-ERR unknown command\r\n", b"HTTP/1.1 400 Bad Request\r\n\r\n",
                   b"*1\r\n$4\r\nPING\r\n", b":1\r\n"]
        peers = [self.enterContext(Speaker(reply, hang_up=False)) for reply in replies]
        for peer in peers:
            self.announce(peer.port)
        self.status("--timeout", "2s")
        self.status("--timeout", "2s", "--user", "default")
        for peer in peers:
            rest = b"".join(map(unread_bytes, peer.open))
            self.assertEqual(set((peer.heard + rest).split()), {b"*1", b"$4", b"PING"}, peer.says)

    def test_a_server_without_a_password_gets_none(self):
        other = self.enterContext(Server())
        self.announce(other.port)
        self.status()
        self.assertEqual(logins_at(other), 0)

    def test_a_replica_is_asked_first_and_a_named_host_is_not(self):
        replica = self.enterContext(Server(password=PASSWORD, replica_of=self.master)).wait_linked()
        for server in self.master, replica:
            server.command("CONFIG", "RESETSTAT")
        self.assertEqual(self.status()[replica.address]["role"], "replica")
        self.assertNotIn("errorstat_NOAUTH", self.master.info("errorstats"))
        self.assertIn("errorstat_NOAUTH", replica.info("errorstats"))

    def test_an_acl_user_logs_in_where_the_default_user_is_open(self):
        users = (f"user admin on >{PASSWORD} ~* &* +@all", "user default on nopass -@all +psync +replconf +info")
        master = self.enterContext(Server(users[0]))
        replica = self.enterContext(Server(*users, f"replicaof 127.0.0.1 {master.port}", wait=False))
        self.ask("wait", "--host", master.address, "--user", "admin", *self.login, "--for", "replicas=1")
        document = self.document("role", "Role", "--host", master.address, "--user", "admin", *self.login)
        self.assertIn(replica.address, str(document["items"]))
        self.assertEqual(document["errors"], [])


class AllSystems(WithPassword):
    def test_redisctl_auth_goes_only_to_a_system_that_asks_for_it(self):
        orders, other = self.enterContext(Server(password=PASSWORD)), self.enterContext(Server(password=PASSWORD))
        config = self.configure(f"systems:\n  orders: {{host: {orders.address}, password-env: REDISCLI_AUTH}}\n"
                                f"  other: {{host: {other.address}}}\n")
        environment = {"REDISCLI_AUTH": PASSWORD}
        other.command("CONFIG", "RESETSTAT")
        answer = self.redisctl("status", "-A", *config, env=environment)
        self.assertRegex(answer.out, r"orders +healthy")
        self.assertEqual(logins_at(other), 0)
        self.assertIn("password-env: REDISCLI_AUTH", " ".join(answer.said.split()))
        self.ask("status", "other", *config, env=environment)

    def test_a_missing_variable_is_wrong_usage_and_is_not_shown(self):
        self.ask("ping", "--host", "127.0.0.1:1", "--password-env", PASSWORD, code=2)
