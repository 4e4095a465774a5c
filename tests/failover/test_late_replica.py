"""An operation blocks others only while something is left to do, and its result is built from the whole journal."""
import dying
from healing import Healing
from program import redisctl


class SplitBrain(Healing):
    def setUp(self):
        super().setUp()
        self.loser, self.kept, self.third = self.nodes = self.split()
        self.loser.command("SET", "lost", 1)
        self.kept.command("SET", "kept", 1)

    def report(self):
        return redisctl("report", env={"XDG_STATE_HOME": str(self.state)}).out

    def heal_until(self, step, how):
        return self.start("heal", "--apply", "--keep", self.kept.address, "--confirm", self.loser.address, "--wait", "2s", nodes=self.nodes,
                          env=dying.at_intent(step, how))

    def test_a_replica_that_links_late_leaves_no_unfinished_operation(self):
        running = self.heal_until("repoint", "stop").until_stopped()
        self.third.command("CONFIG", "SET", "masterauth", "wrong")
        file = self.saved(self.finished(running.go_on(), 9, "incomplete"), self.loser)["file"]
        self.assert_journals_closed()
        self.assertIn(file, self.report())
        self.third.command("CONFIG", "SET", "masterauth", "")
        self.third.master = self.kept
        self.third.wait_linked()
        self.assert_one_master(self.nodes, self.kept)

    def test_a_resumed_result_and_the_report_name_the_saved_writes(self):
        self.assertEqual(self.heal_until("repoint", "die").finish().code, dying.KILLED)
        file, = self.saved_files()
        self.assertIn(str(file), self.report())
        self.assertEqual(self.saved(self.change("resume", "--yes"), self.loser)["file"], str(file))
        self.assertIn(str(file), self.report())
        self.assertNotIn("not saved", self.report())
