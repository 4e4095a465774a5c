"""What redisctl says to type next, pasted as it is printed, asks the same servers in the same way."""
import re
import shlex
import tempfile
import unittest
from pathlib import Path

from asking import PASSWORD, Asking
from servers import Server, eventually


def lines(answer) -> list:
    """Every command line of ours in the hints of a document."""
    found = []

    def walk(value, name=""):
        if isinstance(value, dict):
            for key, member in value.items():
                walk(member, key)
        elif isinstance(value, list):
            for member in value:
                walk(member, name)
        elif isinstance(value, str) and name in ("hint", "notes"):
            found.extend(re.findall(r"redisctl [^;\n]*", value))

    walk(answer.document)
    return found


class Hints(Asking):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="redisctl test ")))
        self.password = self.folder / "the password"
        self.password.write_text(PASSWORD)

    def test_hosts_user_and_password_are_repeated(self):
        master = self.enterContext(Server(password=PASSWORD))
        replica = self.enterContext(Server(replica_of=master, password=PASSWORD)).wait_linked()
        master.command("SET", "one", "1")
        replica.wait_linked()
        master.stop()
        eventually("the replica has noticed", lambda: replica.info()["master_link_status"] == "down")
        target = ["--host", master.address, "--host", replica.address, "--user", "default", "--password-file", str(self.password)]
        answer = self.ask("status", *target, "--json", code=1)
        hint = next(finding["hint"] for finding in answer.document["findings"] if finding["code"] == "NO_MASTER")
        words = shlex.split(hint)
        self.assertEqual(words, ["redisctl", "failover", "--accept-data-loss", "--failed", master.address, *target])
        for line in lines(answer):
            self.assertEqual(shlex.split(line)[-len(target):], target, line)
        # The same for people.
        self.assertIn(hint, self.ask("status", *target, code=1).out)
        done = self.ask(*words[1:], "--yes", "--confirm", master.address, env={"XDG_STATE_HOME": str(self.folder)})
        self.assertIn(f"{replica.address} is the master", done.out)


if __name__ == "__main__":
    unittest.main()
