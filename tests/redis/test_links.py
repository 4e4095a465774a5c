"""`status` and `doctor` name the setting that breaks a link, and their hint repairs it. tests/mutation tries many more settings."""
import contextlib
import random
import re
import shlex
import socket
import unittest

from asking import PASSWORD, Asking, codes
from instance import NAME, Instance, known, master
from program import redisctl
from servers import Authority, Server, eventually, free_port
from versions import INSTALLED

LOGIN = {"REDISCLI_AUTH": PASSWORD}
SAVES = "save 3600 1"


class Diagnosing(Asking):
    def findings(self, command, *arguments, **how):
        answer = redisctl(command, *arguments, "--json", **how)
        self.assertNotIn("pa55", answer.out + answer.err)
        return {finding["code"]: finding for finding in answer.document["findings"]}

    def finding(self, code, command, *arguments, **how):
        return eventually(f"{command} reports {code}", lambda: self.findings(command, *arguments, **how).get(code), every=0.2)

    def paste(self, hint, instance=None, file="FILE", **how):
        for line in hint.splitlines():
            words = [file if word == "FILE" else word for word in shlex.split(line[line.index("redisctl "):])[1:]]
            self.ask(words[0], *(["--confirm", instance] if words[0] == "cli" else []), *words[1:], *([] if words[0] == "cli" else ["--yes"]), **how)


class Replication(Diagnosing):
    def test_a_missing_masteruser(self):
        users = (SAVES, "user replicator on >pa55-r +ping +replconf +psync", "masterauth pa55-r")
        with Server(*users, password=PASSWORD) as main, Server(*users, password=PASSWORD) as replica:
            replica.command("REPLICAOF", "127.0.0.1", main.port)
            down = self.finding("REPLICA_LINK_DOWN", "status", "--host", replica.address, env=LOGIN)
            self.assertIn("logs in as default (masteruser), but its masterauth is the password of replicator", down["message"])
            self.paste(down["hint"], env=LOGIN)
            eventually("the link is up", lambda: replica.info()["master_link_status"] == "up")

    def test_a_permission_that_only_the_next_master_lacks(self):
        login = (SAVES, "masteruser replicator", "masterauth pa55-r")
        with Server(*login, "user replicator on >pa55-r +replconf +psync") as main, \
                Server(*login, "user replicator on >pa55-r +replconf", replica_of=main) as replica:
            replica.wait_linked()
            self.assertEqual(self.findings("status", "--host", main.address), {})
            found = self.findings("doctor", "--host", main.address)["LINK_MISCONFIGURED"]
            self.assertEqual(found["message"], f"after a failover {main.address} could not replicate from {replica.address}: "
                                               f"the ACL user replicator lacks +psync on {replica.address}")
            self.paste(found["hint"], main.address)
            self.ask("doctor", "--host", main.address, "--fail-on", "warning")

    def test_a_replica_that_cannot_read_its_masters_data(self):
        with Server(SAVES, version="8.0") as main, Server(SAVES, version="6.0") as replica:
            replica.command("REPLICAOF", "127.0.0.1", main.port)
            eventually("it has tried twice", lambda: int(main.info("stats")["sync_full"]) >= 2)
            answer = redisctl("doctor", "--host", replica.address)
            self.assertIn("cannot read the RDB format of its master's redis 8.0", answer.out)
            self.assertNotIn("client-output-buffer-limit", answer.out)
            refused = self.ask("resync-replica", replica.address, "--host", replica.address, "--yes", code=6)
            self.assertIn("cannot read the RDB format", refused.out + refused.err)

    def test_a_cause_that_only_the_log_shows_is_not_guessed(self):
        with Server(SAVES) as main, Server(SAVES) as replica:
            (replica.folder / "dump.rdb" / "x").mkdir(parents=True)
            replica.command("REPLICAOF", "127.0.0.1", main.port)
            eventually("it has tried twice", lambda: int(main.info("stats")["sync_full"]) >= 2)
            down = self.finding("REPLICA_LINK_DOWN", "doctor", "--host", replica.address)
            self.assertIn("settings and statistics do not show the cause", down["message"])
            self.assertEqual(down["hint"].splitlines()[0], f"read the log of {replica.address}")


