"""On generated states, the start hook keeps the newest data, whether the number of keys grows, stays or falls."""
import json
import random
import re
import shutil
import subprocess
import unittest

from hooked_pods import AOF, PASSWORD, RDB, Release
from program import REDISCTL, environment
from servers import eventually

SEEDS = 30
KEY_COUNTS = ("growing", "constant", "falling")


def stop(pod, how):
    if how == "shutdown":
        pod.shut_down()
    elif how == "power loss":
        pod.lose_power()
    else:
        pod.stop()
    if how == "lost volume":
        shutil.rmtree(pod.folder)
        pod.folder.mkdir()


def write_round(release, master, number, replicas, key_count):
    master.command("SET", "round", number)
    if key_count == "falling":
        master.command("DEL", *(f"initial-{number}:{key}" for key in range(20)))
    release.write(master, f"round-{number}" if key_count == "growing" else "same", replicas)


def round_of(pod):
    return int(pod.command("GET", "round") or -1)


class Ranking(unittest.TestCase):
    def generate(self, generator, key_count):
        """Leaves all servers running as replicas, before the hook of the selected one has started."""
        has_aof = generator.random() < 0.5
        release = self.enterContext(Release(*(AOF if has_aof else RDB)))
        master, *replicas = release.start()
        linked, how = list(replicas), generator.choice(("shutdown", "crash", "power loss", "lost volume"))
        for number in range(3 if key_count == "falling" else 0):
            release.write(master, f"initial-{number}")
        for number in range(3):
            write_round(release, master, number, len(linked), key_count)
            for pod in master, *linked:
                if not has_aof and generator.random() < 0.4:
                    pod.save()
            if has_aof and how == "power loss" and number == 1:
                master.command("CONFIG", "SET", "appendonly", "no")  # the last writes do not reach the disk
            if linked and generator.random() < 0.3:
                linked.pop(generator.randrange(len(linked))).shut_down()
        stop(master, how)
        for pod in list(linked):
            if generator.random() < 0.5:
                stop(pod, generator.choice(("shutdown", "crash", "lost volume")))
                linked.remove(pod)
        self.assertTrue(master.start())
        for pod in replicas:
            if pod not in linked:
                pod.run().wait_for_log("waiting for the link")
        return release

    def check(self, seed):
        key_count = KEY_COUNTS[seed % len(KEY_COUNTS)]
        release = self.generate(random.Random(seed), key_count)
        selected = release.pods[0]
        hosts = [word for pod in release.pods for word in ("--host", pod.address)]
        answer = subprocess.run([*selected.container(), REDISCTL, "heal", *hosts, "--json"], env=environment(REDISCLI_AUTH=PASSWORD),
                                capture_output=True, text=True, timeout=60)
        plan = json.loads(answer.stdout)
        datasets = {pod.address: round_of(pod) for pod in release.pods}
        # Without proof, the plan only recommends a node, or offers several.
        ranked = [plan["to"]] if plan["to"] else re.findall(r"--keep ([\d.:]+)", answer.stdout)
        self.assertTrue(ranked, plan["checks"])

        # Only a wait that names `heal` has no end. Any other must end with a promotion, which is compared too.
        selected.run_hook(timeout=2)
        eventually("the hook decides", lambda: selected.is_master() or "; run: redisctl heal" in selected.hook_log(), 60)
        self.assertTrue(selected.is_master(), f"every pod responds, so the hook needs no person\n{selected.hook_log()}")
        self.assertEqual(round_of(selected), max(datasets.values()), selected.hook_log())
        # `heal` has run before the selected pod's hook could announce its position.
        if key_count == "growing":
            self.assertIn(round_of(selected), [datasets[address] for address in ranked], f"{ranked}\n{selected.hook_log()}")


for each in range(SEEDS):
    setattr(Ranking, f"test_seed_{each}", lambda self, seed=each: self.check(seed))
