"""packaging/release in a clone from a git URL: its files, their checksums, and the commit that the installed program reports."""
import os
import subprocess
import unittest

from packing import SOURCE, folder, tool
from roots import Root, this_suite

BACKGROUND = True  # it compiles the whole program


class Release(unittest.TestCase):
    def test_from_a_git_url_to_an_installed_program(self):
        place = self.enterContext(folder())
        tool("git", "clone", "--quiet", f"file://{SOURCE}", place / "clone")
        # Only the limit of its job applies: the build gets the processor time that the other tests leave.
        subprocess.run([place / "clone/packaging/release", "files"], cwd=place, check=True, stdout=subprocess.DEVNULL)
        commit = tool("git", "rev-parse", "--short", "HEAD", cwd=place / "clone").strip()
        (place / "clone").rename(place / "moved")
        self.assertEqual(tool("sha256sum", "--check", "SHA256SUMS", cwd=place / "files").count(": OK"), 5)
        (package,), (archive,) = (place / "files").glob("*.deb"), (place / "files").glob("*.tar.gz")
        with Root(this_suite()) as root:
            root.run("tar", "-xf", root.put(archive, "/tmp/redisctl.tar.gz"), "--strip-components=1", "-C", "/usr/local")
            self.assertIn(f"({commit})", root.run("/usr/local/bin/redisctl", "--version").stdout)
            root.run("apt-get", "install", "-y", "-qq", root.put(package, f"/tmp/{package.name}"))
            self.assertIn(f"({commit})", root.run("/usr/bin/redisctl", "--version").stdout)

    def test_two_builds_of_one_commit_give_the_same_files(self):
        place = self.enterContext(folder())
        # The second build takes nothing from the compiler's cache.
        for name, umask, variables in ("first", 0o022, {}), ("the-second", 0o077, {"CCACHE_DISABLE": "1", "TZ": "Asia/Tokyo"}):
            subprocess.run(["git", "clone", "--quiet", f"file://{SOURCE}", place / name], check=True, umask=umask)
            subprocess.run([place / name / "packaging/release"], check=True, stdout=subprocess.DEVNULL, umask=umask, env=os.environ | variables)
        first, second = (sums.read_text() for sums in place.glob("*/build/dist/SHA256SUMS"))
        self.assertEqual(first, second)


if __name__ == "__main__":
    unittest.main()
