"""-vv shows each request with its duration, and nothing confidential. The trace also counts the round trips of `status`."""
import re
import tempfile

from asking import PASSWORD, Asking
from instance import Instance
from program import Answer
from servers import Server

LOGIN = {"REDISCLI_AUTH": PASSWORD}


def traced(answer: Answer, kind: str = "redis") -> list[str]:
    return re.findall(rf"^redisctl: trace \+[\d.]+s +[\d.]+ ms  {kind} (.*)$", answer.err, re.MULTILINE)


class Trace(Asking):
    def test_every_command_that_the_server_counts_is_traced(self):
        server = self.enterContext(Server(password=PASSWORD))
        server.command("SET", "customer", "pa55-value")
        server.command("CONFIG", "RESETSTAT")
        flags = ("--host", server.address, "--dir", self.enterContext(tempfile.TemporaryDirectory()), "-vv")
        lines = traced(self.ask("backup", "rdb", *flags, env=LOGIN))
        lines += traced(self.ask("restore", "rdb", "latest", "--replace-all", "--confirm", server.address, *flags, env=LOGIN))
        self.assertNotIn("customer", " ".join(lines).lower())
        counted = {name.removeprefix("cmdstat_").replace("|", " ").upper() for name in server.info("commandstats")}
        self.assertLessEqual({"PSYNC", "RESTORE"}, counted)
        self.assertEqual({name for name in counted if name not in " ".join(lines)}, {"CONFIG RESETSTAT"})

    def test_arguments_stay_out_and_stdout_is_unchanged(self):
        server = self.enterContext(Server(password=PASSWORD))
        command = ("--host", server.address, "--", "EXISTS", "pa55-key")
        verbose, tracing = self.ask("exec", "-v", *command, env=LOGIN), self.ask("-v", "exec", "--verbose", *command, env=LOGIN)
        self.assertEqual((traced(verbose), verbose.out), ([], tracing.out))
        self.assertTrue(any(line.endswith("EXISTS: ok") for line in traced(tracing)), tracing)

    def test_failures(self):
        server = self.enterContext(Server(password=PASSWORD))
        ping = ("ping", "--host", server.address, "-vv")
        self.assertRegex(traced(self.ask(*ping, env={"REDISCLI_AUTH": "wrong-pa55"}, code=5))[0], "AUTH.*: WRONGPASS")
        server.freeze()
        self.assertRegex(traced(self.ask(*ping, "--timeout", "500ms", code=4))[0], ": no reply")

    def test_the_handshakes_of_many_replicas_cost_status_no_second_round(self):
        instance = self.enterContext(Instance(sentinels=0, replicas=11, password=PASSWORD))
        self.assertEqual(len(traced(self.ask("status", *instance.target(), "-vv", env=LOGIN))), len(instance.servers))
