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
    "ls": "redisctl status", "members": "redisctl status", "get svc": "redisctl services", "get events": "redisctl events",
    "rollout status": "redisctl wait", "rollout undo": "redisctl upgrade rollback", "rollout history": "redisctl history",
    "delete pod redis-0": "redisctl restart POD", "set image redis=redis:8": "redisctl upgrade run", "exec -it redis-0 -- sh": "redisctl shell",
    "config view": "redisctl config get\n", "backup ls": "redisctl backup list", "backup restore": "redisctl restore rdb",
    "scan 0": "redisctl keys", "--bigkeys": "redisctl bigkeys", "--rdb dump.rdb": "redisctl backup rdb", "BGREWRITEAOF": "redisctl aof-rewrite",
    "get session:1": "redisctl exec -- GET", "-n shop hgetall cart": "redisctl exec -n shop -- HGETALL", "repair -n shop": "redisctl heal -n shop",
    "failover abort --host 127.0.0.1:1 --yes": "redisctl abort --host 127.0.0.1:1\n", "list --host redis://:pa55@db": "--host HOST:PORT",
    "switchover --force": "'--yes'", "restart --pending": "'--outdated'", "status --format json": "'--output'",
    "failovr --host 127.0.0.1:1 --dry-run": "redisctl failover --host 127.0.0.1:1 --dry-run", "failover --permanent": "redisctl harden",
    "failovr --promote redis-1 --yes orders": "redisctl failover orders --promote redis-1\n", "repair db1:6379": "redisctl heal db1:6379\n",
    "repair -a pa55": "redisctl heal\n", "failovr redis://:pa55@db": "redisctl failover HOST:PORT\n",
    "pause": "--reuse-values --set guard.failoverAfter=\n", "switchover --scheduled 2030-01-01T02:00": "CronJob",
    "guard install": "helm install", "guard uninstall": "helm uninstall redisctl -n NAMESPACE", "replicaof no one": "redisctl failover --promote",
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