class Sentinels(Diagnosing):
    def test_a_wrong_auth_pass(self):
        with Instance(password=PASSWORD, master_options=(SAVES, f"masterauth {PASSWORD}")) as council:
            blind = council.sentinels[0]
            blind.command("SENTINEL", "SET", NAME, "auth-pass", "outdated")
            down = self.finding("SENTINEL_LINK_DOWN", "status", *council.flags(), env=LOGIN)
            self.assertEqual(down["node"], blind.address)
            self.assertIn("its auth-pass or auth-user is missing or wrong", down["message"])
            self.assertNotIn("quorum", redisctl("doctor", *council.flags(), env=LOGIN).out)
            file = blind.folder / "password"
            file.write_text(PASSWORD + "\n")
            self.paste(down["hint"], council.sentinels[0].address, str(file), env=LOGIN)
            eventually("it sees the master", lambda: master(blind)["flags"] == "master")

    def test_replicas_that_announce_a_name(self):
        with Instance(replicas=0) as council:
            council.add(Server("replica-announce-ip localhost", replica_of=council.master)).wait_linked()
            found = self.finding("SENTINEL_CANNOT_FAIL_OVER", "status", *council.flags())
            self.assertEqual(found["severity"], "critical")
            self.assertIn("resolve-hostnames is disabled", found["message"])
            self.paste(found["hint"], council.sentinels[0].address)
            eventually("it is healthy", lambda: redisctl("status", *council.flags(), "--fail-on", "warning").code == 0, every=0.2)

    def test_sentinels_that_cannot_reach_each_other(self):
        with Instance() as council:
            for sentinel in council.sentinels:
                sentinel.command("SENTINEL", "CONFIG", "SET", "announce-port", free_port())
            eventually("all are down", lambda: all("s_down" in peer["flags"] for one in council.sentinels for peer in known(one, "SENTINELS")))
            found = self.finding("SENTINEL_NO_QUORUM", "status", *council.flags())
            self.assertIn("has announce-port", found["message"])
            self.paste(found["hint"], council.sentinels[0].address)
            eventually("it is healthy", lambda: redisctl("status", *council.flags(), "--fail-on", "warning").code == 0, every=0.2)

    def test_a_wrong_announced_address_is_not_taken_for_a_removed_sentinel(self):
        with Instance() as council:
            council.sentinels[1].command("SENTINEL", "CONFIG", "SET", "announce-port", free_port())
            flags = council.flags(council.sentinels[0])
            eventually("it is named", lambda: "announce-port" in self.findings("doctor", *flags).get("SENTINEL_GHOSTS", {}).get("hint", ""), every=0.5)

    def test_a_broken_majority_is_not_copied(self):
        with Instance(replicas=1) as council:
            for sentinel in council.sentinels[1:]:
                sentinel.command("SENTINEL", "SET", NAME, "down-after-milliseconds", 86_400_000)
            self.paste(self.finding("SENTINEL_DRIFT", "doctor", *council.flags())["hint"])
            self.assertEqual({master(one)["down-after-milliseconds"] for one in council.sentinels}, {"1000"})
            for sentinel in council.sentinels:
                self.assertNotIn("SENTINEL_DRIFT", self.findings("doctor", *council.flags()))
                sentinel.command("ACL", "SETUSER", "default", "-sentinel|is-master-down-by-addr")
                severity = self.findings("doctor", *council.flags())["LINK_MISCONFIGURED"]["severity"]
                self.assertEqual(severity, "critical" if sentinel is council.sentinels[-1] else "warning")

    def test_a_master_with_another_name_than_the_usual_one(self):
        with Instance(replicas=1, sentinels=1, quorum=1) as council:
            sentinel, = council.sentinels
            council.replicas[0].command("CONFIG", "SET", "replica-announce-port", free_port())
            council.replicas[0].command("CLIENT", "KILL", "TYPE", "master")
            sentinel.command("SENTINEL", "REMOVE", NAME)
            sentinel.command("SENTINEL", "MONITOR", "orders", "127.0.0.1", council.master.port, 1)
            sentinel.command("SENTINEL", "SET", "orders", "down-after-milliseconds", 500)
            eventually("it knows the replica as down", lambda: any("s_down" in one["flags"] for one in known(sentinel, "REPLICAS", "orders")))
            found = self.finding("SENTINEL_CANNOT_FAIL_OVER", "status", *council.flags(), "--host", council.replicas[0].address)
            self.assertIn("has replica-announce-port", found["message"])

    def test_a_login_hint_names_the_sentinels_flag(self):
        with Instance(sentinels=1, quorum=1, replicas=1) as council:
            council.sentinels[0].command("ACL", "SETUSER", "default", ">pa55-s")
            answer = redisctl("status", *council.flags())
            self.assertIn("--sentinel-password-file", answer.out + answer.err)


