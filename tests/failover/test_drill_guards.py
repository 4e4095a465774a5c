"""What keeps a drill from a system that must not suffer, each tried as somebody would who is in a hurry."""
import time

import dying
from changing import is_master
from drilled import MARK, Drilled
from instance import Instance
from servers import Sentinel, eventually

SHORT = ["--baseline", "1s", "--hold", "100ms", "--settle", "100ms"]


class Guards(Drilled):
    def refused(self, by: str, fault: str, *arguments) -> str:
        said = self.drill(fault, *arguments, code=6).err
        self.assertIn(f"error: the drill was refused by preflight checks: {by}\n", said)
        return said

    def test_no_drill_begins_without_its_mark(self):
        council = self.enterContext(Instance())
        flags = [*council.flags(), "--confirm", council.sentinels[0].address]
        self.assertIn("hint:  redisctl drill allow --duration 8h", self.refused("allowed", "hang", *flags))
        self.assertIn("check allowed cannot be overridden", self.drill("hang", *flags, "--override", "allowed", code=2).err)
        self.assertIn("'another' is not the name", self.drill("allow", *council.flags(), "--confirm", "another", code=6).err)
        self.assertIn("at most 7 days", self.drill("allow", *flags, "--for", "200h", code=2).err)
        self.assertIn("read-only mode", self.drill("allow", *flags, "--read-only", code=6).err)
        self.drill("allow", *flags, "--for", "100ms")
        eventually("it has run out", lambda: not council.master.command("EXISTS", MARK))
        self.refused("allowed", "hang", *flags)

        self.drill("allow", *flags)
        self.assertIn("is not the name of the instance", self.drill("hang", *council.flags(), "--confirm", "another", code=6).err)
        self.assertIn("--confirm", self.drill("hang", *council.flags(), code=6).err)
        self.assertIn("read-only mode", self.drill("hang", *flags, "--read-only", code=6).err)
        # Whoever is tired of allowing it makes the mark last.
        for lasting in (["EXPIRE", MARK, 8 * 24 * 3600], ["PERSIST", MARK]):
            council.master.command(*lasting)
            self.assertIn("allowed for more than 7 days", self.refused("allowed", "hang", *flags))
        self.drill("allow", *flags)
        self.drill("allow", *council.flags(), "--for", "0s")
        self.assertEqual(council.master.command("KEYS", "*"), [])
        self.assertTrue(is_master(council.master))

    def test_the_mark_does_not_travel_with_the_data(self):
        """A backup of staging is restored somewhere else, or staging is migrated."""
        staging, _ = self.marked()
        other = self.written()
        other[0].command("RESTORE", MARK, 3_600_000, staging[0].command("DUMP", MARK))
        said = self.refused("allowed", "hang", *self.hosts(other), "--confirm", other[0].address, *SHORT)
        self.assertIn("drills were allowed for a different instance", said)

    def test_a_client_that_leads_to_another_system(self):
        _, flags = self.marked()
        other = self.system(replicas=0)[0]
        said = self.refused("client", "hang", *flags, *SHORT, "--client", f"haproxy={other.address}")
        self.assertIn(f"{other.address} belongs to a different instance", said)
        self.assertNotIn("cmdstat_set", other.info("commandstats"))
        other.stop()
        self.refused("client", "hang", *flags, *SHORT, "--client", f"haproxy={other.address}")

    def test_few_clients_that_write_much(self):
        nodes, flags = self.marked()
        self.writing(nodes, writers=1, rate=1000)
        said = self.refused("clients", "hang", *flags, *SHORT)
        self.assertRegex(said, r"1 connected, \d{3,} writes/s")
        self.drill("hang", *flags, "--override", "clients", "--dry-run")

    def test_many_clients(self):
        nodes, flags = self.marked()
        for _ in range(11):
            self.enterContext(nodes[0].client()).command("PING")
        self.assertIn("11 connected", self.refused("clients", "hang", *flags, *SHORT))

    def test_a_name_that_only_the_sentinels_tell(self):
        nodes, _ = self.marked()
        sentinel = self.enterContext(Sentinel(monitors={"prod-cache": nodes[0]}, quorum=1))
        said = self.refused("name", "hang", "--sentinel", sentinel.address, "--instance", "staging", "--confirm", "staging", "--override", "healthy", *SHORT)
        self.assertIn("prod-cache", said)

    def test_a_cache_that_is_full(self):
        """It would evict keys of others for those of the drill, and these would count as lost."""
        nodes, flags = self.marked("maxmemory-policy allkeys-lru")
        nodes[0].command("CONFIG", "SET", "maxmemory", int(nodes[0].info("memory")["used_memory"]) + 1_000_000)
        self.refused("memory", "hang", *flags, "--override", "healthy")

    def test_a_system_that_is_ill(self):
        nodes, flags = self.marked()
        for node in nodes[1:]:
            node.stop()
        self.refused("healthy, replicas", "hang", *flags)
        self.refused("replicas", "hang", *flags, "--override", "healthy")

    def test_a_master_that_may_not_come_back(self):
        _, flags = self.marked('save ""')
        self.assertIn("killing a process on a plain host requires --fault-command", self.drill("kill", *flags, code=2).err)
        self.assertIn("the master would not be restarted", self.drill("stop", *flags, code=2).err)
        self.refused("backup, persistence", "stop", *flags, "--undo-command", "true")

    def test_the_master_changes_before_the_fault(self):
        nodes, flags = self.marked()
        running = self.start("drill hang", *flags, "--baseline", "3s", "--hold", "30s")
        eventually("its clients write", lambda: nodes[0].command("KEYS", "redisctl:drill:*"))
        nodes[0].command("FAILOVER", "TO", "127.0.0.1", nodes[1].port)
        eventually("promoted", lambda: is_master(nodes[1]))
        nodes[2].command("REPLICAOF", "127.0.0.1", nodes[1].port)
        answer = running.finish()
        self.assertEqual(answer.code, 6, answer)
        self.assertIn(f"the drill did not start: {nodes[0].address} is no longer the master", answer.err)
        self.assertNotIn("cmdstat_client|pause", nodes[0].info("commandstats"))

    def test_one_change_at_a_time_however_long_it_takes(self):
        nodes, flags = self.marked()
        running = self.start("drill hang", *flags, "--baseline", "40s", env=dying.at_send("CLIENT\r\n$5\r\nPAUSE"))
        eventually("it has the lock", lambda: nodes[0].command("EXISTS", "redisctl:lock"))
        taken = time.monotonic()
        colleague = self.start("drill hang", *flags, *SHORT, "--override", "clients", env={"XDG_STATE_HOME": str(self.state / "colleague")}).finish()
        self.assertEqual(colleague.code, 6, colleague)
        self.assertIn("another change to", colleague.err)
        eventually("the lock is renewed", lambda: time.monotonic() - taken > 10 and nodes[0].command("TTL", "redisctl:lock") > 25, 30, every=0.5)
        self.assertIsNone(running.process.poll())

    def test_flags_that_make_no_sense(self):
        nodes, flags = self.marked()
        here = nodes[0].address
        for words, said in ((["--expect", "away>1"], "invalid value 'away>1'"),
                            (["--client", f"node={here}"], "the name 'node' is already in use"),
                            (["--client", f"a={here}", "--client", f"a={here}"], "the name 'a' is already in use"),
                            (["--client", here], "invalid value"),
                            (["--hold", "2h"], "must add up to at most 30 minutes"),
                            (["--hold", "106751991167d", "--settle", "106751991167d"], "must add up to at most 30 minutes"),
                            (["--baseline", "0s"], "--baseline must be at least 1s")):
            with self.subTest(words=words):
                self.assertIn(said, self.drill("hang", *flags, *words, "--dry-run", code=2).err)
