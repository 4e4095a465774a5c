"""The manual's procedure for deleted keys, word for word, under RQ, Celery, BullMQ and a consumer group, each with an ID counter."""
import os
import re
import shlex
import signal
import subprocess
import tempfile
from pathlib import Path

import libraries
from asking import Asking
from program import REDISCTL, environment
from servers import Server, eventually

DOCS = Path(__file__).parents[2] / "docs"
GUIDE = (DOCS / "incident.md").read_text().split("## Keys were deleted by mistake")[1].split("\n## ")[0]
MERGE_GUIDE = (DOCS / "reference/merging.md").read_text()
MERGES = dict(re.findall(r"^A \*\*(.*?)\*\*.*\n\n    (.*)", MERGE_GUIDE, re.MULTILINE))
BULLMQ_GUIDE = MERGE_GUIDE.split("## Renumber new BullMQ jobs")[1].split("\n## ")[0]
RENUMBER, RESUME = re.findall(r"^    (redisctl .*)", BULLMQ_GUIDE.replace("\\\n", ""), re.MULTILINE)
BULLMQ_MERGES = {
    f"bull:mail:{name}": kind
    for names, kind in re.findall(r"^\| (`.*`) \| (.*) \|$", BULLMQ_GUIDE, re.MULTILINE)
    for name in re.findall("`(.*?)`", names)
}
BEFORE, AFTER = range(100), range(100, 110)
IN_FLIGHT = 10  # running or prefetched jobs can run twice