class Lockouts(Diagnosing):
    """tests/mutation carries out these hints."""

    def test_a_node_that_lacks_the_operators_user(self):
        with Server(SAVES, "user oncall on >pa55-o ~* &* +@all") as main, Server(SAVES, replica_of=main) as replica:
            replica.wait_linked()
            found = self.findings("status", "--host", main.address, "--user", "oncall", env={"REDISCLI_AUTH": "pa55-o"})["NODE_DENIED"]
            self.assertRegex(found["hint"], rf'^set "user oncall on .*~\* &\* \+@all >PASSWORD" in redis.conf on {replica.address}, and restart it$')

    def test_a_master_with_another_cipher(self):
        with Authority() as authority, Server(SAVES, tls=authority) as main, Server(SAVES, tls=authority, replica_of=main) as replica:
            replica.wait_linked()
            main.command("CONFIG", "SET", "tls-ciphersuites", "TLS_AES_128_CCM_SHA256")
            found = self.findings("status", "--host", replica.address, "--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"],
                                  "--key", authority["client.key"])["NODE_UNREACHABLE"]
            self.assertIn(f"""tls-ciphersuites ''" in redis.conf on {main.address}, and restart it\nthis node is a master""", found["hint"])
            self.assertNotIn("failover", found["hint"])

    def test_a_dead_node_is_no_lockout_and_only_a_typed_host_can_be_left_out(self):
        with Server(SAVES) as replica:
            dead = f"127.0.0.1:{free_port()}"
            replica.command("REPLICAOF", *dead.split(":"))
            self.assertEqual(self.findings("status", "--host", replica.address)["NODE_UNREACHABLE"]["hint"], "start it again")
            self.assertIn(f"omit --host {dead}", self.findings("status", "--host", replica.address, "--host", dead)["NODE_UNREACHABLE"]["hint"])


class Permissions(Diagnosing):
    def test_rules_are_judged_as_acl_dryrun_does(self):
        """Each user may run one command on the master, and has random rules and selectors on the replica."""
        calls = {"get": ("%R~app:1", "GET", "app:1"), "hset": ("%W~app:1", "HSET", "app:1", "f", "v"), "publish": ("&news", "PUBLISH", "news", "x"),
                 "config|get": ("", "CONFIG", "GET", "hz"), "client|list": ("", "CLIENT", "LIST")}
        commands = [sign + name for sign in "++-" for name in (*calls, "config", "client", *"@all @read @write @hash @fast @slow @admin @pubsub".split())]
        patterns = ["~*", "~app:*", "%R~app:*", "%W~a??:1", "~other", "&*", "&n[a-f]ws", "&other"]
        chance = random.Random(4)

        def rules() -> list:
            return [chance.choice(patterns[:5]), chance.choice(patterns[5:]), *chance.choices(commands, k=4)]

        for version in (INSTALLED, "8.0"):
            with self.subTest(version), Server(SAVES, version=version) as main, Server(SAVES, replica_of=main, version=version) as replica:
                for _, *call in calls.values():
                    main.command(*call)
                denied = set()
                for number, (command, (pattern, *call)) in enumerate(list(calls.items()) * 12):
                    user = f"user{number}"
                    main.command("ACL", "SETUSER", user, "on", "nopass", f"+{command}", *pattern.split())
                    replica.command("ACL", "SETUSER", user, "on", "nopass", *rules(), *(f"({' '.join(rules())})" for _ in range(number % 3)))
                    if replica.command("ACL", "DRYRUN", user, *call) not in ("OK", b"OK"):
                        denied.add(user)
                replica.wait_linked()
                # ACL LIST is slow on 7.0, and doctor does not wait long for it.
                reported = eventually("doctor has read the users", lambda main=main: re.findall(
                    r"ACL user (\w+) lacks", redisctl("doctor", "--host", main.address, "--json").out), 60)
                self.assertEqual(set(reported), denied)
                self.assertTrue(10 < len(denied) < 50, len(denied))


