"""Replies that are deep, binary or long."""
import base64
import json
import subprocess
import unittest

import yaml
from asking import Asking
from memory import measured
from program import REDISCTL, environment
from servers import Server

BINARY = [b"id:\xfe", b"id:\xff", b"id:\\xff", b"id:\n-1"]


def as_bytes(value) -> bytes:
    return value.encode() if isinstance(value, str) else base64.b64decode(value["base64"])


class Replies(Asking):
    def setUp(self):
        self.server = self.enterContext(Server("enable-debug-command local"))
        self.target = ["--host", self.server.address]

    def test_exec_prints_the_deepest_replies_of_a_stock_server(self):
        for command, expected in (("COMMAND", "xinfo|stream"), ("COMMAND DOCS", "nomkstream")):
            self.assertIn(expected, self.ask("exec", *self.target, "--", *command.split()).out)
            self.assertIn(expected, json.dumps(self.ask("exec", *self.target, "--json", "--", *command.split()).document))

    def test_a_refused_login_is_reported_as_such(self):
        locked = self.enterContext(Server("requirepass other"))
        for words in (["keys"], ["bigkeys"], ["monitor", "--master"], ["exec", "--", "PING"]):
            self.assertIn("password", self.ask(words[0], "--host", locked.address, *words[1:], code=5).err)

    def test_binary_keys_can_be_recovered(self):
        for key in BINARY:
            self.server.command("SET", key, key)
        document = self.document("keys", "Keys", *self.target)
        self.assertCountEqual(map(as_bytes, document["items"][0]["keys"]), BINARY)
        self.assertEqual(yaml.safe_load(self.ask("keys", *self.target, "-o", "yaml").out), document)
        biggest = self.document("bigkeys", "BigKeys", *self.target)["items"][0]["types"][0]["biggest"]
        self.assertCountEqual([as_bytes(one["key"]) for one in biggest], BINARY)
        reply = self.ask("exec", *self.target, "--json", "--", "SCAN", 0).document["items"][0]["nodes"][0]["reply"]
        self.assertCountEqual(map(as_bytes, reply[1]), BINARY)

    def test_all_keys_are_listed_in_constant_memory(self):
        used = {}
        for keys in (2_000, 200_000):
            self.server.command("DEBUG", "POPULATE", keys)
            for form, count in (("name", lambda text: len(text.split())), ("json", lambda text: len(json.loads(text)["items"][0]["keys"]))):
                done, used[form, keys] = measured([REDISCTL, "keys", "--limit", "0", "-o", form, *self.target], env=environment(), stdin=subprocess.DEVNULL)
                self.assertEqual((done.returncode, count(done.stdout)), (0, keys), done.stderr)
        for form in ("name", "json"):
            self.assertLess(used[form, 200_000] - used[form, 2_000], 4_000, used)


if __name__ == "__main__":
    unittest.main()
