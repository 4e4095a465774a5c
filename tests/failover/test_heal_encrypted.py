"""heal --encrypt leaves no unencrypted data in the state directory, and its hint brings the writes back."""
import re
import shlex
from pathlib import Path

import dying
from changing import Running
from healing import Healing
from program import redisctl

VALUE = b"only-on-the-old-master"


class Encrypted(Healing):
    def setUp(self):
        super().setUp()
        self.loser, self.master, _ = self.nodes = self.split()
        self.loser.command("CONFIG", "SET", "rdbcompression", "no")
        self.master.command("CONFIG", "SET", "rdbcompression", "no")
        self.loser.command("SET", "lost", VALUE)
        self.master.command("SET", "kept", VALUE)
        self.passphrase = self.state / "passphrase"
        self.passphrase.write_text("four words of text\n")
        self.flags = ["--apply", "--keep", self.master.address, "--confirm", self.loser.address,
                      "--encrypt", "--passphrase-file", self.passphrase]

    def assert_all_encrypted(self, *suffixes: str) -> None:
        files = [file for file in self.state.rglob("*") if file.is_file()]
        self.assertEqual([file for file in files if VALUE in file.read_bytes()], [])
        self.assertEqual([file for file in files if b"four words" in file.read_bytes()], [self.passphrase])
        sealed = [file for file in files if file.read_bytes().startswith(b"redisctl sealed ")]
        self.assertCountEqual(["".join(file.suffixes[-2:]) for file in sealed], suffixes)

    def heal_and_follow_the_hint(self, *flags: str) -> None:
        running = Running("heal", *self.hosts(self.nodes), *self.flags, *flags, env=self.environment())
        answer = self.enterContext(running).finish()
        self.assertEqual(answer.code, 0, answer)
        hint = shlex.split(re.search(r"redisctl (restore .*)", answer.out)[1])
        at = hint.index("--passphrase-file")

        def restore(*passphrase: object):
            words = [*hint[:at], *passphrase, *hint[at + 2:], "--confirm", self.master.address]
            return self.enterContext(Running(*words, env=self.environment())).finish()

        without = restore()
        self.assertEqual(without.code, 2, without)
        self.assertIn("--passphrase-file", without.err)
        wrong = restore("--passphrase-file", __file__)
        self.assertIn("the passphrase is wrong", wrong.err)
        self.assertIsNone(self.master.command("GET", "lost"))
        restored = restore("--passphrase-file", self.passphrase)
        self.assertEqual(restored.code, 0, restored)
        self.assertEqual(self.master.command("GET", "lost"), VALUE)

    def test_saved_writes_and_the_safety_backup_of_their_replay(self):
        self.heal_and_follow_the_hint()
        self.assert_all_encrypted(".resp.sealed", ".rdb.sealed")

    def test_a_whole_dataset(self):
        self.loser.command("SET", "large", "x" * 2000)
        self.heal_and_follow_the_hint("--max-saved", "1000")
        self.assertEqual(list(self.state.rglob("*.rdb")), [])
        self.assertNotEqual(list(self.state.rglob("*.rdb.sealed")), [])

    def test_a_resumed_heal_still_encrypts(self):
        killed = dying.at_intent("fence", "die")
        self.change("heal", *self.flags, nodes=self.nodes, code=None, env=killed)
        self.assert_all_encrypted()
        change = self.change("resume", "--confirm", self.loser.address, nodes=self.nodes)
        [saved] = (one["file"] for one in change.result["unshared"] if one["file"])
        self.assertEqual(Path(saved).suffix, ".sealed")
        self.assert_all_encrypted(".resp.sealed")

    def test_an_unusable_passphrase_is_refused_before_any_change(self):
        empty = self.state / "empty"
        empty.write_text("\n")
        for flags, message in ((["--encrypt"], "--encrypt needs a passphrase"),
                               (["--passphrase-file", self.passphrase], "works only with --encrypt"),
                               (["--encrypt", "--passphrase-file", empty], "the passphrase is empty"),
                               (["--encrypt", "--passphrase-file", self.state / "missing"], "missing"),
                               (["--encrypt", "--passphrase-file", "/dev/null"], "not a regular file")):
            for command in ["heal", "--apply"], ["guard", "--save-dir", self.state]:
                with self.subTest(command=command[0], message=message):
                    answer = redisctl(*command, *self.hosts(self.nodes), "--yes", *flags)
                    self.assertEqual(answer.code, 2, answer)
                    self.assertIn(message, answer.err)
        answer = redisctl("guard", *self.hosts(self.nodes), "--yes", "--encrypt", "--passphrase-file", self.passphrase)
        self.assertIn("--encrypt needs --save-dir", answer.err)
        self.assertEqual(self.loser.info()["role"], "master")
