"""Two releases in one namespace are two instances with two passwords; what has the same labels and is no Redis is left out."""
import re

from world import systems
from world.kubectl import kubectl
from world.program import REDISCTL, AskingCluster, environment

from asking import by_name
from keyboard import Keyboard  # of tests/support, which world has put on the path


def setUpModule():
    global TWO, LOOK
    TWO = systems.need(systems.TWO)
    LOOK = ["-n", TWO.namespace]


def names_in(document) -> set:
    """Every `name` and `node` at any depth."""
    if isinstance(document, list):
        return {name for inner in document for name in names_in(inner)}
    if not isinstance(document, dict):
        return set()
    return {document[key] for key in ("name", "node") if isinstance(document.get(key), str)} | names_in(list(document.values()))


class TwoReleases(AskingCluster):
    def test_two_instances(self):
        document = self.document("replication-info", "ReplicationInfo", *LOOK)
        items = by_name(document["items"])
        self.assertEqual(list(items), ["cache", "queue-redis"])
        self.assertEqual(document["errors"], [])
        for name, full_name in (("cache", "cache-redis"), ("queue-redis", "queue-redis")):
            with self.subTest(instance=name):
                self.assertEqual([n["name"] for n in items[name]["nodes"]], [f"{full_name}-0", f"{full_name}-1"])
                self.assertEqual((items[name]["master"], items[name]["system"]), (f"{full_name}-0", "sb-replica"))

    def test_the_overview_has_a_line_each(self):
        lines = [re.split(" {2,}", line) for line in self.ask("status", *LOOK).out.splitlines()]
        self.assertEqual(lines[0], ["INSTANCE", "HEALTH", "MASTER", "REPLICAS", "LAG", "PROTECTION", "TYPE", "MEMORY", "RESTARTS"])
        self.assertEqual(sorted((line[0].rpartition("/")[2], *line[1:4], line[5], line[6].split()[0]) for line in lines[1:3]),
                         [(name, "healthy", master, "1/1", "temporary, manual", "sb-helm-charts")
                          for name, master in (("cache", "cache-redis-0"), ("queue-redis", "queue-redis-0"))])

    def test_a_part_of_a_name_is_enough_where_nothing_is_changed(self):
        self.assertIn("queue-redis-0", self.ask("status", "queue", *LOOK).out)
        self.assertIn("no instance queue", self.ask("failover", "queue", "--dry-run", *LOOK, code=3).err)
        self.assertIn("several instances have 'e' in their names", self.ask("status", "e", *LOOK, code=3).err)

    def test_at_a_terminal_one_of_several_is_chosen(self):
        change = ["config", "set", "hz", "11", "--dry-run"]
        for words, offered in (["status", "e"], ["cache", "queue-redis"]), (change, ["cache", "queue-redis"]):
            with self.subTest(words=words), Keyboard([REDISCTL, *words, *LOOK], environment()) as shell:
                shell.wait_for("2 instances match", f"1  {TWO.namespace}/{offered[0]}", f"2  {TWO.namespace}/{offered[1]}", "Enter a number: ")
                shell.type("2\n")
                shell.wait_for("queue-redis")
                self.assertEqual(shell.end(), 0, shell.shown)
                self.assertNotIn("cache", shell.shown)

    def test_bystanders_are_there_and_left_out(self):
        self.assertIn("cache-redis-metrics", kubectl("get", "pods", *LOOK, "-o", "name"))
        for command, kind in (("replication-info", "ReplicationInfo"), ("pods", "PodList"), ("ping", "Ping")):
            with self.subTest(command=command):
                document = self.document(command, kind, *LOOK)
                names = {name for name in names_in(document) if name.startswith("cache-redis-")}
                # A Service of their labels leads to the exporter as well; that is told, as its endpoint, and nothing more.
                self.assertLessEqual(names, {"cache-redis-0", "cache-redis-1", "cache-redis-headless", "cache-redis-master"})

    def test_one_of_them(self):
        document = self.document("replication-info", "ReplicationInfo", *LOOK, "--instance", "queue-redis")
        self.assertEqual(self.only(document["items"])["name"], "queue-redis")

    def test_a_password_given_for_nobody_in_particular_is_told_to_nobody(self):
        """Of REDISCLI_AUTH it is not known whose it is; each instance's own Secret is used all the same."""
        self.document("replication-info", "ReplicationInfo", *LOOK, REDISCLI_AUTH="pa55-of-a-third")

    def test_a_password_flag_for_two_is_not_guessed(self):
        file = systems.FOLDER / "cache-password"
        file.write_text(systems.CACHE_PASSWORD)
        one = self.ask("replication-info", *LOOK, "--instance", "cache", "--password-file", file)
        self.assertIn("cache-redis-0", one.out)
