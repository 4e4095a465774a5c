"""The table of the make targets: every command in it is one, and a target's own name leads there where it has a successor of that name.
The lines that make/ops/redis.mk tells its users to type do what they did, with redisctl in place of make."""
import shlex
import tempfile
import unittest

from asking import PASSWORD, Asking, problems, schema_of
from servers import Server


def setUpModule():
    global MASTER, REPLICA, HOSTS, WAY
    MASTER = unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", "maxmemory 50mb", password=PASSWORD))
    REPLICA = unittest.enterModuleContext(Server(f"masterauth {PASSWORD}", password=PASSWORD, replica_of=MASTER)).wait_linked()
    HOSTS = ["--host", MASTER.address, "--host", REPLICA.address]
    WAY = {"env": {"REDISCLI_AUTH": PASSWORD}}


class MakeTargets(Asking):
    def test_every_successor_is_a_command_that_parses(self):
        document = self.ask("make-targets", "--json").document
        self.assertEqual(problems(document, schema_of("MakeTargets")), [])
        self.assertEqual(len(document["items"]), 57)
        for item in document["items"]:
            with self.subTest(target=item["target"]):
                if item["command"] is None:
                    continue
                program, *words = shlex.split(item["command"])
                self.assertEqual(program, "redisctl")
                place = words.index("--") if "--" in words else len(words)
                self.assertIn("Usage:", self.ask(*words[:place], "--help", *words[place:]).out)

    def test_a_target_by_its_own_name(self):
        for target, command in {"redis-health": "doctor", "redis-memory-stats": "memory", "redis-config": "config get", "redis-lastsave": "persistence", "redis-cli": "cli"}.items():
            self.assertIn(f"redisctl {command} ", self.ask(target, "--help").out)

    def test_every_target_that_has_a_successor_is_a_name_of_one(self):
        for item in self.ask("make-targets", "--json").document["items"]:
            if not (item["command"] or "").startswith("redisctl "):
                continue
            for name in (item["target"], item["target"].removeprefix("redis-")):
                with self.subTest(name=name):
                    self.assertIn("Usage:", self.ask(name, "--help").out)

    def test_what_has_no_successor_says_so(self):
        self.assertRegex(self.ask("make-targets").out, r"redis-restore-rdb +redisctl restore rdb FILE")


class MakeArguments(Asking):
    def typed(self, *words: str, ours: str, code: int = 0):
        """One line on stderr says what it is without make."""
        answer = self.ask(*words, *HOSTS, code=code, **WAY)
        self.assertIn(f"redisctl: the equivalent command is: redisctl {ours}\n", answer.err)
        return answer

    def test_a_pod(self):
        hosts = " ".join(HOSTS)
        roles = self.typed("redis-role", f"POD={REPLICA.address}", ours=f"role {REPLICA.address} {hosts}").out.splitlines()[2:]
        self.assertEqual([row.split()[:2] for row in roles], [[REPLICA.address, "replica"]])
        # Nothing of make's is left where a command has no argument for it.
        self.assertRegex(self.typed("redis-info", f"POD={REPLICA.address}", ours=f"info --node {REPLICA.address} {hosts}").out, rf"(?m)^FIELD +{REPLICA.address}$")
        plan = self.typed("redis-promote-replica", f"POD={REPLICA.address}", "--dry-run", ours=f"promote-replica {REPLICA.address} --dry-run {hosts}")
        self.assertRegex(plan.out, rf"from {MASTER.address} to {REPLICA.address}")
        self.typed("redis-resync-replica", f"POD={REPLICA.address}", "--dry-run", ours=f"resync-replica {REPLICA.address} --dry-run {hosts}")
        self.assertEqual([server.command("ROLE")[0] for server in (MASTER, REPLICA)], [b"master", b"slave"])

    def test_a_parameter_or_all(self):
        self.assertRegex(self.typed("redis-config-get", "PARAM=maxmemory", ours="config get maxmemory " + " ".join(HOSTS)).out, r"(?m)^maxmemory +52428800 +0$")
        self.assertIn("maxmemory-policy", self.typed("redis-config-get", "PARAM=", ours="config get " + " ".join(HOSTS)).out)

    def test_a_command_in_one_variable(self):
        self.assertEqual(self.typed("redis-cli", "CMD=SET 'a key' \"it's\"", ours="cli " + " ".join(HOSTS) + " -- SET 'a key' 'it'\\''s'").out, "OK\n")
        self.assertEqual(MASTER.command("GET", "a key"), b"it's")
        self.assertIn("CMD has an unterminated quote", self.ask("redis-cli", "CMD=GET 'a key", *HOSTS, code=2, **WAY).err)

    def test_a_file(self):
        with tempfile.TemporaryDirectory() as folder:
            MASTER.command("SET", "kept", "1")
            answer = self.typed("redis-backup-rdb", f"BACKUP_DIR={folder}", "-o", "name", ours=f"backup rdb --dir {folder} -o name " + " ".join(HOSTS))
            file = answer.out.strip()
            MASTER.command("DEL", "kept")
            for target, variable in (("redis-restore", "FILE"), ("redis-restore-rdb", "BACKUP_FILE")):
                plan = self.typed(target, f"{variable}={file}", "--dry-run", ours=f"restore rdb --replace-all {file} --dry-run " + " ".join(HOSTS))
                self.assertIn("FLUSHALL", plan.out)
            self.assertIsNone(MASTER.command("GET", "kept"))
            # It listed what there is, and said how to go on.
            listed = self.ask("redis-disaster-recovery", f"BACKUP_DIR={folder}")
            self.assertEqual(listed.err, f"redisctl: the equivalent command is: redisctl backup list --dir {folder}; then redisctl restore all ID --dir {folder}\n")
            self.assertEqual(len(listed.out.splitlines()), 2)

    def test_flushdb_means_the_first_database(self):
        MASTER.command("SET", "in-the-first", "1")
        plan = self.typed("redis-flushdb", "--dry-run", ours="flush --db 0 --dry-run " + " ".join(HOSTS))
        self.assertIn("in db0", plan.out)
        self.typed("redis-flushall", "--dry-run", ours="flush --all --dry-run " + " ".join(HOSTS))
        self.assertIn("either --db or --all is required", self.ask("flush", *HOSTS, code=2, **WAY).err)
        self.assertEqual(MASTER.command("GET", "in-the-first"), b"1")

    def test_a_password_is_refused_and_not_repeated(self):
        answer = self.ask("redis-ping", f"REDIS_PASSWORD={PASSWORD}", *HOSTS, code=2, **WAY)
        self.assertIn("a password on the command line is not accepted", answer.err)
        self.assertIn("hint:  redisctl ping --password-file FILE\n", answer.err)

    def test_what_is_not_makes_stays_as_it_was_typed(self):
        MASTER.command("SET", "FILE=1", "1")
        REPLICA.wait_linked()
        answer = self.ask("redis-keys", "FILE=*", *HOSTS, "-o", "name", **WAY)
        self.assertEqual((answer.out, answer.err), ("FILE=1\n", ""))
        self.assertIn("no node named POD=x", self.ask("role", "POD=x", *HOSTS, code=3, **WAY).err)

    def test_an_unknown_target_is_sent_to_the_table(self):
        self.assertEqual(self.ask("redis-health-check", code=2).err, "redisctl: error: unknown command 'redis-health-check'\n  hint:  redisctl make-targets\n")


if __name__ == "__main__":
    unittest.main()
