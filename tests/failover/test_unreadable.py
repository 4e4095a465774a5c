"""What a server does not let redisctl read is unknown. It is never taken for "none" or "fine"."""
import json
import re

from changing import Changing
from ports import free_port

USER, PASSWORD = "ops", "of-the-operator"
# Sent by replicas and by the test itself, or needed to log in.
NO_READS = {"auth", "hello", "replconf", "config|resetstat"}


class Unreadable(Changing):
    def prepare(self, **how):
        self.instance = self.start_instance("save 3600 1", down_after=30_000, **how)
        self.nodes = [self.instance.master, *self.instance.replicas]
        self.instance.master.command("SET", "one", "1")
        self.set_rules("on", f">{PASSWORD}", "~*", "&*", "+@all")
        for replica in self.instance.replicas:
            replica.wait_linked()

    def set_rules(self, *rules):
        for node in self.nodes:
            node.command("ACL", "SETUSER", USER, *rules)

    def connect_as_a_user_that_the_replicas_lack(self):
        self.instance.master.command("ACL", "SETUSER", "shop", "on", ">of-the-shop", "~*", "+@all")
        self.enterContext(self.instance.master.client()).command("AUTH", "shop", "of-the-shop")

    def ask(self, command, *arguments):
        self.answer = self.start(command, *arguments, "--user", USER, nodes=self.nodes[:1], env={"REDISCLI_AUTH": PASSWORD}).finish()
        document, _ = json.JSONDecoder().raw_decode(self.answer.out)  # a refused dry run prints the result after the plan
        return document


class EachReadIsDenied(Unreadable):
    """A command still reports each problem, says that something is unknown, or refuses because of the denial."""

    def verdict(self, command):
        document = self.ask(*command)
        problems = {finding["code"] for finding in document.get("findings", []) if finding["severity"] != "info"}
        problems |= {check["name"] for check in document.get("checks", []) if check["verdict"] == "block"}
        problems |= {gate["gate"] for item in document.get("items", []) for gate in item.get("gates", []) if not gate["ok"]}
        steps = {step["id"] for step in document.get("steps", [])}
        return problems or steps, len(re.findall("NOPERM|UNKNOWN|unknown|no node could be read", self.answer.out + self.answer.err))

    def check_each_read(self, *command):
        self.instance.master.command("CONFIG", "RESETSTAT")
        expected, usual_unknowns = self.verdict(command)
        self.assertTrue(expected, self.answer)
        reads = {name.removeprefix("cmdstat_") for name in self.instance.master.info("commandstats")} - NO_READS
        self.assertGreater(len(reads), 5)
        for read in sorted(reads):
            with self.subTest(read):
                self.set_rules("+@all", f"-{read}")
                found, unknowns = self.verdict(command)
                refuses_for_it = found == {"commands"} and f"not allowed: {read}" in self.answer.out
                if unknowns <= usual_unknowns and not refuses_for_it:
                    self.assertEqual(expected - found, set(), self.answer)

    def prepare_unfit_replica(self):
        self.prepare(sentinels=0, replicas=1)
        self.connect_as_a_user_that_the_replicas_lack()
        self.instance.replicas[0].command("CONFIG", "SET", "maxmemory", "100kb")

    def test_doctor(self):
        self.prepare_unfit_replica()
        self.check_each_read("doctor")

    def test_upgrade_check(self):
        self.prepare_unfit_replica()
        self.check_each_read("upgrade check")

    def test_failover(self):
        self.prepare_unfit_replica()
        self.check_each_read("failover", "--dry-run")

    def test_resync_replica(self):
        self.prepare(sentinels=0, replicas=1)
        self.instance.replicas[0].command("REPLICAOF", "127.0.0.1", free_port())
        self.check_each_read("resync-replica", *self.hosts(self.instance.replicas), self.instance.replicas[0].address, "--dry-run")

    def test_heal(self):
        self.prepare(sentinels=0)
        self.instance.replicas[0].command("REPLICAOF", "NO", "ONE")
        self.instance.replicas[0].command("SET", "own", "1")
        self.check_each_read("heal", *self.hosts(self.instance.replicas), "--dry-run")


class ClientList(Unreadable):
    def test_a_missing_user_may_have_clients(self):
        self.prepare(sentinels=0)
        self.connect_as_a_user_that_the_replicas_lack()
        self.set_rules("-client|list")
        verdicts = {check["name"]: check["verdict"] for check in self.ask("failover", "--dry-run")["checks"]}
        self.assertEqual(verdicts["users"], "block", self.answer)

    def test_sentinels_are_found_without_it(self):
        self.prepare(sentinels=1, quorum=2)
        self.set_rules("-client|list")
        self.assertIn("SENTINEL_NO_QUORUM", [finding["code"] for finding in self.ask("doctor")["findings"]], self.answer)


class Modules(Unreadable):
    def test_doctor_says_that_they_were_not_compared(self):
        self.prepare(sentinels=0, replicas=1)
        replica, = self.instance.replicas
        replica.command("ACL", "SETUSER", USER, "-module")
        findings = self.ask("doctor")["findings"]
        self.assertEqual([finding["node"] for finding in findings if finding["code"] == "CONDITION_UNKNOWN"], [replica.address], self.answer)


class Readiness(Unreadable):
    def test_doctor_names_the_check_that_an_unreadable_fact_would_fail(self):
        self.prepare(sentinels=0, replicas=1)
        self.set_rules("-acl")
        refusing = {check["name"] for check in self.ask("failover", "--dry-run")["checks"] if check["verdict"] in ("block", "unknown")}
        self.assertTrue(refusing, self.answer)
        reported = " ".join(finding["message"] for finding in self.ask("doctor")["findings"] if finding["code"] == "FAILOVER_REFUSED")
        for name in refusing:
            self.assertIn(f"check {name}:", reported, self.answer)


