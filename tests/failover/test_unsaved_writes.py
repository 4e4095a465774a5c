"""No hint and no change repairs the link of a replica that has the only copy of some writes."""
from pathlib import Path

import dying
from changing import PASSWORD
from healing import Healing, await_link, commands_in
from program import redisctl
from servers import Server

ORDERS = 80


class DemotedMaster(Healing):
    def demoted(self, *setting):
        """[master, the former master]: it accepted orders while it was cut off, and cannot link because of this setting."""
        old, new = self.written(replicas=1, password=PASSWORD)
        new.command("REPLICAOF", "NO", "ONE")
        new.command("MSET", *(word for number in range(2 * ORDERS) for word in (f"new:{number}", number)))
        for number in range(ORDERS):
            old.command("SET", f"order:{number}", number)
        old.command("CONFIG", "SET", *setting)
        old.command("REPLICAOF", new.host, new.port)
        return [new, old]

    def ask(self, *words, nodes, **how):
        return redisctl(*words, *self.hosts(nodes), "--json", env={"XDG_STATE_HOME": str(self.state), "REDISCLI_AUTH": PASSWORD}, **how)

    def suggested_commands(self, command, nodes):
        findings = self.ask(command, nodes=nodes).document["findings"]
        return {finding["hint"].split()[1] for finding in findings if finding["node"] == nodes[1].address and finding["code"].startswith("REPLICA_")}

    def assert_orders_saved(self, change, node):
        self.assertEqual(sum(words[0] == "SET" and words[1].startswith("order:") for words in commands_in(self.saved(change, node)["file"])), ORDERS)

    def test_the_one_hint_saves_the_writes_and_then_repairs_the_link(self):
        new, old = nodes = self.demoted("masterauth", "")
        for command in ("status", "doctor"):
            self.assertEqual(self.suggested_commands(command, nodes), {"heal"})
        self.assert_orders_saved(self.heal(nodes=nodes, confirmed=True), old)
        self.assert_one_master(nodes, new)

    def test_changes_that_can_repair_the_link_are_refused(self):
        _, old = nodes = self.demoted("masterauth", "")
        rotation = ["password", "rotate", "--new-password-file", self.state / "new"]
        for words in (["password", "sync"], rotation, ["config", "set", "masterauth", "--value-stdin"]):
            answer = self.ask(*words, "--yes", nodes=nodes, input=PASSWORD)
            self.assertEqual(answer.code, 6, answer)
            self.assertIn("DATA_AT_RISK", answer.said)
            self.assertIn("redisctl heal", answer.said)
        self.assertEqual((old.command("CONFIG", "GET", "masterauth")[1], len(old.command("KEYS", "order:*"))), (b"", ORDERS))
        self.assertEqual(self.ask("config", "set", "min-replicas-to-write", "0", "--yes", nodes=nodes).code, 0)

    def test_a_planned_failover_is_refused(self):
        new, old = self.demoted("masterauth", "")
        third = self.enterContext(Server(password=PASSWORD, replica_of=new)).wait_linked()
        new.command("CONFIG", "SET", "masterauth", PASSWORD)
        change = self.change("failover", "--promote", third.address, "--yes", nodes=[new, old, third], code=6, outcome="refused")
        self.assertEqual(change.result["errors"][0]["code"], "DATA_AT_RISK", change)

    def test_writes_without_a_common_history_are_saved_too(self):
        new, old = nodes = self.demoted("masterauth", "")
        # As after a restart from an AOF.
        for _ in range(2):
            old.command("REPLICAOF", "NO", "ONE")
            old.command("REPLICAOF", new.host, new.port)
        # Whether it has writes of its own is unknown. That proposes no heal, but blocks the repair of the link.
        self.assertEqual(self.suggested_commands("status", nodes) & {"heal", "password"}, {"password"})
        refused = self.ask("password", "sync", "--yes", nodes=nodes)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn(f"redisctl heal --keep {new.address}", refused.said)
        change = self.heal("--keep", new.address, nodes=nodes, confirmed=True)
        self.assertIn(b"order:79", Path(self.saved(change, old)["file"]).read_bytes())
        self.assert_one_master(nodes, new)

    def test_exec_and_resync_replica_lead_to_heal_too(self):
        _, old = nodes = self.demoted("masterauth", "wrong")
        env = {"XDG_STATE_HOME": str(self.state), "REDISCLI_AUTH": PASSWORD}
        confirmed = [*self.hosts(nodes), "--confirm", nodes[0].address]
        for words in (["exec", *confirmed, "--node", old.address, "--", "config", "set", "timeout", "0", "MASTERAUTH", PASSWORD],
                      ["exec", *confirmed, "--", "ACL", "SETUSER", "default", "nopass"], ["resync-replica", old.address, *confirmed]):
            answer = redisctl(*words, env=env)
            self.assertEqual(answer.code, 6, answer)
            self.assertIn("redisctl heal", answer.err)
            self.assertNotIn("password sync", answer.said)
        self.assertEqual(len(old.command("KEYS", "order:*")), ORDERS)

    def test_a_link_that_heal_cannot_repair_may_be_repaired_after_the_save(self):
        _, old = nodes = self.demoted("masteruser", "unknown", "masterauth", PASSWORD)
        repair = ("config", "set", "masteruser", "default", "--node", old.address, "--yes")
        self.assertEqual(self.ask(*repair, nodes=nodes).code, 6)
        self.assert_orders_saved(self.heal(nodes=nodes, confirmed=True, code=9, outcome="incomplete"), old)
        self.assertNotIn("heal", self.suggested_commands("status", nodes))
        answer = self.ask(*repair, nodes=nodes)
        self.assertEqual(answer.code, 0, answer)
        await_link(old, "up")

    def test_heal_does_not_wait_for_a_link_that_an_acl_forbids(self):
        new, old = nodes = self.demoted("masteruser", "replicator", "masterauth", PASSWORD)
        new.command("ACL", "SETUSER", "replicator", "on", f">{PASSWORD}", "+ping", "+replconf")
        change = self.heal(nodes=nodes, confirmed=True, code=9, outcome="incomplete")
        self.assert_orders_saved(change, old)
        self.assertNotIn("replicas-linked", change.steps())

    def test_the_local_writes_of_a_writable_replica(self):
        master, replica = nodes = self.written(replicas=1, password=PASSWORD)
        replica.command("CONFIG", "SET", "masterauth", "wrong", "replica-read-only", "no")
        replica.command("CLIENT", "KILL", "TYPE", "master")
        replica.command("SET", "local-order", 1)
        master.command("SET", "two", 2)
        self.assertEqual(self.suggested_commands("status", nodes), {"heal"})
        self.assertEqual(self.ask("password", "sync", "--yes", nodes=nodes).code, 6)
        change = self.heal(nodes=nodes, confirmed=True)
        self.assertIn(b"local-order", Path(self.saved(change, replica)["file"]).read_bytes())
        await_link(replica, "up")

    def test_a_writable_replica_that_stays_disconnected_accepts_nothing_after_its_save(self):
        master, replica = nodes = self.written(replicas=1, password=PASSWORD)
        master.command("ACL", "SETUSER", "replicator", "on", f">{PASSWORD}", "+ping")
        replica.command("CONFIG", "SET", "masteruser", "replicator", "replica-read-only", "no")
        replica.command("CLIENT", "KILL", "TYPE", "master")
        self.ask("heal", "--apply", "--confirm", master.address, nodes=nodes)
        self.assertEqual(replica.info()["slave_read_only"], "1")
        self.assertNotIn("heal", self.suggested_commands("status", nodes))
        replica.command("CONFIG", "SET", "replica-read-only", "no")
        self.assertEqual(self.suggested_commands("status", nodes), {"heal"})

    def test_a_full_resync_saves_the_keys_of_a_replica_that_was_writable(self):
        master, replica = nodes = self.written(replicas=1, password=PASSWORD)
        replica.command("CONFIG", "SET", "replica-read-only", "no")
        replica.command("MSET", *(word for number in range(ORDERS) for word in (f"order:{number}", 1)))
        replica.command("CONFIG", "SET", "replica-read-only", "yes")
        self.assertEqual(self.ask("resync-replica", replica.address, "--full", "--confirm", master.address, nodes=nodes).code, 0)
        self.assertEqual([file.read_bytes().count(b"order:") for file in self.state.rglob("*.rdb")], [ORDERS])

    def test_no_other_finding_suggests_the_repair_of_the_link(self):
        new, _ = nodes = self.demoted("masterauth", "")
        new.command("CONFIG", "SET", "min-replicas-to-write", 1)
        for command in ("status", "doctor"):
            self.assertNotIn("password sync", self.ask(command, nodes=nodes).out)

    def test_a_resumed_password_change_is_refused(self):
        master, replica = nodes = self.written(replicas=1, password=PASSWORD)
        killed = self.change("password rotate", "--new-password-file", self.state / "new", "--yes", nodes=nodes, code=None,
                             env=dying.at_intent("masterauth", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)
        for words in (["REPLICAOF", "NO", "ONE"], ["SET", "order", 1], ["CONFIG", "SET", "masterauth", ""], ["REPLICAOF", master.host, master.port]):
            replica.command(*words)
        for command in ("resume", "abort"):
            change = self.change(command, "--yes", nodes=nodes, code=6, outcome="refused")
            self.assertEqual(change.result["errors"][0]["code"], "DATA_AT_RISK", change)
        self.assertEqual(replica.command("EXISTS", "order"), 1)

    def test_a_replica_that_is_only_behind_keeps_its_repair(self):
        master, replica = nodes = self.written(replicas=1, password=PASSWORD)
        replica.command("CONFIG", "SET", "masterauth", "")
        replica.command("CLIENT", "KILL", "TYPE", "master")
        master.command("DEL", "one")
        self.assertEqual(self.suggested_commands("status", nodes), {"password"})
        self.change("password sync", "--yes", nodes=nodes)
        await_link(replica, "up")
