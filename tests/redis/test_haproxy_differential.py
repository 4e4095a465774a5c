"""For each configuration, `haproxy check` says which servers real HAProxy considers up, in front of a real master and replica."""
import re
import tempfile
from pathlib import Path

from asking import PASSWORD, Asking
from haproxy import Haproxy, require_haproxy, valid
from program import redisctl
from servers import Server, eventually, free_port

INFO = r'send "INFO replication\r\n"'
INFO_QUIT = r'send "INFO replication\r\nQUIT\r\n"'
MASTER = "expect string role:master"
# Rules are separated by " | ".
OPEN = [
    f"{INFO} | {MASTER}", f"{INFO_QUIT} | {MASTER}", f"{INFO} | expect string role:slave", f"{INFO} | expect string master_link_status:up",
    rf"connect | send PING\r\n | expect string +PONG | send info\ replication\r\n | {MASTER} | send QUIT\r\n | expect string +OK",
    rf"send INFO\r\n | {MASTER}", rf'send "info\n" | {MASTER}', rf'send "INFO all\r\n" | {MASTER}', rf'send "INFO server\r\n" | {MASTER}',
    rf'send "INFO replicaton\r\n" | {MASTER}', r'send "INFO server\r\n" | expect string redis_version',
    f"send PINGrn | expect string +PONG | {INFO} | {MASTER}", f'send "INFO replication" | {MASTER}', rf'send "INFO replication\r" | {MASTER}',
    rf"send 'INFO replication\r\n' | {MASTER}", rf"send info replication\r\n | {MASTER}", rf'send "INFO replication\\r\\n" | {MASTER}',
    rf'send "INFO " | send "replication\r\n" | {MASTER}', rf'send "INFO \"replication\r\n" | {MASTER}', rf'send "INFO replication\x0d\x0a" | {MASTER}',
    f"{INFO} | expect string role:Master", f"{INFO} | expect string role:primary", f"{INFO} | expect string role:replica",
    f'{INFO} | expect string "role: master"', f"{INFO} | expect string role: master", f"{INFO} | expect string master", f"{INFO} | expect string +OK",
    f"{INFO} | expect ! string role:slave", f"{INFO_QUIT} | expect ! string role:slave", f"{INFO_QUIT} | expect ! string role:master",
    f"{INFO} | expect rstring role:(master|slave)", f"{INFO} | expect rstring role:mas.er", f"{INFO} | expect rstring ^role:master",
    r"send ROLE\r\n | expect string master", r"send ROLE\r\n | expect string slave", rf"send ROLE\r\n | {MASTER}",
    r"send PING\r\n | expect string +PONG", r"send PING\r\n | expect string +pong", rf"send PING\r\n | expect string +PONG | {MASTER}", MASTER,
    rf"send QUIT\r\n | expect string +OK | {INFO} | {MASTER}", rf"connect | send QUIT\r\n | expect string +OK | connect | {INFO} | {MASTER}",
    r"send SET\ probe\ 1\r\n | expect string +OK", "send-binary 2a310d0a24340d0a494e464f0d0a | expect binary 726f6c653a6d6173746572",
    f"send-binary 2a310d0a24340d0a494e464f | {MASTER}", rf"send AUTH\ secret\r\n | expect string +OK | {INFO} | {MASTER}",
    rf'send "AUTH secret\r\nINFO replication\r\n" | {MASTER}',
    rf'send "INFOO replication\r\n" | {MASTER}', rf'send "STATUS\r\n" | {MASTER}', r"send PNIG\r\n | expect string +PONG", r"send DBSIZE\r\n | expect string :",
    f"{INFO} | expect min-recv 20 string role:master", f"{INFO} | expect min-recv 1000 string role:master",
    f"{INFO_QUIT} | expect min-recv 1000 string role:master", f"{INFO} | expect min-recv 100 ! string role:slave",
    r"send PING\r\n | expect min-recv 7 string +PONG", r"send PING\r\n | expect min-recv 8 string +PONG",
    r"send INFO\r\n | expect min-recv 1000 string role:master",
]
LOGIN = f" | expect string +OK | {INFO} | {MASTER}"
PROTECTED = [
    r'send "AUTH ${P}\r\n"' + LOGIN, r'send "AUTH default \"${P}\"\r\n"' + LOGIN, rf"send AUTH\ {PASSWORD}\r\n" + LOGIN, r"send AUTH\ wrong\r\n" + LOGIN,
    r"send AUTH\ ${P}\r\n" + LOGIN, r'send "AUTH ${P}"' + LOGIN, r'send "AUTH\r\n"' + LOGIN, f"{INFO} | {MASTER}", r"send PING\r\n | expect string +PONG",
    rf'{INFO} | {MASTER} | send "AUTH ${{P}}\r\n"',
]
USERS = ("user probe on >of-probe +info", "user pinger on >of-pinger +ping", "user careful on >of-careful +@all -@dangerous",
         "user retired off >of-retired +@all")
