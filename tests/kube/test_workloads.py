"""One short test of each command that changes pods, on real servers behind the fake API server. tests/cluster has the long ones, on a real Kubernetes."""
import json

from changing import PASSWORD, Changing
from cluster import NAME
from instance import Instance, known
from program import redisctl
from switching import FIRST, SECOND, THIRD, Switching
from workloads import FIRST_IMAGE, Workloads, installed_image

LATE = ["--override", "latency", "--wait", "30s"]
# These servers save nothing, which `doctor` reports as critical.
WITHOUT_VOLUMES = ["--override", "findings"]


class Pods(Switching):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Workloads(self.servers))
        self.config = self.cluster.kubeconfig()

    def succeeds(self, command, *arguments):
        """For a command that prints the result of each switch before its own."""
        answer = self.begin(command, *arguments).finish()
        self.assertEqual(answer.code, 0, answer)
        result = json.loads(answer.out.splitlines()[-1])
        self.assertEqual((result["command"], result["outcome"]), (command, "done"), answer)

    def images(self):
        return {pod["spec"]["containers"][0]["image"] for pod in self.cluster.all("pods")}

    def test_upgrade_and_roll_back(self):
        self.write()
        self.succeeds("upgrade run", "--image", installed_image(), *WITHOUT_VOLUMES, *LATE)
        self.assertEqual((self.images(), self.cluster.deleted), ({installed_image()}, [THIRD, SECOND, FIRST]))
        self.check_state(FIRST)
        self.write()
        self.succeeds("upgrade rollback", *WITHOUT_VOLUMES, *LATE)
        self.assertEqual(self.images(), {FIRST_IMAGE})
        self.check_state(FIRST)

    def test_fewer_replicas(self):
        self.write()
        self.succeeds("scale replicas", "2", *LATE)
        self.assertEqual(self.cluster.get("statefulsets", NAME)["spec"]["replicas"], 2)
        self.servers.pop()
        self.check_state(FIRST)

    def test_away_and_home(self):
        self.write()
        self.succeeds("switchover", "--promote", SECOND, "--settle", "50ms")
        self.check_state(SECOND)
        self.write()
        self.succeeds("return-home", "--override", "latency", "--settle", "50ms")
        self.check_state(FIRST)

    def test_a_command_in_the_masters_pod(self):
        answer = redisctl("shell", "--kubeconfig", self.config, "--via", "port-forward", "--", "redis-cli", "SET", "from", "shell")
        self.assertEqual((answer.code, answer.out), (0, "OK\n"), answer)
        self.assertEqual(self.server(FIRST).command("GET", "from"), b"shell")


class Sentinels(Changing):
    def test_fewer_sentinels(self):
        group = self.enterContext(Instance(sentinels=4, password=PASSWORD))
        cluster = self.enterContext(Workloads([group.master, *group.replicas]))
        cluster.add_sentinels(group.sentinels)
        answer = self.start("scale sentinels", "3", "--kubeconfig", cluster.kubeconfig(), "--via", "port-forward", "--yes").finish()
        self.assertEqual(answer.code, 0, answer)
        self.assertEqual(cluster.get("deployments", f"{NAME}-sentinel")["spec"]["replicas"], 3)
        self.assertEqual([len(known(sentinel, "SENTINELS")) for sentinel in group.sentinels[:3]], [2, 2, 2])
