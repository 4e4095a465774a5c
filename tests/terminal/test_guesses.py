"""A guess from kubectl, patronictl or redis-cli runs nothing, and names the right command or flag."""
import subprocess
import unittest

from program import REDISCTL, environment

GUESSES = {
    "list": "redisctl status", "get pods": "redisctl status", "status -w": "redisctl watch", "drain n1": "redisctl evacuate",
    "reinit": "redisctl resync-replica", "rollout restart": "redisctl restart", "show-config": "redisctl config get",
    "edit-config": "redisctl config set", "dump": "redisctl backup rdb", "replicaof": "redisctl heal",
    "backup create": "redisctl backup rdb", "restore latest": "redisctl restore rdb", "scale 3": "redisctl scale replicas",
    "failover --candidate redis-1": "'--promote'", "failover --to redis-1": "'--promote'", "switchover --leader redis-0": "'--from'",
}


class Guesses(unittest.TestCase):
    def test_each_guess_is_corrected(self):
        for guess, correction in GUESSES.items():
            with self.subTest(guess):
                done = subprocess.run([REDISCTL, *guess.split()], env=environment(), capture_output=True, text=True, timeout=30)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(correction, done.stderr)


if __name__ == "__main__":
    unittest.main()
