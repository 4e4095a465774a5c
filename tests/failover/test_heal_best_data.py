"""heal keeps the best data, whatever roles the nodes have started in, and saves what it discards."""
import re
import shutil
from pathlib import Path

import dying
from changing import is_master
from healing import Healing, await_link, commands_in
from servers import Server, eventually
from watched import Watched
from writer import Writer

AOF = ("appendonly yes", "appendfsync always")


def fill(node: Server, prefix: str, count: int) -> None:
    node.command("MSET", *(word for number in range(count) for word in (f"{prefix}:{number}", number)))


def count_keys(node: Server, prefix: str) -> int:
    return len(node.command("KEYS", f"{prefix}:*"))


def follow(node: Server, port: int) -> None:
    node.command("REPLICAOF", "127.0.0.1", port)


def offered_nodes(plan: dict) -> list:
    [check] = plan["checks"]
    return re.findall(r"--keep (\S+)", check["hint"])


def await_aof(node: Server) -> None:
    def is_written() -> bool:
        info = node.info("persistence")
        return (info["aof_rewrite_in_progress"], info["aof_rewrite_scheduled"]) == ("0", "0")

    eventually("the AOF is written", is_written)


class Restarted(Healing):
    def stale_former_master(self) -> list:
        """The master restarts from an older AOF as a replica of itself. Its replicas still follow it."""
        master, *replicas = nodes = self.system(*AOF)
        fill(master, "early", 10)
        shutil.copytree(master.folder / "appendonlydir", master.folder / "older")
        fill(master, "later", 500)
        for replica in replicas:
            replica.wait_linked()
        self.kill(nodes)
        shutil.rmtree(master.folder / "appendonlydir")
        (master.folder / "older").rename(master.folder / "appendonlydir")
        # The delay gives its replicas the time to reconnect during a save.
        master.options += [f"replicaof 127.0.0.1 {master.port}", "repl-diskless-sync-delay 2"]
        master.start()
        return nodes

    def stale_only_master(self) -> list:
        """After a failover, the old master restarts as a master, and the promoted node as a replica of itself."""
        old, promoted = nodes = self.system(*AOF, replicas=1)
        fill(old, "early", 100)
        promoted.wait_linked()
        await_aof(promoted)
        old.stop()
        promoted.command("REPLICAOF", "NO", "ONE")
        fill(promoted, "later", 20)
        old.start()
        promoted.stop()
        promoted.options.append(f"replicaof 127.0.0.1 {promoted.port}")
        promoted.start()
        return nodes

    def test_the_kept_replica_does_not_copy_the_node_that_is_saved(self):
        stale, kept, other = nodes = self.stale_former_master()
        self.assertIn(offered_nodes(self.look(nodes=nodes)), ([kept.address], [other.address]))
        change = self.heal("--keep", kept.address, nodes=nodes, confirmed=True)
        self.assertEqual([count_keys(node, "later") for node in nodes], [500] * 3, change)
        self.assertIn(b"early:9", Path(self.saved(change, stale)["file"]).read_bytes())
        self.assert_one_master(nodes, kept)

    def test_the_replicas_of_the_kept_node_are_saved_before_they_copy_it(self):
        stale, *replicas = nodes = self.stale_former_master()
        change = self.heal("--keep", stale.address, nodes=nodes, confirmed=True)
        for replica in replicas:
            self.assertIn(b"later:499", Path(self.saved(change, replica)["file"]).read_bytes())
        self.assert_one_master(nodes, stale)

    def test_a_start_role_does_not_outrank_newer_data(self):
        _, promoted = nodes = self.stale_only_master()
        self.heal(nodes=nodes, confirmed=True, code=6, outcome="refused")
        self.assertEqual(offered_nodes(self.look(nodes=nodes)), [promoted.address])
        self.heal("--keep", promoted.address, nodes=nodes, confirmed=True)
        self.assertEqual([count_keys(node, "later") for node in nodes], [20, 20])
        self.assert_one_master(nodes, promoted)

    def test_equal_key_counts_do_not_decide_against_a_restarted_master(self):
        for leave in (("NO", "ONE"), ("127.0.0.1", 1)):
            with self.separate_case(leave=leave):
                master, stale = nodes = self.written(*AOF, replicas=1)
                stale.command("REPLICAOF", *leave)
                master.command("SET", "one", "newer")
                master.stop()
                master.start()
                self.assertCountEqual(offered_nodes(self.look(nodes=nodes)), [master.address, stale.address])

    def test_status_notices_an_older_rdb_with_as_many_keys(self):
        master, replica = nodes = self.written(replicas=1)
        master.save()
        master.command("SET", "one", "newer")
        replica.wait_linked()
        master.stop()
        master.options.append("repl-diskless-sync-delay 600")
        master.start()
        findings = self.start("status", nodes=nodes).finish().document["findings"]
        self.assertIn("MASTER_OUTDATED", [finding["code"] for finding in findings])
        self.heal("--keep", replica.address, nodes=nodes)
        self.assertEqual(master.command("GET", "one"), b"newer")

    def test_a_node_that_cannot_be_saved_after_the_promotion_keeps_its_data(self):
        old, promoted = nodes = self.stale_only_master()
        old.command("SET", "own", 1)
        running = self.start("heal", "--apply", "--keep", promoted.address, "--confirm", old.address, nodes=nodes, env=dying.at_intent("promote"))
        running.until_stopped()
        old.command("ACL", "SETUSER", "default", "-psync", "-sync", "-dump")
        change = self.read(running.go_on().finish())
        self.assertEqual((change.code, old.command("GET", "own"), is_master(promoted)), (9, b"1", True), change)
        old.command("ACL", "SETUSER", "default", "+@all")
        change = self.heal("--keep", promoted.address, nodes=nodes, confirmed=True)
        self.assertIn(b"own", Path(self.saved(change, old)["file"]).read_bytes())
        self.assert_one_master(nodes, promoted)

    def test_a_node_that_is_attached_before_its_save_is_reported(self):
        old, promoted = nodes = self.stale_only_master()
        old.command("SET", "own", 1)
        running = self.start("heal", "--apply", "--keep", promoted.address, "--confirm", old.address, nodes=nodes, env=dying.at_send("*3\r\n$9\r\nREPLICAOF"))
        running.until_stopped()
        follow(old, promoted.port)
        await_link(old, "up")
        self.assert_says(self.finished(running.go_on(), 9, "incomplete"), "WRITES_NOT_SAVED", old.address)
        self.assert_one_master(nodes, promoted)

    def test_the_save_of_an_earlier_run_counts(self):
        old, promoted = nodes = self.stale_only_master()
        old.command("SET", "own", 1)
        self.start("heal", "--apply", "--keep", promoted.address, "--confirm", old.address, nodes=nodes, env=dying.at_intent("demote", how="die")).finish()
        follow(old, promoted.port)
        await_link(old, "up")
        self.change("resume", "--yes")
        self.assert_one_master(nodes, promoted)

    def test_a_kept_node_that_was_overwritten_meanwhile_is_not_promoted(self):
        old, promoted = nodes = self.stale_only_master()
        running = self.start("heal", "--apply", "--keep", promoted.address, "--confirm", old.address, nodes=nodes, env=dying.at_intent("promote"))
        running.until_stopped()
        follow(promoted, old.port)
        await_link(promoted, "up")
        change = self.read(running.go_on().finish())
        self.assertEqual((change.code, change.result["errors"][0]["code"]), (8, "DATA_REPLACED"), change)
        self.assert_one_master(nodes, old)


