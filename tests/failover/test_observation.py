"""All commands see the same instance, and judge it by the same rules."""
import dying
from changing import Changing, is_master
from instance import NAME
from links import DOWN, Relay
from program import redisctl
from servers import eventually

SAVES = "save 3600 1"


class Observation(Changing):
    def ask(self, command, master, *arguments):
        return self.start(command, *arguments, nodes=[master]).finish()

    def warnings(self, master, *arguments):
        return [finding for finding in self.ask("doctor", master, *arguments).document["findings"] if finding["severity"] != "info"]

    def closed_gates(self, master, *arguments):
        item, = self.ask("upgrade check", master, *arguments).document["items"]
        return [gate["gate"] for gate in item["gates"] if not gate["ok"]]

    def test_sentinels_are_found_from_the_master_alone(self):
        master = self.start_instance(SAVES, quorum=5, down_after=30_000).master
        for command in ("status", "doctor", "sentinel check"):
            answer = self.ask(command, master)
            self.assertEqual(answer.code, 1, answer)
            self.assertIn("SENTINEL_NO_QUORUM", [finding["code"] for finding in answer.document["findings"]], answer)
        item, = self.ask("upgrade check", master).document["items"]
        self.assertEqual((item["ready"], item["instance"]), (False, master.address), "backups are filed under this name")

    def test_a_master_that_the_sentinels_will_demote_is_not_taken_for_a_standalone(self):
        instance = self.start_instance(sentinels=1, quorum=1, down_after=60_000)
        stray = instance.replicas[0]
        self.assertEqual(self.ask("backup rdb", instance.master, "--dir", self.state / "backups").code, 0)
        # Keeps the Sentinel from ending the split brain before redisctl sees it.
        instance.sentinels[0].command("SENTINEL", "SET", NAME, "rename-command", "SLAVEOF", "ECHO")
        stray.command("REPLICAOF", "NO", "ONE")
        backup, = (self.state / "backups").rglob("*.rdb")

        def ask_stray(command, *arguments):
            eventually("the Sentinel is connected", lambda: stray.info("stats")["pubsub_channels"] == "1")
            return self.ask(command, stray, *arguments)

        for command in (("flush", "--all", "--dry-run"), ("restore rdb", backup, "--merge", "--dry-run"),
                        ("backup rdb", "--dir", self.state / "backups", "--retain", "1")):
            answer = ask_stray(*command)
            self.assertEqual(answer.code, 6, answer)
            self.assertIn("NO_MASTER", answer.out)
        written = redisctl("exec", "--host", stray.address, "--", "SET", "key", "value")
        self.assertEqual(written.code, 6, written)
        self.assertEqual((list((self.state / "backups").rglob("*.rdb")), stray.command("EXISTS", "key")), ([backup], 0))
        for command in "master-info", "replica-lag":
            answer = ask_stray(command)
            self.assertIn("SPLIT_BRAIN", [finding["code"] for finding in answer.document["findings"]], answer)
        self.assertIn("SPLIT_BRAIN", ask_stray("metrics").out)
        self.assertIn("critical", ask_stray("watch", "--duration", "1s").out)
        waited = ask_stray("wait", "--for", "healthy", "--timeout", "6s")
        self.assertNotEqual(waited.code, 0, waited)
        self.assertIn("SPLIT_BRAIN", waited.said)
        self.assertIn(instance.master.address, ask_stray("haproxy generate").document["items"][0]["text"])

    def test_sentinels_that_froze_just_now_have_no_vote(self):
        instance = self.start_instance(down_after=60_000)
        for sentinel in instance.sentinels[1:]:
            sentinel.freeze()
        answer = self.start("sentinel check", *instance.flags(instance.sentinels[0])).finish()
        self.assertEqual((answer.code, answer.document["items"][0]["canFailOver"]), (1, False), answer)

    def test_a_dead_replica_that_only_the_sentinels_list_is_not_overlooked(self):
        instance = self.start_instance(sentinels=1, quorum=1, down_after=60_000)
        dead = instance.replicas[1]
        dead.stop()
        eventually("the master has noticed", lambda: instance.master.info()["connected_slaves"] == "1")
        self.assertIn(dead.address, [finding["node"] for finding in self.ask("replica-lag", instance.master).document["findings"]])
        named = self.start("config set", "maxmemory", "1gb", "--dry-run", *instance.flags()).finish()
        discovered = self.ask("config set", instance.master, "maxmemory", "1gb", "--dry-run")
        self.assertNotEqual(named.code, 0, named)
        self.assertEqual(discovered.code, named.code, discovered)

    def test_a_standalone_server_with_subscribers_is_not_searched_for_sentinels(self):
        master, = self.system(replicas=0)
        self.enterContext(master.client()).command("SUBSCRIBE", "orders")
        master.command("CONFIG", "RESETSTAT")
        answer = self.ask("master-info", master)
        self.assertEqual(answer.code, 0, answer)
        self.assertNotIn("cmdstat_subscribe", master.info("commandstats"))

    def test_a_read_survives_a_closed_connection(self):
        master, = self.system(replicas=0)
        relay = self.enterContext(Relay(master.address))
        relay.delay(0.5, DOWN)  # the reply is still in transit when the connection is reset
        for command, request in ("metrics", "keyspace"), ("dbsize", "keyspace"), ("keys", "SCAN"), ("bigkeys", "SCAN"):
            running = self.start(command, "--host", relay.address, "--timeout", "30s", env=dying.at_send(request)).until_stopped()
            relay.reset()
            answer = running.go_on().finish()
            self.assertEqual(answer.code, 0, answer)

    def test_a_disabled_acl_command_does_not_prevent_a_failover(self):
        nodes = self.written('rename-command ACL ""')
        promoted = self.change("failover", "--yes", nodes=nodes).result["to"]
        self.assertEqual([node.address for node in nodes if is_master(node)], [promoted])

    def test_a_frozen_replica_gets_the_same_verdict_from_the_master_and_from_a_sentinel(self):
        instance = self.start_instance(SAVES, "repl-timeout 300", sentinels=1, quorum=1, down_after=30_000)
        instance.replicas[1].freeze()
        eventually("it is silent", lambda: any(int(line.rpartition("lag=")[2]) > 3 for line in instance.master.info().values() if "lag=" in line))
        for flags in (["--host", instance.master.address], instance.flags()):
            status = self.start("status", *flags, "--timeout", "2s").finish()
            self.assertIn(("NODE_UNREACHABLE", "critical"), [(one["code"], one["severity"]) for one in status.document["findings"]], status)
            checks = self.plan("failover", *flags, "--timeout", "2s")["checks"]
            self.assertEqual([check["verdict"] for check in checks if check["name"] == "other-nodes"], ["warn"])

    def test_a_dead_sentinel_is_reported_although_it_was_not_named(self):
        instance = self.start_instance(SAVES)
        dead = instance.sentinels[2]
        dead.stop()

        def ghosts(command):
            findings = self.start(command, *instance.flags(instance.sentinels[0])).finish().document["findings"]
            return [one for one in findings if one["code"] == "SENTINEL_GHOSTS" and dead.address in one["message"]]

        eventually("status reports it", lambda: ghosts("status"), every=0.5)
        finding, = ghosts("doctor")
        self.assertIn("redisctl sentinel reset", finding["hint"])

    def test_sentinels_that_cannot_be_listed_are_not_taken_for_gone(self):
        instance = self.start_instance(down_after=30_000)
        instance.sentinels[0].command("ACL", "SETUSER", "default", "-sentinel|sentinels")
        plan = self.plan("failover", *instance.flags(instance.sentinels[0]), "--override", "latency")
        check = next(one for one in plan["checks"] if one["name"] == "sentinel-ghosts")
        self.assertEqual(check["verdict"], "warn", check)
        self.assertRegex(check["value"], "^unknown")

    def test_a_replica_with_readable_settings_is_preferred(self):
        master, *replicas = self.written(SAVES)
        for unreadable, readable in (replicas, reversed(replicas)):
            unreadable.command("ACL", "SETUSER", "default", "-config|get")
            self.assertEqual(self.plan("failover", "--override", "latency", nodes=[master])["to"], readable.address)
            unreadable.command("ACL", "SETUSER", "default", "+@all")

    def test_sentinels_that_were_not_named_and_deny_access_are_no_fault_of_the_instance(self):
        instance = self.start_instance(SAVES, sentinels=1, quorum=1, down_after=30_000)
        instance.sentinels[0].command("ACL", "SETUSER", "default", ">another")
        answer = self.ask("doctor", instance.master, "--fail-on", "warning")
        self.assertEqual(answer.code, 0, answer)
        self.assertIn("FAILOVER_REFUSED", [finding["code"] for finding in answer.document["findings"]], answer)

    def test_an_election_is_noticed_if_only_a_replica_is_named(self):
        instance = self.start_instance(sentinels=1, quorum=1, down_after=4000)
        instance.master.freeze()
        change = self.change("failover", "--yes", "--timeout", "7s", nodes=instance.replicas[:1], outcome="noop")
        self.assertEqual((change.result["from"], change.result["lostBytes"]), (instance.master.address, None), change)

    def test_what_refuses_a_failover_is_reported(self):
        master, *_ = self.written(SAVES)
        self.assertEqual((self.warnings(master), self.closed_gates(master)), ([], []))
        master.command("CONFIG", "SET", "replica-read-only", "no")
        self.assertEqual(self.ask("failover", master, "--dry-run").code, 6)
        finding, = self.warnings(master)
        self.assertEqual(finding["code"], "FAILOVER_REFUSED")
        self.assertIn("master-read-only", finding["message"])
        self.assertEqual(self.closed_gates(master), ["master-read-only"])

    def test_one_replica_that_passes_is_enough_and_a_cause_is_reported_once(self):
        master, first, second = self.written(SAVES)
        first.command("CONFIG", "SET", "maxmemory", "100kb")
        self.assertEqual(self.closed_gates(master), [])
        second.command("CONFIG", "SET", "maxmemory", "100kb")
        self.assertEqual(self.closed_gates(master), ["maxmemory"])
        self.assertEqual(self.closed_gates(master, "--override", "maxmemory"), [])
        self.assertEqual(self.ask("upgrade check", master, "--override", "maxmemroy").code, 2)
        self.assertNotIn("FAILOVER_REFUSED", [finding["code"] for finding in self.warnings(master)])
        self.assertEqual(self.warnings(master, "--ignore", "SETTINGS_DIFFER", "--ignore", "MEMORY_NEARLY_FULL"), [])

    def test_doctor_reads_each_detail_once(self):
        master, *_ = self.written(SAVES)
        master.command("CONFIG", "RESETSTAT")
        self.ask("doctor", master)
        calls = {name.removeprefix("cmdstat_"): int(value.split(",")[0].removeprefix("calls=")) for name, value in master.info("commandstats").items()}
        self.assertEqual((calls["module|list"], calls["acl|list"], calls.get("acl|dryrun", 0)), (1, 1, 0), calls)
        self.assertLessEqual(calls["info"], 9, calls)

    def test_an_election_while_redisctl_waits_for_the_hung_master(self):
        instance = self.start_instance(sentinels=1, quorum=1, down_after=4000)
        instance.master.freeze()
        status = self.start("status", *instance.flags(), "--timeout", "15s")
        change = self.change("failover", *instance.flags(), "--accept-data-loss", "--confirm", NAME, outcome="noop")
        eventually("there is one master", lambda: [node.address for node in instance.replicas if is_master(node)] == [change.result["to"]])
        self.assertEqual(change.result["from"], instance.master.address)
        self.assertEqual(status.finish().document["items"][0]["master"], change.result["to"])
