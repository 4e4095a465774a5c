"""Each situation that the printed settings must handle, caused on purpose. In a real switch, timing decides which of them occur."""
import os
import signal
import subprocess
import tempfile
import time
import unittest
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import libraries
from applications import Application
from program import redisctl
from scenario import Scenario
from servers import Authority, Sentinel, Server, eventually


def settings(*arguments):
    answer = redisctl("uri", *arguments)
    assert answer.code == 0, answer
    return answer.out


def unavoidable(library, error):
    if library == "go-redis" and error.value.startswith("UNBLOCKED"):  # it has no setting to retry this
        return True
    # On a shared connection, the error can follow another reply in the same read.
    if library == "lettuce" and error.workload != "consume" and "READONLY" in error.value:
        return True
    return error.workload == "multi"


class ErrorReplies(unittest.TestCase):
    @contextmanager
    def without_errors(self, *names):
        """Yields a server with these applications on it. Afterwards they must work, without avoidable errors."""
        with Server() as server, ExitStack() as stack:
            # The server takes the place of HAProxy: an address that leads to a master again after a moment.
            applications = [stack.enter_context(Application(name, settings("--host", server.address, "--haproxy", server.address, "--for", name)))
                            for name in names]
            for application in applications:
                application.wait_for_progress(time.time(), seconds=120)
            yield server
            since = time.time()
            for application in applications:
                with self.subTest(application.library):
                    application.wait_for_progress(since)
                    self.assertEqual([error for error in application.errors() if not unavoidable(application.library, error)], [])

    def test_readonly_and_unblocked(self):
        with Server("repl-diskless-sync-delay 600") as other, self.without_errors("redis-py", "go-redis", "lettuce", "ioredis") as server:
            server.command("REPLICAOF", "127.0.0.1", other.port)
            eventually("writes are refused", lambda: "errorstat_READONLY" in server.info("errorstats"))
            time.sleep(0.3)  # every workload writes in this time
            server.command("REPLICAOF", "NO", "ONE")

    def test_connection_reset(self):
        with self.without_errors("lettuce") as server:
            # The kernel resets a connection that is closed with unread data.
            server.freeze()
            time.sleep(0.3)
            server.stop()
            self.assertTrue(server.start())

    def test_noreplicas(self):
        with self.without_errors("redis-py", "celery", "go-redis") as server:
            server.command("CONFIG", "SET", "min-replicas-to-write", 1)
            eventually("writes are refused", lambda: "errorstat_NOREPLICAS" in server.info("errorstats"))
            time.sleep(0.3)
            server.command("CONFIG", "SET", "min-replicas-to-write", 0)


class Celery(unittest.TestCase):
    def test_a_task_survives_a_disconnect_right_after_it_was_popped(self):
        with Scenario("sentinels", ["celery"]) as scenario, scenario.master.client() as master:
            worker = scenario.applications[0].processes[0]

            def blocked(*commands):
                lines = master.command("CLIENT", "LIST").decode().splitlines()
                return any(" flags=N " not in line and f" cmd={command} " in line for line in lines for command in commands)

            def stopped_in_brpop():
                os.kill(worker.pid, signal.SIGCONT)
                eventually("the worker waits for a task", lambda: blocked("brpop"))
                os.kill(worker.pid, signal.SIGSTOP)
                return blocked("brpop")

            def paused_while_recording_a_task():
                """False if BRPOP timed out without a task, or if the pause caught another write of the worker, such as its heartbeat."""
                master.command("CLIENT", "UNPAUSE")
                eventually("the worker is stopped while it waits", stopped_in_brpop)
                eventually("its BRPOP has ended", lambda: not blocked("brpop"))
                master.command("CLIENT", "PAUSE", 30000, "WRITE")
                os.kill(worker.pid, signal.SIGCONT)
                with suppress(AssertionError):
                    return eventually("the worker sends ZADD", lambda: blocked("zadd"), 2)
                return False

            eventually("the worker tries to record a task", paused_while_recording_a_task, 60)
            master.command("CLIENT", "KILL", "TYPE", "normal")
            master.command("CLIENT", "UNPAUSE")
            scenario.wait_for_progress()
            self.assertEqual(scenario.applications[0].finish(scenario.master).lost, 0)


