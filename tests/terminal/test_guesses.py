"""A guess from kubectl, patronictl or redis-cli runs nothing, and names the right command or flag."""
import subprocess
import unittest

from program import REDISCTL, environment

GUESSES = {
    "list": "redisctl status", "get pods": "redisctl status", "status -w": "redisctl watch", "drain n1": "redisctl evacuate",
    "reinit": "redisctl resync-replica", "rollout restart": "redisctl restart", "show-config": "redisctl config get",
    "edit-config": "redisctl config set", "dump": "redisctl backup rdb", "replicaof": "redisctl heal",
    "backup create": "redisctl backup rdb", "restore latest": "redisctl restore rdb", "scale 3": "redisctl scale replicas",
    "failover --candidate redis-1": "'--promote'", "failover --to redis-1": "'--promote'", "failover --leader redis-0": "'--from'",
    "ls": "redisctl status", "members": "redisctl status", "get svc": "redisctl services", "get events": "redisctl events",
    "rollout status": "redisctl wait", "rollout undo": "redisctl upgrade rollback", "rollout history": "redisctl history",
    "delete pod redis-0": "redisctl restart POD", "set image redis=redis:8": "redisctl upgrade run", "exec -it redis-0 -- sh": "redisctl shell",
    "config view": "redisctl config get\n", "backup ls": "redisctl backup list", "backup restore": "redisctl restore rdb",
    "scan 0": "redisctl keys", "--bigkeys": "redisctl bigkeys", "--rdb dump.rdb": "redisctl backup rdb", "BGREWRITEAOF": "redisctl aof-rewrite",
    "get session:1": "redisctl cli -- GET", "-n shop hgetall cart": "redisctl cli -n shop -- HGETALL", "repair -n shop": "redisctl heal -n shop",
    "failover abort --host 127.0.0.1:1 --yes": "redisctl abort --host 127.0.0.1:1\n", "list --host redis://:pa55@db": "--host HOST:PORT",
    "switchover --force": "'--yes'", "restart --pending": "'--outdated'", "status --format json": "'--output'",
    "failovr --host 127.0.0.1:1 --dry-run": "redisctl failover --host 127.0.0.1:1 --dry-run", "failover --permanent": "redisctl harden",
    "failovr --promote redis-1 --yes orders": "redisctl failover orders --promote redis-1\n", "repair db1:6379": "redisctl heal db1:6379\n",
    "repair -a pa55": "redisctl heal\n", "failovr redis://:pa55@db": "redisctl failover HOST:PORT\n",
    "pause": "--reuse-values --set guard.failoverPaused=true\n", "switchover --scheduled 2030-01-01T02:00": "CronJob",
    "guard install": "redisctl guard --print-values", "guard uninstall": "helm uninstall redisctl -n NAMESPACE",
    "replicaof no one": "redisctl failover --promote",
    # The argument keeps its meaning.
    "demote redis-0": "redisctl failover --from redis-0\n", "stepdown": "redisctl failover\n", "switch redis-1 -n shop": "failover --promote redis-1 -n shop\n",
    "demote redis://:pa55@db": "redisctl failover --from NAME\n", "describe pod redis-1": "redisctl status redis-1\n",
    "rollout restart -n shop sts/cache": "redisctl restart --instance cache -n shop\n", "demote -a pa55": "redisctl failover\n",
    "failover --host 127.0.0.1:1 --leader 127.0.0.1:2": "'--from'", "status sts/cache -n shop": "not a type as in kubectl",
    # kubectl exec takes a pod and a program.
    "exec redis-1 -- redis-cli INFO": "redisctl cli --node redis-1 -- INFO\n", "exec redis-1 -n shop -- GET a": "cli --node redis-1 -n shop -- GET a\n",
    "exec -- redis-cli ping": "redisctl cli -- ping\n", "cli --db 2 --node redis-1 -- valkey-cli": "redisctl cli --node redis-1 --db 2\n",
    "exec -- redis-cli -a pa55 ping": "redisctl cli -- COMMAND\n", "exec redis-1 -- /bin/sh": "redisctl shell --node redis-1\n",
    # A verb of kubectl, and what it lists.
    "get instances": "redisctl status\n", "list instances": "redisctl status\n", "show master": "redisctl replication-info\n",
    "get sentinels -n shop": "redisctl sentinel -n shop\n", "config list": "redisctl config get\n",
    # Another word, and not a typo.
    "auth can-i": "redisctl failover --dry-run\n", "version --short": "redisctl version --client\n", "status --wide": "'--output'",
    "login": "redisctl help systems\n", "primary": "redisctl replication-info\n", "doctor --fix": "redisctl heal\n", "status --pod redis-0": "'--node'",
    "remove-replica redis-2": "redisctl scale replicas N\n", "failover --abort": "redisctl abort\n",
    "unharden": "unknown command 'unharden'\n", "demote-replica": "unknown command 'demote-replica'\n",
    # Beside --host, any other argument would only name the instance.
    "failover status --host 127.0.0.1:1 --yes": "no subcommand", "flush Help --host 127.0.0.1:1 --yes": "no subcommand",
    "failover dryrun --host 127.0.0.1:1 --yes": "'--dry-run'", "failover statsu --host 127.0.0.1:1 --yes": "'status'",
    "failover step --host 127.0.0.1:1 --yes": "'--step'", "failover preview --host 127.0.0.1:1 --yes": "'--dry-run'",
    "failover abrot --host 127.0.0.1:1 --yes": "'abort'", "failover resum --host 127.0.0.1:1 --yes": "'resume'",
    "failover rollbak --host 127.0.0.1:1 --yes": "'upgrade rollback'",
    "failover dry --host 127.0.0.1:1 --yes": "'--dry-run'", "failover dryrn --host 127.0.0.1:1 --yes": "'--dry-run'",
    "failover json --host 127.0.0.1:1 --yes": "'--json'", "failover verbose --host 127.0.0.1:1 --yes": "'--verbose'",
    "prometheus": "metrics, metrics rules",
}


class Guesses(unittest.TestCase):
    def test_each_guess_is_corrected(self):
        for guess, correction in GUESSES.items():
            with self.subTest(guess):
                done = subprocess.run([REDISCTL, *guess.split()], env=environment(), capture_output=True, text=True, timeout=30)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(correction, done.stderr)
                self.assertNotIn("pa55", done.stderr)


if __name__ == "__main__":
    unittest.main()
