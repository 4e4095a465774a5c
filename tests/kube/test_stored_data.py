"""What redisctl stores: the guard's encrypted copies, and records that someone has nested deeply."""
import shlex
import time

from cluster import NAME
from object_store import BUCKET, ObjectStore
from servers import eventually
from switching import FIRST, SECOND
from test_guard_reconciler import LEASE, SECONDS, Guarded

NESTED = '{"a":' + "[" * 100_000 + "]" * 100_000 + ',"version":1}'


class EncryptedCopies(Guarded):
    def save_second_master(self, directory: object, **variables: str) -> str:
        """Returns the hint of `status`."""
        self.passphrase = self.state / "passphrase"
        self.passphrase.write_text("four words of text")
        self.servers[SECOND].command("SET", "newer", "1")
        self.guard("--failover-after", "5m", "--save-dir", directory, "--encrypt", "--passphrase-file", self.passphrase,
                   **variables)
        self.await_master(SECOND)
        self.assertIsNone(self.servers[SECOND].command("GET", "only-here"))
        finding = eventually("status reports the file", lambda: self.findings("status").get("WRITES_SAVED"), SECONDS, 1)
        return finding["hint"]

    def follow(self, hint: str, **variables: str) -> None:
        command = hint.splitlines()[0].split(": redisctl ")[1]
        words = [self.passphrase if word == "FILE" else word for word in shlex.split(command)]
        self.change(*words, "--confirm", NAME, "--dir", self.state / "safety", env=variables)
        self.assertEqual(self.servers[SECOND].command("GET", "only-here"), b"1")

    def assert_encrypted(self, name: str, content: bytes, suffix: str) -> None:
        self.assertTrue(name.endswith(suffix), name)
        self.assertTrue(content.startswith(b"redisctl sealed "))
        self.assertNotIn(b"only-here", content)

    def test_a_dataset_in_s3(self):
        store, directory = self.enterContext(ObjectStore()), f"s3://{BUCKET}/saved"
        self.move_master()
        self.restart(FIRST, keeps_data=True)
        self.servers[FIRST].command("CONFIG", "SET", "replica-read-only", "no")  # such a node is saved whole
        self.servers[FIRST].command("SET", "only-here", "1")
        hint = self.save_second_master(directory, **store.env)
        [name] = store.names(directory)
        self.assert_encrypted(name, store.get(f"{directory}/{name}"), ".rdb.sealed")
        answer = self.start("restore rdb", f"{directory}/{name}", *self.target, "--dry-run", env=store.env).finish()
        self.assertEqual(answer.code, 2, answer)
        self.assertIn("is encrypted", answer.err)
        self.follow(hint, **store.env)

    def test_writes_on_a_volume(self):
        directory = self.state / "durable"
        self.move_master()
        self.servers[FIRST].command("REPLICAOF", "NO", "ONE")
        self.servers[FIRST].command("SET", "only-here", "1")
        hint = self.save_second_master(directory)
        [file] = directory.iterdir()
        self.assert_encrypted(file.name, file.read_bytes(), ".resp.sealed")
        self.follow(hint)


class DeepNesting(Guarded):
    def test_a_nested_annotation_crashes_no_report(self):
        def annotate(kind: str, name: str, key: str) -> None:
            self.cluster.change(kind, name, lambda one: one["metadata"].update(annotations={key: NESTED}))

        self.move_master()
        now = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())
        held = {"holderIdentity": "elsewhere/1", "renewTime": now, "leaseDurationSeconds": 3600}
        for lease, key in (LEASE, "redisctl.io/guard"), (f"redisctl-{NAME}", "redisctl.io/operation"):
            self.cluster.store("leases", {"metadata": {"name": lease}, "spec": held})
            annotate("leases", lease, key)
        annotate("statefulsets", NAME, "redisctl.io/upgrade")
        [event, *_] = self.cluster.all("events")
        annotate("events", event["metadata"]["name"], "redisctl.io/change")
        for journal in self.state.rglob("*.jsonl"):
            journal.write_text(journal.read_text() + NESTED + "\n")

        for command in "status", "doctor", "history":
            with self.subTest(command):
                answer = self.start(command, *self.target).finish()
                self.assertIn(answer.code, (0, 1), answer)
                self.assertNotEqual(answer.document["items"], [], answer)

    def test_a_nested_manifest_is_reported_beside_the_other_backups(self):
        directory = self.state / "backups"
        for _ in range(2):
            self.assertEqual(self.start("backup rdb", *self.target, "--dir", directory).finish().code, 0)
        damaged = min(directory.glob("*.json"))
        damaged.write_text(NESTED)
        answer = self.start("backup list", "--dir", directory).finish()
        self.assertEqual(len(answer.document["items"]), 1, answer)
        self.assertIn(damaged.name, answer.out + answer.err)
