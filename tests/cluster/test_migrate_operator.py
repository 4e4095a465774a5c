"""A living system moves to the Spotahome operator, and away from it, while that looks again and again."""
import socket
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from testbed.places import SOURCE
from world import systems
from world.kubectl import OWN, eventually, get, kubectl, pods
from world.migrating import Migrating, Side
from world.program import redisctl
from world.switching import Client


def setUpModule():
    if not OWN:
        raise unittest.SkipTest("the operator is started beside the tests' own cluster only")
    subprocess.run([SOURCE / "cluster", "operator"], check=True)


class Operator(Migrating):
    def led(self) -> Side:
        return Side(systems.LED, "ash", "rfr-ash-0", systems.PASSWORD, sentinels="rfs-")

    def make_restless(self) -> None:
        """Each change of its object makes it look: so one of its looks is under way when roles change."""
        done = threading.Event()

        def touch():
            number = 0
            while not done.wait(0.3):
                kubectl("annotate", "--overwrite", "redisfailover", "ash", "-n", systems.LED.namespace, f"touched={(number := number + 1)}", check=False)

        threading.Thread(target=touch, daemon=True).start()
        self.addCleanup(done.set)
        self.calm_down = done.set

    def bootstrap(self) -> dict:
        return get("redisfailover", "ash", "-n", systems.LED.namespace)["spec"].get("bootstrapNode")

    def check_sentinel_clients(self) -> None:
        """A lasting connection blocks `finish`. One connection per command, as the operator makes them, does not."""
        address = next((pod["status"]["podIP"], 26379) for name, pod in pods(self.old.namespace).items() if name.startswith("rfs-"))
        with Client(socket.create_connection(address, 5)) as client:
            client.command("SENTINEL", "MASTER", "mymaster")
            self.assertIn("--override sentinel-clients", self.migrate("finish", code=6).result["errors"][0]["hint"])
        with ThreadPoolExecutor(1) as pool:
            dry_run = pool.submit(redisctl, "migrate", "finish", *self.target, "--dry-run", XDG_STATE_HOME=self.state)
            while not dry_run.done():
                with Client(socket.create_connection(address, 5)) as client:
                    client.command("SENTINEL", "MASTER", "mymaster")
                    time.sleep(0.1)
        self.assertEqual(dry_run.result().code, 0, dry_run.result())

    def test_to_it(self):
        """From a chart with another password; the first time it is given up."""
        unled, _ = self.needed(systems.UNLED, systems.LED)
        self.between(Side(unled, "fir", "fir-redis-0", systems.OTHER_PASSWORD), self.led())
        self.migrate("start")
        # The operator's next pass moves the replicas, possibly after cancel has observed them.
        self.assertIn("own-replicas", self.migrate("cancel").steps())
        eventually("it is on its own again", self.new.is_healthy, 90, 1)
        self.assertEqual((self.new.own(), self.bootstrap(), self.new.ask("rfr-ash-0", "DBSIZE")), (self.before, None, 0))
        self.make_restless()
        self.migrate("start")
        eventually("all of its nodes have the data", lambda: set(self.new.roles().values()) == {"fir-redis-0"})
        self.there_back_and_there()
        self.calm_down()
        self.finish()
        self.assertIsNone(self.bootstrap())

    def test_away_from_it(self):
        """To a chart with Sentinels of its own, under the same master's name."""
        _, left = self.needed(systems.LED, systems.LEFT)
        self.between(self.led(), Side(left, "elm", "elm-redis-node-0", systems.PASSWORD, sentinels="elm-"))
        self.make_restless()
        self.migrate("start")
        self.there_back_and_there()
        self.check_sentinel_clients()
        self.calm_down()
        self.assertEqual(self.bootstrap(), {"host": self.new.ip(self.new.lead), "port": "6379", "allowSentinels": True})
        self.finish()
        self.assertNotIn("master", self.old.roles().values())
