"""An emergency failover does not replace a master that only the operator cannot reach."""
import unittest

from clients import ask
from combinations import SETUPS
from hosts import OPERATOR, SERVERS
from lab import Lab, info, wait_in_setup


class Partitioned(unittest.TestCase):
    def cut_off_with_the_target(self, lab, unreachable):
        lab.network.partition([OPERATOR, "target"], unreachable)
        # Otherwise the target would notice only after repl-timeout.
        ask("target", "CLIENT", "KILL", "TYPE", "master")

    def emergency(self, lab, *flags):
        return lab.start("failover", "--accept-data-loss", "--confirm", lab.name_of("master"), "--json", *flags)

    def assert_refused(self, run):
        answer = run.finish()
        self.assertEqual([server for server in SERVERS if info(server)["role"] == "master"], ["master"], answer)
        self.assertEqual((run.result["outcome"], run.result["changed"]), ("refused", False), answer)
        return answer

    def test_refused_while_a_replica_is_linked_to_an_idle_master(self):
        with Lab(SETUPS["failover-command"], self.id(), writers=False) as lab:
            self.cut_off_with_the_target(lab, ["master"])
            # An idle master pings every 10 s, so in between it looks as silent as a dead one.
            wait_in_setup("the master has been silent", lambda: info("other")["master_last_io_seconds_ago"] == "3")
            self.assert_refused(self.emergency(lab))
            self.assertEqual(info("other")["master_link_status"], "up")

    def test_a_minority_of_the_nodes_needs_an_override(self):
        with Lab(SETUPS["failover-command"], self.id(), writers=False) as lab:
            self.cut_off_with_the_target(lab, ["master", "other"])
            self.assertIn("other-nodes", self.assert_refused(self.emergency(lab)).err)
            run = self.emergency(lab, "--override", "other-nodes")
            answer = run.finish()
            self.assertEqual((info("target")["role"], run.result["lostBytes"]), ("master", None), answer)
