"""A living system moves to another one, on plain hosts: there, back, and let go, while clients write; what refuses it; and redisctl killed in the middle."""
import fcntl
import hashlib
import json
import signal
import subprocess
import time
from pathlib import Path

import dying
from changing import Changing, is_master
from namespaces import ServerNetwork
from servers import Authority, Sentinel, Server, eventually
from versions import INSTALLED

BEFORE = {"start": (), "switch": ("start",), "cancel": ("start",), "back": ("start", "switch"), "finish": ("start", "switch")}
BACKLOG = "repl-backlog-size 64mb"


class Migrating(Changing):
    def pair(self, old: str = INSTALLED, new: str = INSTALLED, options: tuple = (), to_options: tuple = (), keys: int = 100, **to_how) -> tuple:
        source = self.enterContext(Server(BACKLOG, *options, version=old))
        target = self.enterContext(Server(BACKLOG, *to_options, version=new, **to_how))
        with source.client() as client:
            for i in range(keys):
                client.command("SET", f"key:{i}", i)
        self.remember(source, target)
        return source, target

    def places(self, pair: tuple) -> list:
        return ["--host", pair[0].address, "--to-host", pair[1].address]

    def migrate(self, verb: str, pair: tuple, *arguments, **how):
        calm = ["--override", "latency"] if verb in ("switch", "back") else []
        return self.change(f"migrate {verb}", *self.places(pair), *calm, *([] if "--dry-run" in arguments else ["--yes"]), *arguments, **how)

    def status(self, pair: tuple, *arguments, code: int = 0, **how) -> dict:
        answer = self.start("migrate status", *self.places(pair), *arguments, **how).finish()
        if code is not None:
            self.assertEqual(answer.code, code, answer)
        document = json.loads(answer.out)
        self.fits(document, "MigrationStatus", answer)
        return {**document["items"][0], "findings": [finding["code"] for finding in document["findings"]]}

    def assert_apart(self, source: Server, target: Server, keys: int = 0) -> None:
        """Two masters that know nothing of each other; the target has its own keys, and nothing is borrowed."""
        self.assertTrue(is_master(source) and is_master(target))
        self.assertEqual(target.command("DBSIZE"), keys)
        self.assertEqual(source.info()["connected_slaves"], "0")
        for node in (source, target):
            self.assertEqual(self.settings(node), self.before[node])
        self.assert_journals_closed()

    def module(self, code: str) -> Path:
        """Compiles a module without its header (redis src/redismodule.h RedisModule_Init)."""
        path = self.state / f"module-{time.monotonic_ns()}.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", path], input=code, text=True, check=True)
        return path

    def take_the_relays_ports(self) -> None:
        """They are always the same: one test at a time."""
        fcntl.flock(self.enterContext(Path(__file__).open()), fcntl.LOCK_EX)

    def relay(self, pair: tuple, *flags):
        relay = self.enterContext(self.start("migrate relay", *self.places(pair), *flags))
        eventually("both ports are open", lambda: len(relay.events()) == 2, 10)
        self.assertEqual({event["node"] for event in relay.events()}, {server.address for server in pair})
        return relay

    def password_files(self, pair: tuple) -> list:
        flags = []
        for flag, server in zip(("--password-file", "--to-password-file"), pair, strict=False):
            file = self.state / flag.strip("-")
            file.write_text(server.password + "\n")
            flags += [flag, str(file)]
        return flags


