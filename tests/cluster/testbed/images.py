"""The container images, put together out of Debian packages: a root folder a suite, packed as a docker archive."""
import hashlib
import io
import json
import os
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import debian
from .cache import kept
from .places import BIN, Broken

# Each suite is one root folder; several images may share it.
SUITES = {
    "bullseye": ("redis-server,redis-sentinel,redis-tools", {"redis:6.0": "redis-server"}),
    # As images of Debian are: with perl.
    "bookworm": ("redis-server,redis-sentinel,redis-tools,haproxy,procps,perl-base", {"redis:7.0": "redis-server"}),
    "trixie": ("redis-server,redis-sentinel,redis-tools,valkey-server,valkey-sentinel,valkey-tools,perl-base",
               {"redis:8.0": "redis-server", "valkey:8.1": "valkey-server"}),
}
PAUSE = "docker.io/local/pause:1"

# For real charts, whose containers bring scripts of their own: those need a bash, and Bitnami's the functions that its images have.
CHARTS = "redis-server,redis-sentinel,redis-tools,bash,coreutils,sed,grep,gawk,openssl,libc-bin,findutils,hostname"
BITNAMI_SCRIPTS = Path(__file__).parent / "bitnami-scripts"
GIVE_BITNAMI_SCRIPTS = f"""
mkdir -p "$1/data" "$1/tmp" "$1/opt/bitnami/redis/etc" "$1/opt/bitnami/redis-sentinel/etc"
cp -r {BITNAMI_SCRIPTS} "$1/opt/bitnami/scripts"
cp -L {BIN}/kubectl "$1/usr/bin/"
chmod -R a+rwX "$1/data" "$1/tmp" "$1/opt/bitnami"
for d in bin sbin lib lib64; do [ -e "$1/$d" ] || ln -s "usr/$d" "$1/$d"; done
ln -sf gawk "$1/usr/bin/awk"
ln -sf bash "$1/bin/sh"
"""

# The same for the charts of test_foreign, which name several images. Opstree's entry scripts come from the folder of the charts.
# Like every image that is based on Debian, these have perl.
FOREIGN_CHARTS = f"{CHARTS},valkey-server,valkey-sentinel,valkey-tools,haproxy,perl-base"
FOREIGN_IMAGES = {
    "redis:charts": "redis-server", "chart-redis:8.0": "redis-server", "valkey:charts": "valkey-server", "kubectl:charts": "kubectl",
    "haproxy:charts": "haproxy -W -db -f /usr/local/etc/haproxy/haproxy.cfg",
    "redis:opstree": "bash /opstree/entrypoint.sh", "redis-sentinel:opstree": "bash /opstree/entrypoint-sentinel.sh"}
GIVE_OPSTREE_SCRIPTS = """
mkdir -p "$1/opstree" "$1/etc/redis" "$1/node-conf" "$1/run"
cp {folder}/entrypoint*.sh "$1/opstree/"
cp {folder}/redis.conf {folder}/sentinel.conf "$1/etc/redis/"
chmod -R a+rwX "$1/etc/redis" "$1/node-conf" "$1/run"
"""

# The probes of Valkey's chart 1.x pass the password in VALKEYCLI_AUTH, which valkey-cli 8 does not read.
VALKEY_9 = "busybox-static,valkey-server,valkey-sentinel,valkey-tools,coreutils,dash,grep,sed,perl-base"

# Unpacked packages have no shell of their own (nothing was configured); the pods' scripts need one and its small tools.
GIVE_A_SHELL = """
mkdir -p "$1/data" "$1/tmp"
for d in bin sbin lib lib64; do [ -e "$1/$d" ] || ln -s "usr/$d" "$1/$d"; done
for a in sh cat grep sed awk ls sleep hostname date cp mv rm mkdir tr head tail wc cut ps kill env; do
  [ -e "$1/usr/bin/$a" ] || [ -e "$1/bin/$a" ] || ln -s busybox "$1/bin/$a"
done
"""


