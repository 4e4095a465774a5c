"""docs/kubernetes/read-only.yaml, against a real API server with RBAC: the account can read the status, and cannot delete data."""
import re
import unittest
from pathlib import Path

from instance import NAME, Instance
from program import Answer, redisctl
from real_api import RealApi
from servers import Server

DOCS = Path(__file__).resolve().parents[2] / "docs"
MANIFEST = DOCS / "kubernetes" / "read-only.yaml"


class ReadOnly(unittest.TestCase):
    def test_the_documented_account(self):
        text = MANIFEST.read_text()
        user = re.search(r"(?m)^# +(user monitor .*)$", text)[1].replace("PASSWORD", "of-the-monitor")
        login = re.search(r"Run redisctl with: (.*)", text)[1].split()
        api = self.enterContext(RealApi(authorization="RBAC"))
        master = self.enterContext(Server(user, password="of-the-owner"))
        replica = self.enterContext(Server(user, password="of-the-owner", replica_of=master)).wait_linked()
        for ordinal, server in enumerate([master, replica]):
            api.pod(f"redis-{ordinal}", server.port, {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "redis"}, secret="redis")
        api.kubectl("create", "secret", "generic", "redis", "--from-literal=redis-password=of-the-owner")
        api.kubectl("create", "secret", "generic", "redisctl-monitor", "--from-literal=password=of-the-monitor")
        api.kubectl("apply", "-f", MANIFEST, "-f", DOCS / "rbac.yaml", "-f", DOCS / "kubernetes" / "account.yaml")
        master.command("SET", "kept", 1)

        def run(account: str, *words: str) -> Answer:
            return redisctl(words[0], "--kubeconfig", api.kubeconfig, "--as", f"system:serviceaccount:default:{account}", "--via", "direct", *words[1:])

        status = run("redisctl-read-only", "status", *login, "--fail-on", "warning")
        self.assertEqual(status.code, 0, status)
        for command in ("doctor", "replica-lag"):
            answer = run("redisctl-read-only", command, *login)
            self.assertEqual(answer.code, 0, answer)
        for flags in (login, []):
            for command, *words in (["flush", "--all", "--confirm", "redis"], ["exec", "--", "DEL", "kept"], ["exec", "--", "CONFIG", "GET", "requirepass"],
                                    ["failover", "--yes"]):
                with self.subTest(command, words=words, flags=flags):
                    answer = run("redisctl-read-only", command, *flags, *words)
                    self.assertNotIn(answer.code, (0, 2), answer)
                    self.assertNotIn("of-the-owner", answer.said)
                    self.assertEqual((master.command("GET", "kept"), master.info()["role"]), (b"1", "master"))
        with self.subTest("redisctl-view can delete data, as the manual warns"):
            self.assertEqual(run("redisctl", "exec", "--", "DEL", "kept").code, 0)
            self.assertIsNone(master.command("GET", "kept"))

    def test_the_documented_sentinel_user(self):
        rule = re.search(r"(?m)^# +user (monitor .*sentinel.*)$", MANIFEST.read_text())[1].replace("PASSWORD", "of-the-monitor")
        instance = self.enterContext(Instance(down_after=30_000, sentinel_options=(f"user {rule}",)))
        sentinel = instance.sentinels[0]
        password = sentinel.folder / "password"
        password.write_text("of-the-monitor")
        status = redisctl("status", "--sentinel", sentinel.address, "--sentinel-user", "monitor", "--sentinel-password-file", password)
        self.assertEqual(status.code, 0, status)
        self.assertEqual(sentinel.command("ACL", "LOG"), [])
        self.assertIn(b"no permissions", sentinel.command("ACL", "DRYRUN", "monitor", "SENTINEL", "FAILOVER", NAME))


if __name__ == "__main__":
    unittest.main()
