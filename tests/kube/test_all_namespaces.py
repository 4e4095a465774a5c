"""Reports with -A: three instances in a cluster, one of them also named in config.yaml, and a named plain host."""
import json
import re
import subprocess
import urllib.request
from pathlib import Path

from asking import schema_of
from cluster import NAME
from command_coverage import TABLE
from neighbors import NEIGHBOR, TARGET, TWIN
from program import REDISCTL, redisctl
from schema import problems
from servers import Server
from test_several_instances import MASTERS, SeveralInstances

IN_CLUSTER = [TARGET, NEIGHBOR, TWIN]
TABLES = ["status", "doctor", "clients", "config get hz", "config diff --own", "dbsize", "info server", "latency --duration 100ms", "master-info",
          "memory", "persistence", "ping", "pods", "replica-lag", "replication-info", "role", "stats --interval 100ms", "version"]
REPORTS = dict.fromkeys([*TABLES, "metrics", "slowlog"], [*IN_CLUSTER, "cache"]) | dict.fromkeys(["services", "config origin hz", "events"], IN_CLUSTER)
# These have a test of their own, work on one instance or on files, stream, scan keys, or can write.
OTHERS = """watch sentinel wait reach logs history report exec cli keys bigkeys data monitor backup snapshot delete-check upgrade migrate drill uri
            forward haproxy""".split()


def full_name(item):
    return "/".join(filter(None, (item["namespace"], item.get("instance") or item["name"])))


