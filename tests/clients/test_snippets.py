"""The code that `uri` prints compiles, and reaches the right servers. test_switches and test_settings run the other forms."""
import subprocess
import tempfile
import unittest
from pathlib import Path

import libraries
from instance import Instance
from program import redisctl

PASSWORD = "of-the-application"
SENTINEL_USER, SENTINEL_PASSWORD = "sentinel", "of-the-sentinels"
JAVA_PROGRAM = """import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
%s

public class Snippets {
    public static void main(String[] arguments) {
%s
        System.exit(0);
    }
}
"""
LETTUCE_PACKAGES = ["io.lettuce.core", *(f"io.lettuce.core.{name}" for name in ("codec", "masterreplica", "protocol", "resource")),
                    *(f"io.netty.{name}" for name in ("buffer", "channel", "util"))]


def blocks(snippets):
    return "\n".join("{\n" + snippet + "\n}" for snippet in snippets)


class Snippets(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.instance = cls.enterClassContext(Instance(password=PASSWORD, down_after=30_000))
        cls.password_file = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "password"
        cls.password_file.write_text(SENTINEL_PASSWORD)
        # As in Valkey's chart: a password alone does not log in.
        for sentinel in cls.instance.sentinels:
            sentinel.command("ACL", "SETUSER", SENTINEL_USER, "on", f">{SENTINEL_PASSWORD}", "~*", "&*", "+@all")
        for sentinel in cls.instance.sentinels:
            sentinel.command("SENTINEL", "CONFIG", "SET", "sentinel-user", SENTINEL_USER)
            sentinel.command("SENTINEL", "CONFIG", "SET", "sentinel-pass", SENTINEL_PASSWORD)
            sentinel.command("ACL", "SETUSER", "default", "off")

    def directory(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def printed(self, library, *flags):
        """With Sentinels, with the nodes' addresses, and with one address."""
        hosts = ["--host", self.instance.master.address]
        proxied = self.instance.replicas[0] if "--reads" in flags else self.instance.master
        login = ["--sentinel-user", SENTINEL_USER, "--sentinel-password-file", str(self.password_file)]
        for target in [*self.instance.flags(), *login], hosts, [*hosts, "--haproxy", proxied.address]:
            answer = redisctl("uri", "--library", library, *target, *flags, env={"REDISCLI_AUTH": PASSWORD})
            self.assertEqual(answer.code, 0, answer)
            yield answer.out

    def assert_prints(self, command, expected):
        env = {"REDIS_PASSWORD": PASSWORD, "REDIS_SENTINEL_PASSWORD": SENTINEL_PASSWORD}
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.stdout.split(), expected, done.stderr)

    def java(self, jars, packages, snippets):
        source = self.directory() / "Snippets.java"
        source.write_text(JAVA_PROGRAM % ("\n".join(f"import {name}.*;" for name in packages), blocks(snippets)))
        return [libraries.tool("java"), "-XX:TieredStopAtLevel=1", "-cp", jars, source]

    def test_jedis(self):
        writes = [code + 'System.out.println(jedis.incr("visits"));' for code in self.printed("jedis")]
        reads = [code + 'System.out.println(reads.info().contains("role:slave"));' for code in self.printed("jedis", "--reads")]
        self.assert_prints(self.java(libraries.jedis_jars(), ["redis.clients.jedis"], writes + reads), ["1", "2", "3", "true", "true", "true"])

    def test_lettuce_reads(self):
        connections = ["reads", "client.connect()", "client.connect()"]
        snippets = [f'{code}System.out.println({connection}.sync().info().contains("role:slave"));'
                    for code, connection in zip(self.printed("lettuce", "--reads"), connections, strict=True)]
        self.assert_prints(self.java(libraries.maven_jars("lettuce", libraries.POM), LETTUCE_PACKAGES, snippets), ["true"] * 3)

    def test_go_redis_reads(self):
        snippets = blocks(code + "printIsReplica(reads)" for code in self.printed("go-redis", "--reads"))
        command, = libraries.go_redis(snippets, self.directory(), "go_redis_snippets.go")
        self.assert_prints(command, ["true"] * 3)

    def test_ioredis_reads(self):
        for code in self.printed("ioredis", "--reads"):
            command, = libraries.ioredis(code, self.directory(), "ioredis_reads.mjs")
            self.assert_prints(command, ["true"])

    def test_redis_py_reads(self):
        for code in self.printed("redis-py", "--reads"):
            python = libraries.python("redis_py_app.py", code, self.directory())
            self.assert_prints([python, "-c", code + "print(reads.info()['role'])"], ["slave"])

    def test_node_redis(self):
        directory = self.directory()
        node = libraries.node_with("node-defaults", libraries.NODE_PACKAGES, directory)

        def assert_evaluates(code, expression, expected):
            (directory / "snippet.mjs").write_text(f"{code}console.log({expression});\nprocess.exit(0);\n")
            self.assert_prints([node, directory / "snippet.mjs"], [expected])

        for count, code in enumerate(self.printed("node-redis"), 1):
            assert_evaluates(code, 'await redis.incr("node-redis")', str(count))
        for code in self.printed("node-redis", "--reads"):
            assert_evaluates(code, '(await reads.info()).includes("role:slave")', "true")

    def test_phpredis(self):
        php = libraries.tool("php")
        for count, code in enumerate(self.printed("phpredis"), 1):
            self.assert_prints([php, "-r", code + "echo $redis->incr('phpredis');"], [str(count)])
        for code in self.printed("phpredis", "--reads"):
            self.assert_prints([php, "-r", code + "echo $reads->info()['role'];"], ["slave"])
