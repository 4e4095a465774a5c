"""The Spotahome operator undoes neither a restore nor a setting that was made as redisctl suggests."""
import subprocess
import tempfile
import time
from pathlib import Path

from test_operator import MEMBERS, NAME, OPERATED, RECONCILED, OperatedCase, start_operator
from world import systems
from world.kubectl import eventually, kubectl, pods
from world.program import redisctl
from world.switching import change_of


def setUpModule():
    start_operator()
    systems.need(OPERATED)


class Settings(OperatedCase):
    def test_restored_with_an_aof_and_without(self):
        """No role changes and no pod restarts, so there is nothing that it or its Sentinels could undo."""
        target = ["-n", self.redis.namespace, "--instance", NAME]
        before = self.redis.roles(), {name: pod["metadata"]["uid"] for name, pod in pods(self.redis.namespace).items()}
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.redis.ask(self.master, "FLUSHALL")
        self.addCleanup(self.redis.ask, self.master, "FLUSHALL")
        for aof in ("no", "yes"):
            with self.subTest(aof=aof):
                for name in MEMBERS:
                    self.redis.ask(name, "CONFIG", "SET", "appendonly", aof)
                    self.addCleanup(self.redis.ask, name, "CONFIG", "SET", "appendonly", "no")
                for i in range(50):
                    self.redis.ask(self.master, "SET", f"key:{i}", aof)
                self.assertEqual(self.redis.ask(self.master, "WAIT", 2, 5000), 2)
                saved = self.only(self.document("backup rdb", "Backup", *target, "--dir", folder)["items"])
                self.redis.ask(self.master, "FLUSHALL")
                self.redis.ask(self.master, "SET", "since", 1)
                done = change_of(redisctl("restore", "rdb", saved["id"], "--dir", folder, *target, "--replace-all", "--confirm", NAME, "--json",
                                          XDG_STATE_HOME=self.state))
                self.check_result(done, 0, "done", True)
                self.assertEqual({(self.redis.ask(name, "DBSIZE"), self.redis.ask(name, "GET", "key:49")) for name in MEMBERS}, {(50, aof.encode())})
        time.sleep(RECONCILED)
        self.assertEqual((self.redis.roles(), {name: pod["metadata"]["uid"] for name, pod in pods(self.redis.namespace).items()}), before)
        self.assertEqual({self.redis.ask(name, "DBSIZE") for name in MEMBERS}, {50})

    def test_the_printed_patch_keeps_a_setting(self):
        planned = self.document("config set", "ConfigChange", "slowlog-max-len", "77", "--dry-run", "-n", self.redis.namespace, "--instance", NAME)
        line = next(note.partition(": ")[2] for note in self.only(planned["items"])["notes"] if "kubectl patch" in note)
        subprocess.run(["sh", "-c", line], check=True, stdout=subprocess.DEVNULL)
        removal = '[{"op": "remove", "path": "/spec/redis/customConfig"}]'
        self.addCleanup(kubectl, "patch", "redisfailover", NAME, "-n", self.redis.namespace, "--type=json", "-p", removal)

        def everywhere() -> set:
            return {self.redis.ask(name, "CONFIG", "GET", "slowlog-max-len")[1] for name in MEMBERS}

        eventually("the operator has set it", lambda: everywhere() == {b"77"}, 2 * RECONCILED, 1)
        time.sleep(60)
        self.assertEqual(everywhere(), {b"77"})
