"""The instance changes after the plan was made: at the prompt, between two steps, or before `resume`."""
import contextlib
import os
import signal
import time
from pathlib import Path

import dying
from changing import FAILOVER_SENT, Changing, await_master, is_master
from instance import sees_replicas
from keyboard import Keyboard
from program import REDISCTL
from servers import eventually
from walking import answer_to_prompt
from watched import Watched


def restart_empty(node):
    node.stop()
    (node.folder / "dump.rdb").unlink(missing_ok=True)
    assert node.start()


def roles(nodes):
    return [(info["role"], info.get("master_port")) for info in (node.info() for node in nodes)]


def error_codes(change):
    return [error["code"] for error in change.result["errors"]]


class AtThePrompt(Changing):
    @contextlib.contextmanager
    def refused_after(self, nodes, *words):
        with Keyboard([REDISCTL, *words, *self.hosts(nodes), "--json"], self.environment()) as terminal:
            answer = answer_to_prompt(terminal)
            yield
            before = roles(nodes)
            terminal.type(answer)
            self.assertEqual(terminal.end(), 6, terminal.shown)
        self.assertIn("STATE_CHANGED", terminal.shown)
        self.assertEqual((roles(nodes), self.journals()), (before, {}))

    def test_the_failed_master_returns(self):
        nodes = self.written()
        nodes[0].save()
        self.kill(nodes)
        with self.refused_after(nodes, "failover", "--accept-data-loss"):
            nodes[0].start()

    def test_the_master_restarts_empty(self):
        nodes = self.written()
        nodes[2].command("REPLICAOF", "127.0.0.1", 1)
        with self.refused_after(nodes, "heal", "--apply"):
            restart_empty(nodes[0])
        self.assertEqual(nodes[2].command("GET", "one"), b"1")

    def test_another_replica_is_promoted(self):
        nodes = self.written()
        with self.refused_after(nodes, "flush", "--all"):
            nodes[2].command("REPLICAOF", "NO", "ONE")
        self.assertEqual(nodes[0].command("GET", "one"), b"1")

    def test_a_second_master_accepts_its_first_write(self):
        nodes = self.written()
        nodes[2].command("REPLICAOF", "NO", "ONE")
        with self.refused_after(nodes, "heal", "--apply", "--keep", nodes[0].address):
            nodes[2].command("SET", "order", "1")


class Stopping(Changing):
    def failover(self, nodes, env, *arguments):
        return self.start("failover", "--promote", nodes[1].address, "--yes", *arguments, nodes=nodes, env=env)

    def assert_superseded(self, running, code="SUPERSEDED"):
        change = self.finished(running, 9, "incomplete")
        self.assertEqual((error_codes(change), change.result["lostBytes"]), ([code], None), change)
        self.assertIn("redisctl heal", change.result["errors"][0]["hint"])
        self.assert_journals_closed()


