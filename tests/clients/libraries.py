"""The client libraries at pinned versions, installed into the test cache, and the commands that run an application on each."""
import functools
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from failures import SetupError
from testbed import conda, programs
from testbed.cache import kept

APPS = Path(__file__).resolve().parent / "apps"
VERSIONS = {"redis-py": "8.2.1", "celery": "5.7.0", "go-redis": "9.24.1", "lettuce": "7.9.0.RELEASE", "ioredis": "6.2.0"}
KOMBU = "5.7.0"  # Celery's Redis transport
RQ = "3.1.0"
JEDIS = "8.0.2"
NODE_PACKAGES = ["redis@6.4.0", "bullmq@6.9.14", "ioredis@6.2.0", "socket.io@4.8.4", "socket.io-client@4.8.4", "@socket.io/redis-adapter@8.3.0"]
POM = f"""<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>redisctl.test</groupId><artifactId>clients</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>{VERSIONS["lettuce"]}</version></dependency>
  </dependencies>
</project>
"""

Command = list[str | Path]


def tool(name: str) -> str:
    if not (path := shutil.which(name)):
        raise unittest.SkipTest(f"{name} is not installed")
    return path


def node_directory() -> Path:
    """Where node and npm are. Without Node.js 26 in PATH, it comes from conda-forge."""
    if (node := shutil.which("node")) and shutil.which("npm", path=Path(node).parent):
        version = subprocess.run([node, "--version"], capture_output=True, text=True, check=True).stdout
        if int(version.removeprefix("v").split(".")[0]) >= 26:
            return Path(node).parent
    tool("micromamba")
    return kept("clients", "node", ["nodejs>=26"], lambda target: conda.install(target / "prefix", "nodejs>=26")) / "prefix" / "bin"


def run(directory: Path, *command: str | Path) -> None:
    done = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise SetupError(f"{' '.join(map(str, command))}: exit {done.returncode}\n{(done.stdout + done.stderr)[-3000:]}")


def with_settings(source: str, settings: str, directory: Path) -> Path:
    """Copies an application's source into the directory, with the settings in place of its marker."""
    (directory / source).write_text((APPS / source).read_text().replace("// SETTINGS", settings))
    return directory / source


def python(source: str, settings: str, directory: Path) -> Path:
    """Copies a Python application into the directory. Returns the interpreter that has its libraries."""
    packages = [f"redis=={VERSIONS['redis-py']}", f"celery[redis]=={VERSIONS['celery']}", f"kombu=={KOMBU}", f"rq=={RQ}"]

    def install(target: Path) -> None:
        run(target, sys.executable, "-m", "venv", ".")
        run(target, target / "bin/python", "-m", "pip", "install", "--quiet", *packages)

    (directory / "settings.py").write_text(settings)
    for name in (source, "events.py"):
        shutil.copy(APPS / name, directory)
    return kept("clients", "python", [sys.base_prefix, sys.version, *packages], install) / "bin/python"


def redis_py(settings: str, directory: Path) -> list[Command]:
    return [[python("redis_py_app.py", settings, directory), "redis_py_app.py"]]


def celery(settings: str, directory: Path) -> list[Command]:
    interpreter = python("celery_app.py", settings, directory)
    return [[interpreter, "-m", "celery", "--quiet", "--app", "celery_app", "worker", "--concurrency", "1"], [interpreter, "celery_app.py"]]


def go_redis(settings: str, directory: Path, source: str = "go_redis_app.go") -> list[Command]:
    go = programs.go()
    module = f"github.com/redis/go-redis/v9@v{VERSIONS['go-redis']}"

    def install(target: Path) -> None:
        run(target, go, "mod", "init", "redisctl.test/clients")
        run(target, go, "get", module)

    shutil.copytree(kept("clients", "go-redis", [module], install), directory, dirs_exist_ok=True)
    run(directory, go, "build", "-ldflags=-s -w", "-o", "app", with_settings(source, settings, directory))
    return [[directory / "app"]]


def maven_jars(name: str, pom: str) -> Path:
    def install(target: Path) -> None:
        (target / "pom.xml").write_text(pom)
        run(target, tool("mvn"), "--batch-mode", "--quiet", "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
            "-DoutputDirectory=jars")

    return kept("clients", name, [pom], install) / "jars/*"


def jedis_jars() -> Path:
    dependency = f"<dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>{JEDIS}</version></dependency>"
    return maven_jars("jedis", re.sub("<dependency>.*</dependency>", dependency, POM))


def lettuce(settings: str, directory: Path) -> list[Command]:
    compiler = tool("javac")
    jars = maven_jars("lettuce", POM)
    run(directory, compiler, "-J-XX:TieredStopAtLevel=1", "--release", "25", "-cp", jars, with_settings("LettuceApp.java", settings, directory))
    # The optimizing compiler would take the processor from the other applications.
    return [[tool("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{jars}:.", "LettuceApp"]]


def node_with(name: str, packages: list[str], directory: Path) -> Path:
    """Links the packages into the directory. Returns the program."""
    programs_of_node = node_directory()
    node = programs_of_node / "node"

    def install(target: Path) -> None:
        run(target, node, (programs_of_node / "npm").resolve(), "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "--no-fund", *packages)

    (directory / "node_modules").symlink_to(kept("clients", name, packages, install) / "node_modules")
    return node


def ioredis(settings: str, directory: Path, source: str = "ioredis_app.mjs") -> list[Command]:
    return [[node_with("ioredis", [f"ioredis@{VERSIONS['ioredis']}"], directory), with_settings(source, settings, directory)]]


def node_defaults(library: str, _: str, directory: Path) -> list[Command]:
    return [[node_with("node-defaults", NODE_PACKAGES, directory), with_settings("node_defaults_app.mjs", "", directory), library]]


def sidekiq(_: str, directory: Path) -> list[Command]:
    """From Debian's package ruby-sidekiq."""
    source = with_settings("sidekiq_app.rb", "", directory)
    return [[tool("sidekiq"), "--require", source, "--concurrency", "2"], [tool("ruby"), source]]


def per_request(_: str, directory: Path) -> list[Command]:
    return [[python("per_request_app.py", "", directory), "per_request_app.py"]]


# The value of `uri --for` → a function that builds the application in a directory and returns the commands of its processes.
BUILDERS = {"redis-py": redis_py, "celery": celery, "go-redis": go_redis, "lettuce": lettuce, "ioredis": ioredis}
# Those that run with their default settings, and find the master at REDIS_HOST.
DEFAULT_BUILDERS = {name: functools.partial(node_defaults, name) for name in ("node-redis", "socket.io", "bullmq")} | {
    "sidekiq": sidekiq, "per-request": per_request}
