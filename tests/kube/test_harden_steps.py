"""The screens that lead into protection: each step once, each command on its own line, and the fence in time."""
import json
import re
import shlex
import tempfile

from keyboard import Keyboard
from program import REDISCTL, environment
from switching import SECOND, THIRD
from test_harden import Harden


def commands_on(screen):
    """As a shell reads them. A command that begins in the middle of a line is an error."""
    lines = screen.replace("\\\n", " ").splitlines()
    assert not [line for line in lines if re.search(r"[:;] (redisctl|helm|kubectl) [a-z]", line)], screen
    return [" ".join(line.split()) for line in lines if re.match(r" +(redisctl|helm|kubectl) ", line)]


class Steps(Harden):
    def type(self, line):
        variables = environment(**self.environment({}), TERM="dumb", KUBECONFIG=self.config)
        directory = self.enterContext(tempfile.TemporaryDirectory())
        script = f'cd {directory}; redisctl() {{ {shlex.quote(str(REDISCTL))} "$@"; }}; {line}'
        with Keyboard(["/bin/sh", "-c", script], variables, columns=80, rows=24) as terminal:
            self.assertEqual(terminal.end(), 0, terminal.transcript())
        self.assertLessEqual(max(map(len, terminal.transcript().splitlines()), default=0), 80)
        return terminal.transcript()

    def test_the_first_screen_offers_the_fence_before_the_steps(self):
        screen = self.type("redisctl harden --via port-forward")
        self.assertRegex(commands_on(screen)[0], "^redisctl harden --self-fence")
        self.assertLess(len(screen.splitlines()), 24)

    def test_following_the_steps_of_harden_repeats_none(self):
        save, prepare, deploy, check = commands_on(self.type("redisctl harden --self-fence --via port-forward"))
        self.assertRegex(f"{save}\n{prepare}\n{deploy}\n{check}",
                         r"--self-fence.* > harden.yaml\n.*--self-fence --apply.*\nhelm upgrade .*\nredisctl doctor")
        later = self.type(save) + self.type(prepare + " --yes")
        self.assertEqual({save, prepare, deploy, check} & set(commands_on(later)), set())
        self.assertNotIn("CHART", later)

    def test_following_the_steps_of_the_guard_repeats_none(self):
        self.set_fence()
        [save] = commands_on(self.type("redisctl guard --print-values --failover-after 10s --via port-forward"))
        self.assertRegex(save, "^redisctl guard --print-values --failover-after 10s.* > guard.yaml$")
        [deploy] = commands_on(self.type(save))
        self.assertRegex(deploy, "^helm upgrade --install redisctl ")

    def set_fence(self):
        for server in self.servers:
            server.command("CONFIG", "SET", "min-replicas-to-write", "1", "min-replicas-max-lag", "5")

    def guard_notes(self):
        printed = self.run_command("guard", "--print-values", "--failover-after", "10s", "--json")
        return "\n".join(json.loads(printed.out)["items"][0]["notes"])

    def test_the_guards_values_notice_a_missing_fence(self):
        self.assertIn("redisctl harden --self-fence", self.guard_notes())
        self.set_fence()
        self.assertNotIn("--self-fence", self.guard_notes())

    def test_the_fence_needs_a_second_replica_first(self):
        self.cluster.change("statefulsets", self.cluster.names[0][:-2], lambda found: found["spec"].update(replicas=2))
        self.cluster.remove("pods", THIRD)
        self.assertRegex(self.guard_notes(), "redisctl scale replicas 3.*\n.*redisctl harden --self-fence")

    def test_status_advises_waiting_during_the_rollout(self):
        def hint():
            return self.findings("status", "HOME_DRIFT")[0]["hint"]

        self.run_command("failover", "--promote", SECOND, "--confirm", "my-redis", "--override", "latency")
        values = self.values()
        self.run_command("harden", "--apply", "--yes")
        self.cluster.change("pods", THIRD, lambda pod: pod["metadata"].update(deletionTimestamp="2030-01-01T00:00:00Z"))
        self.assertNotIn("redisctl harden", hint())
        self.cluster.change("pods", THIRD, lambda pod: pod["metadata"].pop("deletionTimestamp"))
        self.assertIn("redisctl harden", hint())
        self.cluster.deploy(values, [THIRD])
        self.assertIn("redisctl wait --for healthy", hint())
        self.assertNotIn("redisctl harden", hint())
