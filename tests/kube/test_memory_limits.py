"""The memory limits of containers, on real servers. No kernel enforces them here, so the tests read the peak usage."""
import os
import re
import signal
from pathlib import Path

from cluster import NAME, refused
from servers import Server, eventually
from switching import FIRST, SECOND, THIRD, Switching
from test_memory_budget import add_compact_hashes
from test_restore_live import repeat


def peak_resident_size(server: Server) -> int:
    status = Path(f"/proc/{server.info('server')['process_id']}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+) kB", status)[1]) << 10


class Limits(Switching):
    def limit(self, pod: str, mebibytes: int) -> None:
        resources = {"limits": {"memory": f"{mebibytes}Mi"}}
        self.cluster.change("pods", pod, lambda found: found["spec"]["containers"][0].update(resources=resources))

    def source(self, pages: int = 0) -> Server:
        server = self.enterContext(Server())
        repeat(server, pages, "'SET', 'page:' .. i, string.rep('abcdefghij', 9000)")
        return server

    def restore(self, source: Server, *arguments: str):
        source.save()
        return self.begin("restore rdb", source.folder / "dump.rdb", "--confirm", NAME, *arguments)

    def test_the_limit_of_the_master_or_a_replica_refuses(self):
        source = self.source(pages=600)
        for pod in FIRST, THIRD:
            self.limit(pod, 48)
            change = self.finished(self.restore(source), 6, "refused")
            self.assert_says(change, "CHECK_FAILED", "memory", f"{pod}.*container", "memory limit")
            self.limit(pod, 512)
        self.finished(self.restore(source))

    def test_an_unreadable_limit_is_unknown(self):
        self.cluster.on("GET", f"/pods/{SECOND}$", refused(403, "Forbidden"), for_ever=True)
        self.assert_says(self.finished(self.restore(self.source(1)), 6, "refused"), "CHECK_FAILED", "memory", "unknown")
        self.finished(self.restore(self.source(1), "--override", "memory"))

    def test_an_override_does_not_let_a_restore_exceed_the_limit(self):
        self.limit(SECOND, 48)
        change = self.finished(self.restore(self.source(pages=600), "--override", "memory"), 9, "incomplete")
        self.assert_says(change, "MEMORY_LIMIT", SECOND, hint=r"\Araise the memory limit")
        self.assertLess(peak_resident_size(self.server(SECOND).wait_linked()), 48 << 20)

    def test_a_wrong_estimate_stops_it_below_the_limit(self):
        source = self.source()
        add_compact_hashes(source, 10_000)
        for pod in FIRST, SECOND, THIRD:
            self.limit(pod, 56)
            self.server(pod).command("CONFIG", "SET", "hash-max-listpack-entries", 0)
        self.assert_says(self.finished(self.restore(source), 9, "incomplete"), "MEMORY_LIMIT", "memory")
        self.server(SECOND).wait_linked()
        self.assertLess(max(peak_resident_size(server) for server in self.servers), 56 << 20)

    def test_it_waits_for_a_fork_that_could_double_the_usage(self):
        master = self.server(FIRST)
        self.limit(FIRST, 100)
        master.command("SET", "own", 1)
        master.command("CONFIG", "SET", "rdb-key-save-delay", 600_000_000)
        master.command("BGSAVE")
        running = self.restore(self.source(pages=450), "--merge", "--no-safety-backup")

        def polls() -> int:
            return int(re.search(r"calls=(\d+)", master.info("commandstats")["cmdstat_info"])[1])

        eventually("it writes", lambda: master.command("DBSIZE") > 100)
        seen = polls()
        eventually("it has had time to go on", lambda: polls() > seen + 100)
        self.assertLess(int(master.info("memory")["used_memory"]), 50 << 20)
        pid = master.info("server")["process_id"]
        os.kill(int(Path(f"/proc/{pid}/task/{pid}/children").read_text()), signal.SIGUSR1)  # ends the save
        self.finished(running)

    def test_a_migration_is_refused(self):
        source = self.source(pages=600)
        self.limit(THIRD, 48)
        namespace = self.cluster.get("pods", FIRST)["metadata"]["namespace"]
        running = self.start("migrate start", "--host", source.address, "--to-kubeconfig", self.config,
                             "--to-namespace", namespace, "--yes")
        self.assert_says(self.finished(running, 6, "refused"), "CHECK_FAILED", "maxmemory", f"{THIRD}.*container")

    def test_a_migration_whose_target_is_killed_names_memory(self):
        source = self.source(pages=100)
        source.command("CONFIG", "SET", "rdb-key-save-delay", 300_000, "repl-diskless-sync-delay", 0)
        namespace = self.cluster.get("pods", FIRST)["metadata"]["namespace"]
        running = self.start("migrate start", "--host", source.address, "--to-kubeconfig", self.config,
                             "--to-namespace", namespace, "--confirm", source.address, "--yes", "--replace-all")
        eventually("the full resync runs", lambda: source.info("persistence")["rdb_bgsave_in_progress"] == "1")
        eventually("the plan has ended", lambda: not (self.cluster.lease() or {}).get("holder"))
        killed = {"lastState": {"terminated": {"reason": "OOMKilled", "exitCode": 137}}, "restartCount": 1}
        self.cluster.change("pods", FIRST, lambda pod: pod["status"]["containerStatuses"][0].update(killed))
        self.cluster.servers[FIRST].stop()
        self.cluster.servers[FIRST].start()
        answer = running.finish()
        self.assertNotEqual(answer.code, 0, answer)
        self.assertIn("MEMORY_LIMIT", answer.out)
