"""A system by the name that the user gave it: config.yaml says what would be typed to reach it."""
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, Asking
from servers import Server


class Named(Asking):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server(password=PASSWORD))
        cls.other = cls.enterClassContext(Server())

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "password").write_text(PASSWORD)
        self.write(f"systems:\n  orders:\n    host: {self.server.address}\n    password-file: ~/password\n  cache: {{host: ['{self.other.address}']}}\n")

    def write(self, text: str, encoding: str = "utf-8") -> None:
        folder = self.home / ".config" / "redisctl"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "config.yaml").write_text(text, encoding=encoding, newline="")

    def named(self, *words, code: int = 0, **env):
        return self.ask(*words, code=code, env={"HOME": str(self.home), **env})

    def test_as_an_argument_or_a_flag(self):
        for words in (["orders"], ["--instance", "orders"]):
            answer = self.named("status", *words)
            self.assertIn(f"{self.server.address}", answer.out)
            self.assertNotIn(self.other.address, answer.out)

    def test_in_front_of_a_commands_own_arguments(self):
        self.assertIn(self.other.address, self.named("config", "get", "cache", "maxmemory").out)
        self.assertIn("PONG", self.named("ping", "orders").out)

    def test_hints_keep_the_name(self):
        self.other.command("CONFIG", "SET", "min-replicas-to-write", 1)
        self.addCleanup(self.other.command, "CONFIG", "SET", "min-replicas-to-write", 0)
        for words in (["cache"], ["-A"]):
            hint = self.named("status", *words, code=1).out.partition("hint: ")[2]
            self.assertIn("--instance cache", hint)
            self.assertNotIn("--host", hint)

    def test_listed_completed_and_suggested(self):
        self.assertRegex(self.named("help", "systems").out, rf"(?s)Your systems:.*orders +--host {self.server.address}.*cache")
        self.assertEqual(self.named("__complete", "config", "get", "o").out.split(), ["orders"])
        self.assertEqual(self.named("__complete", "ping", "cache", "").out.split(), [self.other.address])
        self.assertIn("did you mean 'orders'?", self.named("status", "order", code=2).err)
        self.assertIn("(orders, cache)", self.named("status", code=2).err)

    def test_status_shows_them_together(self):
        env = {"HOME": str(self.home)}
        items = self.document("status", "Status", "-A", env=env)["items"]
        self.assertEqual([(item["namedSystem"], item["master"]) for item in items], [("orders", self.server.address), ("cache", self.other.address)])
        self.write(f"systems: {{cache: {{host: {self.other.address}}}, gone: {{context: nowhere}}}}")
        answer = self.named("status", "-A", code=7)
        self.assertRegex(answer.out, r"gone +unknown(?s:.*)cache +healthy")
        self.assertIn("gone: ", answer.err)

    def test_a_default_and_a_backup_directory(self):
        self.write(f"shared: &shared {{dir: ~/backups}}\ndefault: cache\nsystems:\n  cache: {{<<: *shared, host: {self.other.address}}}\n")
        self.assertIn(self.other.address, self.named("status").out)
        self.named("backup", "rdb")
        self.assertEqual(len(list((self.home / "backups").glob("cache-*.rdb"))), 1)
        self.assertIn("cache", self.named("backup", "list", "cache").out)
        self.named("backup", "verify", "latest")
        self.assertNotIn(self.other.address, self.named("status", "unknown", code=2).out)
        self.assertNotIn(self.other.address, self.named("ping", "--host", self.server.address, REDISCLI_AUTH=PASSWORD).out)

    def test_a_typo_is_pointed_out_when_the_default_applies(self):
        self.write(f"default: cache\nsystems: {{cache: {{host: {self.other.address}}}, orders: {{host: db1}}}}")
        self.assertIn("using the default system 'cache'; did you mean 'orders'?", self.named("keys", "ordres").err)

    def test_a_master_name_never_means_another_default_system(self):
        self.write(f"default: cache\nsystems: {{cache: {{host: {self.other.address}}}}}")
        for line in "sentinel failover sessions --yes", "sentinel get-master-addr-by-name sessions", "flush --all --master-name sessions --dry-run":
            self.named(*line.split(), code=3)
        self.named("sentinel", "get-master-addr-by-name", "cache")

    def test_a_master_name_never_means_another_named_system(self):
        for line in "flush --all --instance cache --dry-run", "heal cache", "config set cache maxmemory 1mb --yes":
            self.named(*line.split(), "--master-name", "sessions", code=3)

    def test_a_suggestion_keeps_the_system(self):
        for line in "failovr cache", "repair cache", "config gte cache maxmemory", "del cache key", "dump cache", "sentinel rset cache":
            with self.subTest(line):
                self.assertIn("--instance cache", self.named(*line.split(), code=2).err)

    def test_a_broken_file_stops_every_command(self):
        self.write(f"systems:\n  cache: {{host: {self.other.address}}}\n  orders: {{hots: db1}}\n")
        for words in (["config", "get", "cache", "maxmemory"], ["keys", "orders"], ["status"], ["ping", "--host", self.other.address]):
            self.assertIn("config.yaml, line 3", self.named(*words, code=2).err)
        self.named("ping", "--host", self.other.address, "--config", "/dev/null")

    def test_a_target_that_is_typed_stays(self):
        self.assertIn(self.other.address, self.named("status", "orders", "--host", self.other.address).out)

    def test_as_editors_save_it(self):
        text = f"systems:\r\n  orders:\r\n    host: {self.other.address}\r\n"
        for encoding in ("utf-8-sig", "utf-16"):
            with self.subTest(encoding=encoding):
                self.write(text, encoding)
                self.assertIn(self.other.address, self.named("status", "orders").out)

    def test_elsewhere(self):
        elsewhere = self.home / "systems.yaml"
        elsewhere.write_text(f"systems: {{orders: {{host: {self.other.address}}}}}")
        self.assertIn(self.other.address, self.named("status", "orders", "--config", elsewhere).out)
        self.assertIn(self.other.address, self.named("status", "orders", REDISCTL_CONFIG=str(elsewhere)).out)
        self.assertIn("missing.yaml", self.named("status", "orders", "--config", "missing.yaml", code=2).err)

    def test_an_unknown_top_level_key_is_a_warning(self):
        systems = "systems:\n  cache: {<<: *shared, host: *address}\n"
        anchors = f"shared: &shared {{dir: ~/backups}}\nhosts:\n  cache: &address '{self.other.address}'\n"
        self.write(anchors + systems)
        self.assertEqual(self.named("ping", "cache").err, "")
        for key, hint in ("read-only", "REDISCTL_READ_ONLY=1"), ("defualt", "'default'"), ("timeout", "each system"):
            self.write(f"{key}: true\n{anchors}{systems}")
            for words in ["ping", "cache"], ["status", "-A"]:
                self.assertRegex(self.named(*words).err, rf"\Aredisctl: warning: .*line 1.*'{key}'.*\n.*hint: .*{hint}.*\n\Z")
        self.assertEqual(self.named("__complete", "ping", "cache", "").err, "")
        self.write("read-only: true\n")
        self.assertIn("REDISCTL_READ_ONLY=1", self.named("status", code=2).err)

    def test_what_is_wrong_is_told_with_its_line(self):
        cases = [("systems:\n  orders:\n    hots: db1\n", "has an unknown flag 'hots'; did you mean 'host'?", "line 3"),
                 ("systems:\n  orders: db1\n", "system 'orders' has no flags", "line 2"),
                 ("systems:\n  orders: {tls: perhaps}\n", "must be true or false", "line 2"),
                 ("systems:\n  orders: {host: {a: b}}\n", "--host of system 'orders' has no value", "line 2"),
                 ("default: x\nsystems: {orders: {host: a}}\n", "the default system 'x' is not defined", "line 1"),
                 ("systems:\n  orders: &a {<<: *a}\n", "system 'orders' has no flags", "line 2"),
                 ("systems: {orders: {host: a}}\n---\nother: 1\n", "cannot read the configuration file", "more than one YAML document"),
                 ("instances: {}\n", "has no 'systems'", "line 1"),
                 ("systems: [\n", "cannot read the configuration file", "line 2"),
                 ("[" * 100_000, "cannot read the configuration file", "")]
        for text, message, cause in cases:
            with self.subTest(text=text[:40]):
                self.write(text)
                answer = self.named("status", "orders", code=2)
                self.assertIn(message, answer.err)
                self.assertIn(cause, answer.err)


if __name__ == "__main__":
    unittest.main()
