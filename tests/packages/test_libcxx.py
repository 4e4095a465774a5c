"""A build with clang, libc++ and the current libraries of conda-forge, which then fails over under a writer."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest
import urllib.request
from pathlib import Path

from instance import Instance
from packing import SOURCE, tool
from program import STATE
from testbed import conda, debian
from testbed.places import CannotRun
from writer import Writer

BACKGROUND = True  # it compiles the whole program

BUILD = SOURCE / "build" / "libcxx"
PACKAGES = ("clangxx", "libcxx-devel", "cli11", "fmt", "libcurl", "libhiredis", "libsodium",
            "nlohmann_json", "openssl", "pugixml", "zlib", "zstd")
# conda-forge builds its C++ libraries for libstdc++. So fmt is used as headers, and yaml-cpp is compiled from Debian's source.
YAML_CPP = "pool/main/y/yaml-cpp/yaml-cpp_0.8.0+dfsg.orig.tar.xz"
YAML_CPP_SHA256 = "32c85a5f36633a9005b20261b35fccb0d8ec69e9ef16c67de7d5d007944e3709"


def build(source, directory, prefix, *options, flags=""):
    tool("cmake", "-S", source, "-B", directory, "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={prefix}/bin/clang++", f"-DCMAKE_PREFIX_PATH={prefix}",
         f"-DCMAKE_CXX_FLAGS=-stdlib=libc++ {flags}", "-DCMAKE_UNITY_BUILD=ON", *options, cwd=SOURCE)
    # Only the limit of its job applies: the build gets the processor time that the other tests leave.
    subprocess.run(["cmake", "--build", directory, "--parallel", str(os.cpu_count())], check=True)


def install_libraries():
    """Not in the tests' cache, which would move the prefix."""
    prefix = BUILD / "prefix"
    if (prefix / "lib/libwslay.so").exists():
        return prefix
    shutil.rmtree(BUILD, ignore_errors=True)
    conda.install(prefix, *PACKAGES)
    with urllib.request.urlopen(f"{debian.mirror().rstrip('/')}/{YAML_CPP}", timeout=120) as response:
        archive = response.read()
    assert hashlib.sha256(archive).hexdigest() == YAML_CPP_SHA256
    source = BUILD / "yaml-cpp"
    source.mkdir()
    subprocess.run(["tar", "-xJ", "--strip-components=1"], input=archive, cwd=source, check=True)
    # yaml-cpp 0.8 asks for the policies of CMake 3.4, which CMake 4 no longer has.
    build(source, source / "build", prefix, "-DYAML_CPP_BUILD_TOOLS=OFF", f"-DCMAKE_INSTALL_PREFIX={prefix}",
          "-DCMAKE_POLICY_VERSION_MINIMUM=3.5", flags="-include cstdint")
    tool("cmake", "--install", "build", cwd=source)
    # conda-forge has no wslay, which is plain C.
    (prefix / "include/wslay").symlink_to("/usr/include/wslay")
    (prefix / "lib/libwslay.so").symlink_to(next(Path("/usr/lib").glob("*/libwslay.so")))
    return prefix


class Libcxx(unittest.TestCase):
    def test_a_failover_loses_no_write(self):
        try:
            prefix = install_libraries()
        except CannotRun as reason:
            self.skipTest(str(reason))
        build(SOURCE, BUILD, prefix, "-DREDISCTL_TESTS=OFF", flags="-DFMT_HEADER_ONLY")
        program = BUILD / "redisctl"
        self.assertIn("libc++.so", tool("ldd", program, cwd=BUILD))

        with Instance(sentinels=0) as instance:
            master, target = instance.master.address, instance.replicas[0].address
            config = Path(STATE.name) / "config.yaml"
            config.write_text(f"default: orders\nsystems:\n  orders: {{host: '{master}'}}\n")

            def run(*words):
                return json.loads(tool(program, *words, "--quiet", "--config", config, cwd=BUILD, XDG_STATE_HOME=STATE.name))

            with Writer([master, target], rate=200) as writer:
                self.assertEqual(run("failover", "--promote", target, "--override", "latency", "--yes", "-o", "result")["outcome"], "done")
                written = writer.stop(master=target)
            self.assertEqual(written.lost, 0)
            self.assertGreater(written.acked, 0)
            self.assertEqual(run("replication-info", "--json")["items"][0]["master"], target)


class WithoutApt(unittest.TestCase):
    def test_every_library_of_the_build_is_listed(self):
        listed = tool(SOURCE / "tests/install", "build", cwd=SOURCE, PATH="/nonexistent")
        libraries = re.findall(r'\{"([^"]+)", "@', (SOURCE / "cmake/libraries.h.in").read_text())
        self.assertIn("hiredis", libraries)
        self.assertEqual([name for name in libraries if name not in listed], [])


if __name__ == "__main__":
    unittest.main()