OTHER_USERS = [
    *(rf'send "AUTH {login}\r\n"' + LOGIN for login in ("probe of-probe", "probe wrong", "probe ${Q}", "pinger of-pinger", "careful of-careful",
                                                         "retired of-retired", "nobody of-probe")),
    r'send "AUTH pinger of-pinger\r\nPING\r\n" | expect string +PONG', r'send "AUTH probe of-probe\r\nPING\r\n" | expect string +PONG',
]
NO_SERVER_IS_UP = {"HAPROXY_CHECK_FAILS", "HAPROXY_NO_AUTH", "HAPROXY_BARE_VARIABLE"}
DEFAULTS = "defaults\n mode tcp\n timeout connect 5s\n timeout client 1h\n timeout server 1h\n timeout check 2s\n option log-health-checks\n"


class Differential(Asking):
    def setUp(self):
        require_haproxy()
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "haproxy.cfg"

    def system(self, password: str | None = None, *options: str) -> dict:
        master = self.enterContext(Server(*options, password=password))
        return {"master": master, "replica": self.enterContext(Server(*options, password=password, replica_of=master)).wait_linked()}

    def check(self, text: str, nodes: dict) -> dict:
        self.file.write_text(text)
        master = nodes["master"]
        return redisctl("haproxy", "check", self.file, "--host", master.address, "--json", env={"REDISCLI_AUTH": master.password or ""}).document["items"][0]

    def compare(self, checks: list, nodes: dict) -> None:
        servers = "".join(f" server {role} {node.address} check inter 2s fall 1 rise 1\n" for role, node in nodes.items())
        backends = [f"backend b{number}\n option tcp-check\n" + "".join(f" tcp-check {rule}\n" for rule in rules.split(" | ")) + servers
                    for number, rules in enumerate(checks)]
        port = free_port()
        head = f"{DEFAULTS}listen idle\n bind 127.0.0.1:{port}\n"
        accepted = [backend for backend in backends if valid(head + backend, P=PASSWORD, Q="of-probe")[0]]
        with Haproxy(head + "".join(accepted), port, P=PASSWORD, Q="of-probe") as haproxy:
            def results() -> dict | None:
                found = {(backend, role): word for backend, role, word in re.findall(r"server b(\d+)/(\w+) (succeeded|failed)", haproxy.log())}
                return found if len(found) == 2 * len(accepted) else None

            observed = eventually("every server is checked", results, 30)
        for number, backend in enumerate(backends):
            with self.subTest(checks[number]):
                item = self.check(DEFAULTS + backend, nodes)
                up = {"master": ["master"], "replicas": ["replica"], "all": ["master", "replica"], "none": []}[item["backends"][0]["lets"]]
                if NO_SERVER_IS_UP & {problem["code"] for problem in item["problems"]}:
                    up = []
                else:
                    self.assertTrue(up, item)
                self.assertEqual(up, [role for role in nodes if observed.get((str(number), role)) == "succeeded"], item)

    def test_without_a_password(self):
        self.compare(OPEN, self.system())

    def test_with_a_password(self):
        self.compare(PROTECTED, self.system(PASSWORD))

    def test_as_another_user(self):
        self.compare(OTHER_USERS, self.system(PASSWORD, *USERS))

    def test_one_backend_per_node(self):
        nodes = self.system()
        backends = [f"backend {role}\n option tcp-check\n tcp-check {INFO_QUIT}\n tcp-check {MASTER}\n"
                    f" server redis {node.address} check inter 100ms fall 1 rise 1 on-marked-down shutdown-sessions\n" for role, node in nodes.items()]
        self.assertEqual(self.check(DEFAULTS + "".join(backends), nodes)["problems"], [])
        self.assertEqual([problem["code"] for problem in self.check(DEFAULTS + backends[0], nodes)["problems"]], ["HAPROXY_MISSING_NODE"])

    def test_the_timeout_that_applies(self):
        nodes = self.system()
        for frontend, backend, is_short in (("timeout client 9s", "", True), ("timeout client 9s", "timeout tunnel 7d", False), ("", "timeout tunnel 5s", True),
                                            ("", "timeout client 9s", False)):
            with self.subTest(frontend=frontend, backend=backend):
                text = f"{DEFAULTS}frontend f\n {frontend}\n default_backend b\nbackend b\n {backend}\n server redis {nodes['master'].address}\n"
                self.assertEqual("HAPROXY_SHORT_TIMEOUT" in [problem["code"] for problem in self.check(text, nodes)["problems"]], is_short)
