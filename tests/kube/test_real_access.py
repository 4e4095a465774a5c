"""Wrong kubeconfigs, wrong credentials and an unwritable stdout, against a real API server."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from program import REDISCTL, environment, redisctl
from real_api import RealApi
from servers import Server, free_port


def setUpModule():
    global API
    API = unittest.enterModuleContext(RealApi(authorization="RBAC"))
    master = unittest.enterModuleContext(Server())
    replicas = [unittest.enterModuleContext(Server(replica_of=master)).wait_linked() for _ in range(2)]
    for ordinal, server in enumerate([master, *replicas]):
        API.pod(f"my-redis-{ordinal}", server.port, {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "my-redis"})


class Wrong(unittest.TestCase):
    def kubeconfig(self, user: dict | None = None, server: str | None = None) -> Path:
        config = json.loads(API.kubeconfig.read_text())
        if user:
            config["users"][0]["user"] = user
        if server:
            config["clusters"][0]["cluster"]["server"] = server
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "kubeconfig"
        path.write_text(json.dumps(config))
        return path

    def error(self, kubeconfig: Path, *flags: str, code: int) -> str:
        answer = redisctl("replication-info", *flags, env={"KUBECONFIG": str(kubeconfig)})
        self.assertEqual(answer.code, code, answer)
        return answer.err

    def test_no_kubeconfig(self):
        self.assertIn("kubeconfig", self.error(Path("/nonexistent/kubeconfig"), code=2).lower())

    def test_an_unknown_context(self):
        self.assertIn("prodution", self.error(API.kubeconfig, "--context", "prodution", code=2))

    def test_a_server_that_is_not_there(self):
        address = f"127.0.0.1:{free_port()}"
        self.assertIn(address, self.error(self.kubeconfig(server=f"https://{address}"), code=4))

    def test_a_token_that_nobody_knows(self):
        self.assertRegex(self.error(self.kubeconfig({"token": "not-a-token"}), code=5).lower(), "401|unauthori[sz]ed|credentials")

    def test_exec_plugin_that_is_not_there(self):
        plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "no-such-login-program", "interactiveMode": "Never",
                  "installHint": "install it from the intranet"}
        error = self.error(self.kubeconfig({"exec": plugin}), code=5)
        self.assertIn("no-such-login-program", error)
        self.assertIn("install it from the intranet", error)


class Stdout(unittest.TestCase):
    def test_a_reader_that_leaves_early(self):
        script = f"set -o pipefail; '{REDISCTL}' info --via direct --kubeconfig '{API.kubeconfig}' | head -1"
        done = subprocess.run(["bash", "-c", script], env=environment(), capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done)

    def test_a_full_disk(self):
        with open("/dev/full", "w") as full:
            answer = redisctl("replication-info", "--via", "direct", "--kubeconfig", API.kubeconfig, "--json", stdout=full)
        self.assertEqual(answer.code, 74, answer)
        self.assertIn("No space left", answer.err)
