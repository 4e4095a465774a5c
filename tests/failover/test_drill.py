"""`redisctl drill`: failovers rehearsed on real servers and Sentinels, and what the clients of a drill felt."""
import dying
from council import Council
from drilled import TIMES, Drilled
from servers import eventually


class Drill(Drilled):
    def test_a_master_that_answers_nobody(self):
        council, flags = self.allowed()
        report = self.report("hang", *flags, *TIMES)
        clients = {client["name"]: client for client in report["clients"]}
        self.assertEqual((clients["sentinel"]["lost"], clients["sentinel"]["cameBack"]), (0, True), report)
        self.assertGreater(clients["sentinel"]["writesAwayMs"], 500, report)
        self.assertLess(clients["sentinel"]["writesAwayMs"], 15_000, report)
        # It kept writing to the old master, which the Sentinels made a replica ten seconds after it had come back.
        self.assertGreater(clients["node"]["lost"], 100, report)
        self.assertGreater(report["twoMastersMs"], 1_000, report)
        said = [event["what"] for event in report["events"]]
        old = council.master.address
        for what in (f"{old} does not answer", f"the Sentinels agree that {old} is down", f"{old} answers again, as a master"):
            self.assertIn(what, said)
        self.assertEqual([event["afterMs"] for event in report["events"]], sorted(event["afterMs"] for event in report["events"]))
        self.assertIn(report["master"], [replica.address for replica in council.replicas])
        self.assertEqual(report["expected"], [{"text": "lost=0", "holds": True}])
        self.assert_nothing_left(council)
        self.assertIn(report["id"], [one["id"] for one in self.drill("list").document["items"]])
        shown = self.drill("show", report["id"]).document
        self.assertEqual(shown["items"], [report])
        lost = next(one for one in shown["findings"] if one["code"] == "DRILL_LOST_WRITES")
        self.assertEqual(lost["message"], f"{clients['node']['lost']} acknowledged writes of the client 'node' were lost")

    def test_a_planned_switch_loses_nothing_and_leaves_nothing(self):
        council, flags = self.allowed()
        before = [self.settings(node) for node in (council.master, *council.replicas)]
        self.assertEqual(self.drill("switch", *flags, "--dry-run").document["kind"], "Plan")
        self.assertEqual(([*self.state.glob("redisctl/drills/*")], self.journals(), council.master.command("ROLE")[0]), ([], {}, b"master"))
        self.assert_nothing_left(council)
        report = self.report("switch", *flags, "--baseline", "2s", "--settle", "3s", "--expect", "away<5s", "--expect", "lost=0")
        self.assertEqual([client["lost"] for client in report["clients"]], [0, 0], report)
        self.assertLess(report["twoMastersMs"], 1_000, report)
        self.assertNotEqual(report["master"], council.master.address)
        self.assert_nothing_left(council)
        self.assertEqual([self.settings(node) for node in (council.master, *council.replicas)], before)
        # The next one is compared with it.
        again = self.report("switch", *flags, "--baseline", "2s", "--settle", "3s", "--expect", "away=0s", code=1)
        self.assertEqual((again["comparedWith"], again["expected"][0]["holds"]), (report["id"], False), again)

    def test_no_drill_begins_without_its_guards(self):
        council = self.enterContext(Council())
        flags = [*council.flags(), "--confirm", council.sentinels[0].address]
        answer = self.drill("hang", *flags, code=6)
        self.assertIn("error: the drill is refused by: allowed\n", answer.err)
        self.assertIn("hint:  redisctl drill allow --for 8h", answer.err)
        self.assertIn("'another' is not the name", self.drill("allow", *council.flags(), "--confirm", "another", code=6).err)
        self.assertIn("at most 7 days", self.drill("allow", *flags, "--for", "200h", code=2).err)
        self.drill("allow", *flags)
        self.assertIn("is not the name of the instance", self.drill("hang", *council.flags(), "--confirm", "another", code=6).err)
        self.assertIn("a process on a plain host is killed by a command of yours", self.drill("kill", *flags, code=2).err)
        self.assertIn("'away>1' is not understood", self.drill("hang", *flags, "--expect", "away>1", code=2).err)
        for node in council.replicas:
            node.stop()
        answer = self.drill("hang", *flags, "--override", "healthy", "--override", "allowed", code=2)
        self.assertIn("allowed", answer.err)
        self.assertIn("refused by: replicas", self.drill("hang", *flags, "--override", "healthy", code=6).err)
        self.assertEqual(council.master.command("ROLE")[0], b"master")

    def test_a_killed_drill_ends_its_fault(self):
        council, flags = self.allowed()
        process = council.master.process.pid
        running = self.start("drill kill", *flags, *TIMES[:2], "--hold", "60s", "--override", "backup", "--fault-command", f"kill -STOP {process}",
                             "--undo-command", f"kill -CONT {process}")

        def state() -> str:
            with open(f"/proc/{process}/stat", encoding="ascii") as stat:
                return stat.read().rsplit(") ", 1)[1][0]

        eventually("the master hangs", lambda: state() == "T", 20)
        running.process.kill()
        eventually("the master goes on", lambda: state() != "T", 5)
        keys = [key for key in council.master.command("KEYS", "redisctl:drill:*")]
        self.assertTrue(keys)
        self.assertTrue(all(0 < council.master.command("TTL", key) <= 3600 for key in keys[:50]))

    def test_a_killed_switch_is_undone(self):
        """By its guardian, while writers are refused: what the drill had locked does not keep it out."""
        council, flags = self.allowed()
        nodes = [council.master, *council.replicas]
        self.remember(*nodes)
        killed = self.start("drill switch", *flags, "--baseline", "1s", env=dying.at_intent("fence", "die")).finish()
        self.assertEqual(killed.code, dying.KILLED, killed)
        eventually("its guardian has ended it", lambda: [records[-1]["record"] for records in self.journals().values()] == ["end"], 20)
        self.assert_untouched(nodes)

    def test_commands_that_do_not_end(self):
        council, flags = self.allowed()
        process = council.master.process.pid
        fault, undo = f"kill -STOP {process}; sleep 40", f"kill -CONT {process}; sleep 40"
        answer = self.drill("kill", *flags, "--override", "backup", "--baseline", "1s", "--hold", "1s", "--settle", "1s", "--fault-command", fault,
                            "--undo-command", undo)
        self.assertLess(answer.seconds, 30, answer)
        self.assertRegex(answer.err, r"the --undo-command still runs, as process \d+, and is left alone")
        self.assertIn("--undo-command 'COMMAND &'", answer.err)
        self.assertTrue(council.master.command("PING"))

    def test_commands_that_fail(self):
        council, flags = self.allowed()
        short = ["--override", "backup", "--baseline", "1s", "--hold", "2s", "--settle", "1s"]
        answer = self.drill("kill", *flags, *short, "--fault-command", "echo no such host >&2; exit 255", "--undo-command", "true", code=6)
        self.assertIn("error: the --fault-command failed with exit code 255, and the master still answers\n  cause: no such host\n", answer.err)
        answer = self.drill("kill", *flags, *short, "--fault-command", "true", "--undo-command", "echo no such unit; false")
        self.assertIn("error: the --undo-command failed with exit code 1\n  cause: no such unit\n  hint:  echo no such unit; false\n", answer.err)
        self.assert_nothing_left(council)
