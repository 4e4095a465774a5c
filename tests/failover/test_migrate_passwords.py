"""Each instance of a migration has a password of its own, and is never offered the other's."""
from servers import Server
from test_migrate import BACKLOG, Migrating

OLD_PASSWORD, NEW_PASSWORD = "pa55-of-the-old-one", "pa55-of-the-new-one"


class OwnPasswords(Migrating):
    def setUp(self):
        super().setUp()
        self.source, self.target = self.servers = self.instance(OLD_PASSWORD), self.instance(NEW_PASSWORD)
        self.replicas = [
            self.enterContext(Server(BACKLOG, password=master.password, replica_of=master)).wait_linked()
            for master in self.servers
        ]
        self.remember(*self.servers)
        self.logins = self.password_files(self.servers)

    def instance(self, password: str) -> Server:
        return self.enterContext(Server(BACKLOG, f"masterauth {password}", password=password))

    def refused_logins(self, *servers: Server) -> list:
        return [entry for server in servers for entry in server.command("ACL", "LOG")]

    def test_no_login_is_refused_in_a_whole_migration(self):
        self.source.command("SET", "key", "1")
        self.start("data diff", *self.places(self.servers), *self.logins).finish()
        self.migrate("start", self.servers, *self.logins)
        self.status(self.servers, *self.logins)
        as_hinted = ["--host", self.source.address, "--host", self.target.address, *self.logins]
        self.assertEqual(self.start("ping", *as_hinted).finish().code, 0)
        for verb in ("switch", "finish"):
            self.assertEqual(self.refused_logins(*self.servers, *self.replicas), [], f"before {verb}")
            self.migrate(verb, self.servers, *self.logins)
        self.assertEqual(self.refused_logins(*self.servers, *self.replicas), [])

    def test_a_host_name_and_its_address_are_one_server(self):
        self.migrate("start", self.servers, *self.logins)
        places = ["--host", self.source.address, "--to-host", f"localhost:{self.target.port}"]
        self.assertEqual(self.start("migrate status", *places, *self.logins).finish().code, 0)
        self.assertEqual(self.refused_logins(*self.servers, *self.replicas), [])

    def test_a_node_that_refuses_its_password_is_not_offered_the_other(self):
        for server, password in zip(self.replicas, (NEW_PASSWORD, OLD_PASSWORD), strict=True):
            server.command("CONFIG", "SET", "requirepass", password)
            server.password = password
            server.command("CONFIG", "RESETSTAT")
        self.start("data diff", *self.places(self.servers), *self.logins).finish()
        for server in self.replicas:
            logins = dict(pair.split("=") for pair in server.info("commandstats")["cmdstat_auth"].split(","))
            self.assertEqual(int(logins["calls"]) - int(logins["failed_calls"]), 1, "only this query has logged in")

    def test_the_hint_names_the_flag_of_the_new_instance(self):
        answer = self.start("migrate status", *self.places(self.servers), *self.logins[:2]).finish()
        self.assertIn("--to-password-file FILE", answer.said)