class AllNamespaces(SeveralInstances):
    def setUp(self):
        super().setUp()
        self.cache = self.enterContext(Server())
        self.env["REDISCTL_CONFIG"] = str(self.state / "config.yaml")
        self.name_systems()

    def name_systems(self, **more):
        systems = {"orders": {"namespace": "default", "instance": NAME}, "cache": {"host": self.cache.address}, **more}
        Path(self.env["REDISCTL_CONFIG"]).write_text(json.dumps({"systems": systems}))

    def report(self, line):
        return redisctl(*line.split(), "-A", env=self.env)

    def test_every_reading_command_is_classified(self):
        for name in re.findall(r'"([^"]+)", (?:look|judge|inspect), target,', TABLE.read_text()):
            self.assertTrue(name.split()[0] in OTHERS or any(line.startswith(name) for line in REPORTS), name)

    def test_every_report_has_each_instance_once(self):
        for line, expected in REPORTS.items():
            with self.subTest(line):
                answer = self.report(f"{line} --json")
                items = answer.document["items"]
                self.assertCountEqual(map(full_name, items), expected, answer)
                self.assertEqual(items[0]["namedSystem"], "orders")
                self.assertEqual(problems(answer.document, schema_of(answer.document["kind"])), [])
        events = map(json.loads, self.report("watch --duration 1s --json").out.splitlines())
        self.assertCountEqual([event["instance"] for event in events if event["event"] == "begin"], [*IN_CLUSTER, "cache"])
        self.ask("sentinel -A", code=3)

    def test_one_table_with_the_unhealthy_first_and_a_total(self):
        self.instances[TWIN][0].stop()
        # `pods` asks no server, and `master-info` has a second table for the witnesses of an unknown master.
        for line in sorted(set(TABLES) - {"pods", "master-info"}):
            with self.subTest(line):
                answer = self.report(f"{line} --ignore MASTER_NOT_PERSISTENT")
                self.assertEqual(re.findall(r"(?m)^INSTANCE .*\n(\S+)", answer.out), [TWIN], answer)
                self.assertRegex(answer.out, r"\n4 instances: 1 .*\n\Z")

    def test_a_shared_finding_appears_once_whatever_the_names(self):
        self.name_systems(**{name: {"host": self.enterContext(Server()).address} for name in ("a", "replica")})
        answer = self.report("status")
        self.assertEqual((answer.out + answer.err).count("NO_REPLICAS"), 1, answer)

    def test_pods_that_are_not_ready_come_first(self):
        pod = self.cluster.get("pods", f"{NAME}-1")
        pod["metadata"]["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        self.cluster.store("pods", pod)
        self.assertRegex(self.report("pods").out, r"\n4 instances: \d with problems\n\Z")
        self.assertNotRegex(self.report("pods").out, r"(?m)^INSTANCE .*\ncache")

    def test_a_report_that_no_system_can_answer_names_each(self):
        self.name_systems(gone={"context": "nowhere"})
        answer = self.report("sentinel")
        for name in "gone", "cache", NAME:
            self.assertIn(name, answer.err)

    def test_a_system_that_cannot_be_read_hides_no_other(self):
        self.name_systems(gone={"context": "nowhere"})
        for command in "status", "role", "memory", "metrics":
            document = self.ask(f"{command} -A --json", code=7).document
            self.assertEqual([error["instance"] for error in document["errors"]], ["gone"])
            self.assertLessEqual({*IN_CLUSTER, "cache"}, set(map(full_name, document["items"])))

    def test_a_write_stays_in_the_cluster(self):
        self.ask("exec -A -- SET everywhere 1")
        self.assertEqual((self.having("everywhere"), self.cache.command("EXISTS", "everywhere")), (IN_CLUSTER, 0))

    def scrape(self):
        with subprocess.Popen([REDISCTL, "metrics", "-A", "--serve", "0"], env=self.environment(self.env), stdout=subprocess.PIPE, text=True) as exporter:
            try:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(exporter.stdout.readline().strip(), timeout=30) as reply:
                    return reply.read().decode()
            finally:
                exporter.terminate()

    def test_the_same_names_in_another_context_stay_apart(self):
        file = Path(self.env["KUBECONFIG"])
        config = json.loads(file.read_text())
        config["contexts"].append(config["contexts"][0] | {"name": "staging"})
        file.write_text(json.dumps(config))
        self.name_systems(copy={"context": "staging", "namespace": "default", "instance": NAME})
        self.assertCountEqual(self.report("master-info -o name").out.split(), [*MASTERS, self.cache.address, f"copy:{MASTERS[0]}"])
        for text in self.report("metrics").out, self.scrape():
            series = [line.rpartition(" ")[0] for line in text.splitlines()]
            self.assertEqual((len(set(series)), text.count("\nredisctl_up{")), (len(series), 5))

    def test_without_a_kubeconfig(self):
        del self.env["KUBECONFIG"]
        for line in "doctor", "role", "version", "watch --duration 1s":
            self.assertIn("cache", self.report(line).out)
        self.assertEqual(self.scrape().count("\nredisctl_up{"), 1)

    def refuse_writes(self):
        for nodes in self.instances.values():
            nodes[0].command("CONFIG", "SET", "min-replicas-to-write", 5)

    def test_a_shared_finding_appears_once(self):
        self.refuse_writes()
        for command in "status", "doctor", "replication-info":
            for flags, count in ("", 1), ("-v", 3), ("--json", 3):
                answer = self.report(f"{command} {flags}")
                self.assertEqual(answer.out.count("WRITES_REFUSED"), count, answer)

    def test_a_mistyped_accepted_code_is_reported_with_its_correction(self):
        def accept(codes: str) -> dict:
            annotations = {"redisctl.io/accepted-findings": codes}
            self.cluster.change("statefulsets", NAME, lambda one: one["metadata"].update(annotations=annotations))
            findings = self.ask(f"status {TARGET} --json").document["findings"]
            return {finding["code"]: finding for finding in findings}.get("ACCEPTED_CODE_UNKNOWN")

        finding = accept("MASTER_NOT_PERSISTANT, drift")
        self.assertIn("'MASTER_NOT_PERSISTANT'", finding["message"])
        corrected = finding["hint"].split("accepted-findings=")[1].split()[0].strip("'")
        self.assertEqual(corrected, "MASTER_NOT_PERSISTENT,HOME_DRIFT")
        self.assertIsNone(accept(corrected + ","))
        self.assertIn("commas separate the codes", accept("HOME_DRIFT NO_MASTER")["hint"])
        self.assertIn("ACCEPTED_CODE_UNKNOWN", self.ask(f"status {TARGET}").out)

    def test_an_accepted_finding_stays_visible_for_its_instance_only(self):
        self.refuse_writes()
        self.ask(f"status {TARGET}", code=1)
        accepted = {"redisctl.io/accepted-findings": "NO_SUCH_CODE, WRITES_REFUSED,MASTER_NOT_PERSISTENT"}
        self.cluster.change("statefulsets", NAME, lambda workload: workload["metadata"].update(annotations=accepted))
        for command in "status", "doctor", "replication-info", "master-info", "replica-lag", "services":
            with self.subTest(command):
                findings = self.report(f"{command} --json").document["findings"]
                severities = {finding["instance"]: finding["severity"] for finding in findings if finding["code"] == "WRITES_REFUSED"}
                self.assertEqual(severities, {TARGET: "info", NEIGHBOR: "critical", TWIN: "critical"})
                self.assertRegex(self.ask(f"{command} {TARGET}").out, "WRITES_REFUSED .*accepted")
        self.assertRegex(self.report("doctor").out, "MASTER_NOT_PERSISTENT .*accepted")
