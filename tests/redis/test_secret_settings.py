"""Every output and backup hides the secret settings of each server version, and no others."""
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking
from servers import Server
from versions import INSTALLED, VERSIONS

# Those with SENSITIVE_CONFIG in the servers' src/config.c, except the name of the replication user.
SECRETS = {"requirepass", "masterauth", "primaryauth", "tls-key-file-pass", "tls-client-key-file-pass",
           "tls-alt-key-file-pass"}
LOGIN = {"env": {"REDISCLI_AUTH": PASSWORD}}


class Settings(Asking):
    def check(self, version: str) -> None:
        """Asking fails any answer that shows the password."""
        with Server(version=version, password=PASSWORD) as server, tempfile.TemporaryDirectory() as directory:
            secrets = SECRETS & {name.decode() for name in server.command("CONFIG", "GET", "*")[::2]}
            for name in secrets:
                server.command("CONFIG", "SET", name, PASSWORD)
            host = ["--host", server.address]

            [node] = self.only(self.document("config get", "Config", *host, **LOGIN)["items"])["nodes"]
            self.assertEqual({name for name, value in node["parameters"].items() if value == "(hidden)"}, secrets)
            raw = self.ask("cli", *host, "--", "CONFIG", "GET", "*", **LOGIN).out
            self.assertEqual(raw.count("(hidden)"), len(secrets))

            self.ask("backup", "config", *host, "--dir", directory, **LOGIN)
            [saved] = Path(directory).rglob("*.conf")
            self.assertIn("# requirepass (hidden)", saved.read_text())
            self.assertNotIn(PASSWORD, saved.read_text())

    def test_each_version(self):
        for version in INSTALLED, *VERSIONS:
            with self.subTest(version):
                self.check(version)
