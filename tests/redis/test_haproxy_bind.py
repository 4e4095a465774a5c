"""The address that `haproxy generate` listens on, unless --bind names one."""
import re
import socket
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking
from haproxy import Haproxy, first_write, require_haproxy
from namespaces import TOOL, ServerNetwork
from servers import Server, free_port


def bound(text: str) -> set[str]:
    return set(re.findall(r"(?m)^ +bind (\S+):\d+", text))


class Loopback(Asking):
    def test_servers_on_loopback_stay_there(self):
        require_haproxy()
        master = self.enterContext(Server())
        write = free_port()
        ports = ["--write-port", write, "--read-port", free_port()]
        answer = self.ask("haproxy", "generate", "--host", master.address, *ports)
        self.assertEqual(bound(answer.out), {"127.0.0.1"})
        self.assertIn("--bind ADDRESS", answer.err)
        self.enterContext(Haproxy(answer.out)).until_up(f"redis_write/{master.address}")
        first_write(write, None)
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", write), 5).close()

    def test_a_password_does_not_open_them_but_the_flag_does(self):
        master = self.enterContext(Server(password=PASSWORD))
        for flags, address in ([], "127.0.0.1"), (["--bind", "*"], "*"):
            answer = self.ask("haproxy", "generate", "--host", master.address, *flags, env={"REDISCLI_AUTH": PASSWORD})
            self.assertEqual(bound(answer.out), {address})

    def test_the_flag_takes_no_port(self):
        master = self.enterContext(Server())
        answer = self.ask("haproxy", "generate", "--host", master.address, "--bind", "127.0.0.1:80", code=2)
        self.assertIn("--bind 127.0.0.1 --write-port 80", answer.err)
        self.assertIn("::1", self.ask("haproxy", "generate", "--host", master.address, "--bind", "::1").out)

    def test_the_setting_counts_if_the_address_does_not_look_like_loopback(self):
        master = self.enterContext(Server())
        answer = self.ask("haproxy", "generate", "--host", f"[::ffff:127.0.0.1]:{master.port}")
        self.assertIn(f" [::ffff:127.0.0.1]:{master.port}\n", answer.out)
        self.assertEqual(bound(answer.out), {"127.0.0.1"})


class OtherHosts(Asking):
    def setUp(self):
        self.net = self.enterContext(ServerNetwork())

    def generate(self, server: Server, *flags: str, password: str = "", code: int = 0):
        env = {"REDISCLI_AUTH": password} if password else {}
        with self.net.entered(TOOL):
            return self.ask("haproxy", "generate", "--host", server.address, *flags, code=code, env=env)

    def assert_needs_the_flag(self, server: Server, *flags: str, password: str = ""):
        answer = self.generate(server, *flags, "--json", password=password, code=2)
        self.assertRegex(self.error(answer)["hint"], r"redisctl haproxy generate .*--bind ADDRESS")
        chosen = self.generate(server, *flags, "--bind", "10.83.0.254", password=password)
        self.assertEqual(bound(chosen.out), {"10.83.0.254"})

    def test_without_a_password_the_user_must_choose(self):
        self.assert_needs_the_flag(self.enterContext(self.net.server()))

    def test_a_host_that_does_not_answer_is_reported_as_such(self):
        with self.net.server() as master:
            pass
        self.assertEqual(self.generate(master, code=4).out, "")

    def test_a_password_that_the_server_lacks_opens_nothing(self):
        master = self.enterContext(self.net.server())
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "password"
        file.write_text(PASSWORD)
        self.assertEqual(self.generate(master, "--password-file", str(file), code=5).out, "")

    def test_with_a_password_it_listens_on_all_addresses(self):
        for options in [], ['rename-command ACL ""']:
            master = self.enterContext(self.net.server(*options, password=PASSWORD))
            self.assertEqual(bound(self.generate(master, password=PASSWORD).out), {"*"})

    def test_the_password_of_a_named_user_does_not_protect_the_default_user(self):
        for rules in "+@all", "+@all -acl":
            master = self.enterContext(self.net.server(f"user proxy on >{PASSWORD} ~* {rules}"))
            self.assert_needs_the_flag(master, "--user", "proxy", password=PASSWORD)

    def test_a_disabled_default_user_does(self):
        master = self.enterContext(self.net.server(f"user proxy on >{PASSWORD} ~* +@all"))
        master.command("ACL", "SETUSER", "default", "off")
        self.assertEqual(bound(self.generate(master, "--user", "proxy", password=PASSWORD).out), {"*"})
