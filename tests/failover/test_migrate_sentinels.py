"""Each instance of a migration has Sentinels with a login of their own, as Bitnami's chart and Valkey's have."""
import signal

import dying
from changing import is_master
from servers import Sentinel, eventually
from test_migrate import Migrating

OLD_PASSWORD, NEW_PASSWORD = "pa55-of-old-sentinels", "pa55-of-new-sentinels"


class OwnLogins(Migrating):
    def setUp(self):
        super().setUp()
        self.servers = source, self.target = self.pair()
        self.old = self.enterContext(Sentinel(monitors={"orders": source}, password=OLD_PASSWORD))
        self.new = self.enterContext(Sentinel(f"user sentinel on >{NEW_PASSWORD} ~* &* +@all", "user default off",
                                              monitors={"orders": self.target}))
        eventually("the new Sentinel is connected", lambda: b"sentinel-" in self.target.command("CLIENT", "LIST"))
        self.old_login = ["--sentinel", self.old.address, "--sentinel-password-file", self.file("old", OLD_PASSWORD)]
        self.logins = [*self.old_login, "--to-sentinel-user", "sentinel",
                       "--to-sentinel-password-file", self.file("new", NEW_PASSWORD)]
        started = self.migrate("start", self.servers, *self.logins, "--to-sentinel", self.new.address)
        self.assertIn("--to-sentinel-password-file", started.result["achieved"][-1])
        self.old.wait_found("orders", 1)

    def file(self, name, text):
        (self.state / name).write_text(text)
        return self.state / name

    def ask_new(self, *words):
        with self.new.client() as client:
            client.command("AUTH", "sentinel", NEW_PASSWORD)
            return client.command(*words)

    def assert_monitors_the_target(self):
        address = self.ask_new("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "orders")
        self.assertEqual(address, [b"127.0.0.1", str(self.target.port).encode()])

    def assert_refused(self, verb, *flags):
        refused = self.migrate(verb, self.servers, *flags, code=6, outcome="refused")
        error = refused.result["errors"][0]
        self.assertTrue(error["message"].endswith(": target-sentinels"), error)
        return error["hint"]

    def test_switch_and_finish_need_the_new_login(self):
        for verb in ("switch", "finish"):
            self.assertIn("--to-sentinel-password-file FILE", self.assert_refused(verb, *self.old_login))
            self.assertEqual(is_master(self.target), verb == "finish")
            self.migrate(verb, self.servers, *self.logins)
            self.assert_monitors_the_target()

    def test_a_sentinel_that_fails_during_the_switch_is_left_to_resume(self):
        running = self.start("migrate switch", *self.places(self.servers), *self.logins, "--override", "latency", "--yes",
                             env=dying.at_intent(f"watch-{self.new.address}")).until_stopped()
        self.ask_new("ACL", "SETUSER", "sentinel", "-sentinel|monitor")
        switched = self.finished(running.go_on(), 9, "incomplete")
        self.assertIn("redisctl resume", switched.result["errors"][0]["hint"])
        self.assertEqual((is_master(self.target), switched.result["lostBytes"]), (True, 0))
        self.assertIn("old-follows", switched.steps() + switched.steps("already"))

        self.ask_new("ACL", "SETUSER", "sentinel", "+@all")
        self.change("resume", switched.operation, *self.logins[2:], "--yes")
        self.assert_monitors_the_target()
        self.assert_journals_closed()

    def test_a_dead_sentinel_can_be_overridden_but_is_no_success(self):
        self.new.process.send_signal(signal.SIGKILL)
        self.assertIn("--override target-sentinels", self.assert_refused("switch", *self.logins))
        self.migrate("switch", self.servers, *self.logins, "--override", "target-sentinels", code=9, outcome="incomplete")
        self.assertTrue(is_master(self.target))


class NothingMonitored(Migrating):
    def test_sentinel_sync_asks_for_the_name(self):
        master, _ = self.written(replicas=1)
        sentinels = [self.enterContext(Sentinel(monitors={})) for _ in range(3)]
        target = ["--host", master.address, *(word for one in sentinels for word in ("--sentinel", one.address))]
        refused = self.change("sentinel sync", *target, "--yes", code=6, outcome="refused")
        self.assertIn("--master-name mymaster", refused.result["errors"][0]["hint"])
        self.change("sentinel sync", *target, "--master-name", "orders", "--yes")
        for sentinel in sentinels:
            self.assertEqual(sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "orders")[1], str(master.port).encode())
            self.assertTrue(sentinel.command("SENTINEL", "CKQUORUM", "orders").startswith(b"OK 3"))