class Procedure(Asking):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = self.enterContext(Server())

    def spawn(self, *words, env: dict = None) -> subprocess.Popen:
        log = self.enterContext((self.home / "log").open("a"))
        process = subprocess.Popen(list(map(str, words)), cwd=self.home, env=env, stdout=log, stderr=log, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def log(self) -> str:
        return (self.home / "log").read_text()

    def merge(self, key: str, kind: str) -> None:
        _, command, *words = shlex.split(re.sub(r"\bKEY\b", key, MERGES[kind]))
        self.ask(command, "--host", self.server.address, *words)

    def record(self) -> None:
        self.spawn(REDISCTL, "backup", "aof", "--follow", "--dir", "backups", "--host", self.server.address, env=environment())
        eventually("the recorder runs", lambda: "recording " in self.log(), 60)

    def restore(self, counter: str = "next-id") -> set:
        """Returns the keys that the result names."""
        lines = re.findall(r"^    \$ redisctl (.*)", GUIDE, re.MULTILINE)
        listing, preview, restore = (line.replace("backups", str(self.home / "backups")).replace("db1:6379", self.server.address) for line in lines)
        found = eventually("the flush is listed", lambda: re.search(r"restore aof \S+", self.ask(*listing.split()).said), 60, 0.2)
        preview, restore = (re.sub(r"restore aof \S+", found[0], line).split() for line in (preview, restore))
        self.assertIn(counter, self.ask(*preview).out)
        return set(re.findall(r"^(\S+) in db0 differs", self.ask(*restore, "--confirm", self.server.address).out, re.MULTILINE))


class DeletedKeys(Procedure):
    def survive_a_flush(self, application: str, keys: dict) -> None:
        command = libraries.python("queued_jobs.py", f"URL = 'redis://{self.server.address}'", self.home), "queued_jobs.py", application
        self.record()
        self.assertEqual(self.spawn(*command, "queue", *BEFORE).wait(), 0, self.log())
        worker = self.spawn(*command, "work")
        eventually("a job is running", (self.home / "started").exists, 90)
        self.server.command("FLUSHALL")
        self.assertEqual(self.spawn(*command, "queue", *AFTER).wait(), 0, self.log())

        worker.terminate()
        (self.home / "go").touch()
        worker.wait(90)
        for key in self.restore() & keys.keys():
            self.merge(key, keys[key])
        self.merge("next-id", "counter")
        self.spawn(*command, "work", env=os.environ | {"VISIBILITY_TIMEOUT": "0"})

        done = self.home / "done"
        eventually("every job has run", lambda: done.exists() and set(map(int, done.read_text().split())) == {*BEFORE, *AFTER}, 120)
        self.assertLessEqual(len(done.read_text().split()), len(BEFORE) + len(AFTER) + IN_FLIGHT)
        self.assertGreater(int(self.server.command("GET", "next-id")), len(BEFORE))

    def test_rq(self):
        self.survive_a_flush("rq", {"rq:queue:default": "list"})

    def test_celery(self):
        self.survive_a_flush("celery", {"celery": "list", "unacked": "hash", "unacked_index": "sorted set"})

    def test_a_consumer_group(self):
        self.server.command("XGROUP", "CREATE", "orders", "billing", 0, "MKSTREAM")
        self.survive_a_flush("stream", {"orders": "stream"})

    def test_hashes_and_sorted_sets_keep_their_newer_values(self):
        for words in "HSET restored:h a 1 b 1", "HSET h a 2", "ZADD restored:z 1 a 1 b", "ZADD z 2 a":
            self.server.command(*words.split())
        self.merge("h", "hash")
        self.merge("z", "sorted set")
        self.assertEqual([self.server.command(*words, "a", "b") for words in (("HMGET", "h"), ("ZMSCORE", "z"))], [[b"2", b"1"]] * 2)
        self.assertEqual(self.server.command("KEYS", "restored:*"), [])

    def test_the_preview_warns_of_a_reissued_id(self):
        target = "--host", self.server.address, "--dir", self.home
        self.server.command("MSET", "order:1", "old", "config", "old")
        self.ask("backup", "rdb", *target)
        for key, is_warned in ("config", False), ("order:1", True):
            self.server.command("SET", key, "new")
            preview = self.ask("restore", "rdb", "latest", *target, "--only-missing", "--dry-run")
            self.assertEqual("do not merge" in " ".join(preview.out.split()), is_warned, preview)

    def test_a_set_gets_back_its_members(self):
        self.server.command("SADD", "restored:queues", "default", "mail")
        self.server.command("SADD", "queues", "default", "new")
        for _ in range(2):
            self.merge("queues", "set")
            self.assertEqual(sorted(self.server.command("SMEMBERS", "queues")), [b"default", b"mail", b"new"])
        self.assertEqual(self.server.command("KEYS", "restored:*"), [])


class BullMqProcedure(Procedure):
    packages = "node-defaults", libraries.NODE_PACKAGES

    def setUp(self):
        super().setUp()
        node = libraries.node_with(*self.packages, self.home)
        self.application = node, libraries.with_settings("bullmq_jobs.mjs", "", self.home), self.server.port
        self.jobs = []
        self.record()

    def run_application(self, *words) -> None:
        self.assertEqual(self.spawn(*self.application, *words).wait(120), 0, self.log())

    def add(self, count: int, *kinds: str) -> None:
        numbers = range(len(self.jobs), len(self.jobs) + count)
        self.run_application("add", ",".join(kinds), *numbers)
        self.jobs += numbers

    def renumber(self, code: int = 0) -> None:
        _, command, *words = shlex.split(RENUMBER.replace("QUEUE", "bull:mail"))
        self.ask(command, "--host", self.server.address, *words, code=code)

    def merge_copies(self) -> None:
        for key, kind in BULLMQ_MERGES.items():
            self.merge(key, kind)
        for copy in self.server.command("KEYS", "restored:*"):
            self.server.command("DEL", copy)
        _, command, *words = shlex.split(RESUME.replace("QUEUE", "bull:mail"))
        self.ask(command, "--host", self.server.address, *words)

    def assert_each_job_runs_once(self) -> None:
        self.run_application("drain")
        self.assertEqual(sorted(map(int, (self.home / "done").read_text().split())), self.jobs)

    def recover(self) -> None:
        self.renumber()
        self.restore("bull:mail:id")
        self.merge_copies()


class BullMq5(BullMqProcedure):
    """Its pause() renames the list of waiting jobs, and resume() renames it back."""

    packages = "bullmq-5", ["bullmq@5.58.9"]

    def test_the_queue_is_paused_after_the_deletion(self):
        self.add(30, "plain")
        self.server.command("FLUSHALL")
        self.add(10, "plain")
        self.run_application("pause")
        self.recover()
        self.run_application("resume")
        self.assert_each_job_runs_once()

    def test_the_queue_was_paused_before_the_deletion(self):
        self.add(30, "plain")
        self.run_application("pause")
        self.server.command("FLUSHALL")
        self.add(10, "plain")
        self.recover()
        self.run_application("resume")
        self.assert_each_job_runs_once()


class BullMq(BullMqProcedure):
    def test_producers_add_jobs_between_all_steps(self):
        kinds = "plain", "delayed", "prioritized"
        self.add(300, *kinds)
        self.server.command("FLUSHALL")
        self.add(40, *kinds)
        self.renumber()
        self.add(10, *kinds)
        self.renumber(code=1)
        self.restore("bull:mail:id")
        self.add(10, *kinds)
        self.merge_copies()
        self.add(10, *kinds)
        self.assert_each_job_runs_once()

    def test_the_workers_have_finished_the_new_jobs(self):
        """Without a live list, the old one returns under its own name, and must not lead to the finished jobs."""
        self.add(30, "plain")
        self.server.command("FLUSHALL")
        self.add(10, "plain", "removed")
        self.run_application("drain")
        self.recover()
        self.assert_each_job_runs_once()

    def test_as_many_new_jobs_as_old_ones(self):
        """The old and the new list have the same IDs, so the restore would make no copy."""
        self.add(20, "plain")
        self.server.command("FLUSHALL")
        self.add(20, "plain")
        self.recover()
        self.assert_each_job_runs_once()

    def test_finished_old_jobs_stay_finished_and_an_abandoned_one_runs(self):
        self.add(10, "plain")
        self.run_application("drain")
        self.add(10, "plain")
        self.run_application("abandon")
        self.server.command("FLUSHALL")
        self.add(30, "plain")
        self.run_application("abandon")
        self.recover()
        self.assert_each_job_runs_once()

    def test_the_first_new_job_comes_after_the_restore(self):
        self.add(10, "plain")
        self.server.command("FLUSHALL")
        self.renumber()
        self.restore("bull:mail:id")
        self.add(5, "plain")
        self.merge_copies()
        self.assert_each_job_runs_once()

    def test_a_renumbered_job_releases_its_deduplication_id(self):
        self.add(5, "plain")
        self.server.command("FLUSHALL")
        self.add(1, "deduplicated")
        self.recover()
        self.assert_each_job_runs_once()
        self.add(1, "deduplicated")
        self.assert_each_job_runs_once()

    def assert_refused(self) -> None:
        def contents() -> dict:
            return {key: self.server.command("DUMP", key) for key in self.server.command("KEYS", "*")}

        before = contents()
        self.renumber(code=1)
        self.assertEqual(contents(), before)

    def test_a_child_job_is_refused(self):
        self.add(2, "plain", "child")
        self.assert_refused()

    def test_it_is_refused_after_the_restore(self):
        self.add(5, "plain")
        self.server.command("FLUSHALL")
        self.add(5, "plain")
        self.restore("bull:mail:events")
        self.assert_refused()