class EarlyWarnings(Diagnosing):
    def test_clients_near_the_limit(self):
        with Server(SAVES, "maxclients 40") as server, contextlib.ExitStack() as clients:
            for _ in range(35):
                clients.enter_context(socket.create_connection(("127.0.0.1", server.port)))
            self.assertNotIn("MAXCLIENTS_NEARLY_REACHED", self.findings("doctor", "--host", server.address), "its own connection was counted")
            clients.enter_context(socket.create_connection(("127.0.0.1", server.port)))
            found = self.findings("doctor", "--host", server.address)["MAXCLIENTS_NEARLY_REACHED"]
            self.assertIn("has 36 clients, and maxclients is 40", found["message"])

    def test_a_certificate_that_has_expired_in_memory(self):
        with Authority() as authority, Server(SAVES, tls=authority) as server:
            target = ("--host", server.address, "--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"])
            self.assertNotIn("CERTIFICATE_EXPIRES", self.findings("doctor", *target))
            server.command("CONFIG", "SET", "tls-cert-file", authority["expired.crt"], "tls-key-file", authority["expired.key"])
            found = self.findings("doctor", *target, "--insecure")["CERTIFICATE_EXPIRES"]
            authority.make("expired", "subjectAltName=DNS:localhost,IP:127.0.0.1")
            self.paste(found["hint"])
            self.assertNotIn("CERTIFICATE_EXPIRES", self.findings("doctor", *target))

    def test_a_configuration_file_that_cannot_be_written(self):
        with Server(SAVES) as main, Server(SAVES, replica_of=main) as replica:
            replica.wait_linked()
            for server in (main, replica):
                (server.folder / "server.conf").unlink()
                (server.folder / "server.conf" / "x").mkdir(parents=True)
            answer = self.ask("failover", "--host", main.address, "--override", "latency", "--yes", code=9)
            self.assertRegex(answer.out + answer.err,
                             rf"CONFIG REWRITE failed on {replica.address}, {main.address} \(.+\), so the change will be lost on restart")
            document = self.document("doctor", "Doctor", "--host", main.address)
            self.assertIn(("CONFIG_NOT_SAVED", "warning"), codes(document))

    def test_a_sentinel_that_cannot_save_a_change(self):
        with Instance(replicas=1, sentinels=1, quorum=1) as council:
            sentinel, = council.sentinels
            (sentinel.folder / "server.conf").unlink()
            (sentinel.folder / "server.conf" / "x").mkdir(parents=True)
            answer = self.ask("sentinel", "set", "parallel-syncs", 3, *council.flags(), "--yes")
            self.assertIn(f"Sentinel {sentinel.address} could not save its configuration file", answer.out + answer.err)
            self.assertEqual(master(sentinel)["parallel-syncs"], "3")

    def test_a_switch_leaves_no_refused_write_behind(self):
        with Server(SAVES) as main, Server(SAVES, replica_of=main) as replica:
            replica.wait_linked()
            for _ in range(2):
                self.ask("switchover", "--host", main.address, "--override", "latency", "--yes")
            self.assertEqual([server.info("errorstats").get("errorstat_READONLY") for server in (main, replica)], [None, None])


if __name__ == "__main__":
    unittest.main()
