"""docs/kubernetes/backup.yaml against a real API server with RBAC: its command runs with its Role, and retention knows the instance."""
import json
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking, codes
from real_api import RealApi
from servers import Server

MANIFEST = Path(__file__).resolve().parents[2] / "docs/kubernetes/backup.yaml"
LABELS = {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "redis"}


class CronJob(Asking):
    def test_its_command_with_its_role(self):
        api = self.enterContext(RealApi(authorization="RBAC"))
        server = self.enterContext(Server(password=PASSWORD))
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        api.kubectl("apply", "-f", MANIFEST)
        api.kubectl("create", "secret", "generic", "redis", f"--from-literal=redis-password={PASSWORD}")
        config = json.loads(api.kubeconfig.read_text())
        config["users"][0]["user"]["token"] = api.kubectl("create", "token", "redisctl-backup-rdb").stdout.strip()
        (home / "kubeconfig").write_text(json.dumps(config))
        (home / "passphrase").write_text("pa55phrase")
        words = api.get("cronjob", "redisctl-backup")["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["args"]
        words = [word.replace("s3://backups", str(home)).replace("/secret", str(home)) for word in words if not word.startswith("--retain")]

        def back_up_after_replacing(kinds: str) -> dict:
            api.kubectl("delete", kinds, "--all", "--force")
            api.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "redis"}, "spec": {"selector": LABELS, "ports": [{"port": server.port}]}})
            api.pod("redis-0", server.port, LABELS, secret="redis")
            for manifest in home.glob("redis/*.json"):  # as if the server had restarted with its pod
                manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"runId": "before"}))
            return self.ask(*words, "--retain=1", "--kubeconfig", home / "kubeconfig", "--json").document

        first = self.only(back_up_after_replacing("pods")["items"])
        self.assertEqual((first["compressed"], first["encrypted"]), (True, True))
        self.assertEqual(self.only(back_up_after_replacing("pods")["items"])["deleted"], [first["path"]])
        reinstalled = back_up_after_replacing("pods,services")
        self.assertEqual((self.only(reinstalled["items"])["deleted"], codes(reinstalled)), ([], {("BACKUP_OF_NAMESAKE", "info")}))

    def test_a_recreated_namespace_holds_the_same_instance(self):
        api = self.enterContext(RealApi())
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        flags = "--kubeconfig", api.kubeconfig, "--via", "direct", "--dir", home, "--json"
        for is_recreated in False, True:
            server = self.enterContext(Server())
            api.kubectl("delete", "pods,services", "--all", "--force")
            api.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "redis"}, "spec": {"selector": LABELS, "ports": [{"port": server.port}]}})
            api.pod("redis-0", server.port, LABELS)
            if not is_recreated:
                server.command("SET", "order", 1)
                self.ask("backup", "rdb", *flags)
        plan = json.loads(self.ask("restore", "rdb", "latest", "--dry-run", *flags).out.splitlines()[0])
        self.assertEqual([check["verdict"] for check in plan["checks"] if check["name"] == "origin"], ["ok"], plan)