class Settings(Unreadable):
    def test_a_memory_limit_is_known_from_info(self):
        self.prepare(sentinels=0)
        full, other = self.instance.replicas
        full.command("CONFIG", "SET", "maxmemory", "100kb", "replica-priority", "1")
        full.command("ACL", "SETUSER", USER, "-config")
        self.assertEqual(self.ask("failover", "--dry-run")["to"], other.address, self.answer)

    def test_the_eviction_policy_decides_if_no_node_shows_its_settings(self):
        self.prepare(sentinels=0)
        evicting, other = self.instance.replicas
        evicting.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "replica-priority", "1")
        self.set_rules("-config")
        self.assertEqual(self.ask("failover", "--dry-run")["to"], other.address, self.answer)

    def test_the_client_limit_and_the_eviction_policy_are_known_from_info(self):
        self.prepare(sentinels=0, replicas=1)
        self.instance.replicas[0].command("CONFIG", "SET", "maxclients", "20", "maxmemory-policy", "allkeys-lru")
        self.set_rules("-config")
        checks = {check["name"]: check for check in self.ask("failover", "--dry-run")["checks"]}
        self.assertEqual(checks["maxclients"]["verdict"], "block", self.answer)
        self.assertIn("allkeys-lru", checks["maxmemory-policy"]["value"])


class Sentinels(Unreadable):
    def deny(self, subcommand):
        self.prepare()
        for sentinel in self.instance.sentinels:
            sentinel.command("ACL", "SETUSER", "default", f"-sentinel|{subcommand}")
        return self.instance.flags(self.instance.sentinels[0])

    def test_an_unreadable_list_of_peers_is_no_lost_quorum(self):
        document = self.ask("doctor", *self.deny("sentinels"))
        codes = {finding["code"] for finding in document["findings"]}
        self.assertEqual(codes & {"CONDITION_UNKNOWN", "SENTINEL_NO_QUORUM"}, {"CONDITION_UNKNOWN"}, self.answer)
        self.assertIn(("Sentinels", "unknown"), [(area["area"], area["verdict"]) for area in document["items"][0]["areas"]], self.answer)

    def test_status_reports_sentinels_that_it_cannot_find_or_read(self):
        def is_unknown():
            codes = [finding["code"] for finding in self.ask("status")["findings"]]
            self.assertEqual(self.answer.code, 0, self.answer)
            return "CONDITION_UNKNOWN" in codes

        self.prepare(sentinels=1, quorum=1)
        self.assertFalse(is_unknown(), self.answer)
        self.set_rules("-subscribe", "-psubscribe")
        self.assertTrue(is_unknown(), self.answer)
        self.assertIn("CONDITION_UNKNOWN", self.answer.document["items"][0]["verdict"])
        self.set_rules("+@all")
        self.instance.sentinels[0].command("ACL", "SETUSER", "default", "resetpass", ">of-the-sentinel")
        self.assertTrue(is_unknown(), self.answer)

    def test_hidden_clients_and_subscribers_do_not_prove_that_there_is_no_sentinel(self):
        self.prepare(sentinels=1, quorum=1)
        self.set_rules("-client", "-pubsub")
        for command in "status", "doctor":
            unknown = [finding for finding in self.ask(command)["findings"] if finding["code"] == "CONDITION_UNKNOWN"]
            self.assertTrue(any("--sentinel" in finding["hint"] for finding in unknown), self.answer)

    def test_doctor_reports_sentinels_that_deny_access(self):
        self.prepare(sentinels=1, quorum=1)
        self.instance.sentinels[0].command("ACL", "SETUSER", "default", "resetpass", ">of-the-sentinel")
        self.assertIn("CONDITION_UNKNOWN", [finding["code"] for finding in self.ask("doctor")["findings"]], self.answer)

    def test_status_reports_a_list_that_it_cannot_read(self):
        findings = self.ask("status", *self.deny("sentinels"))["findings"]
        self.assertEqual((self.answer.code, [finding["code"] for finding in findings]), (0, ["CONDITION_UNKNOWN"]), self.answer)

    def test_the_hint_grants_the_permission_that_a_failover_lacks(self):
        flags = self.deny("slaves")
        blocked, = [check for check in self.ask("failover", "--dry-run", *flags)["checks"] if check["verdict"] == "block"]
        self.assertEqual(blocked["name"], "sentinels", self.answer)
        self.assertIn("NOPERM", blocked["value"])
        for sentinel in self.instance.sentinels:
            sentinel.command("ACL", "SETUSER", "default", blocked["hint"].split()[-1])
        self.ask("failover", "--dry-run", *flags, "--override", "latency")
        self.assertEqual(self.answer.code, 0, self.answer)

    def test_a_denied_quorum_check_is_unknown(self):
        checks = self.ask("failover", "--dry-run", *self.deny("ckquorum"))["checks"]
        self.assertIn(("sentinel-quorum", "unknown"), [(check["name"], check["verdict"]) for check in checks], self.answer)

    def test_nothing_is_stated_about_nodes_that_no_sentinel_has_named(self):
        address = f"127.0.0.1:{free_port()}"
        item, = self.start("doctor", "--sentinel", address).finish().document["items"]
        self.assertNotIn("ok", [area["verdict"] for area in item["areas"]])
        for command in ("failover", "heal"):
            answer = self.start(command, "--sentinel", address, "--yes").finish()
            self.assertEqual(answer.code, 6, answer)
            self.assertIn("no node could be read", answer.out, answer)
