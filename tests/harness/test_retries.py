"""The runner retries a failed set-up or a timeout once and names it. It retries nothing else, and expects only the marked failures."""
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

SUPPORT = Path(__file__).resolve().parents[1] / "support"
PRELUDE = """
import os, subprocess, unittest
from pathlib import Path
from failures import ProcessTimeout, SetupError, known_fault, setting_up
from servers import Server, eventually

def first_time():
    with open("attempts", "a") as file:
        file.write("x")
    return Path("attempts").read_text() == "x"

class Sample(unittest.TestCase):
"""


class Retries(unittest.TestCase):
    def run_sample(self, methods, name="sample"):
        """(exit code, attempts, output)"""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory())) / "layer"
        folder.mkdir()
        (folder / "sample.py").write_text(PRELUDE + textwrap.indent(textwrap.dedent(methods), "    "))
        (folder / "attempts").touch()
        jobs = f"layers.Layer(pathlib.Path({str(folder)!r})).jobs([{name!r}])"
        script = f"import layers, pathlib, runner, sys; sys.exit(runner.summarize(runner.run_jobs({jobs})))"
        done = subprocess.run([sys.executable, "-B", "-c", script], env={"PYTHONPATH": str(SUPPORT)}, capture_output=True, text=True, timeout=120)
        return done.returncode, len((folder / "attempts").read_text()), done.stderr

    def failing_once(self, statements, method="test_it"):
        body = textwrap.indent(statements, " " * 8)
        decorator = "@classmethod\n" if method.endswith("Class") else ""
        return self.run_sample(f"def test_it(self): pass\n{decorator}def {method}(self):\n    if first_time():\n{body}\n")

    def test_a_second_ctrl_c_leaves_no_worker_running(self):
        code, stopped, output = self.run_sample("""
            def test_a(self):
                import signal, time
                def stop(*_):
                    first_time()
                    os.kill(runner, signal.SIGINT)
                    os._exit(1)
                runner = os.getppid()
                signal.signal(signal.SIGTERM, stop)
                Path(f"{os.getpid()}.started").touch()
                if len(list(Path().glob("*.started"))) == 2:
                    os.kill(runner, signal.SIGINT)
                time.sleep(60)
            test_b = test_a
            """)
        self.assertEqual((code, stopped), (-signal.SIGINT, 2), output)

    def test_a_result_is_never_retried(self):
        for method, statements in [
            ("test_it", "self.assertEqual(3, 0, 'lost writes')"),
            ("test_it", "eventually('one master', lambda: False, 0)"),
            ("test_it", "raise TimeoutError('the master takes no write')"),
            ("test_it", "{}['outcome']"),
            ("test_it", "os._exit(0)"),
            ("test_it", "try: self.fail('lost writes')\nfinally: raise ProcessTimeout('clean-up')"),
            ("test_it", "try: self.fail('lost writes')\nfinally:\n  with setting_up(): assert False"),
            ("test_it", "with self.subTest(): raise ProcessTimeout()\nwith self.subTest(): self.fail('two masters')"),
            ("test_it", "with self.subTest(): self.fail('two masters')\nraise ProcessTimeout()"),
            ("test_it", "self.addCleanup(self.fail, 'two masters')\nraise SetupError()"),
            ("setUp", "self.assertEqual('rolled-back', 'done')"),
            ("setUp", "__import__('json').loads('{\"outcome\": ')"),
            ("tearDownClass", "raise ProcessTimeout()"),
        ]:
            with self.subTest(statements):
                code, attempts, output = self.failing_once(statements, method)
                self.assertEqual((code, attempts), (1, 1), output)
                self.assertRegex(output, r" passed, [12] failed\n$")

    def test_a_set_up_or_a_timeout_is_retried_and_named(self):
        for method, statements in [
            ("test_it", "raise ProcessTimeout('the cause')"),
            ("test_it", "subprocess.run(['sh', '-c', 'exec sleep 9', 'the cause'], timeout=0.01)"),
            ("test_it", "with setting_up(): eventually('the cause', lambda: False, 0)"),
            ("setUp", "raise OSError('the cause')"),
            ("setUpClass", "raise OSError('the cause')"),
        ]:
            with self.subTest(statements):
                code, attempts, output = self.failing_once(statements, method)
                self.assertEqual((code, attempts), (0, 2), output)
                self.assertRegex(output, r"retried once.*:\n  layer/sample.Sample.test_it: .*the cause.*\n1 passed, 0 failed\n$")

    def test_a_crash_beside_a_retry_is_reported(self):
        code, _, output = self.run_sample("def test_it(self):\n    if first_time():\n        self.addClassCleanup(os._exit, 9)\n        raise SetupError()")
        self.assertEqual(code, 1, output)
        self.assertIn("exited with 9", output)

    def test_there_is_no_second_retry(self):
        code, attempts, output = self.run_sample("def test_it(self):\n    first_time()\n    raise ProcessTimeout()")
        self.assertEqual((code, attempts), (1, 2), output)

    def test_a_retry_does_not_rerun_its_neighbour(self):
        code, attempts, output = self.run_sample("def test_a(self): self.assertFalse(first_time())\ndef test_b(self): raise SetupError()")
        self.assertEqual((code, attempts), (1, 1), output)
        self.assertRegex(output, r"0 passed, 2 failed\n$")

    def test_a_skip_in_the_retry_is_still_a_failure(self):
        code, _, output = self.run_sample("def test_it(self):\n    if first_time(): raise SetupError()\n    self.skipTest('gone')")
        self.assertEqual(code, 1, output)

    def test_skips_are_named(self):
        code, _, output = self.run_sample("def test_a(self): self.skipTest('no IPv6')\ndef test_b(self):\n    with self.subTest(): self.skipTest('no 8.8')\n"
                                          "    with self.subTest(): pass")
        self.assertEqual(code, 0, output)
        self.assertIn("skipped:\n  layer/sample.Sample.test_a: no IPv6\npartly skipped:\n  layer/sample.Sample.test_b: no 8.8\n", output)

    def test_a_test_whose_subtests_are_all_skipped_has_not_passed(self):
        _, _, output = self.run_sample("def test_it(self):\n    with self.subTest(): self.skipTest('no 8.8')")
        self.assertRegex(output, r"\nskipped:\n  layer/sample.Sample.test_it: no 8.8\n0 passed, 0 failed\n$")

    def test_a_failure_shows_the_logs_of_its_servers(self):
        _, _, output = self.run_sample("def test_it(self):\n    with Server(): pass\n    self.enterContext(Server())\n    self.fail()")
        self.assertEqual((output.count("--- log of 127.0.0.1:"), output.count("Ready to accept connections")), (1, 1), output)

    def test_a_failure_in_a_thread_fails_the_test(self):
        code, _, output = self.run_sample("""
            def test_it(self):
                import threading
                thread = threading.Thread(target=self.fail, args=["lost writes"])
                thread.start()
                thread.join()
            """)
        self.assertEqual(code, 1, output)
        self.assertRegex(output, r"test_it: AssertionError: lost writes\n0 passed, 1 failed\n$")

    def test_a_body_that_never_runs_has_not_passed(self):
        for method in ("async def test_it(self): self.fail()", "def test_it(self): yield self.fail()"):
            with self.subTest(method):
                code, _, output = self.run_sample(method)
                self.assertEqual(code, 1, output)
                self.assertRegex(output, r"\n0 passed, 1 failed\n$")

    def test_a_clock_jump_is_named_and_excuses_nothing(self):
        code, attempts, output = self.failing_once("import time\ntime.time = lambda now=time.time: now() + 44\nself.fail()")
        self.assertEqual((code, attempts), (1, 1), output)
        self.assertIn("clock jumped by 44 s", output)

    def test_a_name_without_a_test_fails(self):
        for name in ("sample.Sample.test_renamed", "sample.Sample", "missing"):
            with self.subTest(name):
                self.assertEqual(self.run_sample("pass", name)[0], 1)

    def test_a_known_fault_is_counted_and_not_retried(self):
        code, attempts, output = self.run_sample("@known_fault('the cause', 'lost')\ndef test_it(self):\n    first_time()\n    self.fail('3 writes lost')")
        self.assertEqual((code, attempts), (0, 1), output)
        self.assertRegex(output, r"layer/sample.Sample.test_it: the cause\nexpected failures: 1\n0 passed, 0 failed\n$")

    def test_a_known_fault_excuses_nothing_else(self):
        for statements in ("pass", "self.fail('two masters')", "raise KeyError('lost')", "with self.subTest(): self.fail('lost')\n    self.fail('two masters')",
                           "with self.subTest(): self.fail('two masters')\n    self.fail('lost')",
                           "try: self.fail('lost')\n    finally: raise KeyError()", "try: self.fail('lost')\n    finally: self.fail('two masters')"):
            with self.subTest(statements):
                code, _, output = self.run_sample(f"@known_fault('the cause', 'lost')\ndef test_it(self):\n    {statements}")
                self.assertEqual(code, 1, output)

    def test_a_known_race_excuses_a_failure_only_if_its_cause_is_observed(self):
        for raced in (True, False):
            with self.subTest(raced):
                code, _, output = self.run_sample("@known_fault('the cause', lambda test: test.raced, sometimes=True)\ndef test_it(self):\n"
                                                  f"    self.raced = {raced}\n    self.addCleanup(delattr, self, 'raced')\n    self.fail()")
                self.assertEqual((code, "expected failures: 1" in output), (0, True) if raced else (1, False), output)

    def test_the_expected_failure_of_unittest_is_refused(self):
        for statement in ("pass", "self.fail()"):
            with self.subTest(statement):
                code, _, output = self.run_sample(f"@unittest.expectedFailure\ndef test_it(self): {statement}")
                self.assertEqual(code, 1, output)
                self.assertRegex(output, r"known_fault\n0 passed, 1 failed\n$")

    def test_a_known_race_may_pass(self):
        code, _, output = self.run_sample("@known_fault('the cause', 'lost', sometimes=True)\ndef test_it(self): pass")
        self.assertEqual(code, 0, output)
        self.assertRegex(output, r"1 passed, 0 failed\n$")
