"""The settings that redisctl shows lead clients to the master: URIs, environment and code, the Python ones run as they stand."""
import subprocess
import sys
import tempfile
import unittest
from contextlib import ExitStack

from asking import PASSWORD, Asking, codes
from program import environment, redisctl
from servers import Authority, Sentinel, Server, eventually

LIBRARIES = ("uri", "env", "redis-py", "celery", "lettuce", "jedis", "go-redis", "ioredis", "node-redis", "phpredis")
SENTINEL_PASSWORD = "pa55-of-sentinel"


class Settings(Asking):
    def setUp(self):
        self.servers = self.enterContext(ExitStack())
        self.env = {"REDISCLI_AUTH": PASSWORD}

    def system(self, password: str = PASSWORD) -> list:
        master = self.servers.enter_context(Server(password=password))
        replica = self.servers.enter_context(Server(password=password, replica_of=master))
        replica.wait_linked()
        if password:
            master.command("CONFIG", "SET", "masterauth", password)
        return [master, replica]

    def watched(self, *options: str, password: str = None) -> tuple:
        nodes = self.system()
        sentinels = []
        for _ in range(2):
            sentinel = self.servers.enter_context(Sentinel(*options, monitors={"mymaster": nodes[0]}, quorum=2, password=password))
            sentinels.append(sentinel.wait_found("mymaster", 1))
        for sentinel in sentinels:
            eventually("they know each other", lambda: self.known(sentinel) == 1)
        return nodes, sentinels

    def known(self, sentinel: Sentinel) -> int:
        flat = sentinel.command("SENTINEL", "MASTER", "mymaster")
        return int(dict(zip(flat[::2], flat[1::2]))[b"num-other-sentinels"])

    def item(self, *arguments, code: int = 0, **how) -> tuple:
        document = self.document("uri", "ClientSettings", *arguments, code=code, env=self.env, **how)
        return self.only(document["items"]), codes(document)

    def test_a_host(self):
        master, replica = self.system()
        item, found = self.item("--host", replica.address, "--database", "3")
        self.assertEqual((item["way"], item["writes"], item["uris"]), ("host", master.address, [f"redis://:$REDIS_PASSWORD@{master.address}/3"]))
        self.assertEqual((item["passwordVariable"], item["passwordSource"], item["holdsPassword"]), ("REDIS_PASSWORD", "REDISCLI_AUTH", False))
        self.assertEqual(found, {("CLIENTS_FOLLOW_NO_SWITCH", "warning"), ("CLIENTS_MUST_RETRY", "info")})
        answer = self.ask("uri", "--host", master.address, env=self.env)
        self.assertEqual(answer.out, f"redis://:$REDIS_PASSWORD@{master.address}/0\n")
        self.assertIn(f"this address always points to {master.address}, the current master: after a failover, clients will not find the new master", answer.err)
        self.assertEqual(self.ask("uri", "--host", master.address, "-o", "name", env=self.env).out, answer.out)

    def test_sentinels_with_a_password_of_their_own(self):
        nodes, sentinels = self.watched(password=SENTINEL_PASSWORD)
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(SENTINEL_PASSWORD)
            file.flush()
            words = [*(word for sentinel in sentinels for word in ("--sentinel", sentinel.address)), "--sentinel-password-file", file.name]
            item, found = self.item(*words, "--for", "redis-py")
            shown = redisctl("uri", *words, "--for", "redis-py", "--with-secrets", env=self.env)
        addresses = [sentinel.address for sentinel in sentinels]
        self.assertEqual((item["way"], item["masterName"], sorted(item["sentinels"])), ("sentinel", "mymaster", sorted(addresses)))
        self.assertEqual(item["uris"], [f"redis-sentinel://:$REDIS_PASSWORD@{','.join(item['sentinels'])}/0#mymaster"])
        self.assertEqual((item["sentinelPasswordVariable"], item["sentinelPasswordSource"]), ("REDIS_SENTINEL_PASSWORD", "flag"))
        self.assertEqual(found, set())
        self.assertEqual((shown.code, PASSWORD in shown.out, SENTINEL_PASSWORD in shown.out), (0, True, True))
        for text, variables in ((item["text"], {"REDIS_PASSWORD": PASSWORD, "REDIS_SENTINEL_PASSWORD": SENTINEL_PASSWORD}), (shown.out, {})):
            self.assertEqual(self.run_python(text, **variables), f"True {nodes[0].port} {nodes[1].port}\n")

    def run_python(self, text: str, **variables) -> str:
        """What the settings say when they are used: a write is taken, and where the two clients are."""
        reads = "reads.config_get('port')['port']" if "reads =" in text else "''"
        done = subprocess.run([sys.executable, "-c", f"{text}\nprint(redis.set('a', '1'), redis.config_get('port')['port'], {reads})"], env=environment(**variables),
                              capture_output=True, text=True, timeout=30)
        self.assertEqual((done.returncode, done.stderr), (0, ""), text)
        return done.stdout

    def test_redis_py_at_a_host(self):
        master, _ = self.system()
        item, _ = self.item("--host", master.address, "--for", "redis-py")
        self.assertEqual(self.run_python(item["text"], REDIS_PASSWORD=PASSWORD), f"True {master.port} \n")

    def test_behind_haproxy(self):
        master, _ = self.system()
        item, found = self.item("--host", master.address, "--haproxy", "proxy.test")
        self.assertEqual((item["way"], item["writes"], item["uris"]), ("service", "proxy.test:6379", ["redis://:$REDIS_PASSWORD@proxy.test:6379/0"]))
        self.assertEqual(found, {("CLIENTS_MUST_RETRY", "info")})
        item, found = self.item("--host", master.address, "--haproxy", "proxy.test", "--haproxy-tls", "--reads")
        self.assertEqual((item["reads"], item["uris"], found), ("proxy.test:6380", ["rediss://:$REDIS_PASSWORD@proxy.test:6380/0"], set()))
        for flags, message in ((["--haproxy", "proxy.test:http"], "invalid address 'proxy.test:http'"), (["--haproxy-tls"], "--haproxy-tls needs --haproxy"),
                               (["--haproxy", "proxy.test", "--outside"], "--outside cannot be used with --haproxy")):
            self.assertIn(message, self.ask("uri", "--host", master.address, *flags, code=2, env=self.env).err)

    def test_open_sentinels_and_few_of_them(self):
        _, sentinels = self.watched()
        item, found = self.item("--sentinel", sentinels[0].address)
        self.assertEqual(found, {("CLIENTS_SENTINEL_OPEN", "warning"), ("CLIENTS_MUST_RETRY", "info")}, "the other one was found")
        sentinels[1].stop()
        item, found = self.item("--sentinel", sentinels[0].address)
        self.assertIsNone(item["sentinelPasswordVariable"])
        self.assertEqual(found, {("CLIENTS_SENTINEL_OPEN", "warning"), ("CLIENTS_FEW_SENTINELS", "warning"), ("CLIENTS_MUST_RETRY", "info")})

    def test_a_sentinel_without_auth_pass(self):
        master, _ = self.system()
        blind = self.servers.enter_context(Sentinel("sentinel down-after-milliseconds mymaster 100", monitors={"mymaster": master}))
        blind.command("SENTINEL", "SET", "mymaster", "auth-pass", "")
        eventually("it sees the master down", lambda: b"s_down" in blind.command("SENTINEL", "MASTER", "mymaster")[9])
        _, found = self.item("--sentinel", blind.address, "--host", master.address)
        self.assertIn(("CLIENTS_SENTINEL_BLIND", "warning"), found)

    def test_no_library_shows_a_password_unless_it_is_asked_for(self):
        master, _ = self.system()
        for library in LIBRARIES:
            with self.subTest(library):
                item, _ = self.item("--host", master.address, "--for", library)
                self.assertEqual(item["for"], library)
                self.assertIn("REDIS_PASSWORD", item["text"])
                shown = redisctl("uri", "--host", master.address, "--for", library, "--with-secrets", "--json", env=self.env)
                self.assertIn(PASSWORD, shown.document["items"][0]["text"])
                self.assertTrue(shown.document["items"][0]["holdsPassword"])

    def test_passwords_are_encoded_for_where_they_stand(self):
        master = self.servers.enter_context(Server())
        password = "pa55 of'the\"test\\with$HOME@host/%"
        master.command("CONFIG", "SET", "requirepass", password)
        self.env = {"REDISCLI_AUTH": password}

        def shown(library: str) -> str:
            return redisctl("uri", "--host", master.address, "--for", library, "--with-secrets", env=self.env).out

        self.assertEqual(shown("uri"), f"redis://:pa55%20of%27the%22test%5Cwith%24HOME%40host%2F%25@{master.address}/0\n")
        done = subprocess.run(["sh", "-c", f"{shown('env')}printf %s \"$REDIS_PASSWORD\""], capture_output=True, text=True, timeout=30)
        self.assertEqual((done.stdout, done.stderr), (password, ""))
        self.assertEqual(self.run_python(shown("redis-py")), f"True {master.port} \n")

    def test_no_password_and_tls(self):
        authority = self.servers.enter_context(Authority())
        master = self.servers.enter_context(Server(tls=authority))
        self.env = {}
        item, found = self.item("--host", master.address, "--tls", "--cacert", authority["ca.crt"], "--cert", authority["client.crt"], "--key", authority["client.key"])
        self.assertEqual((item["uris"], item["tls"], item["passwordVariable"]), ([f"rediss://{master.address}/0"], True, None))
        self.assertEqual(found, {("CLIENTS_MUST_RETRY", "info")})

    def reads_from(self, text: str) -> int:
        """The port that the printed client reads from, after it has read a key."""
        done = subprocess.run([sys.executable, "-c", f"{text}\nprint(reads.get('a').decode(), reads.config_get('port')['port'])"],
                              env=environment(REDIS_PASSWORD=PASSWORD), capture_output=True, text=True, timeout=30)
        self.assertEqual((done.returncode, done.stderr), (0, ""), text)
        value, port = done.stdout.split()
        self.assertEqual(value, "1")
        return int(port)

    def test_reads_go_to_the_replicas(self):
        master, replica = self.system()
        other = self.servers.enter_context(Server(password=PASSWORD, replica_of=master)).wait_linked()
        master.command("SET", "a", "1")
        self.assertEqual(master.command("WAIT", "2", "10000"), 2)
        replicas = [replica.address, other.address]
        hosts = [word for server in (master, replica, other) for word in ("--host", server.address)]
        item, found = self.item(*hosts, "--reads")
        self.assertEqual((item["replicas"], item["reads"], item["writes"]), (replicas, None, master.address))
        self.assertEqual(item["uris"], [f"redis://:$REDIS_PASSWORD@{address}/0" for address in replicas])
        self.assertEqual(found, {("CLIENTS_FOLLOW_NO_SWITCH", "warning")})
        self.assertEqual(self.ask("uri", *hosts, "--reads", env=self.env).out.splitlines(), item["uris"])
        code, _ = self.item(*hosts, "--reads", "--for", "redis-py")
        self.assertIn(self.reads_from(code["text"]), (replica.port, other.port))
        self.assertEqual(self.ask("failover", *hosts, "--promote", replica.address, "--override", "latency", "--yes", env=self.env).code, 0)
        self.assertIn(self.reads_from(code["text"]), (replica.port, other.port), "a master answers reads too")
        item, _ = self.item(*hosts, "--reads", "--for", "env")
        self.assertEqual(item["text"].splitlines()[:3], [f"REDIS_READS={master.address},{other.address}", "REDIS_READ_HOST=127.0.0.1",
                                                         f"REDIS_READ_PORT={master.port}"])

    def test_sentinels_name_the_replica_to_read_from(self):
        nodes, sentinels = self.watched()
        nodes[0].command("SET", "a", "1")
        self.assertEqual(nodes[0].command("WAIT", "1", "10000"), 1)
        item, found = self.item("--sentinel", sentinels[0].address, "--reads", "--for", "redis-py")
        self.assertNotIn("master_for", item["text"])
        self.assertEqual(self.reads_from(item["text"]), nodes[1].port)
        self.assertEqual(found, {("CLIENTS_SENTINEL_OPEN", "warning")})
        item, found = self.item("--sentinel", sentinels[0].address, "--reads")
        self.assertEqual(item["uris"], [f"redis://:$REDIS_PASSWORD@{nodes[1].address}/0"], "no URI asks Sentinels for a replica")
        self.assertEqual(found, {("CLIENTS_FOLLOW_NO_SWITCH", "warning")})

    def test_nobody_to_read_from(self):
        master = self.servers.enter_context(Server(password=PASSWORD))
        item, found = self.item("--host", master.address, "--reads")
        self.assertEqual((item["replicas"], item["uris"], item["text"], found), ([], [], "", {("CLIENTS_NO_REPLICA", "warning")}))
        answer = self.ask("uri", "--host", master.address, "--reads", "--for", "celery", code=2, env=self.env)
        self.assertIn("--reads cannot be used with --library celery\n", answer.err)
        self.assertIn("redisctl uri --reads --library redis-py", answer.err)

    def test_no_master(self):
        master, replica = self.system()
        master.stop()
        item, found = self.item("--host", replica.address, code=7)
        self.assertEqual((item["way"], item["uris"], item["text"], item["writes"]), ("none", [], "", None))
        self.assertEqual(found, {("CLIENTS_NO_MASTER", "warning")})

    def test_what_is_no_database_or_library(self):
        self.assertIn("--db: '-1' is not a valid database number", self.ask("uri", "--host", "127.0.0.1:1", "--database", "-1", code=2).err)
        self.assertIn("invalid value 'ruby' for --library", self.ask("uri", "--host", "127.0.0.1:1", "--for", "ruby", code=2).err)


if __name__ == "__main__":
    unittest.main()