class There(Migrating):
    def test_a_target_that_restarts_in_the_copy_is_not_waited_for(self):
        source, target = pair = self.pair(options=("rdb-key-save-delay 100000",))
        running = self.start("migrate start", *self.places(pair), "--yes", "--wait", "20s")
        running.until_event("persist", "done")
        target.stop()
        self.assertTrue(target.start())
        self.assert_says(self.finished(running, 9, "incomplete"), "CONFLICT", f"{target.address} no longer replicates from", hint="^redisctl migrate start ")
        source.command("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.migrate("start", pair)
        self.assertEqual(target.command("DBSIZE"), 100)

    def test_a_target_that_dies_in_the_copy_is_named(self):
        _, target = pair = self.pair(options=("rdb-key-save-delay 100000",))
        running = self.start("migrate start", *self.places(pair), "--yes", "--wait", "3s")
        running.until_event("persist", "done")
        target.stop()
        error, = self.finished(running, 9, "incomplete").result["errors"]
        self.assertEqual(error["message"], f"{target.address} stopped responding during the full resync")
        self.assertRegex(error["hint"], "^when it responds again: redisctl migrate start ")

    def test_a_copy_that_does_not_advance_is_not_awaited_for_ever(self):
        pair = self.pair(options=("repl-diskless-sync yes", "repl-diskless-sync-delay 3600"))
        answer = self.start("migrate start", *self.places(pair), "--yes").finish(180)
        self.assertEqual((answer.code, "redisctl migrate status" in answer.said), (9, True), answer)

    def test_there_back_and_finished(self):
        source, target = pair = self.pair()
        self.assertEqual(self.status(pair)["stage"], "apart")
        writer = self.writing(list(pair), writers=1)
        start = self.migrate("start", pair)
        self.assertEqual((start.result["replica"], start.result["to"], start.result["lostBytes"]), (target.address, source.address, 0), start)
        seen = self.status(pair)
        self.assertEqual((seen["stage"], seen["linkUp"], seen["refusedCommands"], len(seen["source"]["clients"])), ("follows", True, 0, 1), seen)
        self.assertEqual(seen["hints"], [f"redisctl migrate switch --host {source.address} --to-host {target.address}"])

        for verb, master, other in (("switch", target, source), ("back", source, target), ("switch", target, source)):
            with self.subTest(verb=verb):
                moved = self.migrate(verb, pair)
                self.assertEqual((moved.result["from"], moved.result["to"], moved.result["lostBytes"], moved.result["proof"]["nothingLost"]),
                                 (other.address, master.address, 0, True), moved)
                self.assertEqual(moved.result["proof"]["resyncs"], {other.address: "partial"}, moved)
                self.assert_one_master([master, other], master)
        self.assert_nothing_lost(writer, target)
        self.assertEqual(self.status(pair)["stage"], "moved")

        self.migrate("finish", pair)
        self.assertTrue(is_master(target))
        self.assertEqual(target.info()["connected_slaves"], "0")
        with self.assertRaisesRegex(Exception, "READONLY"):
            source.command("SET", "late", "1")
        self.assertEqual(self.status(pair)["hints"], [])
        self.assert_journals_closed()

    def test_between_versions_and_back(self):
        """The way back is one to an older server: it follows, and that is what counts."""
        for old, new, engine in (("6.0", "valkey-8.1", "fenced"), (INSTALLED, "valkey-8.1", "failover-command"), ("valkey-8.1", "8.0", "failover-command"),
                                 (INSTALLED, "valkey-9", "failover-command"), ("valkey-9", "8.0", "failover-command")):
            with self.subTest(old=old, new=new):
                source, target = pair = self.pair(old, new)
                writer = self.writing(list(pair), writers=1)
                self.migrate("start", pair)
                for verb, master, other in (("switch", target, source), ("back", source, target)):
                    moved = self.migrate(verb, pair)
                    result = moved.result
                    self.assertEqual((result["engine"], result["lostBytes"], result["proof"]["resyncs"]), (engine, 0, {other.address: "partial"}), moved)
                    self.assert_one_master([master, other], master)
                self.assert_nothing_lost(writer, source)

    def test_redis_6_0_drops_keys_with_an_expiry(self):
        """Both switches warn of that, and write no such key. Without a writer the offsets are equal, so the data check sees one missing key."""
        source, target = pair = self.pair("6.0", "valkey-8.1")
        self.migrate("start", pair)
        for verb, name in (("switch", "way-back"), ("back", "refused-commands"), ("switch", "way-back")):
            check, = (one for one in self.plan(f"migrate {verb}", *self.places(pair), "--override", "latency")["checks"] if one["name"] == name)
            self.assertEqual((check["verdict"], " an expiry" in check["value"]), ("warn", True), check)
            self.migrate(verb, pair)
            self.assertEqual((source.command("DBSIZE"), target.command("DBSIZE")), (100, 100))

    def test_from_redis_8_to_valkey(self):
        """Valkey loads nothing of Redis 7.4 and later; redisctl translates the copy on its way. All types, and the way back. While it loads more than 2 MB
        the target sends newlines."""
        for new in ("valkey-8.1", "valkey-9"):
            with self.subTest(new=new):
                source, target = pair = self.pair("8.0", new, options=("enable-debug-command yes",), keys=2000)
                source.command("DEBUG", "POPULATE", 50_000, "many", 200)
                source.command("HSET", "hash", *(word for i in range(600) for word in (f"f{i}", i)))
                source.command("ZADD", "scores", 1.5, "one", 2, "two")
                source.command("XADD", "stream", "*", "field", "value")
                source.command("XGROUP", "CREATE", "stream", "readers", "0")
                source.command("SET", "short", "x" * 100_000, "EX", 900)
                writer = self.writing(list(pair), writers=1)
                self.migrate("start", pair)
                self.assertEqual(target.info()["master_port"], str(source.port))
                for key in ("hash", "scores", "stream", "short"):
                    self.assertEqual(target.command("TYPE", key), source.command("TYPE", key))
                self.assertEqual(target.command("HGET", "hash", "f599"), b"599")
                for verb, master, other in (("switch", target, source), ("back", source, target)):
                    moved = self.migrate(verb, pair)
                    self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {other.address: "partial"}), moved)
                    self.assert_one_master([master, other], master)
                self.assert_nothing_lost(writer, source)

    def test_the_data_of_a_module_outside_its_keys_is_left_out(self):
        """As the search module saves its indexes. Valkey exits when it loads such data."""
        code = """static void (*save_number)(void*, unsigned long);
            static void save(void* io, int when) { save_number(io, 7); }
            int RedisModule_OnLoad(void** context) {
                int (*api)(const char*, void*) = context[0];
                void (*name)(void*, const char*, int, int);
                void* (*type)(void*, const char*, int, void*);
                static void* methods[24] = {(void*)2, [8] = save, (void*)3};
                api("RedisModule_SetModuleAttribs", &name), api("RedisModule_CreateDataType", &type), api("RedisModule_SaveUnsigned", &save_number);
                return name(context, "index", 1, 1), !type(context, "index-aux", 0, methods); }"""
        for old, diskless in (("7.4", "yes"), ("8.8", "no")):
            with self.subTest(old=old):
                _, target = pair = self.pair(old, "valkey-9", options=(f"loadmodule {self.module(code)}", f"repl-diskless-sync {diskless}"))
                self.migrate("start", pair)
                self.assertEqual(target.command("GET", "key:99"), b"99")

    def test_the_relay_carries_dual_channel_replication(self):
        self.take_the_relays_ports()
        option = ("dual-channel-replication-enabled yes",)
        source, target = pair = self.pair("valkey-9", "valkey-9", options=option, to_options=option)
        self.relay(pair)
        self.migrate("start", pair, "--link", "relay")
        source.command("SET", "later", "1")
        eventually("it follows", lambda: target.command("GET", "later"))
        self.assertIn("dual channel", (target.folder / "log").read_text().lower().replace("-", " "))
        self.migrate("switch", pair)

    def test_commands_that_would_close_the_way_back_are_named(self):
        for old, new, command in (("7.4", "8.8", "hincrbyfloat"), ("6.2", "valkey-9", "xreadgroup")):
            with self.subTest(command=command):
                source, _ = pair = self.pair(old, new)
                source.command("HINCRBYFLOAT", "account", "balance", "1.5")
                source.command("XGROUP", "CREATE", "jobs", "workers", "$", "MKSTREAM")
                source.command("XREADGROUP", "GROUP", "workers", "one", "STREAMS", "jobs", ">")
                self.migrate("start", pair)
                check, = (one for one in self.plan("migrate switch", *self.places(pair), "--override", "latency")["checks"] if one["name"] == "way-back")
                self.assertEqual(check["verdict"], "warn")
                self.assertIn(command, check["value"])

    def test_rules_are_translated_or_named(self):
        for old, new in (("6.2", "8.8"), ("valkey-9", "8.0")):
            with self.subTest(old=old):
                source, target = pair = self.pair(old, new)
                source.command("ACL", "SETUSER", "writer", "on", ">pa55", "~*", "+@read", "+@write", "-@dangerous")
                self.migrate("start", pair, "--copy-users")
                self.assertEqual(target.command("ACL", "DRYRUN", "writer", "SET", "a", "1"), b"OK")
                self.assertNotEqual(target.command("ACL", "DRYRUN", "writer", "FLUSHALL"), b"OK")
        source, target = pair = self.pair(INSTALLED, "6.2")
        source.command("ACL", "SETUSER", "reader", "on", "%R~cache:*", "+@all", "-config|set")
        refused = self.migrate("start", pair, "--copy-users", code=6, outcome="refused")
        self.assert_says(refused, "CHECK_FAILED", "user-rules", r"reader: %R~cache:\*; reader: -config\|set")
        self.assertEqual(target.command("ACL", "USERS"), [b"default"])

    def test_status_explains_a_migration_and_suggests_no_heal(self):
        source, target = pair = self.pair()
        replicas = [self.enterContext(Server(replica_of=node)).wait_linked() for node in pair]
        for verb, code in (("start", "MIGRATION_UNDER_WAY"), ("switch", "MIGRATION_UNDER_WAY"), ("finish", "MIGRATION_FINISHED")):
            self.migrate(verb, pair)
            for command in "status", "doctor":
                findings = json.loads(self.start(command, nodes=[source]).finish().out)["findings"]
                self.assertEqual(findings[0]["code"], code, verb)
                self.assertNotIn("heal", str([finding["hint"] for finding in findings]), verb)
        self.assertEqual(self.start("status", nodes=[target, replicas[1]]).finish().code, 0)
        for node in source, replicas[0]:
            answer = self.start("status", nodes=[node]).finish()
            self.assertEqual((answer.code, [finding["code"] for finding in answer.document["findings"]]), (0, ["MIGRATION_FINISHED"]), answer)
            self.assertIn(f"degraded: {source.address} was migrated to {target.address}", answer.document["items"][0]["verdict"])

    def test_carried_by_redisctl(self):
        """As where no network leads from one to the other: each follows a port of the relay, which also translates, and is killed in the middle.
        Sentinels that cannot reach the new master forget the old one until it is back."""
        self.take_the_relays_ports()
        source, target = pair = self.pair("8.0", "valkey-8.1", keys=2000)
        sentinel = self.enterContext(Sentinel(monitors={"sessions": source}, quorum=1))
        self.assertIn("migrate relay", self.migrate("start", pair, "--link", "relay", code=8, outcome="rolled-back").answer.err)
        writer = self.writing(list(pair), writers=1)
        relay = self.relay(pair)
        self.migrate("start", pair, "--link", "relay")
        self.assertEqual(target.info()["master_port"], "16378")
        moved = self.migrate("switch", pair)
        self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {source.address: "partial"}), moved)
        self.assertEqual((source.info()["master_port"], sentinel.command("SENTINEL", "MASTERS")), ("16379", []))
        relay.send(signal.SIGKILL)
        eventually("the link is down", lambda: source.info()["master_link_status"] == "down", 10)
        self.relay(pair)
        eventually("it is up again", lambda: source.info()["master_link_status"] == "up", 10)
        moved = self.migrate("back", pair)
        self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {target.address: "partial"}), moved)
        self.assert_nothing_lost(writer, source)
        self.assertEqual(sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "sessions"), [b"127.0.0.1", str(source.port).encode()])
        self.migrate("cancel", pair)
        self.assertEqual((target.command("DBSIZE"), is_master(target)), (0, True))

    def test_each_system_keeps_its_replicas(self):
        source, target = pair = self.pair()
        old, new = (self.enterContext(Server(BACKLOG, replica_of=one)).wait_linked() for one in pair)
        self.migrate("start", pair)
        self.migrate("switch", pair)
        target.command("SET", "behind", "1")
        for replica, master in ((old, source), (new, target)):
            self.assertEqual(replica.info()["master_port"], str(master.port))
            eventually("it has the write", lambda replica=replica: replica.command("GET", "behind") == b"1")

    def test_start_waits_for_the_new_replicas(self):
        _, target = pair = self.pair()
        replica = self.enterContext(Server(BACKLOG, replica_of=target)).wait_linked()
        target.command("CONFIG", "SET", "repl-diskless-sync", "yes")
        target.command("CONFIG", "SET", "repl-diskless-sync-delay", "2")
        self.migrate("start", pair)
        self.assertEqual((replica.info()["master_link_status"], replica.command("GET", "key:7")), ("up", b"7"))

    def test_each_has_its_own_password(self):
        source = self.enterContext(Server(BACKLOG, password="pa55-old"))
        target = self.enterContext(Server(BACKLOG, "masterauth pa55-new", password="pa55-new"))
        source.command("SET", "one", "1")
        pair = (source, target)
        files = self.password_files(pair)
        self.migrate("start", pair, *files)
        self.assertEqual(target.command("GET", "one"), b"1")
        self.assertEqual(self.status(pair, *files)["stage"], "follows")
        self.migrate("switch", pair, *files)
        self.assertEqual(source.info()["master_link_status"], "up")
        self.migrate("back", pair, *files)
        self.migrate("cancel", pair, *files)
        self.assertEqual((target.command("DBSIZE"), target.command("CONFIG", "GET", "masterauth")[1]), (0, b"pa55-new"))
        self.assertTrue(is_master(source) and is_master(target))


    def test_over_tls(self):
        """Both listen with TLS only; neither replicates so by itself."""
        authority = self.enterContext(Authority())
        source, target = pair = tuple(self.enterContext(Server(BACKLOG, tls=authority)) for _ in range(2))
        source.command("SET", "one", "1")
        flags = ["--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"]]
        self.migrate("start", pair, *flags)
        for verb, _master, other in (("switch", target, source), ("back", source, target)):
            moved = self.migrate(verb, pair, *flags)
            self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {other.address: "partial"}), moved)
            self.assertEqual(other.info()["master_link_status"], "up")
        self.migrate("cancel", pair, *flags)
        self.assertEqual(target.command("CONFIG", "GET", "tls-replication")[1], b"no")
        self.assertEqual(source.command("CONFIG", "GET", "tls-replication")[1], b"no")

    def test_over_tls_carried_by_redisctl(self):
        """The relay speaks TLS to each of them, and they speak none to the relay."""
        self.take_the_relays_ports()
        authority = self.enterContext(Authority())
        source, target = pair = tuple(self.enterContext(Server(BACKLOG, "tls-replication yes", tls=authority)) for _ in range(2))
        source.command("SET", "one", "1")
        flags = ["--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"]]
        self.relay(pair, *flags)
        self.migrate("start", pair, "--link", "relay", *flags)
        moved = self.migrate("switch", pair, *flags)
        self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {source.address: "partial"}), moved)
        self.migrate("finish", pair, *flags)
        self.assertEqual([target.command("GET", "one"), *(node.command("CONFIG", "GET", "tls-replication")[1] for node in pair)], [b"1", b"yes", b"yes"])

    def test_users_and_settings_go_along(self):
        """To the new system's replicas too; no hash stands in a journal; a cancel takes them back."""
        for old, rules in (("6.0", ()), (INSTALLED, ("&*", "(~logs:* +get)"))):
            with self.subTest(old=old):
                source, target = pair = self.pair(old, "valkey-8.1", options=("maxmemory-policy allkeys-lru", "timeout 300"))
                replica = self.enterContext(Server(version="valkey-8.1", replica_of=target)).wait_linked()
                source.command("ACL", "SETUSER", "orders", "on", ">pa55-orders", "~key:*", "+@all", *rules)
                self.migrate("start", pair, "--copy-users", "--copy-settings")
                for node in (target, replica):
                    with node.client() as client:
                        client.command("AUTH", "orders", "pa55-orders")
                        self.assertEqual((client.command("PUBLISH", "news", "1"), client.command("CONFIG", "GET", "timeout")[1]), (0, b"300"))
                        with self.assertRaisesRegex(Exception, "NOPERM"):
                            client.command("GET", "other")
                self.assertNotIn(hashlib.sha256(b"pa55-orders").hexdigest(), json.dumps(self.journals()))
                self.migrate("cancel", pair)
                for node in (target, replica):
                    self.assertEqual((node.command("ACL", "USERS"), node.command("CONFIG", "GET", "maxmemory-policy")[1]), ([b"default"], b"noeviction"))

    def test_the_old_one_is_a_master_again(self):
        """As after a restart by its chart. A new start would overwrite what was written since the switch."""
        source, target = pair = self.pair()
        self.migrate("start", pair)
        self.migrate("switch", pair)
        source.command("REPLICAOF", "NO", "ONE")
        target.command("SET", "since", "1")
        seen = self.status(pair, code=1)
        self.assertEqual((seen["findings"], seen["hints"]), (["SPLIT_BRAIN"], [f"redisctl migrate finish --host {source.address} --to-host {target.address}"]))
        refused = self.migrate("start", pair, "--replace-all", "--confirm", source.address, code=6, outcome="refused")
        self.assert_says(refused, "MIGRATION_STAGE", "is a master again and is missing the writes made since", hint="migrate finish")
        self.migrate("finish", pair, "--confirm", source.address)
        self.assertEqual((is_master(source), target.command("GET", "since")), (False, b"1"))


