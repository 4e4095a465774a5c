"""What `uri` prints is run as it stands, in the cluster and from outside it, before the master has moved and after that."""
import socket
import subprocess
import sys

from testbed.places import NODE_IP
from world import systems
from world.charts import Chart
from world.kubectl import eventually, kubectl
from world.program import environment
from world.switching import POD_NAME

AS_IN_A_POD = {"LOCALDOMAIN": "cluster.local", "RES_OPTIONS": "ndots:5"}  # a pod's resolv.conf says so too


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex((NODE_IP, port)) == 0


class Clients(Chart):
    def used(self, *arguments, line: str) -> str:
        settings = self.only(self.document("uri", "ClientSettings", "-n", self.redis.namespace, "--for", "redis-py", *arguments)["items"])
        done = subprocess.run([sys.executable, "-c", f"{settings['text']}\nprint({line})"], env=environment(REDIS_PASSWORD=systems.PASSWORD, **AS_IN_A_POD),
                              capture_output=True, text=True, timeout=30)
        self.assertEqual((done.returncode, done.stderr), (0, ""), settings["text"])
        return done.stdout.strip()

    def write_and_read(self, *arguments) -> None:
        self.assertEqual(self.used(*arguments, line="redis.set('a', 'b'), redis.wait(2, 10000), redis.role()[0].decode()"), "True 2 master")
        self.assertEqual(self.used(*arguments, "--reads", line="reads.get('a').decode(), reads.role()[0].decode()"), "b slave")

    def there_and_back(self, *arguments) -> None:
        self.write_and_read(*arguments)
        self.check_lossless(self.change("failover", "--promote", "my-redis-1"), "my-redis-0", "my-redis-1")
        self.write_and_read(*arguments)
        self.check_lossless(self.change("return-home"), "my-redis-1", "my-redis-0")
        self.write_and_read(*arguments)

    def test_in_the_cluster(self):
        self.there_and_back()

    def test_from_outside(self):
        """By node ports: of the Service that follows the master, and of one for each pod."""
        for name in self.redis.names:
            kubectl("create", "service", "nodeport", f"{name}-outside", "--tcp=6379:6379", "-n", self.redis.namespace)
            self.addCleanup(kubectl, "delete", "service", f"{name}-outside", "-n", self.redis.namespace)
            kubectl("set", "selector", "service", f"{name}-outside", f"{POD_NAME}={name}", "-n", self.redis.namespace)
        self.type_of_the_service("NodePort")
        self.addCleanup(self.type_of_the_service, "ClusterIP")
        for service in ("my-redis-master", *(f"{name}-outside" for name in self.redis.names)):
            port = self.redis.service(service)["spec"]["ports"][0]["nodePort"]
            eventually(f"kube-proxy has opened the port of {service}", lambda port=port: is_open(port))
        self.there_and_back("--outside")

    def type_of_the_service(self, kind: str) -> None:
        kubectl("patch", "service", "my-redis-master", "-n", self.redis.namespace, "-p", f'{{"spec": {{"type": "{kind}"}}}}')
