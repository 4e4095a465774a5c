"""Trivy finds in the SBOM what it needs to match Debian's advisories. It runs offline, without a database."""
import json
import platform
import subprocess
import tempfile
import unittest
from pathlib import Path

import servers  # noqa: F401, makes testbed importable
from testbed import conda
from testbed.cache import kept
from testbed.places import ROOT

TRIVY_VERSION = "0.70.0"
OFFLINE = ["--scanners=license", "--skip-db-update", "--offline-scan", "--disable-telemetry", "--skip-version-check"]


def trivy() -> Path:
    def install(directory: Path) -> None:
        conda.install(directory / "root", f"trivy={TRIVY_VERSION}")

    return kept("trivy", TRIVY_VERSION, [TRIVY_VERSION], install) / "root/bin/trivy"


def output_of(*words: object) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


class Sbom(unittest.TestCase):
    def test_trivy_sees_the_distribution_and_the_source_packages(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        sources = {"zlib1g": "zlib", "libcli11-dev": "cli11"}
        output_of("cmake", "-Dversion=1.2.3", "-Dsbom=sbom.json", f"-DCMAKE_INSTALL_PREFIX={directory}",
                  "-Dcompiler_version=16.1.0", "-Dbundled_packages=zlib1g", "-P", ROOT / "cmake/sbom.cmake")
        report = json.loads(output_of(trivy(), "sbom", *OFFLINE, "--quiet", "--cache-dir", directory, "--format=json",
                                      "--list-all-pkgs", directory / "sbom.json"))

        release = platform.freedesktop_os_release()
        self.assertEqual(report["Metadata"]["OS"], {"Family": release["ID"], "Name": release["VERSION_ID"]})
        [packages] = (result["Packages"] for result in report["Results"] if result["Class"] == "os-pkgs")
        found = {package["Name"]: (package["SrcName"], package["SrcVersion"]) for package in packages}
        for name, source in sources.items():
            version = output_of("dpkg-query", "--show", "--showformat=${source:Version}", name)
            self.assertEqual(found[name], (source, version))
