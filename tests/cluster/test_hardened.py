"""A failover of a hardened fixture is permanent. test_hardened_charts.py and test_hardened_bitnami.py use the real charts."""
import re
import shlex

from world import placed, workers
from world.hardened import Hardened
from world.kubectl import eventually, pods

THREE_WORKERS = True


class Sample(Hardened):
    def test_adoption_restart_sync_and_crash(self):
        self.install(placed.SB)
        self.adopt()
        self.fail_over_again()
        self.delete_new_master()
        self.sync()
        self.crash()


class Bitnami(Hardened):
    def test_life_cycle(self):
        self.install(placed.BITNAMI)
        self.adopt()
        self.fail_over_again()
        self.delete_pods()
        self.sync()
        self.crash()
        self.restart()


class Faults(Hardened):
    def first_hint(self) -> list[str]:
        answer = self.redisctl("status", "-n", self.redis.namespace, "--json", XDG_STATE_HOME=self.state)
        return shlex.split(answer.document["findings"][0]["hint"])[1:]

    def is_running_again(self, pod: str) -> bool:
        [status] = pods(self.redis.namespace)[pod]["status"]["containerStatuses"]
        return status["restartCount"] > 0 and "running" in status["state"]

    def test_the_user_chose_to_wait(self):
        self.install(placed.SB)
        self.adopt("--on-crash", "wait")
        self.crash_with_older_files()
        eventually("the hook waits", lambda: "has newer data; run" in self.redis.hook_logs(), 120)
        eventually("Kubernetes reports the restart", lambda: self.is_running_again(self.promoted))
        answer = self.redisctl(*self.first_hint(), "--yes", "--confirm", self.redis.instance, XDG_STATE_HOME=self.state, timeout=180)
        self.assertEqual(answer.code, 0, answer)
        [master] = self.redis.leads_to(self.redis.kind.service)
        with self.unharmed_by("the first hint", master):
            self.check_healthy()

    def test_the_old_master_restarts_on_a_partitioned_worker(self):
        """Its kube-proxy still leads the Service to it."""
        self.install(placed.SB)
        self.adopt("--self-fence")
        worker = self.redis.worker_of(self.promoted)
        others = [name for name in workers.NAMES if name != worker]
        self.assertEqual(list(self.redis.pods_on(worker)), [self.promoted])
        process = self.redis.process(self.promoted)
        with workers.fault("partition", worker):
            eventually("the self-fence refuses writes", lambda: self.writers.attempts(worker)[-1].failure == "NOREPLICAS")
            workers.wait_until_not_ready(worker)
            self.fail_over(self.third, "--accept-data-loss", "--confirm", self.redis.instance)
            self.writers.wait_until_writing(*others)
            written = len(self.writers.acknowledged(worker))
            self.redis.kill_process(process)
            log = self.redis.volume_of(self.promoted) / "redisctl" / "start-hook.log"
            eventually("the restarted server waits", lambda: "stop: crash" in log.read_text() and "waiting" in log.read_text(), 90)
            self.assertNotIn("promoted", log.read_text())
            self.assertEqual(len(self.writers.acknowledged(worker)), written)
        self.redis.wait_until_master(self.third)
        self.assertEqual({key for key in self.writers.missing_on(self.third) if not key.startswith(f"<{worker}:")}, set())

    def test_status_brings_back_the_writes_that_only_the_hook_has_saved(self):
        self.install(placed.BITNAMI)
        self.adopt()
        worker = self.redis.worker_of(self.promoted)
        process = self.redis.process(self.promoted)
        with workers.fault("partition", worker):
            self.writers.wait_until_writing(worker)
            workers.wait_until_not_ready(worker)
            self.redis.kill_process(process)
            self.fail_over(self.third, "--accept-data-loss", "--confirm", self.redis.instance)
        self.redis.wait_until_master(self.third)
        self.assertTrue(self.writers.missing_on(self.third))

        def saved_writes() -> list[dict]:
            findings = self.redisctl("status", "-n", self.redis.namespace, "--json", XDG_STATE_HOME=self.state).document["findings"]
            return [finding for finding in findings if finding["code"] == "WRITES_SAVED"]

        [finding] = eventually("status reports the files", saved_writes)
        self.assertIn(f" cp {self.promoted}:/data/redisctl/saved ", finding["hint"])
        _, *restore = shlex.split(re.search("redisctl restore .*", finding["hint"])[0])
        restore[2] = str(self.redis.volume_of(self.promoted) / "redisctl" / "saved")
        answer = self.redisctl(*restore, "--confirm", self.redis.instance, XDG_STATE_HOME=self.state, timeout=180)
        self.assertEqual((answer.code, self.writers.missing_on(self.third)), (0, set()), answer)
