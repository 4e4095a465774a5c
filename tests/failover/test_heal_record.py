"""What heal does with the record of a switch whose operator is gone."""
import json

from changing import Changing, is_master
from program import redisctl
from servers import eventually


class Interrupted(Changing):
    def record(self, master, target):
        to = {"runId": target.info("server")["run_id"], "addresses": [target.address]}
        master.command("SET", "redisctl:switch", json.dumps({"version": 1, "connection": "redisctl:gone", "to": to}))
        eventually("the record is replicated", lambda: target.command("EXISTS", "redisctl:switch"))

    def test_no_second_master_is_promoted_beside_a_target_that_was_not_named(self):
        old, target = self.system(replicas=1)
        self.record(old, target)
        target.command("REPLICAOF", "NO", "ONE")
        old.command("REPLICAOF", "127.0.0.1", 1)
        answer = redisctl("heal", "--host", old.address, "--apply", "--yes", env=self.environment())
        self.assertIn(f"--host {target.address}", answer.out + answer.err, answer)
        self.assertFalse(is_master(old), answer)

    def test_the_new_roles_are_saved(self):
        old, target = nodes = self.system(replicas=1)
        self.record(old, target)
        target.command("REPLICAOF", "NO", "ONE")
        old.command("REPLICAOF", "127.0.0.1", target.port)
        eventually("it follows the target", lambda: old.info()["master_link_status"] == "up")
        self.change("heal", "--apply", "--yes", nodes=nodes)
        self.assertIn(f"replicaof 127.0.0.1 {target.port}", (old.folder / "server.conf").read_text())
        self.assertNotIn("replicaof", (target.folder / "server.conf").read_text())
        self.assertEqual(target.command("EXISTS", "redisctl:switch"), 0)
