"""Which job the queue starts, which tests share a process, and that concurrent processes get different ports."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import layers
from ports import BLOCK_SIZE
from scheduler import MAX_JOBS, MIN_JOBS, Job, Pool, Queue, next_job


def job(name="job", **fields):
    return Job(name, ["true"], **fields)


def run(jobs):
    with Queue() as queue:
        return queue.run(jobs)


class Admission(unittest.TestCase):
    def test_more_jobs_start_only_while_there_is_time_to_spare(self):
        for running, time_to_spare, starts in [(MIN_JOBS - 1, False, True), (MIN_JOBS, False, False), (MIN_JOBS, True, True), (MAX_JOBS, True, False)]:
            with self.subTest(running=running, time_to_spare=time_to_spare):
                self.assertEqual(next_job([job()], [job()] * running, time_to_spare) is not None, starts)

    def test_a_full_pool_does_not_hold_up_other_jobs(self):
        pooled, other = job(pool=Pool("cluster", 1)), job("other")
        self.assertIs(next_job([pooled, other], [pooled], True), other)

    def test_background_jobs_give_way_and_hold_up_no_test(self):
        self.assertIsNotNone(next_job([job()], [job(background=True)] * MIN_JOBS, False))
        outputs = {outcome.job.name: outcome.output for outcome in run([job(), Job("lint", ["nice"], background=True)])}
        self.assertEqual(outputs["lint"], "19\n")

    def test_a_job_that_runs_alone(self):
        self.assertIsNone(next_job([job(alone=True)], [job()], True))
        self.assertIsNone(next_job([job()], [job(alone=True)], True))

    def test_background_jobs_and_one_that_runs_alone_do_not_wait_for_each_other(self):
        self.assertIsNotNone(next_job([job(alone=True)], [job(background=True)], False))
        self.assertIsNotNone(next_job([job(background=True)], [job(alone=True)], False))

    def test_the_longest_job_starts_first(self):
        jobs = [job(str(seconds), expected_seconds=seconds, pool=Pool("one", 1)) for seconds in (1, 3, 2)]
        self.assertEqual([outcome.job.name for outcome in run(jobs)], ["3", "2", "1"])

    def test_a_command_fails_by_its_exit_code_or_its_time_limit(self):
        jobs = [job("ok"), Job("exit", ["false"]), Job("hangs", ["sleep", "600"], limit_seconds=0.1)]
        statuses = {outcome.job.name: [result.status for result in outcome.results] for outcome in run(jobs)}
        self.assertEqual(statuses, {"ok": ["passed"], "exit": ["failed"], "hangs": ["failed"]})

    def test_the_time_limit_of_a_background_job_starts_after_the_others(self):
        jobs = [Job("foreground", ["sleep", "2"], expected_seconds=1), Job("hangs", ["sleep", "600"], limit_seconds=0.5, background=True)]
        ended = [(outcome.job.name, outcome.results[0].status) for outcome in run(jobs)]
        self.assertEqual(ended, [("foreground", "passed"), ("hangs", "failed")])

    def test_a_job_that_is_not_awaited_holds_up_no_stage(self):
        signal = Path(self.enterContext(tempfile.TemporaryDirectory())) / "second stage"
        slow = Job("slow", ["sh", "-c", 'until [ -e "$0" ]; do sleep 0.05; done', str(signal)], limit_seconds=60)
        with Queue() as queue:
            queue.add([slow])
            queue.run([job("first stage")])
            queue.run([Job("second stage", ["touch", str(signal)])])
            self.assertEqual(queue.wait_for([slow])[0].results[0].status, "passed")

    def test_a_retry_does_not_wait_for_the_rest_of_the_queue(self):
        with Queue() as queue:
            queue.add([job(expected_seconds=1) for _ in range(3)])
            queue.run([job(alone=True, retry=True)])
            self.assertEqual(len(queue.waiting), 3)
        self.assertIsNone(next_job([job(alone=True, retry=True), job()], [job()], True))


class Selection(unittest.TestCase):
    def test_only_tests_with_a_common_set_up_share_a_process(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        tests = "    def test_a(self): pass\n    def test_b(self): pass\n"
        set_up = "    @classmethod\n    def setUpClass(cls): pass\n"
        (folder / "sample.py").write_text(f"from unittest import TestCase\nclass Own(TestCase):\n{tests}class Shared(TestCase):\n{set_up}{tests}")
        self.assertEqual(layers.Layer(folder).groups(["sample", "sample.Shared.test_a"]), {
            "sample.Own.test_a": ["sample.Own.test_a"],
            "sample.Own.test_b": ["sample.Own.test_b"],
            "sample.Shared": ["sample.Shared.test_a", "sample.Shared.test_b"],
        })

    def test_ci_runs_every_module_of_the_failover_layer(self):
        self.assertLessEqual({f"failover/{path.stem}" for path in (layers.TESTS / "failover").glob("test_*.py")}, set(layers.expand("core")))

    def test_the_network_matrix_runs_only_when_named(self):
        self.assertNotIn("network/test_matrix", layers.expand("network"))
        self.assertEqual(layers.expand("network-matrix"), ["network/test_matrix"])

    def test_a_mistyped_module_is_refused_before_the_build(self):
        with self.assertRaises(layers.UnknownPart):
            layers.expand("failover/test_lokc.Lock")


class Ports(unittest.TestCase):
    def test_concurrent_processes_get_different_ports_without_listening_on_them(self):
        count = 3 * BLOCK_SIZE
        script = f"import ports, sys; print(*(ports.free_port() for _ in range({count})), flush=True); sys.stdin.read()"
        processes = [self.enterContext(subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)) for _ in range(8)]
        ports = [port for process in processes for port in process.stdout.readline().split()]
        self.assertEqual(len(set(ports)), len(processes) * count)