def build() -> list:
    """The archives to import, made where they are missing."""
    with ThreadPoolExecutor() as pool:
        made = [pool.submit(suite_archive, suite, f"busybox-static,{packages}", names, GIVE_A_SHELL) for suite, (packages, names) in SUITES.items()]
        if charts := os.environ.get("REDISCTL_TEST_CHARTS"):
            opstree = Path(charts).absolute() / "opstree" / "images"
            hook = GIVE_BITNAMI_SCRIPTS + (GIVE_OPSTREE_SCRIPTS.format(folder=opstree) if opstree.is_dir() else "")
            made.append(pool.submit(suite_archive, "trixie", FOREIGN_CHARTS, FOREIGN_IMAGES, hook))
            made.append(pool.submit(suite_archive, "bookworm", CHARTS, {"chart-redis:7.0": "redis-server"}, GIVE_BITNAMI_SCRIPTS))
            if Path(charts, "valkey-1").is_dir():
                made.append(pool.submit(suite_archive, "forky", VALKEY_9, {"valkey:9": "valkey-server"}, GIVE_A_SHELL))
        made.append(pool.submit(pause_archive))
        return [m.result() / "image.tar" for m in made]


def suite_archive(suite: str, packages: str, names: dict[str, str], hook: str) -> Path:
    def make(folder: Path) -> None:
        print(f"cluster: making {', '.join(names)} of Debian {suite}", flush=True)
        layer = folder / "layer.tar"
        command = ["mmdebstrap", "--quiet", "--variant=extract", f"--include={packages}",
                   f"--extract-hook={hook}", suite, str(layer), debian.source(suite)]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0:
            raise Broken(f"mmdebstrap {suite} failed:\n{done.stderr.strip()[-2000:]}")
        pack(folder / "image.tar", layer, {f"docker.io/local/{name}": program.split() for name, program in names.items()})
        layer.unlink()

    return kept("images", suite, [Path(__file__), suite, packages, hook, *sorted(BITNAMI_SCRIPTS.iterdir())], make)


def pause_archive() -> Path:
    def make(folder: Path) -> None:
        layer = folder / "layer.tar"
        with tarfile.open(layer, "w") as tar:
            for name in ("bin", "data", "tmp"):
                entry = tarfile.TarInfo(name)
                entry.type, entry.mode = tarfile.DIRTYPE, 0o755
                tar.addfile(entry)
            tar.add(subprocess.check_output(["sh", "-c", "command -v busybox"], text=True).strip(), "bin/busybox")
            shell = tarfile.TarInfo("bin/sh")
            shell.type, shell.linkname = tarfile.SYMTYPE, "busybox"
            tar.addfile(shell)
        pack(folder / "image.tar", layer, {PAUSE: ["/bin/busybox", "sleep", "2000000000"]})
        layer.unlink()

    return kept("images", "pause", [Path(__file__)], make)


def pack(target: Path, layer: Path, images: dict) -> None:
    """A docker archive: images that differ only in their command share the one layer."""
    with layer.open("rb") as file:
        diff_id = "sha256:" + hashlib.file_digest(file, "sha256").hexdigest()
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    with tarfile.open(target, "w") as tar:
        manifest = []
        for name, command in images.items():
            config = {"architecture": architecture, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [diff_id]},
                      # /data is the working folder: a Redis that may write its RDB nowhere stops taking writes.
                      "config": {"Cmd": command, "WorkingDir": "/data", "Env": ["PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"]}}
            file = hashlib.sha256(name.encode()).hexdigest()[:12] + ".json"
            add_text(tar, file, json.dumps(config))
            manifest.append({"Config": file, "RepoTags": [name], "Layers": ["layer.tar"]})
        add_text(tar, "manifest.json", json.dumps(manifest))
        tar.add(layer, "layer.tar")


def add_text(tar: tarfile.TarFile, name: str, text: str) -> None:
    entry = tarfile.TarInfo(name)
    entry.size = len(text.encode())
    tar.addfile(entry, io.BytesIO(text.encode()))
