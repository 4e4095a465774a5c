"""`exec` to a Sentinel: what reads is sent, what changes has a command of ours."""
import unittest

from asking import Asking, problems, schema_of
from instance import NAME, Instance, master


def setUpModule():
    global COUNCIL
    COUNCIL = unittest.enterModuleContext(Instance())


class SentinelCommands(Asking):
    def sent(self, *command: str, code: int = 0, **how):
        return self.ask("exec", *COUNCIL.flags(), "--node", COUNCIL.sentinels[0].address, "--", *command, code=code, **how)

    def answers(self, *whom: str) -> list:
        """Who answers a PING, as the document says it."""
        document = self.ask("exec", "--json", *COUNCIL.flags(), *whom, "--", "PING").document
        self.assertEqual(problems(document, schema_of("Exec")), [])
        return self.only(document["items"])["nodes"]

    def test_what_reads_is_sent(self):
        self.assertIn(f"{COUNCIL.master.port}\n", self.sent("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME).out)
        self.assertIn("redis_mode:sentinel", self.sent("INFO", "server", env={"REDISCTL_READ_ONLY": "1"}).out)
        nodes = self.answers("--node", COUNCIL.sentinels[0].address, "--node", COUNCIL.master.address)
        self.assertEqual({node["name"]: (node["kind"], node["role"], node["reply"]) for node in nodes},
                         {COUNCIL.sentinels[0].address: ("sentinel", "unknown", "PONG"), COUNCIL.master.address: ("redis", "master", "PONG")})

    def test_without_its_name_no_sentinel_is_asked(self):
        self.assertEqual([node["kind"] for node in self.answers("--all")], ["redis"] * 3)

    def test_what_changes_is_refused_with_our_command(self):
        before = master(COUNCIL.sentinels[0])
        for command, ours in ((("SENTINEL", "FAILOVER", NAME), "redisctl failover"),
                              (("sentinel", "reset", "*"), "redisctl sentinel reset"),
                              (("SENTINEL", "SET", NAME, "quorum", "1"), "redisctl sentinel set NAME VALUE"),
                              (("SENTINEL", "REMOVE", NAME), "redisctl sentinel sync"),
                              (("SENTINEL", "MONITOR", "other", "127.0.0.1", "1", "1"), "redisctl sentinel sync"),
                              (("SENTINEL", "SIMULATE-FAILURE", "help"), "redisctl sentinel"),
                              (("SHUTDOWN",), "redisctl sentinel")):
            with self.subTest(command=command):
                answer = self.sent(*command, code=6)
                self.assertIn("cannot be sent to a Sentinel", answer.err)
                self.assertIn(f"hint:  {ours} --sentinel ", answer.err)
        after = master(COUNCIL.sentinels[0])
        self.assertEqual({key: after[key] for key in ("quorum", "config-epoch", "port")}, {key: before[key] for key in ("quorum", "config-epoch", "port")})