class TwoMachines(Migrating):
    def test_by_addresses_of_the_network(self):
        """By its loopback the old server leads nowhere from the new one."""
        net = self.enterContext(ServerNetwork())
        source, target = pair = tuple(self.enterContext(net.server(BACKLOG)) for _ in range(2))
        self.remember(source, target)
        source.command("SET", "one", "1")
        there = {"inside": net.inside(source)}
        by_loopback = ("migrate start", "--host", f"127.0.0.1:{source.port}", "--to-host", target.address, "--yes")
        source.command("CONFIG", "SET", "bind", "127.0.0.1")
        change = self.change(*by_loopback, code=6, outcome="refused", **there)
        source.command("CONFIG", "SET", "bind", f"127.0.0.1 {source.host}")
        self.assert_says(change, "CHECK_FAILED", "refused by preflight checks: source-address",
                         f"127.0.0.1:{source.port}, required: reachable from the target")
        self.assert_apart(source, target)
        self.change(*by_loopback, **there)
        self.assertEqual(target.info()["master_host"], source.host)
        for verb, _master, other in (("switch", target, source), ("back", source, target)):
            moved = self.migrate(verb, pair, **there)
            self.assertEqual((moved.result["lostBytes"], moved.result["proof"]["resyncs"]), (0, {other.address: "partial"}), moved)
        self.migrate("cancel", pair, **there)
        self.assert_apart(source, target)