class Choices(Healing):
    def test_diverged_masters_get_no_recommendation(self):
        one, other, _ = nodes = self.split()
        one.command("SET", "x", 1)
        other.command("SET", "y", 1)
        self.assertCountEqual(offered_nodes(self.look(nodes=nodes)), [one.address, other.address])

    def test_status_and_heal_name_the_same_replica(self):
        master, ahead, _ = nodes = self.split()
        fill(ahead, "later", 3)
        follow(ahead, ahead.port)
        findings = self.start("status", nodes=nodes).finish().document["findings"]
        [finding] = [one for one in findings if one["code"] == "MASTER_OUTDATED"]
        self.assertIn(ahead.address, finding["message"])
        self.assertEqual(offered_nodes(self.look(nodes=nodes)), [ahead.address])
        self.assertEqual(self.heal("--keep", ahead.address, nodes=nodes).result["lostBytes"], 0)
        self.assertEqual(count_keys(master, "later"), 3)

    def test_a_linked_replica_is_kept_by_a_hand_over(self):
        one, other, linked = nodes = self.split()
        other.command("SET", "y", 1)
        with Writer([one.address], rate=500) as writer:
            eventually("it writes", lambda: one.command("DBSIZE") > 50)
            change = self.heal("--keep", linked.address, nodes=nodes, confirmed=True)
            self.assertEqual(writer.stop(master=linked.address).lost, 0, change)
        self.assertIn(["SET", "y", "1"], commands_in(self.saved(change, other)["file"]))
        self.assert_one_master(nodes, linked)

    def test_a_replica_that_hears_an_unreachable_master_is_not_promoted(self):
        master, replica, _ = nodes = self.written("repl-ping-replica-period 1")
        master.command("CONFIG", "SET", "bind", "127.0.0.2")
        plan = self.look("--keep", replica.address, nodes=nodes)
        self.assertEqual([check["name"] for check in plan["checks"]], ["witness-alive"], plan)

    def test_the_own_keys_of_a_writable_replica_are_saved(self):
        _, stray, _ = nodes = self.written("replica-read-only no")
        follow(stray, stray.port)
        stray.command("SET", "local", 1)
        change = self.heal(nodes=nodes, confirmed=True)
        self.assertIn(b"local", Path(self.saved(change, stray)["file"]).read_bytes())

    def test_a_replica_that_is_left_to_its_resync_makes_the_loss_unknown(self):
        master, restarted, stray = nodes = self.written(*AOF)
        await_aof(restarted)
        master.command("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        restarted.stop()
        restarted.start()
        eventually("it has loaded the AOF", lambda: restarted.info("persistence")["loading"] == "0")
        follow(stray, stray.port)
        running = self.start("heal", "--apply", "--yes", nodes=nodes, env=dying.at_intent("repoint")).until_stopped()
        master.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        change = self.finished(running.go_on())
        self.assertIsNone(change.result["lostBytes"], change)
        self.assertIn(restarted.address, change.result["lostReason"])

    def test_the_lock_key_is_no_write_of_an_empty_master(self):
        [empty] = self.system(replicas=0)
        nodes = [empty, *self.written(replicas=1)]
        self.heal(nodes=nodes)
        self.assert_one_master(nodes, nodes[1])

    def test_a_flushed_second_master_does_not_outdate_the_plan(self):
        one, other, _ = nodes = self.split(shared=20)
        other.command("FLUSHALL")
        self.heal(nodes=nodes)
        self.assert_one_master(nodes, one)

    def test_a_dead_replica_is_no_dead_end(self):
        master, replica, dead = nodes = self.written()
        dead.stop()
        follow(master, master.port)
        [kept] = offered_nodes(self.look(nodes=nodes))
        self.heal("--keep", kept, nodes=nodes, confirmed=True)
        self.assertEqual([node.address for node in (master, replica) if is_master(node)], [kept])

    def test_the_last_running_node_can_be_kept(self):
        _, last, dead = nodes = self.written()
        self.kill(nodes)
        dead.stop()
        self.heal("--keep", last.address, nodes=nodes, confirmed=True)
        self.assertEqual((is_master(last), last.command("GET", "one")), (True, b"1"))

    def test_an_emergency_failover_saves_a_replica_of_its_target(self):
        master, behind, ahead = nodes = self.written()
        follow(behind, 1)
        master.command("SET", "last", 1)
        ahead.wait_linked()
        self.kill(nodes)
        follow(behind, master.port)
        follow(ahead, behind.port)
        flags = ("--accept-data-loss", "--promote", behind.address, "--confirm", master.address)
        running = self.start("failover", *flags, nodes=nodes, env=dying.at_intent(f"detach-{ahead.address}")).until_stopped()
        self.assertEqual((is_master(behind), ahead.info()["master_port"]), (True, "1"))
        self.assertIn(["SET", "last", "1"], commands_in(self.saved(self.finished(running.go_on()), ahead)["file"]))


class RemainingFaults(Healing):
    def break_link(self, replica: Server) -> None:
        replica.command("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        replica.command("CLIENT", "KILL", "TYPE", "master")

    def test_a_broken_link_is_not_nothing_to_do(self):
        nodes = self.written()
        self.break_link(nodes[1])
        self.look(nodes=nodes, code=1)
        self.assert_says(self.heal(nodes=nodes, code=6, outcome="refused"), "REPLICA_LINK_DOWN", "", hint="^redisctl doctor")

    def test_a_partial_repair_is_no_success(self):
        master, broken, stray = nodes = self.written()
        self.break_link(broken)
        follow(stray, stray.port)
        self.assert_says(self.heal(nodes=nodes, code=9, outcome="incomplete"), "REPLICA_LINK_DOWN", "", hint="^redisctl doctor")
        self.assertEqual(stray.info()["master_port"], str(master.port))
        self.assert_journals_closed()


class OutdatedSentinels(Watched):
    down_after = 30_000

    def test_sentinels_that_report_a_replica_are_corrected(self):
        nodes = self.written()
        for sentinel in self.sentinels:
            self.mislead(sentinel, nodes[1])
        self.change("heal", "--apply", "--yes", nodes=nodes)
        self.assert_sentinels_name(nodes[0])
        self.assert_one_master(nodes, nodes[0])