class BetweenSteps(Stopping):
    def test_a_promotion_before_the_hand_over_rolls_it_back(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("hand-over")).until_stopped()
        nodes[2].command("REPLICAOF", "NO", "ONE")
        change = self.finished(running.go_on(), 9, "incomplete")
        self.assertEqual((error_codes(change), list(map(is_master, nodes))), (["TWO_MASTERS", "SUPERSEDED"], [True, False, True]), change)
        self.assert_journals_closed()

    def test_a_promoted_replica_is_not_demoted(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("repoint")).until_stopped()
        nodes[2].command("REPLICAOF", "NO", "ONE")
        nodes[2].command("SET", "order", "1")
        self.assert_superseded(running.go_on())
        healed = self.change("heal", "--apply", "--keep", nodes[1].address, "--confirm", nodes[0].address, nodes=nodes)
        self.assertEqual([one["commands"] for one in healed.result["unshared"]], [{"SET": 1}], healed)
        self.assert_one_master(nodes, nodes[1])

    def test_a_replica_that_restarted_as_a_master_keeps_its_writes(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("repoint")).until_stopped()
        nodes[2].master = None
        restart_empty(nodes[2])
        nodes[2].command("SET", "order", "1")
        self.assert_superseded(running.go_on(), "DATA_AT_RISK")
        self.assertEqual((is_master(nodes[2]), nodes[2].command("GET", "order")), (True, b"1"))

    def test_no_node_is_attached_to_a_new_master_that_restarted_empty(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("demote"), "--engine", "fenced").until_stopped()
        nodes[1].master = None
        restart_empty(nodes[1])
        self.assert_superseded(running.go_on())
        self.assertEqual((nodes[1].info()["connected_slaves"], nodes[0].command("GET", "one")), ("0", b"1"))
        self.assertEqual(self.settings(nodes[0]), self.before[nodes[0]])

    def test_heal_keeps_the_last_copy(self):
        nodes = self.written()
        nodes[2].command("REPLICAOF", "127.0.0.1", 1)
        running = self.start("heal", "--apply", "--yes", nodes=nodes, env=dying.at_intent("repoint")).until_stopped()
        restart_empty(nodes[0])
        change = self.read(running.go_on().finish())
        self.assertEqual((change.code, error_codes(change), change.result["lostBytes"]), (9, ["DATA_AT_RISK", "MASTER_RESTARTED"], None), change)
        self.assertEqual((roles(nodes)[2], nodes[2].command("GET", "one")), (("slave", "1"), b"1"), change)
        self.assert_journals_closed()

    def test_heal_does_not_succeed_with_a_restarted_master(self):
        nodes = self.written()
        nodes[2].command("REPLICAOF", "127.0.0.1", 1)
        running = self.start("heal", "--apply", "--yes", nodes=nodes, env=dying.at_intent("repoint")).until_stopped()
        nodes[0].stop()
        restart_empty(nodes[2])
        restart_empty(nodes[0])
        self.assert_superseded(running.go_on())

    def test_a_replica_that_was_a_master_for_a_moment_keeps_its_writes(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("repoint")).until_stopped()
        for words in ("REPLICAOF", "NO", "ONE"), ("SET", "order", 1), ("REPLICAOF", "127.0.0.1", 2):
            nodes[2].command(*words)
        self.assert_superseded(running.go_on(), "DATA_AT_RISK")
        self.assertEqual(nodes[2].command("GET", "order"), b"1")

    def test_no_promotion_beside_a_master_that_is_back_with_its_data(self):
        nodes = self.written("appendonly yes", "appendfsync always")
        self.kill(nodes)
        running = self.failover(nodes, dying.at_intent("promote"), "--accept-data-loss", "--confirm", nodes[0].address).until_stopped()
        nodes[0].options += ["repl-diskless-sync yes", "repl-diskless-sync-delay 60"]
        nodes[0].start()
        time.sleep(1.5)  # an observation is reused for a second
        change = self.read(running.go_on().finish())
        self.assertEqual((error_codes(change), list(map(is_master, nodes))), (["SUPERSEDED"], [True, False, False]), change)
        self.assert_journals_closed()

    def test_a_master_that_returns_after_the_promotion_leaves_no_open_operation(self):
        nodes = self.written()
        self.kill(nodes)
        running = self.failover(nodes, dying.at_intent("write"), "--accept-data-loss", "--confirm", nodes[0].address).until_stopped()
        nodes[0].start()
        self.assert_superseded(running.go_on(), "TWO_MASTERS")

    def two_masters(self):
        nodes = self.system(replicas=1)
        nodes[0].command("MSET", *(word for number in range(20) for word in (f"key:{number}", number)))
        nodes[1].wait_linked()
        nodes[1].command("REPLICAOF", "NO", "ONE")
        return nodes

    def heal(self, nodes, env=None):
        return self.start("heal", "--apply", "--keep", nodes[1].address, "--yes", "--confirm", nodes[0].address, nodes=nodes, env=env)

    def test_heal_reports_the_writes_that_came_after_its_plan(self):
        nodes = self.two_masters()
        running = self.heal(nodes, dying.at_intent("fence")).until_stopped()
        nodes[0].command("SET", "order", 1)
        result = self.finished(running.go_on()).result
        self.assertGreater(result["lostBytes"], 0)
        self.assertIn(result["unshared"][0]["file"], result["lostReason"])

    def test_heal_saves_all_data_before_it_copies_a_flushed_master(self):
        nodes = self.two_masters()
        nodes[1].command("FLUSHALL")
        [saved] = self.finished(self.heal(nodes)).result["unshared"]
        self.assertIn(b"key:19", Path(saved["file"]).read_bytes())

    def test_heal_does_not_copy_a_master_that_was_flushed_after_the_save(self):
        nodes = self.two_masters()
        running = self.heal(nodes, dying.at_intent("demote")).until_stopped()
        nodes[1].command("FLUSHALL")
        change = self.read(running.go_on().finish())
        self.assertEqual((error_codes(change), is_master(nodes[0]), nodes[0].command("GET", "key:19")), (["DATA_AT_RISK"], True, b"19"), change)
        self.assert_journals_closed()

    def test_a_full_resync_saves_a_writable_replica(self):
        nodes = self.written()
        nodes[2].command("CONFIG", "SET", "replica-read-only", "no")
        nodes[2].command("SET", "local-order", 1)
        [saved] = self.change("resync-replica", nodes[2].address, "--full", "--confirm", nodes[0].address, nodes=nodes).result["unshared"]
        self.assertIn(b"local-order", Path(saved["file"]).read_bytes())

    def behind_and_ahead(self):
        """The master is dead, and only the second replica has its last write."""
        nodes = self.written()
        nodes[1].command("REPLICAOF", "127.0.0.1", 1)
        nodes[0].command("SET", "last-order", "1")
        nodes[2].wait_linked()
        nodes[0].stop()
        nodes[1].command("REPLICAOF", "127.0.0.1", nodes[0].port)
        self.kill(nodes)
        return nodes

    def test_a_replica_that_is_ahead_of_the_target_is_saved(self):
        nodes = self.behind_and_ahead()
        change = self.emergency(nodes, "--promote", nodes[1].address)
        [saved] = change.result["unshared"]
        self.assertIn(b"last-order", Path(saved["file"]).read_bytes(), change)
        self.assert_one_master(nodes[1:], nodes[1], seconds=15)

    def test_a_replica_that_is_ahead_and_cannot_be_saved_stays_detached(self):
        nodes = self.behind_and_ahead()
        arguments = ["--accept-data-loss", "--confirm", nodes[0].address]
        running = self.failover(nodes, dying.at_intent("promote"), *arguments).until_stopped()
        nodes[2].command("ACL", "SETUSER", "default", "-psync", "-sync")
        change = self.finished(running.go_on(), 9, "incomplete")
        self.assertIn("DATA_AT_RISK", error_codes(change), change)
        self.assertEqual((is_master(nodes[1]), is_master(nodes[2]), nodes[2].command("GET", "last-order")), (True, False, b"1"), change)

    def test_a_rollback_to_a_restarted_master_reports_an_unknown_loss(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("probe")).until_stopped()
        restart_empty(nodes[0])
        change = self.finished(running.go_on(), 9, "incomplete")
        self.assertEqual((error_codes(change)[-1], change.result["lostBytes"]), ("MASTER_RESTARTED", None), change)
        self.assertIn("keys before the change: 1,", change.result["errors"][-1]["cause"])
        self.assert_journals_closed()

    def test_a_flush_during_the_change_is_reported(self):
        nodes = self.written()
        nodes[0].command("MSET", *range(400))
        nodes[1].wait_linked()
        running = self.failover(nodes, dying.at_intent("persist")).until_stopped()
        nodes[1].command("FLUSHALL")
        self.assertEqual([warning["code"] for warning in self.finished(running.go_on()).run_warnings], ["FEWER_KEYS"])

    def test_the_promotion_is_saved_before_the_replicas_are_moved(self):
        nodes = self.written()
        running = self.failover(nodes, dying.at_intent("repoint")).until_stopped()
        self.assertEqual(["replicaof" in (node.folder / "server.conf").read_text() for node in nodes[:2]], [True, False])
        self.finished(running.go_on())

    def test_abort_does_not_promote_the_old_master_beside_a_third_node(self):
        nodes = self.written()
        self.failover(nodes, dying.at_send(FAILOVER_SENT, "die", die_whole=1)).finish()
        await_master(nodes[1])
        nodes[2].command("REPLICAOF", "NO", "ONE")
        nodes[1].command("REPLICAOF", nodes[2].host, nodes[2].port)
        self.assert_superseded(self.start("abort", "--yes"))
        self.assertEqual(list(map(is_master, nodes)), [False, False, True])

    def test_an_operation_that_cannot_be_finished_names_its_way_out(self):
        nodes = self.written()
        self.failover(nodes, dying.at_intent("repoint", "die", die_whole=1)).finish()
        nodes[1].stop()
        without_watchdog = {"REDISCTL_GUARDIAN": "1"}
        change = self.change("resume", "--yes", code=9, outcome="unknown", env=without_watchdog)
        self.assertIn(f"redisctl abort {change.operation} --forget", change.run_warnings[-1]["hint"])
        self.change("abort", change.operation, "--forget")
        self.assert_journals_closed()