class Watched(Migrating):
    """Sentinels watch the old system: who asks them finds the master, wherever it is."""

    def watched(self) -> tuple:
        source, target = pair = self.pair()
        replica = self.enterContext(Server(BACKLOG, replica_of=source)).wait_linked()
        self.remember(replica)
        sentinels = [self.enterContext(Sentinel(monitors={"orders": source}, quorum=2)).wait_found("orders", 1) for _ in range(3)]
        for sentinel in sentinels:
            eventually("they know each other", lambda sentinel=sentinel: self.told(sentinel)["num-other-sentinels"] == "2")
        return pair, replica, sentinels

    def told(self, sentinel: Sentinel) -> dict:
        return dict(zip(*[iter(word.decode() for word in sentinel.command("SENTINEL", "MASTER", "orders"))] * 2, strict=False))

    def test_there_back_and_cancelled(self):
        (source, target), replica, sentinels = self.watched()
        pair, named = (source, target), ["--sentinel", sentinels[0].address]
        writer = self.writing([source, target, replica], writers=1)
        self.migrate("start", pair, *named)
        for sentinel in sentinels:
            sentinel.wait_found("orders", 2)
        for verb, master in (("switch", target), ("back", source)):
            eventually("the Sentinels are connected to both",
                       lambda: not any("disconnected" in str(one.command("SENTINEL", "REPLICAS", "orders")) for one in sentinels), 15)
            moved = self.migrate(verb, pair, *named, "--handover-timeout", "10s")
            self.assertEqual((moved.result["engine"], moved.result["lostBytes"]), ("sentinel-ahead", 0), moved)
            for node in (source, target, replica):
                self.before[node]["replica-priority"] = "100" if (node is target) == (master is target) else "0"
            self.assert_one_master([source, target, replica], master, seconds=10)
            eventually("all name it", lambda master=master: {self.told(one)["port"] for one in sentinels} == {str(master.port)})
        self.assert_nothing_lost(writer, source)
        self.migrate("cancel", pair, *named)
        # After eight seconds as a master one that they remember is made a replica again.
        time.sleep(12)
        self.assertEqual((is_master(target), self.priorities(target)), (True, ["100"]))
        self.assertEqual({(self.told(one)["num-slaves"], self.told(one)["num-other-sentinels"]) for one in sentinels}, {("1", "2")})

    def test_a_target_with_sentinels(self):
        """They forget it for the time, and watch it again in the end, whichever that is."""
        for verbs in (("cancel",), ("switch", "finish")):
            with self.subTest(verbs=verbs):
                source, target = pair = self.pair()
                sentinels = [self.enterContext(Sentinel(monitors={"orders": target}, quorum=2)) for _ in range(3)]
                for sentinel in sentinels:
                    sentinel.command("SENTINEL", "SET", "orders", "down-after-milliseconds", 7000)
                    eventually("they know each other", lambda sentinel=sentinel: self.told(sentinel)["num-other-sentinels"] == "2")
                self.migrate("start", pair)
                self.assertEqual([one.command("SENTINEL", "MASTERS") for one in sentinels], [[], [], []])
                for verb in verbs:
                    self.migrate(verb, pair)
                told = [self.told(one) for one in sentinels]
                self.assertEqual({(one["port"], one["quorum"], one["down-after-milliseconds"]) for one in told}, {(str(target.port), "2", "7000")})
                self.assertTrue(is_master(target))

    def test_an_earlier_monitor_command_arrives_late(self):
        _, target = pair = self.pair()
        sentinel = self.enterContext(Sentinel(monitors={"orders": target}))
        eventually("it is connected", lambda: b"sentinel-" in target.command("CLIENT", "LIST"))
        self.migrate("start", pair, "--to-sentinel", sentinel.address)
        running = self.start("migrate cancel", *self.places(pair), "--yes", env=dying.at_intent(f"watch-{sentinel.address}")).until_stopped()
        sentinel.command("SENTINEL", "MONITOR", "orders", "127.0.0.1", target.port, 1)
        change = self.finished(running.go_on())
        self.assertEqual((change.run_warnings, self.told(sentinel)["port"]), ([], str(target.port)), change)

    def test_both_watched(self):
        """Under one name, by which they meet, and under two. In the end each system has its own nodes, Sentinels and priorities."""
        for name, last in (("orders", ("switch", "finish")), ("other", ("cancel",))):
            with self.subTest(name=name):
                (source, target), replica, old = self.watched()
                pair, own = (source, target), self.enterContext(Server(BACKLOG, "replica-priority 70", replica_of=target)).wait_linked()
                self.remember(own)
                new = [self.enterContext(Sentinel(monitors={name: target}, quorum=2)).wait_found(name, 1) for _ in range(3)]
                refused = self.migrate("start", pair, "--sentinel", old[0].address, code=6, outcome="refused")
                self.assert_says(refused, "CHECK_FAILED", "refused by preflight checks: target-sentinels", "0 of 3", "--to-sentinel HOST:PORT")
                self.migrate("start", pair, *(word for one in new if name == "other" for word in ("--to-sentinel", one.address)))
                self.assertEqual(self.priorities(source, replica, target, own), ["100", "100", "0", "0"])
                for sentinel in old:
                    sentinel.wait_found("orders", 2)
                self.migrate("switch", pair)
                self.assertEqual((self.watching(old + new), self.priorities(source, replica, target, own)), ([target.port] * 6, ["0", "0", "100", "70"]))
                if name == "orders":
                    eventually("they have met", lambda old=old: all(self.told(one)["num-other-sentinels"] == "5" for one in old))
                self.migrate("back", pair)
                self.assertEqual((self.watching(old + new), self.priorities(source, replica, target, own)), ([source.port] * 3, ["100", "100", "0", "0"]))
                for verb in last:
                    self.assertEqual(self.migrate(verb, pair).run_warnings, [])
                self.assert_one_master([target, own], target, seconds=20)
                self.assertEqual((self.watching(new), replica.info()["master_port"]), ([target.port] * 3, str(source.port)))
                self.assertEqual(self.watching(old), [source.port] * 3 if "cancel" in last else [])
                for one in new if "finish" in last else old:
                    eventually("it counts right", lambda one=one: (self.told(one)["num-slaves"], self.told(one)["num-other-sentinels"]) == ("1", "2"))

    def priorities(self, *nodes: Server) -> list:
        return [self.settings(node)["replica-priority"] for node in nodes]

    def watching(self, sentinels: list) -> list:
        return [int(flat[flat.index(b"port") + 1]) for one in sentinels for flat in one.command("SENTINEL", "MASTERS")]

    def test_a_single_sentinel(self):
        """No other one can tell it, so it promotes by itself: the node that was barred until then."""
        source, target = pair = self.pair()
        sentinel = self.enterContext(Sentinel(monitors={"orders": source}, quorum=1))
        named = ["--sentinel", sentinel.address]
        self.migrate("start", pair, *named)
        sentinel.wait_found("orders", 1)
        moved = self.migrate("switch", pair, *named)
        self.assertEqual((moved.result["engine"], moved.result["lostBytes"], self.watching([sentinel])), ("sentinel", 0, [target.port]), moved)
        self.assertEqual(self.priorities(source, target), ["0", "100"])

    def test_named_by_a_sentinel_and_not_finished_while_a_client_asks_one(self):
        (_, target), _, sentinels = self.watched()
        flags = ["--sentinel", sentinels[0].address, "--to-host", target.address, "--yes"]
        self.change("migrate start", *flags)
        for sentinel in sentinels:
            sentinel.wait_found("orders", 2)
        self.change("migrate switch", *flags, "--override", "latency", "--handover-timeout", "10s")
        with sentinels[1].client() as client:
            client.command("CLIENT", "SETNAME", "shop")
            client.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "orders")
            self.assert_says(self.change("migrate finish", *flags, code=6, outcome="refused"), "CHECK_FAILED", "sentinel-clients", "shop")
        running = self.start("migrate finish", *flags, "--dry-run")
        while running.process.poll() is None:
            sentinels[1].command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "orders")
            time.sleep(0.3)
        self.assertIn("short-lived connections", running.finish().out)
        self.change("migrate finish", *flags)
        self.assertEqual(self.watching(sentinels), [])

    def test_finished(self):
        (source, target), replica, sentinels = self.watched()
        pair, named = (source, target), ["--sentinel", sentinels[0].address]
        self.migrate("start", pair, *named)
        for sentinel in sentinels:
            sentinel.wait_found("orders", 2)
        self.migrate("switch", pair, *named, "--handover-timeout", "10s")
        self.migrate("finish", pair, *named)
        self.assertEqual([one.command("SENTINEL", "MASTERS") for one in sentinels], [[], [], []])
        self.assertTrue(is_master(target))
        self.assertEqual(source.info()["master_port"], "1")
        answer = self.start("status", *named).finish()
        self.assertEqual([(finding["code"], finding["hint"]) for finding in answer.document["findings"]], [("MIGRATION_FINISHED", None)], answer)
        self.assertIn(f"{source.address} was migrated to {target.address}", answer.document["findings"][0]["message"])


