"""Each instance of a migration has a password of its own, and is never offered the other's."""
from links import Relay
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

    def accepted_logins(self, server: Server) -> int:
        logins = dict(pair.split("=") for pair in server.info("commandstats")["cmdstat_auth"].split(","))
        return int(logins["calls"]) - int(logins["failed_calls"])

    def test_no_login_is_refused_between_servers_without_masterauth(self):
        pair = tuple(self.enterContext(Server(BACKLOG, password=each)) for each in (OLD_PASSWORD, NEW_PASSWORD))
        self.remember(*pair)
        self.migrate("start", pair, *self.logins)
        self.assertEqual(self.start("status", "--host", pair[0].address, *self.logins).finish().code, 0)
        self.migrate("switch", pair, *self.logins)
        self.assertEqual(self.refused_logins(*pair), [])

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

    def test_an_address_that_the_user_has_not_named_gets_its_own_instances_password(self):
        self.migrate("start", self.servers, *self.logins)
        old, new = (self.enterContext(Relay(server.address)).address for server in self.servers)
        for host, to_host in (old, self.target.address), (self.source.address, new), (old, new):
            with self.subTest(host=host, to_host=to_host):
                answer = self.start("migrate status", "--host", host, "--to-host", to_host, *self.logins).finish()
                self.assertEqual(answer.code, 0, answer)
                self.assertEqual(self.refused_logins(*self.servers, *self.replicas), [])

    def test_a_master_that_refuses_its_password_is_not_offered_the_other(self):
        self.source.command("CONFIG", "SET", "requirepass", NEW_PASSWORD)
        self.source.password = NEW_PASSWORD
        self.source.command("CONFIG", "RESETSTAT")
        self.start("data diff", *self.places((self.replicas[0], self.target)), *self.logins).finish()
        self.assertEqual(self.accepted_logins(self.source), 1, "only this query has logged in")

    def test_a_node_that_refuses_its_password_is_not_offered_the_other(self):
        for server, password in zip(self.replicas, (NEW_PASSWORD, OLD_PASSWORD), strict=True):
            server.command("CONFIG", "SET", "requirepass", password)
            server.password = password
            server.command("CONFIG", "RESETSTAT")
        self.start("data diff", *self.places(self.servers), *self.logins).finish()
        for server in self.replicas:
            self.assertEqual(self.accepted_logins(server), 1, "only this query has logged in")

    def test_the_hint_names_the_flag_of_the_new_instance(self):
        answer = self.start("migrate status", *self.places(self.servers), *self.logins[:2]).finish()
        self.assertIn("--to-password-file FILE", answer.said)


class NoPassword(Migrating):
    def test_the_hint_keeps_the_old_password_from_a_new_instance_that_needs_none(self):
        (file := self.state / "password").write_text(OLD_PASSWORD)
        servers = tuple(self.enterContext(Server(BACKLOG, password=each)) for each in (OLD_PASSWORD, None))
        arguments = [*self.places(servers), "--password-file", file, "--dry-run"]
        self.assertIn("--to-password-file /dev/null", self.start("migrate start", *arguments).finish().said)
        answer = self.start("migrate start", *arguments, "--to-password-file", "/dev/null").finish()
        self.assertEqual(answer.code, 0, answer)
