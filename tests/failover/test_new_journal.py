"""Changes of several instances start at the same time, as with `evacuate -A`."""
import fcntl

from changing import Changing, is_master


class NewJournal(Changing):
    def test_a_plan_that_is_being_written_blocks_no_other_instance(self):
        nodes = self.system()
        directory = self.state / "redisctl" / "ops"
        directory.mkdir(parents=True, exist_ok=True)
        with (directory / "0123456789ab.jsonl").open("w") as journal:
            fcntl.lockf(journal, fcntl.LOCK_EX)
            journal.write('\n{"record":"plan","operation":"0123456789ab","plan":{')
            journal.flush()
            answer = self.start("failover", "--promote", nodes[1].address, "--yes", nodes=nodes).finish()
        self.assertEqual(answer.code, 0, answer)
        self.assertTrue(is_master(nodes[1]))
