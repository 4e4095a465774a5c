"""`redisctl drill`: failovers rehearsed on real servers and Sentinels, and what the clients of a drill felt."""
import speed
from drilled import TIMES, Drilled


class Drill(Drilled):
    def test_a_master_that_answers_nobody(self):
        council, flags = self.allowed()
        report = self.report("hang", *flags, *TIMES, code=1)
        clients = {client["name"]: client for client in report["clients"]}
        self.assertEqual((clients["sentinel"]["lost"], clients["sentinel"]["cameBack"]), (0, True), report)
        self.assertGreater(clients["sentinel"]["writesAwayMs"], 500, report)
        speed.at_most(clients["sentinel"]["writesAwayMs"] / 1000, 15, "downtime of a Sentinel client when the master hangs")
        # It kept writing to the old master, which the Sentinels made a replica ten seconds after it had come back.
        overlap = report["twoMastersMs"] / 1000
        for name in ("node", "no-timeout"):
            self.assertGreater(clients[name]["lost"], 0, report)
            speed.at_most(overlap / clients[name]["lost"], overlap / 100, f"time per write of client '{name}' on the old master")
        self.assertGreater(report["twoMastersMs"], 1_000, report)
        said = [event["what"] for event in report["events"]]
        old = council.master.address
        for what in (f"{old} does not respond", f"the Sentinels agree that {old} is down", f"{old} responds again, as a master",
                     "client 'sentinel' can write again"):
            self.assertIn(what, said)
        self.assertEqual([event["afterMs"] for event in report["events"]], sorted(event["afterMs"] for event in report["events"]))
        self.assertIn(report["master"], [replica.address for replica in council.replicas])
        self.assertEqual(report["expected"], [{"text": "lost=0", "holds": False}])
        self.assert_nothing_left(council)
        self.assertIn(report["id"], [one["id"] for one in self.drill("list").document["items"]])
        shown = self.drill("show", report["id"]).document
        self.assertEqual(shown["items"], [report])
        lost = next(one for one in shown["findings"] if one["code"] == "DRILL_LOST_WRITES")
        self.assertIn(f"{clients['node']['lost']} acknowledged writes from client 'node' were lost", lost["message"])
        # `drill show` has no target, and what it prints is pasted all the same.
        self.assertIn(f"redisctl config set min-replicas-to-write 1 --rewrite {' '.join(council.flags())}\n", lost["hint"])

    def test_a_planned_switch_loses_nothing_and_leaves_nothing(self):
        council, flags = self.allowed()
        before = [self.settings(node) for node in (council.master, *council.replicas)]
        journals = self.journals()
        self.assertEqual(self.drill("switch", *flags, "--dry-run").document["kind"], "Plan")
        self.assertEqual(([*self.state.glob("redisctl/drills/*")], self.journals(), council.master.command("ROLE")[0]), ([], journals, b"master"))
        self.assert_nothing_left(council)
        report = self.report("switch", *flags, "--baseline", "2s", "--settle", "3s", "--expect", "away<5m", "--expect", "lost=0")
        self.assertEqual([client["lost"] for client in report["clients"]], [0, 0, 0], report)
        away = next(client["writesAwayMs"] for client in report["clients"] if client["name"] == "sentinel")
        speed.at_most(away / 1000, 5, "downtime of a Sentinel client in a planned switch")
        speed.at_most(report["twoMastersMs"] / 1000, 1, "time with two masters in a planned switch")
        self.assertNotEqual(report["master"], council.master.address)
        self.assert_nothing_left(council)
        self.assertEqual([self.settings(node) for node in (council.master, *council.replicas)], before)
        # The next one is compared with it.
        again = self.report("switch", *flags, "--baseline", "2s", "--settle", "3s", "--expect", "lost=0")
        self.assertEqual((again["comparedWith"], again["expected"][0]["holds"]), (report["id"], True), again)

    def test_limits_hold_for_the_only_client_there_is(self):
        """Without Sentinels and proxy no client follows the master: that is no reason for a pipeline to pass."""
        _, flags = self.marked()
        report = self.report("hang", *flags, "--baseline", "1s", "--hold", "2s", "--settle", "1s", "--expect", "away<1s", code=1)
        self.assertEqual(report["expected"], [{"text": "away<1s", "holds": False}, {"text": "lost=0", "holds": True}])
