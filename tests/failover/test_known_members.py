"""A dead master lists nobody: an emergency finds its replicas all the same, or says that it may not know them all. And each hint, pasted, goes on."""
import shlex
import tempfile
import unittest
from pathlib import Path

import dying
from changing import PASSWORD, Changing
from servers import eventually
from watched import Watched


class Pasting(Changing):
    def first_hint(self, *target: str, code: int = 1) -> list:
        """What `status` says first, as words behind redisctl."""
        answer = self.start("status", *target).finish()
        self.assertEqual(answer.code, code, answer)
        hint = answer.document["findings"][0]["hint"]
        self.assertTrue(hint.startswith("redisctl "), answer)
        return shlex.split(hint)[1:]

    def paste(self, words: list, *more: str, **how):
        return self.change(words[0], *words[1:], *more, **how)


class BySentinelAlone(Watched, Pasting):
    down_after = 60_000

    def kill(self, nodes: list) -> None:
        Changing.kill(self, nodes)  # the Sentinels notice it in a minute

    def test_the_hint_of_status_replaces_the_dead_master(self):
        nodes = self.written()
        self.kill(nodes)
        sentinel = self.sentinels[0].address
        words = self.first_hint("--sentinel", sentinel)
        self.assertEqual(words, ["failover", "--accept-data-loss", "--failed", nodes[0].address, "--sentinel", sentinel])
        change = self.paste(words, "--confirm", sentinel)
        new = next(node for node in nodes if node.address == change.result["to"])
        self.assert_one_master([new, *(node for node in nodes[1:] if node is not new)], new)
        self.assert_sentinels_name(new)


class ByOneHost(Pasting):
    def test_others_may_exist(self):
        nodes = self.written()
        self.kill(nodes)
        one = nodes[1]
        change = self.emergency([one], code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "the failover was refused by preflight checks: other-nodes", f"only {one.address} is known",
                         "(?s)--host HOST:PORT.*--override other-nodes")
        self.assertEqual(one.info()["role"], "slave")
        change = self.emergency([one], "--override", "other-nodes")
        self.assertEqual(change.result["to"], one.address)

    def test_an_earlier_change_knew_them(self):
        first, *_ = nodes = self.written()
        change = self.change("failover", "--yes", nodes=nodes)
        master = next(node for node in nodes if node.address == change.result["to"])
        third = next(node for node in nodes if node not in (first, master))
        eventually("all follow", lambda: master.info()["connected_slaves"] == "2")
        master.stop()
        for replica in (first, third):
            eventually("noticed", lambda replica=replica: replica.info()["master_link_status"] == "down")
        words = self.first_hint("--host", third.address)
        change = self.paste(words, "--confirm", third.address)
        new = next(node for node in (first, third) if node.address == change.result["to"])
        self.assert_one_master([new, first if new is third else third], new)


class WayOn(Pasting):
    def test_a_killed_switch_is_resumed(self):
        nodes = self.written()
        killed = self.change("failover", "--engine", "fenced", "--yes", nodes=nodes, env=dying.at_intent("park", "die", die_whole=1), code=None)
        words = self.first_hint(*self.hosts(nodes))
        self.assertEqual(words, ["resume", killed.operation, *self.hosts(nodes)])
        self.paste(words, "--yes")
        self.assertEqual(self.start("status", nodes=nodes).finish().code, 0)

    def test_a_wrong_password_is_called_so(self):
        nodes = self.written(password=PASSWORD)
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "password"
        file.write_text("wrong")
        for command in (["failover", "--yes"], ["heal"]):
            with self.subTest(command=command):
                answer = self.start(command[0], *command[1:], "--password-file", file, nodes=nodes, env={"REDISCLI_AUTH": ""}).finish()
                self.assertIn(answer.code, (5, 6), answer)
                self.assertIn("rejected the password", answer.err)

    def test_priority_0_everywhere(self):
        nodes = self.written("replica-priority 0")
        self.kill(nodes)
        refused = self.emergency(nodes, code=6, outcome="refused")
        words = shlex.split(refused.result["errors"][0]["hint"])[1:]
        self.assertIn("target-priority", words)
        self.assertIn(self.paste(words, "--confirm", nodes[0].address).result["to"], [node.address for node in nodes[1:]])


if __name__ == "__main__":
    unittest.main()
