"""Outages that the hint of `status` must end, and ordinary instances that a failover must keep as they are."""
import shlex
import time

import speed
from changing import Changing, is_master
from instance import NAME
from servers import Server, eventually
from watched import Watched

KEYS = 200
AOF = ("appendonly yes", "appendfsync always")
LATE_RESYNC = ["repl-diskless-sync yes", "repl-diskless-sync-delay 8"]


class Outages(Changing):
    def filled(self, *options: str, **how) -> list[Server]:
        nodes = self.system(*options, **how)
        nodes[0].command("MSET", *(word for number in range(KEYS) for word in (f"key:{number}", number)))
        for replica in nodes[1:]:
            replica.wait_linked()
        return nodes

    def findings(self, nodes: list[Server], *arguments: str) -> list[dict]:
        return self.start("status", *arguments, nodes=nodes).finish().document["findings"]

    def paste(self, hint: str, name: str, **how):
        command, *words = shlex.split(hint)[1:]
        return self.change(command, *words, "--confirm", name, **how)

    def assert_has_data(self, node: Server, keys: int = KEYS) -> None:
        self.assertEqual(len(node.command("KEYS", "key:*")), keys)

    def promoted(self, nodes: list[Server], change) -> Server:
        return next(node for node in nodes if node.address == change.result["to"])

    def restart(self, *nodes: Server) -> None:
        for node in nodes:
            node.stop()
            node.start()

    def recover_from_empty_master(self, nodes: list[Server], named: list[Server]) -> None:
        nodes[0].options += LATE_RESYNC
        self.restart(nodes[0])
        nodes[0].command("SET", "after-the-restart", 1)
        first = self.findings(named)[0]
        self.assertEqual(first["code"], "MASTER_EMPTIED")
        change = self.paste(first["hint"], named[0].address)
        self.assert_one_master(nodes, self.promoted(nodes, change), seconds=10)
        for node in nodes:
            self.assert_has_data(node)
        self.assertIn("saved", change.result["lostReason"])

    def replace_hung_master(self) -> None:
        nodes = self.filled()
        nodes[0].freeze()
        change = self.emergency(nodes)
        speed.at_most(change.answer.seconds, 20, "replacing a master that has just hung")
        self.assertLess(change.answer.seconds, 55, "it waited for repl-timeout")
        self.assert_one_master(nodes[1:], self.promoted(nodes, change))


