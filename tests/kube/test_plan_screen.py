"""The overview of the instances in Kubernetes."""
from keyboard import Keyboard
from program import REDISCTL, environment, redisctl
from switching import Switching


class PlanScreen(Switching):
    def test_all_namespaces_gives_the_overview_for_one_instance_too(self):
        answer = redisctl("status", "-A", "--kubeconfig", self.config, "--via", "port-forward")
        self.assertEqual(answer.out.splitlines()[0].split()[-2:], ["MEMORY", "RESTARTS"], answer)

    def test_watch_shows_the_same_overview(self):
        with Keyboard([REDISCTL, "watch", "-A", "--kubeconfig", self.config, "--via", "port-forward"], environment(TERM="xterm"), columns=200) as terminal:
            terminal.wait_for("RESTARTS")
            terminal.type("q")
            self.assertEqual(terminal.end(), 0, terminal.shown)
