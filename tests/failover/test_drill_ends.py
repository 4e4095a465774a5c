"""How a drill ends: by itself, by Ctrl-C, by giving up and by being killed; and what it leaves."""
import json
import signal
from pathlib import Path

import dying
import speed
from drilled import MARK, TIMES, Drilled
from servers import Server, eventually

NO_FAULT = ["--fault-command", "true", "--undo-command", "true"]
BRIEFLY = ["--baseline", "1s", "--hold", "1s", "--settle", "1s"]


def freezing(node: Server) -> list:
    return ["--override", "backup", "--fault-command", f"kill -STOP {node.process.pid}", "--undo-command", f"kill -CONT {node.process.pid}"]


def is_frozen(node: Server) -> bool:
    return Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"


class Ends(Drilled):
    def test_without_a_fault_nothing_is_lost_and_nothing_left(self):
        council, flags = self.allowed()
        nodes = [council.master, *council.replicas]

        def state() -> list:
            return [(node.command("KEYS", "*"), sorted(node.command("CONFIG", "GET", "*"))) for node in nodes]

        eventually("all have the mark", lambda: all(node.command("EXISTS", MARK) for node in nodes))
        before = state()
        document = self.drill("isolate", *flags, *BRIEFLY, *NO_FAULT).document
        report = document["items"][0]
        self.assertEqual([(client["lost"], client["cameBack"]) for client in report["clients"]], [(0, True)] * 3, report)
        self.assertEqual((report["master"], report["twoMastersMs"], document["findings"]), (council.master.address, 0, []))
        eventually("all is as before", lambda: state() == before, 5)

    def test_ctrl_c_before_the_fault(self):
        nodes, flags = self.marked()
        running = self.start("drill kill", *flags, *freezing(nodes[0]))
        eventually("its clients write", lambda: nodes[0].command("KEYS", "redisctl:drill:*"))
        running.send(signal.SIGINT)
        self.assertEqual(running.finish().code, 130)
        self.assertEqual(nodes[0].command("KEYS", "redisctl:*"), [MARK.encode()])

    def test_ctrl_c_ends_the_fault_and_tells_what_was_seen(self):
        nodes, flags = self.marked()
        running = self.start("drill kill", *flags, *freezing(nodes[0]), "--baseline", "1s", "--hold", "10m")
        eventually("the master hangs", lambda: is_frozen(nodes[0]), 20)
        running.send(signal.SIGINT)
        answer = running.finish()
        self.assertEqual(answer.code, 8, answer)
        self.fits(answer.document, "DrillReport", answer)
        self.assertEqual(answer.document["items"][0]["endedEarly"], "it was interrupted")
        self.assertEqual(nodes[0].command("KEYS", "redisctl:*"), [MARK.encode()])
        # Half a drill is no measure for the next one.
        self.assertIsNone(self.report("kill", *flags, "--override", "backup", *BRIEFLY, *NO_FAULT)["comparedWith"])

    def test_ctrl_c_cannot_end_a_pause(self):
        nodes, flags = self.marked()
        running = self.start("drill hang", *flags, "--baseline", "1s", "--hold", "10m")
        eventually("its clients write", lambda: nodes[0].command("KEYS", "redisctl:drill:*"))
        eventually("the master is paused", lambda: self.write_troubles(nodes[0]))
        running.send(signal.SIGINT)
        eventually("it says so", lambda: "will respond again in " in Path(f"/proc/{running.process.pid}/fd/2").read_text())
        running.send(signal.SIGINT)
        answer = running.finish()
        self.assertEqual(answer.code, 9, answer)
        self.assertIn("redisctl status", answer.document["items"][0]["problems"][0]["hint"])

    def test_it_gives_up_where_nobody_stands_in(self):
        nodes, flags = self.marked()
        report = self.report("kill", *flags, *freezing(nodes[0]), "--baseline", "1s", "--hold", "10m", "--give-up", "2s", code=8)
        self.assertEqual((report["endedEarly"], report["problems"]), ("there was no master for 2 s", []))
        self.assert_untouched(nodes)

    def test_the_master_dies_while_the_writes_are_counted(self):
        nodes, flags = self.marked()
        # It has asked for the keys of its first client; those of the second come too late in any case.
        words = [*flags, *BRIEFLY, *NO_FAULT, "--client", f"direct={nodes[0].address}"]
        running = self.start("drill isolate", *words, env=dying.at_send("MGET")).until_stopped()
        nodes[0].stop()
        answer = running.go_on().finish()
        self.assertEqual(answer.code, 9, answer)
        report = answer.document["items"][0]
        self.assertIsNone(report["clients"][1]["lost"], answer)
        self.assertEqual(report["problems"][0]["message"], "cannot count the drill's writes")
        self.assertIn(nodes[0].address, report["problems"][0]["cause"])
        self.assertIn("redisctl status", report["problems"][0]["hint"])

    def test_a_killed_drill_ends_its_fault(self):
        council, flags = self.allowed()
        running = self.start("drill kill", *flags, *TIMES[:2], "--hold", "60s", *freezing(council.master))
        eventually("the master hangs", lambda: is_frozen(council.master), 20)
        running.process.kill()
        eventually("the master goes on", lambda: not is_frozen(council.master), 5)
        keys = council.master.command("KEYS", "redisctl:drill:*")
        self.assertTrue(keys)
        self.assertTrue(all(0 < council.master.command("TTL", key) <= 3600 for key in keys[:50]))

    def test_killed_at_each_step(self):
        nodes, flags = self.marked()
        for step, sent in (("lock", "redisctl:lock"), ("baseline", "redisctl:drill:"), ("fault", "CLIENT\r\n$5\r\nPAUSE"), ("count", "MGET")):
            with self.subTest(step=step):
                killed = self.start("drill hang", *flags, *BRIEFLY, env=dying.at_send(sent, "die")).finish()
                self.assertEqual(killed.code, dying.KILLED, killed)
                # The journal of a killed drill stays open: `history` shows it as interrupted.
                self.assert_one_master(nodes, nodes[0], journal=False, seconds=3)
        self.assertEqual(self.report("hang", *flags, *BRIEFLY)["clients"][0]["lost"], 0, "what was killed is not in the way of the next one")

    def test_a_killed_switch_is_finished(self):
        """By its watchdog: what the drill had locked does not keep it out."""
        council, flags = self.allowed()
        nodes = [council.master, *council.replicas]
        self.remember(*nodes)
        killed = self.start("drill switch", *flags, "--baseline", "1s", env=dying.at_intent("hand-over", "die")).finish()
        self.assertEqual(killed.code, dying.KILLED, killed)

        def last_records_of_switches():
            return [records[-1]["record"] for records in self.journals().values() if records[0]["plan"]["to"]]

        eventually("its watchdog has ended it", lambda: last_records_of_switches() == ["end"], 20)
        self.assert_one_master(nodes, next(node for node in council.replicas if node.info()["role"] == "master"), journal=False)

    def test_commands_that_do_not_end(self):
        council, flags = self.allowed()
        process = council.master.process.pid
        fault_ended, waited = self.state / "fault-ended", self.state / "waited"
        fault = f"kill -STOP {process}; sleep 40; touch {fault_ended}"
        undo = f"test -e {fault_ended} && touch {waited}; kill -CONT {process}; sleep 40"
        answer = self.drill("kill", *flags, "--override", "backup", *BRIEFLY, "--fault-command", fault, "--undo-command", undo,
                            "--expect", "lost<=10000")  # a frozen master may be replaced, and then loses writes
        speed.at_most(answer.seconds, 30, "drill with commands that do not end")
        self.assertFalse(waited.exists(), "the drill waited for the end of --fault-command")
        self.assertRegex(answer.err, r"--undo-command is still running as process \d+ and will not be stopped")
        self.assertIn("--undo-command 'COMMAND &'", answer.err)
        self.assertTrue(council.master.command("PING"))

    def test_commands_that_fail(self):
        council, flags = self.allowed()
        short = ["--override", "backup", "--baseline", "1s", "--hold", "2s", "--settle", "1s"]
        answer = self.drill("kill", *flags, *short, "--fault-command", "echo no such host >&2; exit 255", "--undo-command", "true", code=6)
        self.assertIn("error: --fault-command failed with exit code 255, and the master still responds\n  cause: no such host\n", answer.err)
        answer = self.drill("kill", *flags, *short, "--fault-command", "true", "--undo-command", "echo no such unit; false")
        self.assertIn("error: --undo-command failed with exit code 1\n  cause: no such unit\n  hint:  echo no such unit; false\n", answer.err)
        self.assert_nothing_left(council)


