"""Broken systems, and the way out that redisctl prints: it ends healthy, with every key that was acknowledged, and nobody else's server is changed."""
import dying
from changing import Changing
from healing import await_link
from servers import eventually
from walking import Walk
from watched import NAME, Watched

KEYS = 30


def offset_of(node) -> str:
    return node.info()["master_repl_offset"]


class Walking(Changing):
    def aim(self, nodes: list) -> list:
        return self.hosts(nodes)

    def filled(self, nodes: list, name: str = "key") -> list:
        for number in range(KEYS):
            nodes[0].command("SET", f"{name}:{number}", number)
        for replica in nodes[1:]:
            replica.wait_linked()
        return nodes

    def walk(self, nodes: list, *aim: str, keys: tuple = ("key",), **how) -> Walk:
        """`nodes`: those that live. Exactly one of them is a master in the end, the others follow it, and all have every key."""
        walk = Walk(list(aim) or self.aim(nodes), self.environment(None, nodes)).go(**how)
        masters = [node for node in nodes if node.info()["role"] == "master"]
        self.assertEqual(len(masters), 1, walk)
        for node in nodes:
            eventually(f"{node.address} has all that the master has",
                       lambda node=node: node is masters[0] or (node.info()["master_link_status"] == "up" and offset_of(node) == offset_of(masters[0])))
            there = set(node.command("KEYS", "*"))
            self.assertEqual([key for name in keys for key in (f"{name}:{number}" for number in range(KEYS)) if key.encode() not in there], [], walk)
        self.assertEqual(masters[0].command("SET", "afterwards", 1), b"OK", walk)
        return walk


class ByOneHost(Walking):
    """Who names one node that lives gets as far as who names all; but a dead master takes with it who else followed it."""

    replicas_of_the_dead = 1

    def aim(self, nodes: list) -> list:
        return ["--host", nodes[-1].address]

    def test_the_master_is_dead(self):
        nodes = self.filled(self.system(replicas=self.replicas_of_the_dead))
        self.kill(nodes)
        self.walk(nodes[1:])

    def test_the_master_is_dead_and_its_password_wants_a_variable(self):
        nodes = self.filled(self.system(replicas=self.replicas_of_the_dead, password="pa55"))
        self.kill(nodes)
        self.walk(nodes[1:])

    def test_the_master_is_dead_and_no_replica_may_be_promoted(self):
        nodes = self.filled(self.system(replicas=self.replicas_of_the_dead))
        for replica in nodes[1:]:
            replica.command("CONFIG", "SET", "replica-priority", 0)
        self.kill(nodes)
        self.walk(nodes[1:])

    def test_a_switch_was_killed_at_each_step(self):
        """With its guardian, which would end it by itself."""
        for step in ("probe", "hand-over", "repoint", "write"):
            with self.subTest(step=step):
                nodes = self.filled(self.system())
                self.change("failover", "--promote", nodes[1].address, "--yes", nodes=nodes, code=None, env=dying.at_intent(step, how="die", die_whole=1))
                self.walk(nodes)

    def test_a_fenced_switch_was_killed_at_each_step(self):
        for step in ("fence", "catch-up", "park", "promote", "demote"):
            with self.subTest(step=step):
                nodes = self.filled(self.system())
                self.change("failover", "--engine", "fenced", "--promote", nodes[1].address, "--yes", nodes=nodes, code=None,
                            env=dying.at_intent(step, how="die", die_whole=1))
                self.walk(nodes)

    def test_a_fence_was_left(self):
        nodes = self.filled(self.system())
        nodes[0].command("CONFIG", "SET", "min-replicas-to-write", 1000)
        self.walk(nodes)

    def test_more_replicas_are_wanted_than_there_are(self):
        nodes = self.filled(self.system())
        nodes[0].command("CONFIG", "SET", "min-replicas-to-write", 3)
        self.walk(nodes)

    def test_the_master_cannot_save(self):
        nodes = self.filled(self.system())
        (nodes[0].folder / "dump.rdb" / "x").mkdir(parents=True)  # a file that cannot be replaced
        nodes[0].command("CONFIG", "SET", "save", "3600 100000")
        nodes[0].command("BGSAVE")
        eventually("the save failed", lambda: nodes[0].info("persistence")["rdb_last_bgsave_status"] == "err")
        self.walk(nodes)

    def test_the_memory_is_full(self):
        nodes = self.filled(self.system())
        for node in nodes:
            node.command("CONFIG", "SET", "maxmemory", "500kb")
        self.walk(nodes)
        self.assertGreater(int(nodes[1].info("memory")["maxmemory"]), 500_000)  # or the next switch brings it back

    def test_a_replica_takes_writes(self):
        nodes = self.filled(self.system())
        nodes[1].command("CONFIG", "SET", "replica-read-only", "no")
        self.walk(nodes)


