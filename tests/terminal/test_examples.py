"""The files in docs/examples, with the real actionlint and against real servers."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from string import Template

import yaml
from api_server import Fake, bridge, listing
from objects import pod
from program import REDISCTL, environment
from servers import Server

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "cluster"))
from testbed import conda  # noqa: E402
from testbed.cache import kept  # noqa: E402
from testbed.places import CannotRun  # noqa: E402

WORKFLOW, PLUGINS = ROOT / "docs/examples/github-actions.yaml", ROOT / "docs/examples/k9s-plugins.yaml"


class Examples(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_program(self, words: list, input: str = "", **variables) -> subprocess.CompletedProcess:
        env = environment(PATH=f"{REDISCTL.parent}:{os.environ['PATH']}", **variables)
        return subprocess.run(words, cwd=self.directory, env=env, input=input, capture_output=True, text=True, timeout=60)

    def test_actionlint_accepts_the_workflow(self):
        try:
            tools = kept("servers", "actionlint", ["actionlint"], lambda folder: conda.install(folder / "root", "actionlint"))
        except CannotRun as reason:
            self.skipTest(str(reason))
        done = self.run_program([tools / "root/bin/actionlint", WORKFLOW])
        self.assertEqual((done.returncode, done.stdout), (0, ""))

    def test_the_gate_passes_only_a_healthy_instance(self):
        script = yaml.safe_load(WORKFLOW.read_text())["jobs"]["redis-is-healthy"]["steps"][-1]["run"]
        master = self.enterContext(Server("save 3600 1"))
        replica = self.enterContext(Server("save 3600 1", replica_of=master)).wait_linked()
        summary = self.directory / "summary"

        def gate() -> int:
            return self.run_program(["bash", "-ec", script], TARGET=f"--host={replica.address}", GITHUB_STEP_SUMMARY=str(summary)).returncode

        self.assertEqual(gate(), 0)
        master.stop()
        self.assertEqual(gate(), 1)
        self.assertIn("- critical ", summary.read_text())

    def test_the_k9s_plugins_reach_the_selected_pod(self):
        server, api = self.enterContext(Server()), self.enterContext(Fake())
        api.on("/api/v1/namespaces/default/pods", listing("Pod", [pod("redis-0")])).forward("redis-0", bridge(server.port))
        selected = {"CONTEXT": "fake", "NAMESPACE": "default", "NAME": "redis-0"}
        for name, expected in {"redisctl-doctor": "redis-0 has no persistence", "redisctl-cli": "PONG"}.items():
            plugin = yaml.safe_load(PLUGINS.read_text())["plugins"][name]
            words = [plugin["command"], *(Template(word).safe_substitute(selected) for word in plugin["args"])]
            done = self.run_program(words, "PING\n", KUBECONFIG=api.kubeconfig())
            self.assertIn(expected, done.stdout, done.stderr)


if __name__ == "__main__":
    unittest.main()
