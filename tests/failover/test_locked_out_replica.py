"""A replica that could not log in before a change neither delays it nor makes it fail."""
from changing import PASSWORD, Changing


class LockedOutReplica(Changing):
    def setUp(self):
        super().setUp()
        self.nodes = self.written(f"masterauth {PASSWORD}", password=PASSWORD)
        self.master, self.target, self.broken = self.nodes
        self.broken.command("CONFIG", "SET", "masterauth", "wrong")
        self.broken.command("CLIENT", "KILL", "TYPE", "master")
        self.confirmed = ("--confirm", self.master.address)

    def test_an_emergency_failover_restores_writes_without_it(self):
        self.target.command("CONFIG", "SET", "min-replicas-to-write", 1)
        self.kill(self.nodes)
        change = self.change("failover", "--accept-data-loss", "--promote", self.target.address, *self.confirmed, nodes=self.nodes)
        self.target.command("SET", "after", 1)
        self.assertIn("masterauth", " ".join(change.result["achieved"]))
        self.assertEqual(self.broken.info()["master_port"], str(self.target.port))
        self.assert_journals_closed()

    def test_a_flush_names_it(self):
        answer = self.start("flush", "--all", *self.confirmed, nodes=self.nodes).finish()
        self.assertEqual(answer.code, 0, answer)
        errors = {node["name"]: node["error"]["code"] for node in answer.document["items"][0]["nodes"] if node["error"]}
        self.assertEqual(errors, {self.broken.address: "NOT_FOLLOWED"})

    def test_a_restore_does_not_wait_a_minute_for_it(self):
        self.master.save()
        flags = (self.master.folder / "dump.rdb", "--merge", "--no-safety-backup", *self.confirmed)
        answer = self.start("restore rdb", *flags, nodes=self.nodes).finish(45)
        self.assertEqual((answer.code, "REPLICA_BEHIND" in answer.out), (0, True), answer)