class AfterAnElection(Watched, Stopping):
    def elect(self, nodes, winner):
        """The new master hangs until the Sentinels have replaced it."""
        for sentinel in self.sentinels:
            eventually("it knows the replicas", lambda sentinel=sentinel: sees_replicas(sentinel, 2))
        nodes[1].freeze()
        eventually("they have elected it", lambda: {self.said(sentinel)["port"] for sentinel in self.sentinels} == {str(winner.port)}, 60)
        winner.command("SET", "order", "1")

    def preferring(self, index):
        nodes = self.written()
        nodes[index].command("CONFIG", "SET", "replica-priority", 50)
        return nodes

    def assert_election_stands(self, winner):
        self.assert_sentinels_name(winner)
        self.assertEqual((is_master(winner), winner.command("GET", "order")), (True, b"1"))

    def test_resume_does_not_demote_the_elected_replica(self):
        nodes = self.preferring(2)
        self.failover(nodes, dying.at_intent("write", "die", die_whole=1)).finish()
        self.elect(nodes, nodes[2])
        os.kill(nodes[1].process.pid, signal.SIGCONT)
        self.assert_superseded(self.start("resume", "--yes"))
        self.assert_election_stands(nodes[2])

    def test_no_hello_overrules_the_election_of_the_old_master(self):
        nodes = self.preferring(0)
        running = self.failover(nodes, dying.at_intent("sentinels-agree")).until_stopped()
        self.elect(nodes, nodes[0])
        self.assert_superseded(running.go_on())
        self.assert_election_stands(nodes[0])