class CeleryOutage(unittest.TestCase):
    """A worker with prefetched tasks loses its connections, and new ones are refused for a moment, as by HAProxy without a master."""

    def setUp(self):
        self.server = self.enterContext(Server())
        self.client = self.enterContext(self.server.client())
        self.application = self.enterContext(Application("celery", settings("--host", self.server.address, "--for", "celery")))
        self.application.wait_for_progress(time.time(), seconds=120)
        self.consumer, self.producer = (process.pid for process in self.application.processes)
        self.pool_process = int(subprocess.check_output(["pgrep", "--parent", str(self.consumer)]))

    def counts(self):
        """The tasks in the queue, and those that the worker has prefetched."""
        return self.client.command("LLEN", "celery"), self.client.command("HLEN", "unacked")

    def is_idle(self):
        self.application.read()
        finished = set(self.application.values("push")) <= set(self.application.values("consume"))
        return finished and self.counts() == (0, 0) and "(sleeping)" in Path(f"/proc/{self.pool_process}/status").read_text()

    def stop_with_prefetched_tasks(self):
        """Stops all processes. With fewer tasks than its prefetch limit of four, the consumer has a BRPOP pending."""
        os.kill(self.producer, signal.SIGSTOP)
        eventually("the worker is idle", self.is_idle)
        os.kill(self.pool_process, signal.SIGSTOP)
        os.kill(self.producer, signal.SIGCONT)
        eventually("two tasks are sent", lambda: sum(self.counts()) >= 2)
        os.kill(self.producer, signal.SIGSTOP)
        eventually("they are prefetched", lambda: self.counts()[1] >= 2)
        eventually("the consumer waits", lambda: self.counts()[1] >= 4 or b"blocked_clients:1" in self.client.command("INFO", "clients"))
        os.kill(self.consumer, signal.SIGSTOP)

    def check_outage_for(self, process):
        self.stop_with_prefetched_tasks()
        self.client.command("CONFIG", "SET", "maxclients", 1)
        # In this order, the consumer notices the disconnect before it reads from its BRPOP connection.
        for kind in ("pubsub", "normal"):
            self.client.command("CLIENT", "KILL", "TYPE", kind)
        os.kill(process, signal.SIGCONT)
        eventually("a connection is refused", lambda: b"rejected_connections:0" not in self.client.command("INFO", "stats"))
        time.sleep(0.3)  # longer than an immediate reconnect
        self.client.command("CONFIG", "SET", "maxclients", 100)
        for each in (self.consumer, self.pool_process, self.producer):
            os.kill(each, signal.SIGCONT)
        self.application.wait_for_progress(time.time())
        lost = self.application.finish(self.server).lost
        failures = [error for error in self.application.errors() if error.workload == "consume"]
        self.assertEqual((lost, failures), (0, []), self.application.log())

    def test_a_running_task_stores_its_result(self):
        self.check_outage_for(self.pool_process)

    def test_prefetched_tasks_return_to_the_queue(self):
        self.check_outage_for(self.consumer)


class RedisPy(unittest.TestCase):
    def test_a_blocking_read_outlasts_the_socket_timeout(self):
        with Server() as server, tempfile.TemporaryDirectory() as directory:
            python = libraries.python("redis_py_app.py", settings("--host", server.address, "--for", "redis-py"), Path(directory))
            done = subprocess.run([python, "-c", "from settings import blocking; print(blocking.blpop('empty', 6))"], cwd=directory, capture_output=True,
                                  text=True, timeout=120)
            self.assertEqual((done.stdout, done.stderr), ("None\n", ""))


class Tls(unittest.TestCase):
    def test_with_and_without_sentinels(self):
        # The Go and Java settings leave the certificates to the application, so they cannot run unchanged.
        with Authority() as ca, Server(tls=ca) as server, Sentinel("tls-replication yes", monitors={"mymaster": server}, tls=ca) as sentinel:
            flags = ["--tls", "--cacert", ca["ca.crt"], "--cert", ca["client.crt"], "--key", ca["client.key"]]
            files = {"ca.crt": ca["ca.crt"], "tls.crt": ca["client.crt"], "tls.key": ca["client.key"]}
            for target in (["--host", server.address], ["--sentinel", sentinel.address]):
                for library in ("redis-py", "celery", "ioredis"):
                    with self.subTest(library, target=target), Application(library, settings(*target, *flags, "--for", library), files) as application:
                        application.wait_for_progress(time.time(), seconds=60)
