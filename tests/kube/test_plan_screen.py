"""The screens of an instance in Kubernetes: the plan of a failover on 80 columns, and the overview."""
from keyboard import Keyboard
from program import REDISCTL, environment, redisctl
from switching import Switching


class PlanScreen(Switching):
    def test_it_fits(self):
        words = [REDISCTL, "failover", "--dry-run", "--override", "latency", "--kubeconfig", self.config, "--via", "port-forward"]
        with Keyboard(words, environment(TERM="dumb"), columns=80) as terminal:
            self.assertEqual(terminal.end(), 0, terminal.shown)
        lines = terminal.shown.splitlines()
        self.assertLessEqual(len(lines), 25, terminal.shown)
        self.assertLessEqual(max(map(len, lines)), 80, terminal.shown)
        self.assertIn("route-", terminal.shown)

    def test_all_namespaces_gives_the_overview_for_one_instance_too(self):
        answer = redisctl("status", "-A", "--kubeconfig", self.config, "--via", "port-forward")
        self.assertEqual(answer.out.splitlines()[0].split()[-2:], ["MEMORY", "RESTARTS"], answer)

    def test_watch_shows_the_same_overview(self):
        with Keyboard([REDISCTL, "watch", "-A", "--kubeconfig", self.config, "--via", "port-forward"], environment(TERM="xterm"), columns=200) as terminal:
            terminal.wait_for("RESTARTS")
            terminal.type("q")
            self.assertEqual(terminal.end(), 0, terminal.shown)