class WithoutSentinels(Outages):
    def test_the_user_chooses_between_restarted_replicas(self):
        master, behind, ahead = nodes = self.filled(*AOF)
        behind.stop()
        master.command("SET", "key:late", 1)
        ahead.wait_linked()
        master.stop()
        self.restart(behind, ahead)
        refused = self.emergency(nodes, code=6, outcome="refused")
        self.assert_says(refused, "REFUSED", "", f"{ahead.address}: {KEYS + 1} keys, no replication offset, last save", f"--promote {ahead.address}")
        self.paste(self.findings(nodes)[0]["hint"], master.address)
        self.assert_one_master([ahead, behind], ahead)
        self.assert_has_data(behind, KEYS + 1)

    def test_a_restarted_replica_is_backed_up(self):
        for version in ("installed", "6.0", "valkey-9"):
            with self.subTest(version=version):
                master, replica = nodes = self.filled(*AOF, replicas=1, version=version)
                with master.client() as client:
                    client.command("SELECT", 3)
                    client.command("HSET", b"binary\xff", "field", "x" * 1000)
                    client.command("EXPIRE", b"binary\xff", 1000)
                if version != "6.0":
                    master.command("FUNCTION", "LOAD", "#!lua name=kept\nredis.register_function('one', function() return 1 end)")
                replica.wait_linked()
                master.stop()
                self.restart(replica)
                folder = self.state / version
                answer = self.start("backup rdb", "--dir", folder, nodes=nodes).finish()
                self.assertEqual(answer.code, 0, answer)
                self.assertFalse(is_master(replica))
                file, = folder.rglob("*.rdb")
                with Server(dump=file.read_bytes(), version=version) as loaded, loaded.client() as client:
                    self.assert_has_data(loaded)
                    if version != "6.0":
                        self.assertEqual(client.command("FCALL", "one", 0), 1)
                    client.command("SELECT", 3)
                    self.assertEqual(client.command("HGET", b"binary\xff", "field"), b"x" * 1000)
                    self.assertTrue(0 < client.command("TTL", b"binary\xff") <= 1000)

    def test_a_hung_master_is_replaced_before_repl_timeout(self):
        self.replace_hung_master()

    def test_a_hint_that_is_pasted_late_changes_nothing(self):
        master, *_ = nodes = self.filled(*AOF)
        self.kill(nodes)
        hint = self.findings(nodes)[0]["hint"]
        master.start()
        self.assertIn(master.address, self.paste(hint, master.address, outcome="noop").answer.err)
        self.assert_one_master(nodes, master, seconds=10)
        self.kill(nodes)
        successor = self.promoted(nodes, self.paste(hint, master.address))
        self.assertIn(successor.address, self.paste(hint, master.address, outcome="noop").answer.err)
        self.assert_one_master(nodes[1:], successor)

    def test_an_empty_master_is_replaced(self):
        nodes = self.filled()
        self.recover_from_empty_master(nodes, nodes)

    def test_a_master_that_loaded_an_older_rdb_is_replaced(self):
        self.recover_from_older_rdb(self.filled(), missing=1)

    def test_an_older_rdb_is_recognized_before_redis_7(self):
        self.recover_from_older_rdb(self.filled(version="6.2"), missing=10)

    def recover_from_older_rdb(self, nodes: list[Server], missing: int) -> None:
        nodes[0].command("DEL", *(f"key:{number}" for number in range(missing)))
        nodes[0].save()
        for number in range(missing):
            nodes[0].command("SET", f"key:{number}", number)
        for replica in nodes[1:]:
            replica.wait_linked()
        time.sleep(2)  # uptimes are whole seconds
        self.recover_from_empty_master(nodes, nodes)

    def test_detached_replicas_replace_a_dead_master(self):
        master, *replicas = nodes = self.filled()
        self.kill(nodes)
        for replica in replicas:
            replica.command("REPLICAOF", "127.0.0.1", 1)
        hint = self.findings(nodes)[0]["hint"]
        self.assertIn(f"--failed {master.address}", hint)
        self.assert_one_master(replicas, self.promoted(nodes, self.paste(hint, master.address)))
        self.assert_has_data(replicas[0])

    def test_an_empty_master_is_recognized_from_its_replica_alone(self):
        nodes = self.filled(replicas=1)
        self.recover_from_empty_master(nodes, nodes[1:])

    def test_heal_refers_to_the_failover_for_an_empty_master(self):
        nodes = self.filled()
        nodes[0].options += LATE_RESYNC
        self.restart(nodes[0])
        change = self.change("heal", "--apply", "--yes", nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "master-emptied", hint=f"redisctl failover .*--failed {nodes[0].address}")

    def test_lost_data_is_reported_after_the_resync(self):
        for options, codes in (((), ["DATA_LOST"]), (AOF, [])):
            with self.subTest(options=options):
                master, replica = nodes = self.filled(*options, replicas=1)
                time.sleep(2)  # uptimes are whole seconds
                self.restart(master)
                replica.wait_linked()
                self.assertEqual([finding["code"] for finding in self.findings(nodes)], codes)
                master.command("CONFIG", "RESETSTAT")
                self.assertEqual(self.findings(nodes), [])

    def test_a_broken_chain_has_a_successor(self):
        master, first, middle = nodes = self.filled()
        last = self.enterContext(Server(replica_of=middle)).wait_linked()
        master.stop()
        middle.stop()
        change = self.paste(self.findings([*nodes, last])[0]["hint"], master.address)
        self.assert_one_master([first, last], self.promoted([first, last], change))

    def test_a_chain_stays_a_chain(self):
        master, target, middle = nodes = self.filled()
        last = self.enterContext(Server(replica_of=middle)).wait_linked()
        self.change("failover", "--promote", target.address, "--yes", nodes=nodes)
        self.assertEqual(last.info()["master_port"], str(middle.port))
        target.stop()
        self.emergency(nodes, "--promote", master.address)
        master.command("SET", "key:late", 1)
        eventually("the chain replicates", lambda: last.command("EXISTS", "key:late"))
        self.assertEqual(last.info()["master_port"], str(middle.port))


class WithSentinels(Watched, Outages):
    down_after = 60_000

    def test_a_hung_master_is_replaced_before_they_notice(self):
        self.replace_hung_master()

    def test_an_empty_master_is_replaced(self):
        nodes = self.filled()
        self.recover_from_empty_master(nodes, nodes)
        self.assert_sentinels_name(next(filter(is_master, nodes)))

    def test_heal_attaches_an_old_master_with_a_new_history(self):
        old, *replicas = nodes = self.filled(*AOF)
        self.kill(nodes)
        new = self.promoted(nodes, self.emergency(nodes))
        old.start()
        self.assertIn("SPLIT_BRAIN", [finding["code"] for finding in self.findings(replicas)])
        self.change("heal", "--apply", "--keep", new.address, "--confirm", replicas[0].address, nodes=replicas)
        self.assert_one_master(nodes, new, seconds=10)

    def test_the_target_has_a_replica_that_they_do_not_know(self):
        _, target, _ = nodes = self.filled()
        last = self.enterContext(Server(replica_of=target)).wait_linked()
        self.change("failover", "--engine", "sentinel", "--promote", target.address, "--yes", nodes=nodes)
        self.assert_one_master([*nodes, last], target, seconds=10)

    def test_one_runs_the_reconfig_script_as_the_leader(self):
        calls, script = self.state / "calls", self.state / "script"
        script.write_text(f'#!/bin/sh\necho "$2" >> {calls}\n')
        script.chmod(0o755)
        calls.touch()
        self.sentinel_options = (f"sentinel client-reconfig-script {NAME} {script}",)
        nodes = self.filled()
        self.assertIn("client-reconfig-script", " ".join(self.plan("failover", "--engine", "sentinel-ahead", nodes=nodes)["notes"]))
        self.change("failover", "--yes", nodes=nodes)
        eventually("the leader has run it", lambda: calls.read_text().split().count("leader") == 1)
