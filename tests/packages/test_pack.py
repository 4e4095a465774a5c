"""The release files of the current build: the program's protections, the SBOM and the chart."""
import json
import platform
import unittest

import yaml
from dockerfile import stages
from packing import BUILD, SOURCE, committed, files_below, folder, tool
from program import VERSION

# sub $0x1000,%rsp; orb $0,(%rsp)
STACK_PROBE = bytes.fromhex("4881ec00100000800c2400")


def setUpModule():
    global files, unpacked, tarball
    files, unpacked = (unittest.enterModuleContext(folder()) for _ in range(2))
    tool("cmake", "--build", BUILD, "--target", "redisctl_portable")
    tool(SOURCE / "packaging/pack", BUILD, files)
    tool("dpkg-deb", "-x", *files.glob(f"redisctl_{VERSION}-*.deb"), unpacked)
    tool("tar", "-xf", *files.glob("*.tar.gz"), cwd=unpacked)
    tarball, = unpacked.glob(f"redisctl-{VERSION}-linux-*")


def programs():
    return [unpacked / "usr/bin/redisctl", tarball / "bin/redisctl"]


class Fortified(unittest.TestCase):
    def test_checked_functions_and_library_assertions(self):
        for program in programs():
            imports = tool("nm", "--dynamic", "--undefined-only", program)
            for pattern in r"__\w+_chk@", "__stack_chk_fail":
                self.assertRegex(imports, pattern)
            self.assertIn("__n < this->size()", tool("strings", program))

    def test_full_relro_and_no_executable_stack(self):
        for program in programs():
            headers = tool("readelf", "--wide", "--segments", "--dynamic", program)
            for pattern in "GNU_RELRO", "BIND_NOW", r"Flags:.* PIE", r"GNU_STACK.* RW +0x":
                self.assertRegex(headers, pattern)

    @unittest.skipUnless(platform.machine() == "x86_64", "the probe's instructions are known only for x86-64")
    def test_large_stack_frames_are_probed(self):
        for program in programs():
            self.assertGreater(program.read_bytes().count(STACK_PROBE), 0)


class Files(unittest.TestCase):
    def test_the_sbom_has_every_bundled_library_with_its_version(self):
        sbom, = (json.loads(file.read_text()) for file in files.glob("*.cdx.json"))
        self.assertEqual((sbom["bomFormat"], sbom["metadata"]["component"]["version"]), ("CycloneDX", VERSION))
        shipped = set()
        libraries = {each["name"]: each for each in sbom["components"] if each["type"] == "library"}
        self.assertEqual(libraries.pop("libstdc++")["version"], tool("c++", "-dumpfullversion").strip())
        for component in libraries.values():
            self.assertEqual(component["version"], tool("dpkg-query", "--show", "--showformat=${Version}", component["name"]))
            shipped |= {path.rpartition("/")[2] for path in tool("dpkg-query", "--listfiles", component["name"]).splitlines()}
        compiled_in = {"json.hpp", "CLI.hpp", "format.h", "libyaml-cpp.a", "libpugixml.a"}
        self.assertLessEqual({*files_below(tarball / "lib/redisctl"), "libcurl.so.4", *compiled_in}, shipped)

    def test_the_dockerfile_needs_only_the_package(self):
        first, *others = stages(*files.glob("*.Dockerfile"))
        package, = files.glob("*.deb")
        self.assertEqual(first, [("FROM", "scratch AS build"), ("COPY", f"{package.name} /packages/")])
        self.assertEqual(others, stages()[1:])
        self.assertRegex(next(files.glob("*.Dockerfile")).read_text(), r"\A#.*\n(ARG .*\n){3}FROM ")

    def test_the_archive_of_the_chart(self):
        tool("tar", "-xf", files / f"redisctl-{VERSION}.tgz", cwd=unpacked)
        self.assertEqual(sorted(files_below(unpacked / "redisctl")), committed("packaging/helm"))
        chart = yaml.safe_load((unpacked / "redisctl/Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (VERSION, VERSION))

    def test_packing_again_gives_the_same_files(self):
        again = self.enterContext(folder())
        tool("sh", "-c", 'umask 077; exec "$@"', "sh", SOURCE / "packaging/pack", BUILD, again, TZ="Asia/Tokyo")
        self.assertEqual((again / "SHA256SUMS").read_text(), (files / "SHA256SUMS").read_text())

    def test_the_program_does_not_name_the_source_directory(self):
        for program in programs():
            self.assertEqual(program.read_bytes().count(f"{SOURCE}/".encode()), 0)
