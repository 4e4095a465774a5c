"""A Secret that was made with `echo` ends in a line break, which the pod may or may not drop."""
import base64
import json

from api_server import Answer
from changing import PASSWORD
from cluster import NAME
from looking import Looking
from program import redisctl
from servers import Sentinel, Server
from switching import FIRST, SECOND, Switching
from test_password_search import SECRETS, secret, variable
from test_sentinels import placed

FILE = {"env": [{"name": "REDIS_PASSWORD_FILE", "value": "/secret/redis-password"}], "volumeMounts": [{"name": "secret", "mountPath": "/secret"}]}
ITEMS = [{"key": "redis-password", "path": "redis-password"}]
# The container's fields, the volume's, and the flags.
SOURCES = {
    "variable": ({"env": [variable("REDIS_PASSWORD", "store", "redis-password")]}, {}, []),
    "variable of any name": ({"env": [variable("X", "store", "redis-password")]}, {}, []),
    "file": (FILE, {}, []),
    "file with items": (FILE, {"items": ITEMS}, []),
    "flag": ({}, {}, ["--password-secret", "store:redis-password"]),
}
# How the Secret's value ends, and how the server's password does.
ENDINGS = [("\n", ""), ("\n\n", ""), ("\r\n", ""), ("\r\n", "\r"), ("\n", "\n")]


def stored(ending: str) -> Answer:
    return secret("store", **{"redis-password": PASSWORD + ending})


class Logins(Looking):
    def setUp(self):
        self.server = self.enterContext(Server(password=PASSWORD))
        self.admin = self.enterContext(self.server.client())

    def api_for(self, source: str, ending: str):
        container, volume, _ = SOURCES[source]
        pod = placed("cache-0", self.server.port)
        pod["spec"]["containers"][0].update(container)
        pod["spec"]["volumes"] = [{"name": "secret", "secret": {"secretName": "store", **volume}}]
        return self.fake(pod).on(f"{SECRETS}/store", stored(ending))

    def test_every_source_and_ending(self):
        for source, (_, _, flags) in SOURCES.items():
            for in_secret, on_server in ENDINGS:
                with self.subTest(source, in_secret=in_secret, on_server=on_server):
                    self.admin.command("CONFIG", "SET", "requirepass", PASSWORD + on_server)
                    self.look(self.api_for(source, in_secret), "--via", "direct", *flags)

    def test_the_usual_reading_needs_no_failed_login(self):
        for source, on_server in ("file with items", ""), ("variable", "\n"):
            self.admin.command("CONFIG", "SET", "requirepass", PASSWORD + on_server)
            self.look(self.api_for(source, "\n"), "--via", "direct")
        self.assertEqual(self.admin.command("ACL", "LOG"), [])

    def test_a_wrong_password_is_still_rejected(self):
        self.admin.command("CONFIG", "SET", "requirepass", "another")
        self.assertIn("WRONGPASS", self.look(self.api_for("file with items", "\r\n"), "--via", "direct", code=5).err)

    def test_a_sentinel(self):
        sentinel = self.enterContext(Sentinel(monitors={"mymaster": self.server}, password=PASSWORD))
        pods = placed("cache-0", self.server.port), placed("cache-sentinel-0", sentinel.port, sentinel=True)
        for pod, name in zip(pods, ("REDIS_PASSWORD", "SENTINEL_PASSWORD"), strict=True):
            pod["spec"]["containers"][0]["env"] = [variable(name, "store", "redis-password")]
        answer = self.look(self.fake(*pods).on(f"{SECRETS}/store", stored("\n")), "--via", "direct", "--json")
        self.assertEqual(answer.document["errors"], [])


class Consumers(Switching):
    """Whatever hands the password on uses the one that the servers accept."""

    def setUp(self):
        super().setUp()
        self.encoded = base64.b64encode(f"{PASSWORD}\n".encode()).decode()
        self.cluster.change("secrets", NAME, lambda one: one["data"].update({"redis-password": self.encoded}))

    def ask(self, *words: object):
        answer = redisctl(*words, "--kubeconfig", self.config, "--via", "port-forward", env=self.environment())
        self.assertEqual(answer.code, 0, answer)
        return answer

    def test_client_settings(self):
        self.assertIn(f":{PASSWORD}@", self.ask("uri", "--with-secrets").out)
        self.assertNotIn('key: "redis-password"', self.ask("haproxy", "generate", "--manifests").out, "HAProxy would send the line break")

    def test_a_failover(self):
        self.done(self.switch())
        self.assertEqual(self.server(FIRST).command("CONFIG", "GET", "masterauth")[1].decode(), PASSWORD)

    def test_a_backup_hides_it(self):
        applied = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"data": {"redis-password": self.encoded}})}
        self.cluster.change("secrets", NAME, lambda one: one["metadata"].update(annotations=applied))
        self.cluster.change("services", NAME, lambda one: one["metadata"].update(annotations={"example": f"login {PASSWORD}"}))
        self.ask("backup", "k8s", "--dir", self.state / "backups")
        saved = "".join(path.read_text() for path in (self.state / "backups").rglob("*") if path.is_file())
        self.assertIn("example", saved)
        self.assertEqual([text for text in (PASSWORD, self.encoded) if text in saved], [])

    def test_a_rotation_keeps_the_old_password_as_the_nodes_know_it(self):
        self.ask("password", "rotate", "--yes")
        data = {key: base64.b64decode(value).decode() for key, value in self.cluster.get("secrets", NAME)["data"].items()}
        self.assertEqual(data["redis-password.old"], PASSWORD)
        self.assertEqual(self.server(SECOND).command("CONFIG", "GET", "masterauth")[1].decode(), data["redis-password"])