class Refused(Migrating):
    def refuses(self, pair: tuple, check: str, cause: str, *arguments, keys: int = 0) -> None:
        change = self.migrate("start", pair, *arguments, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", f"the start was refused by preflight checks: .*{check}", cause)
        self.assert_apart(*pair, keys=keys)

    def test_a_source_that_is_a_replica(self):
        source, target = self.pair()
        replica = self.enterContext(Server(replica_of=source)).wait_linked()
        change = self.migrate("start", (replica, target), code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "source-master", hint=f"master as --host; to find it: redisctl replication-info --host {replica.address}$")

    def test_a_target_with_keys(self):
        source, target = pair = self.pair()
        target.command("SET", "own", "1")
        self.refuses(pair, "target-empty", "1 key, required: no keys", keys=1)
        change = self.migrate("start", pair, "--replace-all", code=6, outcome="refused")
        self.assert_says(change, "NOT_CONFIRMED", "not confirmed", hint=f"--confirm {source.address} .*--replace-all --host {source.address}$")
        self.assertEqual(target.command("GET", "own"), b"1")
        dry = self.start("migrate start", *self.places(pair), "--replace-all", "--dry-run").finish()
        self.assertIn(f"1 key on {target.address} will be deleted; this cannot be undone", json.loads(dry.out)["notes"], dry)
        self.migrate("start", pair, "--replace-all", "--confirm", source.address)
        self.assertIsNone(target.command("GET", "own"))
        self.assertEqual(target.command("GET", "key:1"), b"1")

    def test_fewer_databases(self):
        self.refuses(self.pair(options=("databases 32",)), "databases", "16; the source has 32")

    def test_a_format_that_it_cannot_load(self):
        self.refuses(self.pair("valkey-8.1", INSTALLED), "format", "Redis 7.0.* from Valkey 8.1")

    def test_expiring_fields_that_the_source_cannot_send(self):
        source, _ = pair = self.pair("valkey-9", "8.8")
        source.command("HSETEX", "hash", "EX", 999, "FIELDS", 1, "field", "value")
        self.refuses(pair, "format", "db0 has hashes with expiring fields")

    def test_a_value_that_valkey_does_not_know(self):
        """The copy ends in front of it, as the target would at it, and all is undone."""
        source, target = pair = self.pair("8.0", "valkey-8.1")
        source.command("HSET", "session", "token", "1")
        source.command("HEXPIRE", "session", 900, "FIELDS", 1, "token")
        change = self.migrate("start", pair, code=8, outcome="rolled-back")
        self.assert_says(change, "UNKNOWN_VALUE", "key session in database 0 is a hash with expiring fields", hint="restore rdb")
        self.assert_apart(source, target)

    def test_too_little_memory(self):
        self.refuses(self.pair(to_options=("maxmemory 500kb",)), "maxmemory", "limit ")

    def test_masterauth_that_could_not_be_given_back(self):
        source = self.enterContext(Server(password="pa55-old"))
        target = self.enterContext(Server("masterauth pa55-third", password="pa55-old"))
        self.remember(source, target)
        change = self.migrate("start", (source, target), env={"REDISCLI_AUTH": "pa55-old"}, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "refused by preflight checks: login", "masterauth is set to an unknown password")
        self.assertEqual(target.command("CONFIG", "GET", "masterauth")[1], b"pa55-third")

    def test_a_command_that_the_target_does_not_know(self):
        """Found at once by the counter: the switch is refused, and the way out works."""
        source, target = pair = self.pair("valkey-8.1", "8.0")
        self.migrate("start", pair)
        source.command("SET", "key:1", "new", "IFEQ", "1")
        eventually("it was refused", lambda: target.info("stats")["unexpected_error_replies"] != "0")
        seen = self.status(pair, code=1)
        self.assertEqual((seen["findings"], seen["refusedCommands"]), (["MIGRATION_DIVERGED"], 1), seen)
        change = self.migrate("switch", pair, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "refused by preflight checks: refused-commands", "1, required: none",
                         f"redisctl migrate cancel --host {source.address} --to-host {target.address}\nredisctl migrate start --host")
        self.migrate("cancel", pair)
        self.assert_apart(source, target)
        self.migrate("start", pair)
        self.assertEqual(self.status(pair)["refusedCommands"], 0)

    def test_at_another_point(self):
        source, target = pair = self.pair()
        for verb, message, hint in (("switch", f"{target.address} does not replicate from {source.address}", "migrate start"),
                                    ("back", "does not replicate from", "migrate status")):
            change = self.migrate(verb, pair, code=6, outcome="refused")
            self.assert_says(change, "MIGRATION_STAGE", message, hint=hint)
        for verb in ("cancel", "finish"):
            self.migrate(verb, pair, outcome="noop")
        self.assert_apart(source, target)
        self.migrate("start", pair)
        self.migrate("start", pair, outcome="noop")
        change = self.migrate("finish", pair, code=6, outcome="refused")
        self.assert_says(change, "MIGRATION_STAGE", f"{source.address} is still the master", hint="migrate switch")
        self.migrate("switch", pair)
        change = self.migrate("cancel", pair, code=6, outcome="refused")
        self.assert_says(change, "MIGRATION_STAGE", f"{target.address} is already the master", hint="migrate back")

    def test_a_replica_that_was_always_there(self):
        """Nobody has started its migration, so it is not emptied by a mere yes."""
        nodes = self.system(replicas=1)
        nodes[0].command("SET", "one", "1")
        change = self.migrate("cancel", tuple(nodes), code=6, outcome="refused")
        self.assert_says(change, "NOT_CONFIRMED", "not confirmed", hint=f"--confirm {nodes[0].address}")
        self.assert_one_master(nodes, nodes[0])

    def test_a_dry_run_changes_nothing(self):
        """And warns of what clients would miss."""
        pair = self.pair()
        pair[0].command("ACL", "SETUSER", "orders", "on", "nopass", "~*", "+@all")
        answer = self.start("migrate start", *self.places(pair), "--dry-run").finish()
        self.assertEqual((answer.code, [step["id"] for step in json.loads(answer.out)["steps"]][:3]), (0, ["attach", "reached", "persist"]), answer)
        users = next(check for check in json.loads(answer.out)["checks"] if check["name"] == "users")
        self.assertEqual((users["verdict"], users["value"]), ("warn", "missing: orders"), answer)
        self.assert_apart(*pair)

    def warnings(self, pair: tuple) -> dict:
        plan = self.plan("migrate start", *self.places(pair))
        self.assert_apart(*pair)
        return {check["name"]: check["value"] for check in plan["checks"] if check["verdict"] == "warn"}

    def test_what_it_warns_of(self):
        pair = self.pair("8.0", "valkey-8.1")
        pair[0].command("HEXPIRE", "none", 900, "FIELDS", 1, "token")
        self.assertEqual(self.warnings(pair)["commands"], "unknown: hexpire")
        pair = self.pair("6.0", options=("client-output-buffer-limit replica 100 0 0",))
        self.writing([pair[0]])
        found = self.warnings(pair)
        self.assertRegex(found["fence"], "Redis 6.0.* does not block writes from scripts")
        self.assertRegex(found["output-buffer"], "100B, about .* needed")

    def test_a_module_that_the_target_lacks(self):
        code = """int RedisModule_OnLoad(void** context) {
            void (*name)(void*, const char*, int, int);
            ((int (*)(const char*, void*))context[0])("RedisModule_SetModuleAttribs", &name);
            return name(context, "tiny", 1, 1), 0; }"""
        self.refuses(self.pair(options=(f"loadmodule {self.module(code)}",)), "modules", "missing: tiny")

    def test_a_copy_that_fails_again_and_again(self):
        """The target cannot keep what it gets: a folder is in the way of its file."""
        source, target = pair = self.pair(to_options=("repl-diskless-load disabled",))
        (target.folder / "dump.rdb").mkdir()
        answer = self.start("migrate start", *self.places(pair), "--yes").finish(50)
        self.assertEqual((answer.code, f"the full resync of {target.address} keeps failing" in answer.err), (9, True), answer)
        self.assertIn(f"redisctl migrate cancel --host {source.address} --to-host {target.address}", answer.err)
        self.migrate("cancel", pair)
        self.assert_apart(source, target)

    def test_nobody_needs_to_wait_for_the_copy(self):
        """Ctrl-C ends the waiting, and the next start waits again."""
        source, target = pair = self.pair(options=("repl-diskless-sync-delay 3",))
        running = self.start("migrate start", *self.places(pair), "--yes")
        running.until_event("persist")
        running.send(signal.SIGINT)
        change = self.finished(running)
        self.assertEqual(self.status(pair, code=None)["stage"], "follows", change)
        self.migrate("start", pair, outcome="noop")
        self.assertEqual(target.command("GET", "key:1"), b"1")

    def test_a_source_that_lets_nobody_copy(self):
        """It is undone by itself, and the target is as it was."""
        source, target = pair = self.pair(options=("user default on nopass ~* &* +@all -psync -sync",))
        change = self.migrate("start", pair, code=8, outcome="rolled-back")
        self.assertIn(f"{target.address} cannot connect or log in to {source.address}", change.answer.err, change)
        self.assert_apart(source, target)


class Killed(Migrating):
    def each_death(self, verb: str, then, *versions, flags: tuple = ()) -> None:
        """After each record of the journal; then(pair) brings it to an end."""
        for moment in dying.each_fsync(die_whole=1):
            pair = self.pair(*versions, keys=10)
            with self.subTest(verb=verb, moment=str(moment)):
                for path in (self.state / "redisctl" / "ops").glob("*.jsonl"):
                    path.unlink()
                for before in BEFORE[verb]:
                    self.migrate(before, pair)
                self.writer = self.writing(list(pair), writers=1) if verb in ("switch", "back") else None
                change = self.migrate(verb, pair, *flags, env=moment.env, code=None)
                if moment.survived(change.code):
                    self.assertEqual(change.code, 0, change)
                    self.assertGreater(moment.number, 3)
                    return
                then(pair)
            if moment.number > 40:
                raise AssertionError("this run has no end")

    def test_a_start_and_resumed(self):
        def end(pair):
            self.resumed("start", pair)
            self.assert_one_master(list(pair), pair[0])

        self.each_death("start", end)

    def test_a_start_and_cancelled(self):
        def end(pair):
            change = self.migrate("cancel", pair, code=None)
            self.assertEqual(change.code, 0, change)
            self.assert_apart(*pair)

        self.each_death("start", end)

    def test_a_translated_start_and_cancelled(self):
        """The target follows the address of a redisctl that is gone."""
        def end(pair):
            seen = self.status(pair, code=None)
            if seen["stage"] == "apart" and not is_master(pair[1]):
                self.assertIn("redisctl migrate cancel", seen["hints"][0])
            change = self.migrate("cancel", pair, code=None)
            self.assertEqual(change.code, 0, change)
            self.assert_apart(*pair)

        self.each_death("start", end, "8.0", "valkey-8.1")

    def test_a_translated_copy_and_interrupted(self):
        """Ctrl-C does not wait for the copy: it is undone."""
        source, target = pair = self.pair("8.0", "valkey-8.1", options=("enable-debug-command yes", "rdb-key-save-delay 500"))
        source.command("DEBUG", "POPULATE", 100_000, "many", 10)
        running = self.start("migrate start", *self.places(pair), "--yes")
        running.until_event("copied", "started")
        running.send(signal.SIGINT)
        change = self.finished(running, 8, "rolled-back")
        self.assertIn(f"stopped before {target.address} had finished its full resync", change.answer.err)
        self.assertTrue(is_master(source) and is_master(target))
        self.assertEqual(target.command("DBSIZE"), 0)

    def test_a_target_that_dies_in_a_translated_copy(self):
        """It is said, and nobody waits for it for ever."""
        source, target = pair = self.pair("8.0", "valkey-8.1", options=("enable-debug-command yes", "rdb-key-save-delay 500"))
        source.command("DEBUG", "POPULATE", 100_000, "many", 10)
        running = self.start("migrate start", *self.places(pair), "--yes")
        running.until_event("copied", "started")
        target.process.kill()
        change = self.read(running.finish(40))
        self.assertEqual((change.code, change.result["outcome"]), (9, "incomplete"), change)
        self.assertIn(f"{target.address}", change.answer.err)
        self.assertTrue(is_master(source))

    def test_a_start_and_aborted(self):
        def end(pair):
            answer = self.start("abort", "--yes", *self.places(pair)[:2]).finish()
            self.assertIn(answer.code, (0, 3), answer)
            if answer.code == 0:
                self.assert_apart(*pair)

        self.each_death("start", end)

    def test_a_switch_and_resumed(self):
        def end(pair):
            self.resumed("switch", pair)
            self.assert_one_master([pair[1], pair[0]], pair[1])
            self.assert_nothing_lost(self.writer, pair[1])

        self.each_death("switch", end)

    def resumed(self, verb: str, pair: tuple) -> None:
        """Killed before its plan was written, it is typed again."""
        answer = self.start("resume", "--yes", *self.places(pair)[:2]).finish()
        self.assertIn(answer.code, (0, 3), answer)
        self.assertEqual(self.migrate(verb, pair, code=None).code, 0)

    def test_a_fenced_way_back_and_resumed(self):
        def end(pair):
            self.resumed("back", pair)
            self.assert_one_master(list(pair), pair[0])
            self.assert_nothing_lost(self.writer, pair[0])

        self.each_death("back", end, flags=("--engine", "fenced"))

    def test_a_cancel_and_resumed(self):
        def end(pair):
            self.resumed("cancel", pair)
            self.assert_apart(*pair)

        self.each_death("cancel", end)

    def test_a_finish_and_resumed(self):
        def end(pair):
            self.resumed("finish", pair)
            self.assert_one_master([pair[1]], pair[1])
            self.assertEqual((pair[0].info()["master_port"], pair[1].command("GET", "key:9")), ("1", b"9"))

        self.each_death("finish", end)

    def test_a_switch_that_its_guardian_ends(self):
        """It logs in to both systems as the killed one did. What was not begun for good is undone, and what was is finished."""
        for step, master in (("fence", 0), ("promote", 1)):
            with self.subTest(step=step):
                source = self.enterContext(Server(BACKLOG, password="pa55-old"))
                target = self.enterContext(Server(BACKLOG, "masterauth pa55-new", password="pa55-new"))
                self.remember(source, target)
                pair = (source, target)
                files = self.password_files(pair)
                self.migrate("start", pair, *files)
                self.migrate("switch", pair, *files, "--engine", "fenced", env=dying.at_intent(step, "die"), code=None)
                eventually("the guardian has ended it",
                           lambda: all(any(record["record"] == "end" for record in records) for records in self.journals().values()), 30)
                self.assert_one_master(list(pair), pair[master], seconds=10)
