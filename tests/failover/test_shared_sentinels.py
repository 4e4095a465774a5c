"""Masters that share their Sentinels are different instances."""
import dying
from changing import Changing, is_master
from instance import NAME, known
from program import redisctl
from servers import eventually
from walking import Walk

CACHE = "cache"


class SharedSentinels(Changing):
    def setUp(self):
        super().setUp()
        self.instance = self.start_instance(sentinels=3, down_after=60_000)
        self.cache = self.system(replicas=1)
        for sentinel in self.instance.sentinels:
            sentinel.command("SENTINEL", "MONITOR", CACHE, "127.0.0.1", self.cache[0].port, 2)

        def has_discovered_all(sentinel):
            links = [replica["master-link-status"] for replica in known(sentinel, "REPLICAS", CACHE)]
            return links == ["ok"] and len(known(sentinel, "SENTINELS", CACHE)) == 2

        eventually("the Sentinels know the second instance", lambda: all(map(has_discovered_all, self.instance.sentinels)))

    def flags(self, name):
        return [*self.instance.flags(), "--master-name", name]

    def findings(self, name):
        return {finding["code"] for finding in self.start("status", *self.flags(name)).finish().document["findings"]}

    def test_the_history_lists_only_changes_of_the_named_instance(self):
        def listed(*flags):
            return [item["operation"] for item in self.start("history", *flags).finish().document["items"]]

        operation = self.change("failover", *self.flags(CACHE), "--yes").operation
        for flags in ([], self.flags(CACHE), self.hosts(self.cache[1:])):
            self.assertEqual(listed(*flags), [operation], flags)
        for flags in (self.flags(NAME), self.hosts([self.instance.master])):
            self.assertEqual(listed(*flags), [], flags)
            self.assertEqual(self.start("report", *flags).finish().code, 3, flags)

    def test_a_host_never_leads_to_the_failover_of_another_master(self):
        answer = self.start("failover", "--master-name", CACHE, "--yes", nodes=[self.instance.master]).finish()
        self.assertEqual(answer.code, 3, answer)
        self.assertIn(f"--master-name {NAME}", answer.out + answer.err)
        self.assertTrue(is_master(self.instance.master) and is_master(self.cache[0]))

    def test_no_command_accepts_the_name_of_another_master(self):
        master = self.instance.master
        master.command("SET", "kept", 1)
        named = ["--sentinel", self.instance.sentinels[0].address]
        for host, sentinels in (master, []), (master, named), (self.instance.replicas[0], named):
            target = ["--host", host.address, *sentinels, "--master-name", CACHE]
            for words in (["exec", *target, "--confirm", CACHE, "--", "FLUSHALL"], ["config", "set", "maxmemory", "1mb", *target, "--dry-run"],
                          ["backup", "rdb", *target, "--dir", self.state / "backups"], ["bgsave", *target], ["status", *target],
                          ["metrics", *target], ["watch", *target, "--duration", "1s"]):
                answer = redisctl(*words)
                self.assertEqual(answer.code, 3, answer)
                self.assertIn(f"--master-name {NAME}", answer.err)
                self.assertNotIn("--instance", answer.err)
        self.assertEqual(master.command("EXISTS", "kept"), 1)

    def test_the_hint_names_the_master_of_the_host(self):
        for name, host in (NAME, self.instance.master), (NAME, self.instance.replicas[0]), (CACHE, self.cache[0]):
            answer = redisctl("status", "--host", host.address, "--sentinel", self.instance.sentinels[0].address)
            self.assertEqual(answer.code, 3, answer)
            self.assertIn(f"--master-name {name}", answer.err)

    def test_an_instance_may_have_the_name_of_another_master(self):
        for name, alias, master in (NAME, CACHE, self.instance.master), (CACHE, NAME, self.cache[0]):
            answer = self.start("status", *self.flags(name), "--instance", alias).finish()
            self.assertEqual((answer.code, answer.document["items"][0]["master"]), (0, master.address), answer)

    def test_equal_instance_names_do_not_mix_the_backups(self):
        directory = self.state / "backups"

        def back_up(name):
            answer = self.start("backup rdb", *self.flags(name), "--instance", "same", "--dir", directory, "--retain", "1").finish()
            self.assertEqual(answer.code, 0, answer)
            return set(directory.rglob("*.rdb"))

        of_cache = back_up(CACHE)
        for _ in range(2):
            files = back_up(NAME)
            self.assertEqual((len(files), files & of_cache), (2, of_cache))

    def test_an_unfinished_failover_concerns_only_its_own_master(self):
        before = self.findings(NAME)
        killed = self.change("failover", *self.flags(CACHE), "--yes", code=None, env=dying.at_intent("hand-over", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)

        self.assertLessEqual(self.findings(NAME), before)
        self.assertEqual(self.start("resume", *self.flags(NAME), "--yes").finish().code, 3)
        self.change("failover", *self.flags(NAME), "--yes")
        self.assertFalse(is_master(self.instance.master))

        self.assertEqual(self.change("resume", *self.flags(CACHE), "--yes").operation, killed.operation)
        self.assertTrue(is_master(self.cache[1]))

    def test_equal_instance_names_do_not_mix_the_journals(self):
        first, second = ([*self.flags(name), "--instance", "same", "--yes"] for name in (CACHE, NAME))
        killed = self.change("failover", *first, code=None, env=dying.at_intent("hand-over", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)

        refused = self.start("resume", *second).finish()
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("OTHER_SYSTEM", refused.out)
        self.change("failover", *second)
        self.assertFalse(is_master(self.instance.master))

        self.assertEqual(self.change("resume", *first).operation, killed.operation)
        self.assertTrue(is_master(self.cache[1]))

    def test_resume_with_the_wrong_target_hints_at_the_right_one(self):
        wrong_targets = {"resume": [*self.flags(NAME), "--instance", "same"], "abort": self.flags(NAME)}
        for command, wrong_target in wrong_targets.items():
            killed = self.change("failover", *self.flags(CACHE), "--instance", "same", "--yes", code=None,
                                 env=dying.at_intent("hand-over", "die", die_whole=1))
            refused = self.start(command, killed.operation, *wrong_target).finish()
            error, = refused.document["errors"]
            self.assertEqual((refused.code, error["code"]), (6, "OTHER_SYSTEM"), refused)

            Walk([], self.environment()).follow(error["hint"])
            self.assertEqual(self.start("resume", *self.flags(CACHE), "--instance", "same").finish().code, 3, "nothing is unfinished")
            self.assertEqual([is_master(node) for node in self.cache], [False, True])
            self.assertTrue(is_master(self.instance.master))

    def test_a_failover_that_began_with_hosts_is_resumed_by_the_masters_name(self):
        killed = self.change("failover", "--yes", nodes=self.cache, code=None, env=dying.at_intent("hand-over", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)
        self.assertEqual(self.change("resume", *self.flags(CACHE), "--yes").operation, killed.operation)
        self.assertTrue(is_master(self.cache[1]))
