#!/usr/bin/env python3
"""Servers of other versions than the installed one, from conda-forge, or unpacked from Debian's packages and run through their own loader.

usage: tests/support/versions.py     fetches what is missing; prints each version with its program; exits 125 when one cannot be had

The newest releases are in no package yet: NEWEST_REDIS and NEWEST_VALKEY name them, each with its client beside it.
The others are kept in ${REDISCTL_TEST_CACHE:-${XDG_CACHE_HOME:-~/.cache}/redisctl-tests}/servers.
"""
import functools
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

# The cluster layer makes its images out of the same packages, from the same mirror, and keeps them in the same way.
sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
from testbed import conda, debian  # noqa: E402
from testbed.cache import kept  # noqa: E402
from testbed.places import Broken, CannotRun  # noqa: E402

# version → Debian's suite and the program in it
FROM_DEBIAN = {
    "6.0": ("bullseye", "redis-server"),
    "7.0": ("bookworm", "redis-server"),
    "8.0": ("trixie", "redis-server"),
    "valkey-8.1": ("trixie", "valkey-server"),
    "valkey-9": ("forky", "valkey-server"),
}
PACKAGES = {"bullseye": "redis-server", "bookworm": "redis-server", "trixie": "redis-server,valkey-server",
            "forky": "valkey-server"}
# version → conda-forge's redis-server. Debian has none of these.
FROM_CONDA_FORGE = {"6.2": "6.2.6", "7.4": "7.4.7", "8.6": "8.6.2", "8.8": "8.8.0"}
NEWEST_REDIS, NEWEST_VALKEY = "newest-redis", "newest-valkey"
# version → the variable that names its program, and the least release that the tests expect there
FROM_ENVIRONMENT = {NEWEST_REDIS: ("NEWEST_REDIS", "Redis 8.12"), NEWEST_VALKEY: ("NEWEST_VALKEY", "Valkey 9.2")}
PACKAGED = tuple(version for version in (*FROM_DEBIAN, *FROM_CONDA_FORGE) if version != "7.0")
# Those that tests cover beside the installed one, which is 7.0 on Debian 12.
VERSIONS = (*PACKAGED, *FROM_ENVIRONMENT)
INSTALLED = "installed"
FUTURE = "future"  # Valkey 9, with the number of a release that redisctl does not know


@functools.cache
def suite_root(suite: str) -> Path:
    def make(folder: Path) -> None:
        debian.require_packages({"mmdebstrap": "mmdebstrap"})
        print(f"unpacking {PACKAGES[suite]} of Debian {suite}", file=sys.stderr, flush=True)
        root = folder / "root"
        command = ["mmdebstrap", "--quiet", "--variant=extract", f"--include={PACKAGES[suite]}", suite, str(root), debian.source(suite)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode != 0:
            raise CannotRun(f"the packages of Debian {suite} cannot be had: {(done.stderr.strip().splitlines() or ['mmdebstrap failed'])[-1]}")
        for name in ("usr/share", "var"):
            shutil.rmtree(root / name, ignore_errors=True)

    return kept("servers", suite, [suite, PACKAGES[suite]], make) / "root"


def conda_server(release: str) -> Path:
    def make(folder: Path) -> None:
        print(f"fetching redis-server {release} from conda-forge", file=sys.stderr, flush=True)
        conda.install(folder / "root", f"redis-server={release}")

    return kept("servers", f"redis-{release}", [release], make) / "root" / "bin" / "redis-server"


def future_server() -> list:
    *loader, original = program("valkey-9")

    def make(folder: Path) -> None:
        output = subprocess.run([*loader, original, "--version"], capture_output=True, check=True).stdout
        release = re.search(rb"v=(\S+)", output)[1]
        server = folder / "valkey-server"
        server.write_bytes(Path(original).read_bytes().replace(release, b"9.9" + release[3:]))
        server.chmod(0o755)

    return [*loader, str(kept("servers", "future", [Path(original)], make) / "valkey-server")]


def only(root: Path, *patterns: str) -> Path:
    found = sorted(path for pattern in patterns for path in root.glob(pattern))
    if not found:
        raise Broken(f"{root} has no {' or '.join(patterns)}")
    return found[0]


@functools.cache
def program(version: str = INSTALLED) -> list:
    """The words that start a server of this version; options follow. Raises SkipTest with the reason when it cannot be had."""
    if version == INSTALLED:
        if not (path := shutil.which("redis-server")):
            raise unittest.SkipTest("redis-server is not installed")
        return [path]
    if version == FUTURE:
        return future_server()
    if version in FROM_ENVIRONMENT:
        variable, release = FROM_ENVIRONMENT[version]
        if not os.environ.get(variable):
            raise unittest.SkipTest(f"{variable} does not name a server of {release} or later")
        return [os.path.abspath(os.environ[variable])]
    if "/" in version:  # a program that the user has
        return [version]
    try:
        if version in FROM_CONDA_FORGE:
            return [str(conda_server(FROM_CONDA_FORGE[version]))]
        suite, name = FROM_DEBIAN[version]
        root = suite_root(suite)
    except CannotRun as reason:
        raise unittest.SkipTest(str(reason)) from None
    loader = only(root, "usr/lib/*-linux-gnu/ld-linux-*.so.*", "lib/*-linux-gnu/ld-linux-*.so.*", "lib/ld-linux-*.so.*")
    libraries = ":".join(str(path) for pattern in ("lib/*-linux-gnu", "usr/lib/*-linux-gnu") for path in sorted(root.glob(pattern)))
    return [str(loader), "--library-path", libraries, str(root / "usr/bin" / name)]


def environment() -> dict:
    """Redis 8 ends when LANG names a locale that its own root lacks."""
    return {**os.environ, "LC_ALL": "C"}


def main() -> int:
    for version in PACKAGED:
        try:
            words = program(version)
            said = subprocess.run([*words, "--version"], env=environment(), capture_output=True, text=True, timeout=30)
        except unittest.SkipTest as reason:
            print(f"versions: skipped: {reason}", file=sys.stderr)
            return 125
        if said.returncode != 0:
            print(f"versions: {version} does not run: {said.stderr.strip()}", file=sys.stderr)
            return 1
        print(f"{version}\t{words[-1]}\t{said.stdout.strip()}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
