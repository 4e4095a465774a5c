"""The plan of a failover in Kubernetes, with its warnings and notes, on a terminal of 80 columns."""
from keyboard import Keyboard
from program import REDISCTL, environment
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