class ByAllHosts(ByOneHost):
    aim, replicas_of_the_dead = Walking.aim, 2

    def test_two_masters_that_share_a_history(self):
        nodes = self.filled(self.system())
        nodes[2].command("REPLICAOF", "NO", "ONE")
        self.walk(nodes)

    def test_two_masters_and_each_has_writes_of_its_own(self):
        """One of them can be kept; what the other one wrote is saved."""
        nodes = self.filled(self.system())
        nodes[2].command("REPLICAOF", "NO", "ONE")
        nodes[0].command("SET", "one", 1)
        nodes[2].command("SET", "other", 1)
        self.walk(nodes)

    def test_two_masters_that_never_shared_a_history(self):
        nodes, other = self.filled(self.system(replicas=1)), self.system(replicas=0)
        other[0].command("SET", "of another day", 1)
        self.walk([*nodes, *other])

    def test_the_old_master_comes_back_empty_beside_the_new_one(self):
        nodes = self.filled(self.system())
        nodes[0].stop()
        nodes[1].command("REPLICAOF", "NO", "ONE")
        nodes[2].command("REPLICAOF", "127.0.0.1", nodes[1].port)
        nodes[0].start()
        self.walk(nodes)

    def test_a_replica_follows_an_address_where_nothing_listens(self):
        nodes = self.filled(self.system())
        nodes[2].command("REPLICAOF", "127.0.0.1", 1)
        self.walk(nodes)

    def test_a_replica_is_told_to_follow_itself(self):
        nodes = self.filled(self.system())
        nodes[2].command("REPLICAOF", "127.0.0.1", nodes[2].port)
        self.walk(nodes)

    def test_all_follow_one_another(self):
        nodes = self.filled(self.system())
        nodes[0].command("REPLICAOF", "127.0.0.1", nodes[1].port)
        self.walk(nodes)

    def test_the_master_is_parked(self):
        nodes = self.filled(self.system())
        nodes[0].command("REPLICAOF", "127.0.0.1", 1)
        self.walk(nodes)


class NewMasterDies(Walking):
    """Right behind the switch that has made it the master: what was left to do can never be done, and must not be in the way."""

    def dies_at(self, step: str, *options: str, meanwhile=lambda nodes: None) -> None:
        nodes = self.filled(self.system())
        running = self.start("failover", *options, "--promote", nodes[1].address, "--yes", nodes=nodes, env=dying.at_intent(step)).until_stopped()
        nodes[1].stop()
        meanwhile(nodes)
        change = self.finished(running.go_on(), code=9, outcome="incomplete")
        self.assertIn(f"{nodes[1].address} failed right after it became the master", [error["message"] for error in change.result["errors"]], change)
        self.walk(nodes, *self.hosts(nodes), meanwhile=lambda: nodes[1].process.poll() is not None and nodes[1].start())

    def test_behind_failover(self):
        self.dies_at("repoint")

    def test_behind_a_fence(self):
        self.dies_at("demote", "--engine", "fenced")


class NewMasterDiesUnderSentinels(Watched, NewMasterDies):
    """Of which nobody says a word afterwards: they are heard."""

    test_behind_failover = test_behind_a_fence = None

    def test_behind_their_failover(self):
        self.dies_at("demote", "--engine", "sentinel")

    def test_before_they_have_seen_the_promotion(self):
        def undo_what_they_did(nodes):
            for sentinel in self.sentinels:
                sentinel.command("SENTINEL", "REMOVE", NAME)
            nodes[2].command("REPLICAOF", "127.0.0.1", nodes[0].port)
            await_link(nodes[2], "up")
            for sentinel in self.sentinels:
                sentinel.command("SENTINEL", "MONITOR", NAME, "127.0.0.1", nodes[0].port, 2)
            eventually("they know each other", lambda: all(len(one.command("SENTINEL", "SENTINELS", NAME)) == 2 for one in self.sentinels))

        self.dies_at("demote", "--engine", "sentinel", meanwhile=undo_what_they_did)


class BesideAnotherSystem(Walking):
    def test_a_replica_was_taken_by_another_system(self):
        nodes, others = self.filled(self.system()), self.filled(self.system(replicas=1), "other")
        nodes[2].command("REPLICAOF", "127.0.0.1", others[0].port)
        await_link(nodes[2], "up")
        self.walk(nodes)
        self.assertEqual([node.command("DBSIZE") for node in others], [KEYS, KEYS])
        self.assertEqual([node.info()["role"] for node in others], ["master", "slave"])


class UnderSentinels(Watched, Walking):
    down_after = 60_000  # they would wait for longer than a person does

    def test_the_master_is_dead_and_one_sentinel_is_named(self):
        nodes = self.filled(self.system())
        nodes[0].stop()
        self.walk(nodes, "--sentinel", self.sentinels[0].address, "--master-name", NAME,
                  meanwhile=lambda: nodes[0].process.poll() is not None and nodes[0].start())

    def test_a_sentinel_watches_another_address(self):
        nodes = self.filled(self.system())
        self.mislead(self.sentinels[0], nodes[1])
        self.walk(nodes, *(word for sentinel in self.sentinels for word in ("--sentinel", sentinel.address)))
        self.assert_sentinels_name(nodes[0])


