"""A migration from a plain host to pods, whose stage is unknown while the new master does not answer."""
import signal

from servers import Server, eventually
from switching import FIRST, SECOND, THIRD, Switching


class SilentMaster(Switching):
    def migrate(self, verb: str, *arguments: str):
        namespace = self.cluster.get("pods", FIRST)["metadata"]["namespace"]
        return self.start(f"migrate {verb}", "--host", self.old.address, "--to-kubeconfig", self.config,
                          "--to-namespace", namespace, *arguments)

    def test_no_replica_is_taken_for_the_new_master(self):
        self.old = self.enterContext(Server())
        confirmed = ("--yes", "--confirm", self.old.address)
        self.finished(self.migrate("start", "--replace-all", *confirmed))
        self.finished(self.migrate("switch", "--yes", "--override", "latency"))
        master, replicas = self.server(FIRST), [self.server(SECOND), self.server(THIRD), self.old]
        master.command("SET", "since", 1)
        eventually("the replicas have the write", lambda: all(each.command("GET", "since") for each in replicas))

        master.freeze()
        for verb in "status", "cancel", "finish", "back", "switch", "start":
            with self.subTest(verb):
                answer = self.migrate(verb, "--timeout", "3s", *(() if verb == "status" else confirmed)).finish()
                self.assertNotEqual(answer.code, 0, answer)
                self.assertIn(FIRST, answer.said)
                self.assertNotIn("redisctl migrate cancel", answer.said)
                for replica in replicas:
                    self.assertEqual((replica.command("ROLE")[0], replica.command("GET", "since")), (b"slave", b"1"))

        master.process.send_signal(signal.SIGCONT)
        self.finished(self.migrate("finish", "--yes"))
