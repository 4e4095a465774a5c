"""replication-info as a first look, and as a gate in a pipeline."""
import shlex

from asking import Asking
from servers import Server


class ReplicationInfo(Asking):
    def setUp(self):
        self.master = self.enterContext(Server())
        self.replica = self.enterContext(Server(replica_of=self.master)).wait_linked()
        self.words = ["replication-info", "--host", self.master.address, "--host", self.replica.address]

    def exit_codes(self):
        return [self.redisctl(*self.words, *flags).code for flags in ([], ["--fail-on", "critical"], ["--fail-on", "warning"])]

    def test_it_is_in_the_top_level_help(self):
        self.assertRegex(self.ask("--help").out, r"(?m)^  replication-info +\w")

    def test_a_healthy_instance(self):
        self.assertEqual(self.exit_codes(), [0, 0, 0])
        self.assertNotIn("redisctl status", self.ask(*self.words).said)

    def test_a_warning(self):
        self.master.command("CONFIG", "SET", "min-replicas-to-write", 0)
        self.replica.command("CONFIG", "SET", "replica-read-only", "no")
        self.assertEqual(self.exit_codes(), [0, 0, 1])

    def test_a_split_brain_names_the_first_finding_and_points_to_status(self):
        self.replica.command("REPLICAOF", "NO", "ONE")
        self.assertEqual(self.exit_codes(), [0, 1, 1])
        finding, hint = self.ask(*self.words).out.partition("\n\n")[2].splitlines()
        self.assertRegex(finding, r"^critical +SPLIT_BRAIN ")
        status = shlex.split(hint.partition("redisctl ")[2])
        self.assertEqual(status[0], "status")
        self.assertIn("SPLIT_BRAIN", self.ask(*status, code=1).out)
        self.assertIn("redisctl heal", self.ask(*self.words, "--json").document["findings"][0]["hint"])
