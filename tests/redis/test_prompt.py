"""`redisctl cli` without a command, and servers that are reached by a Unix socket."""
import os
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, Asking
from keyboard import Keyboard
from program import REDISCTL, environment
from servers import Authority, Server, eventually


class Prompt(Asking):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {"REDISCLI_AUTH": PASSWORD, "TMPDIR": str(self.directory), "XDG_STATE_HOME": self.enterContext(tempfile.TemporaryDirectory())}

    def test_it_opens_on_the_master_and_follows_a_switch(self):
        master = self.enterContext(Server(f"masterauth {PASSWORD}", password=PASSWORD))
        replica = self.enterContext(Server(password=PASSWORD, replica_of=master)).wait_linked()
        env = environment(TERM="xterm", REDISCLI_HISTFILE="/dev/null", **self.env)
        with Keyboard([REDISCTL, "cli", "--host", replica.address, "--db", 2], env) as prompt:
            prompt.wait_for(f"connected to {master.address} (master)", "master[2]> ")
            prompt.type("SET greeting hello\r")
            prompt.wait_for("OK", "master[2]> ")
            self.assertIn("db2", master.info("keyspace"))
            self.ask("failover", "--yes", "--override", "latency", "--host", master.address, env=self.env)

            def reaches_new_master() -> bool:
                prompt.type("CONFIG GET port\r")
                return str(replica.port) in prompt.wait_for("\n", "> ")

            eventually("the prompt reaches the new master", reaches_new_master, every=0.5)
            prompt.type("quit\r")
            self.assertEqual(prompt.end(), 0)
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_commands_from_a_pipe_reach_a_tls_server(self):
        authority = self.enterContext(Authority())
        server = self.enterContext(Server(password=PASSWORD, tls=authority))
        tls = ["--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"]]
        self.assertEqual(self.ask("cli", "--host", server.address, *tls, input="INCR n\nINCR n\n", env=self.env).out.split(), ["1", "2"])

    def test_refusals(self):
        target = ["--host", self.enterContext(Server(password=PASSWORD)).address]
        self.ask("cli", *target, "--read-only", code=6, env=self.env)
        self.assertIn("redis-tools", self.ask("cli", *target, code=2, env=self.env | {"PATH": os.devnull}).err)

    def test_a_unix_socket(self):
        socket = self.directory / "redis.sock"
        master = self.enterContext(Server(f"unixsocket {socket}", f"masterauth {PASSWORD}", password=PASSWORD))
        replica = self.enterContext(Server(password=PASSWORD, replica_of=master)).wait_linked()
        for address in (socket, f"unix://{socket}"):
            item = self.only(self.document("status", "Status", "--host", address, env=self.env)["items"])
            self.assertEqual((item["health"], [node["name"] for node in item["nodes"]]), ("healthy", [str(socket), replica.address]))
        for new_master, old_master in ((replica, master), (master, replica)):
            self.ask("failover", "--yes", "--override", "latency", "--host", socket, env=self.env)
            self.assertEqual((new_master.info()["role"], old_master.info()["master_link_status"]), ("master", "up"))
        self.assertIn(f"{socket}.gone", self.ask("ping", "--host", f"{socket}.gone", code=4).err)


if __name__ == "__main__":
    unittest.main()