class Kept(Drilled):
    def keep(self, name: str, text: str) -> None:
        folder = self.state / "redisctl" / "drills"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)

    def test_a_report_of_the_first_format(self):
        text = (Path(__file__).resolve().parent.parent / "stored" / "drill-report-1.json").read_text()
        stored = json.loads(text)
        self.keep(f"{stored['id']}.json", text)
        shown = self.drill("show", stored["id"][:4]).document
        self.assertEqual(shown["items"], [{**stored, "endedEarly": None}])
        self.assertEqual({one["code"]: one["hint"] for one in shown["findings"]},
                         {code: f"redisctl explain {code}" for code in ("DRILL_LOST_WRITES", "DRILL_TWO_MASTERS")})

    def test_reports_that_are_damaged(self):
        self.keep("a1.json", '{"id": "a1", "clients": [1, null, {"refusals": [7]}], "events": "none", "remedies": 3}')
        self.keep("a2.json", '{"id": "a2"}')
        self.keep("b.json", '{"id": "b", "clie')
        self.keep("c.json", '{"id": "c", "version": 99}')
        self.assertEqual(sorted(one["id"] for one in self.drill("list").document["items"]), ["a1", "a2"])
        self.assertIn("several drill IDs start with a", self.drill("show", "a", code=3).err)
        self.assertIn("there is no drill b", self.drill("show", "b", code=3).err)
