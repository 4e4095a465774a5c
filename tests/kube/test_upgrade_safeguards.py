"""An upgrade that cannot be rolled back, an image that cannot be pulled, and a changed pod template."""
import json
from pathlib import Path

import versions
from cluster import NAME
from switching import FIRST, SECOND, THIRD, Switching
from workloads import Workloads

ANYWAY = ["--override", "latency", "--override", "findings"]


class Registry(Workloads):
    """The tag "newer" holds Redis 8.0, and "typo" does not exist."""

    def recreate(self, name):
        if self.image().endswith(":newer"):
            self.servers[name].program = versions.program("8.0")
        super().recreate(name)

    def pod_of(self, ordinal, server):
        pod = super().pod_of(ordinal, server)
        if self.get("statefulsets", NAME) and self.image().endswith(":typo"):
            pod["status"]["phase"] = "Pending"
            pod["status"]["conditions"][0]["status"] = "False"
            pod["status"]["containerStatuses"][0].update(ready=False, state={"waiting": {"reason": "ErrImagePull"}})
        return pod


class Safeguards(Switching):
    server_version = "7.0"  # the images below are newer or older than this

    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Registry(self.servers))
        self.config = self.cluster.kubeconfig()
        self.target = ["--kubeconfig", self.config, "--via", "port-forward"]

    def upgrade(self, image, *arguments):
        return self.begin("upgrade run", "--image", image, "--dir", self.state, *ANYWAY, *arguments)

    def test_a_master_away_from_home_is_sent_home_first(self):
        self.finished(self.begin("failover", "--override", "latency"), 0, "done")
        self.assert_says(self.finished(self.begin("restart"), 6, "refused"), "CHECK_FAILED", "home", hint="redisctl return-home")

    def test_a_newer_tag_needs_a_backup_first(self):
        self.assert_says(self.finished(self.upgrade("redis:8.0.2"), 6, "refused"), "CHECK_FAILED", "backup", "cannot be rolled back", "backup rdb")
        self.assertEqual(self.start("backup rdb", *self.target, "--dir", self.state).finish().code, 0)
        self.assertEqual(self.upgrade("redis:8.0.2", "--dry-run").finish().code, 0)

    def test_the_data_that_a_restore_has_replaced_is_no_backup(self):
        master = self.server(FIRST)
        master.command("SET", "key", "good")
        master.save()
        master.command("SET", "key", "bad")
        self.finished(self.begin("restore rdb", master.folder / "dump.rdb", "--dir", self.state, "--replace-all", "--confirm", NAME))
        self.assertTrue(list(self.state.glob("*.rdb")))
        self.assert_says(self.finished(self.upgrade("redis:8.0.2"), 6, "refused"), "CHECK_FAILED", "backup", hint="backup rdb")

    def test_an_unknown_version_needs_a_backup_first(self):
        for image in "redis:8.10.2", "valkey/valkey:9.2.0", "redis:42-alpine":
            self.assert_says(self.finished(self.upgrade(image), 6, "refused"), "CHECK_FAILED", "backup", hint="backup rdb")

    def test_an_image_that_cannot_load_the_data_is_refused(self):
        for image in "redis:6.2.14", "redis:6-alpine":
            change = self.finished(self.upgrade(image, "--override", "backup"), 6, "refused")
            self.assert_says(change, "CHECK_FAILED", "rdb-version", hint="redisctl restore rdb")
        self.assertEqual(self.cluster.deleted, [])
        for arguments in ["redis:7"], ["valkey/valkey:8.1"], ["redis:6.2.14", "--override", "rdb-version"]:
            self.assertEqual(self.upgrade(*arguments, "--override", "backup", "--dry-run").finish().code, 0, arguments)

    def test_valkey_cannot_replace_a_newer_redis(self):
        for server in self.servers:
            server.stop()
            server.program = versions.program("8.0")
            self.assertTrue(server.start())
        for server in self.servers[1:]:
            server.wait_linked()
        for image in "valkey/valkey:9.1.0", "valkey/valkey:9":
            change = self.finished(self.upgrade(image, "--override", "backup"), 6, "refused")
            self.assert_says(change, "CHECK_FAILED", "rdb-version", hint="redisctl migrate start")

    def deploy_start_hook(self, *settings: str) -> None:
        hook = {"exec": {"command": ["sh", "-c", "", "redisctl-start-hook", f"service={NAME}-master", *settings]}}
        for name in FIRST, SECOND, THIRD:
            self.cluster.change("pods", name, lambda pod: pod["spec"]["containers"][0].update(lifecycle={"postStart": hook}))

    def hook_verdicts(self, image: str) -> list[str]:
        output = self.upgrade(image, "--override", "backup", "--dry-run").finish().out
        checks = json.loads(output.splitlines()[0])["checks"]
        return [check["verdict"] for check in checks if check["name"] == "hooks"]

    def hook_findings(self) -> list[dict]:
        findings = self.start("doctor", *self.target).finish().document["findings"]
        return [finding for finding in findings if finding["code"] == "HOOKS_OUTDATED"]

    def test_older_hooks_with_tls_are_reported_before_the_image_changes(self):
        self.deploy_start_hook("version=4", "cli_options=--tls --cacert /ca.crt")
        [finding] = self.hook_findings()
        self.assertIn("redisctl harden", finding["hint"])
        for image, expected in (("redis:8.12.2", ["block"]), ("redis:8-alpine", ["block"]), ("redis:latest", ["warn"]),
                                ("redis:8.10.5", []), ("redis:7-alpine", []), ("valkey/valkey:9.2", [])):
            self.assertEqual(self.hook_verdicts(image), expected, image)
        for settings in ("version=4",), ("version=5", "cli_options=--tls"):
            self.deploy_start_hook(*settings)
            self.assertEqual((self.hook_findings(), self.hook_verdicts("redis:8.12.2")), ([], []))

    def test_a_newer_version_stops_it_before_the_master_moves(self):
        versions.program("8.0")
        self.assert_says(self.finished(self.upgrade("redis:newer"), 9, "incomplete"), "IRREVERSIBLE", "backup", hint="--override backup")
        self.assertEqual((self.cluster.deleted, self.server(FIRST).info()["role"]), ([THIRD], "master"))

    def test_a_wrong_tag_does_not_wait(self):
        self.assert_says(self.finished(self.upgrade("redis:typo", "--wait", "1h"), 9, "incomplete"), "IMAGE_PULL", "redis:typo", hint="upgrade rollback")
        findings = self.start("status", *self.target).finish().document["findings"]
        finding, = (one for one in findings if one["code"] == "UPGRADE_UNFINISHED")
        self.assertRegex(finding["hint"], r"\Aredisctl upgrade rollback")
        self.assertEqual(self.begin("upgrade rollback", *ANYWAY).finish().code, 0)

    def test_the_record_belongs_to_the_cluster_whatever_its_context_is_called(self):
        self.assertEqual(self.upgrade("redis:patched").finish().code, 0)
        record, = Path(self.state).rglob("upgrade-*.json")
        ours = json.loads(record.read_text())
        record.write_text(json.dumps(ours | {"context": "renamed"}))
        self.assertEqual(self.begin("upgrade rollback", *ANYWAY, "--dry-run").finish().code, 0)
        record.write_text(json.dumps(ours | {"upgrade": ours["upgrade"] | {"identity": ["cluster:another"]}}))
        answer = self.begin("upgrade rollback", *ANYWAY, "--dry-run").finish()
        self.assertIn("no upgrade record", answer.out + answer.err)

    def test_a_changed_template_rolls_out_with_the_master_last(self):
        def change(workload):
            workload["spec"]["updateStrategy"] = {"type": "OnDelete"}
            workload["spec"]["template"]["spec"]["containers"][0]["image"] = "redis:changed"

        self.cluster.change("statefulsets", NAME, change)
        self.cluster.update_status()
        self.write()
        answer = self.begin("restart", *ANYWAY).finish()
        self.assertEqual((answer.code, json.loads(answer.out.splitlines()[-1])["outcome"]), (0, "done"), answer)
        self.assertEqual((self.cluster.deleted, self.cluster.get("statefulsets", NAME)["status"]["updatedReplicas"]), ([THIRD, SECOND, FIRST], 3))
        self.check_state(FIRST)
