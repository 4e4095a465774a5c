"""packaging/Dockerfile and docs/kubernetes, as far as they go without an engine and a cluster: the last stage's commands in a bare Debian, and what the manifests say.

The first stage is the README's build. `image` builds the image, and runs manifests from it.
"""
import re
import shutil
import subprocess
import unittest

from dockerfile import image_servers, stages
from packing import BUILD, SOURCE, folder, tool
from program import REDISCTL, VERSION, environment
from roots import Root

MANIFESTS = SOURCE / "docs" / "kubernetes"


class Container(unittest.TestCase):
    def test_the_first_stage_builds_as_the_readme_does(self):
        commands = [" ".join(word for word in rest.split() if not word.startswith(("-D", "--parallel", "\"$(nproc)"))) for word, rest in stages()[0] if word == "RUN"]
        self.assertIn("packaging/toolchain", commands.pop(0))
        for command in commands[:3]:
            self.assertIn(command, (SOURCE / "README.md").read_text())
        self.assertTrue(commands[3].startswith("cd build/release && cpack -G DEB"))
        self.assertIn("cpack -G 'DEB;TGZ'", (SOURCE / "packaging" / "pack").read_text())

    def test_the_newest_servers_run_on_debian_12(self):
        """Debian 13's own servers take the place of the makers'."""
        [stage] = [one for one in stages() if one[0][1].endswith(" AS newest")]
        install, bundle = (rest for word, rest in stage if word == "RUN")
        servers = [path for path in image_servers() if "/lib/" in path]
        self.assertEqual(len(servers), 2)
        with Root("trixie") as new, Root("bookworm") as old:
            new.run("sh", "-c", f"{install} redis-server valkey-server")
            for path in servers:
                new.run("install", "-D", f"/usr/bin/{path.rpartition('/')[2]}", path)
            new.run("sh", "-c", bundle)
            shutil.copytree(new.folder / "opt/servers", old.folder / "opt/servers")
            for path in servers:
                self.assertIn(" server v=", old.run(path.replace("/lib/", "/bin/"), "--version").stdout)

    def test_the_last_stage_makes_a_root_in_which_it_runs_as_nobody(self):
        last = dict(stages()[-1])
        self.assertEqual(last["FROM"], "debian:12-slim")
        user = last["USER"].split(":")[0]
        with Root("bookworm") as root, folder() as place:
            tool("cpack", "-G", "DEB", "-B", place)
            (root.folder / "tmp/packages").mkdir()
            package, = place.glob("*.deb")
            root.put(package, f"/tmp/packages/{package.name}")
            (root.folder / "opt/servers").mkdir()
            for word, rest in stages()[-1]:
                if word == "RUN":
                    root.run("sh", "-c", rest)
            self.assertEqual(list((root.folder / "tmp").iterdir()), [])
            self.assertEqual((root.folder / "state").stat().st_uid, int(user))
            said = root.run("setpriv", "--reuid", user, "--regid", user, "--clear-groups", "redisctl", "--version").stdout
            self.assertRegex(said, r"^redisctl \d")


class Manifests(unittest.TestCase):
    def test_what_they_run_is_a_command_with_flags_that_it_takes(self):
        runs = [(file, args) for file in ("job.yaml", "cronjob.yaml", "guard.yaml", "drill.yaml") for args in re.findall(r"args: \[(.*)\]", (MANIFESTS / file).read_text())]
        self.assertEqual(len(runs), 5)
        for file, args in runs:
            with self.subTest(file, args=args):
                words = [word.strip().strip('"') for word in args.split(",")]
                done = subprocess.run([REDISCTL, *words, "--host", "127.0.0.1:1"], env=environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30)
                self.assertNotIn(done.returncode, (0, 2, 70), done.stderr)

    def test_the_account_is_bound_to_the_role_that_only_looks(self):
        account = (MANIFESTS / "account.yaml").read_text()
        self.assertIn("  kind: Role\n  name: redisctl-view\n", account)
        self.assertIn("kind: Role\nmetadata:\n  name: redisctl-view\n", (SOURCE / "docs" / "rbac.yaml").read_text())
        for file, user in {"job.yaml": "redisctl", "cronjob.yaml": "redisctl", "guard.yaml": "redisctl-guard", "backup.yaml": "redisctl-backup-rdb", "recorder.yaml": "redisctl-backup-rdb"}.items():
            text = (MANIFESTS / file).read_text()
            self.assertIn(f"serviceAccountName: {user}\n", text)
            self.assertIn(f"image: redisctl:{VERSION}\n", text)
            for setting in ("runAsNonRoot: true", "readOnlyRootFilesystem: true", "allowPrivilegeEscalation: false", "drop: [ALL]"):
                self.assertIn(setting, text)


if __name__ == "__main__":
    unittest.main()
