"""Every table on a terminal of 80 columns: it fits, and what a pipe shows is either there or named as hidden."""
import re
import tempfile
import unittest

from command_coverage import command_table
from keyboard import Keyboard
from program import REDISCTL, environment, redisctl
from servers import Sentinel, Server

COLUMNS = 80
TITLES = re.compile(r"^ *[A-Z][A-Z0-9/-]+(?:   +\S+(?: \S+)?)+$", re.MULTILINE)
COMMAND = re.compile(r"(?:redisctl|kubectl) [a-z-]")
ARGUMENTS = {"wait": "--for healthy", "latency": "--duration 100ms", "stats": "--interval 100ms", "config diff": "", "config get": "maxmemory*",
             "failover": "--dry-run", "heal": "", "sentinel": "replicas", "backup all": "--dir DIR", "backup rdb": "--dir DIR --dry-run",
             "backup aof": "--dir DIR", "config set": "maxmemory-policy allkeys-lru --yes", "flush": "--db 3 --confirm shop", "bgsave": "",
             "upgrade check": "--dir DIR"}
OFFLINE = {"backup list": "--dir DIR", "backup verify": "--dir DIR", "explain": "", "make-targets": ""}
# They print no table, never end, need a file or a second instance, or need Kubernetes. The unit tests try random tables.
OTHERS = {"watch", "monitor", "forward", "exec", "cli", "metrics", "metrics rules", "uri", "report", "haproxy generate", "haproxy check", "backup show",
          "backup config", "backup k8s", "upgrade verify", "upgrade manifests", "migrate status", "drill list", "drill show", "services", "reach", "logs",
          "events", "snapshot list", "delete-check", "config origin"}


class Narrow(unittest.TestCase):
    def test_every_table(self):
        master = self.enterContext(Server("slowlog-log-slower-than 0"))
        replicas = [self.enterContext(Server(replica_of=master)).wait_linked() for _ in range(2)]
        sentinel = self.enterContext(Sentinel(monitors={"shop": master})).wait_found("shop", 2)
        for replica in replicas:  # whichever is the target, a check of the failover blocks
            replica.command("CONFIG", "SET", "maxmemory-policy", "volatile-ttl")
        master.command("SET", "a-key-with-a-long-name:" + "x" * 30, 1)
        directory = self.enterContext(tempfile.TemporaryDirectory())
        env = {"XDG_STATE_HOME": directory + "/state"}
        target = f" --sentinel {sentinel.address} --instance shop"
        reading = {name: "" for name, group in command_table().items() if group in ("look", "judge", "inspect") and name not in {*OTHERS, *OFFLINE}}
        history = {"history": reading.pop("history")}
        lines = [f"{name} {words}{target}" for name, words in (reading | ARGUMENTS | history).items()] + [f"sentinel{target}"]
        for line in lines + [f"{name} {words}" for name, words in OFFLINE.items()]:
            words = line.replace("DIR", directory).split()
            with self.subTest(line), Keyboard([REDISCTL, *words], environment(TERM="dumb", **env), columns=COLUMNS) as terminal:
                terminal.end()
                narrow, piped = terminal.shown, redisctl(*words, env=env).out
                if line.startswith("failover"):
                    self.assertRegex(narrow, r"(?m)^warning: maxmemory-policy on ")
                self.assertNotIn("…", narrow if "…" not in piped else "")
                for title in re.split(r"\s{3,}", "   ".join(TITLES.findall(piped)).strip()):
                    self.assertIn(title, narrow)
                for block in re.split(r"\n\n", narrow):
                    table = block[found.start():] if (found := TITLES.search(block)) else ""
                    too_wide = [row for row in table.splitlines() if len(row) > COLUMNS and not COMMAND.search(row) and not row.startswith("redisctl:")]
                    self.assertEqual(too_wide, [], narrow)
                if line.startswith("config diff"):
                    self.assertIn("volatile-ttl", narrow)


if __name__ == "__main__":
    unittest.main()
