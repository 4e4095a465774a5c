"""A metric that has the name of one of redis_exporter has its type and value, in front of the same servers."""
import http.client
import re
import shutil
import subprocess

from asking import Asking
from exposition import LABEL
from instance import Instance, master
from program import redisctl
from servers import end_with_parent, eventually, free_port

EXPORTER = "prometheus-redis-exporter"
# They change between two scrapes, or through a scrape.
MOVING = re.compile(r"offset|history_bytes|_seconds|memory|mem_|allocator|_total$|clients|client_|ops_per|kbps|uptime")


def samples(text: str) -> dict:
    found = {}
    for name, labels, value in re.findall(r"^(redis_\w+)(\{.*\})? (\S+)$", text, re.MULTILINE):
        found.setdefault(name, []).append((dict(LABEL.findall(labels)), float(value)))
    return found


class Exporter(Asking):
    def setUp(self):
        if not shutil.which(EXPORTER):
            self.skipTest(f"{EXPORTER} is not installed")
        self.port = free_port()
        process = self.enterContext(subprocess.Popen([EXPORTER, "-web.listen-address", f"127.0.0.1:{self.port}", "-redis.addr", ""],
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=end_with_parent))
        self.addCleanup(process.kill)

    def scrape(self, server) -> str | None:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
        self.addCleanup(connection.close)
        try:
            connection.request("GET", f"/scrape?target={server.address}")
            return connection.getresponse().read().decode()
        except ConnectionRefusedError:
            return None

    def compare(self, server, flags: list) -> set:
        """Returns the names that both have."""
        theirs = eventually("the exporter answers", lambda: self.scrape(server))
        ours = "".join(line for line in redisctl("metrics", *flags).out.splitlines(keepends=True) if line[0] == "#" or f'pod="{server.address}"' in line)
        types = [dict(re.findall(r"# TYPE (\S+) (\S+)", text)) for text in (ours, theirs)]
        ours, theirs = samples(ours), samples(theirs)
        for name in ours.keys() & theirs.keys():
            with self.subTest(name=name, server=server.address):
                self.assertEqual(types[0][name], types[1][name])
                for labels, value in ours[name]:
                    same = [other for known, other in theirs[name] if all(known.get(key, text) == text for key, text in labels.items() if text)]
                    self.assertEqual(len(same), 1, (labels, theirs[name]))
                    if MOVING.search(name):
                        # Still tells bytes from kilobytes, and seconds from milliseconds.
                        self.assertLessEqual(abs(value - same[0]), max(value, same[0]) * 0.9 + (50_000 if "bytes" in name or "mem_" in name else 60))
                    else:
                        self.assertEqual(value, same[0])
        return ours.keys() & theirs.keys()

    def test_a_master_a_replica_and_a_sentinel(self):
        council = self.enterContext(Instance(replicas=1))
        council.replicas[0].command("CONFIG", "SET", "replica-priority", 0)
        council.master.command("SET", "a", "1", "EX", 1000)
        council.replicas[0].wait_linked()
        for server in council.master, council.replicas[0]:
            self.assertGreater(len(self.compare(server, council.flags())), 50)
        sentinel = council.sentinels[0]
        self.assertIn("redis_sentinel_master_status", self.compare(sentinel, council.flags()))
        council.master.stop()
        eventually("the master is down", lambda: "o_down" in master(sentinel)["flags"])
        self.assertIn("redis_sentinel_master_status", self.compare(sentinel, council.flags()))
