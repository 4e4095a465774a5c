"""The Jedis code that `uri` prints compiles, and reaches the right servers."""
import subprocess
import tempfile
import unittest
from pathlib import Path

import libraries
from instance import Instance
from program import redisctl

PASSWORD = "of-the-application"
PROGRAM = """import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.*;

public class Snippets {
    public static void main(String[] arguments) {
%s
        System.exit(0);
    }
}
"""


class Jedis(unittest.TestCase):
    def test_every_form(self):
        java, jars = libraries.tool("java"), libraries.jedis_jars()
        with Instance(password=PASSWORD, down_after=5000) as instance, tempfile.TemporaryDirectory() as directory:
            blocks = []
            for target in (instance.flags(), ["--host", instance.master.address]):
                for flags, use in ([], 'System.out.println(jedis.incr("visits"));'), (["--reads"], 'System.out.println(reads.info().contains("role:slave"));'):
                    answer = redisctl("uri", "--library", "jedis", *target, *flags, env={"REDISCLI_AUTH": PASSWORD})
                    self.assertEqual(answer.code, 0, answer)
                    blocks.append("{\n" + answer.out + use + "\n}")
            source = Path(directory) / "Snippets.java"
            source.write_text(PROGRAM % "\n".join(blocks))
            done = subprocess.run([java, "-XX:TieredStopAtLevel=1", "-cp", jars, source], env={"REDIS_PASSWORD": PASSWORD}, capture_output=True, text=True,
                                  timeout=120)
            self.assertEqual(done.stdout.split(), ["1", "true", "2", "true"], done.stderr)
