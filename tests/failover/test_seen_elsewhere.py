"""On plain hosts, only the connections of its lock show a change to another machine."""
import dying
from changing import Changing
from program import redisctl
from servers import eventually


class SeenElsewhere(Changing):
    def findings(self, nodes):
        answer = redisctl("status", *self.hosts(nodes), "--json", env={"XDG_STATE_HOME": str(self.state / "colleague")})
        return {finding["code"]: finding for finding in answer.document["findings"]}

    def test_no_repair_is_suggested_while_one_runs(self):
        nodes = self.system()
        nodes[2].command("REPLICAOF", nodes[1].host, nodes[1].port)
        eventually("it is chained", lambda: nodes[1].info()["connected_slaves"] == "1" and nodes[2].info()["master_link_status"] == "up")
        self.assertIn("redisctl heal", self.findings(nodes)["REPLICA_OF_REPLICA"]["hint"])
        running = self.start("heal", "--apply", "--yes", nodes=nodes, env=dying.at_intent("repoint")).until_stopped()
        commands = {code: (finding["hint"] or "").split()[1:2] for code, finding in self.findings(nodes).items()}
        self.assertEqual(commands, {"CHANGE_UNDER_WAY": ["wait"], "REPLICA_OF_REPLICA": []})
        self.finished(running.go_on())
        self.assertEqual(self.findings(nodes), {})
