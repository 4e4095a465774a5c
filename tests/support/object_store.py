"""A real S3 server (SeaweedFS) with rclone as an independent client, both from conda-forge; and a proxy for faults and STS."""
import functools
import http.client
import json
import ssl
import subprocess
import tempfile
import threading
import unittest
import urllib.parse
import xml.etree.ElementTree as ElementTree
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from failures import setting_up
from servers import end_with_parent, eventually, free_port

from testbed import conda  # found through servers
from testbed.cache import kept
from testbed.places import CannotRun

PACKAGES = ("seaweedfs=4.18", "rclone=1.73.3")
BUCKET, KEY_ID, SECRET_KEY = "backups", "AKIDOFTHETEST", "pa55/of+the:store"


@functools.cache
def program(name: str) -> Path:
    try:
        return kept("servers", "object-store", list(PACKAGES), lambda folder: conda.install(folder / "root", *PACKAGES)) / "root" / "bin" / name
    except CannotRun as reason:
        raise unittest.SkipTest(str(reason)) from None


class ObjectStore:
    """It verifies signatures, and has the bucket BUCKET. `host` is where its S3 port listens."""

    def __init__(self, host: str = "127.0.0.1"):
        self.host, self.port = host, free_port()
        self.endpoint = f"http://{host}:{self.port}"
        # HOME stays /nonexistent in program.environment(), so no file of the user is read.
        self.env = {"AWS_ENDPOINT_URL": self.endpoint, "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}

    def __enter__(self) -> "ObjectStore":
        weed = program("weed")
        self.temporary = tempfile.TemporaryDirectory(prefix="redisctl-s3-")
        home = Path(self.temporary.name)
        identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET_KEY}], "actions": ["Admin", "Read", "Write", "List"]}
        (home / "s3.json").write_text(json.dumps({"identities": [identity]}))
        names = ["master.port", "volume.port", "filer.port", *(f"{part}.port.grpc" for part in ("master", "volume", "filer", "s3"))]
        ports = set()
        while len(ports - {self.port}) < len(names):
            ports.add(free_port())
        words = [weed, "server", f"-dir={home}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=4096",
                 "-volume.max=100", "-volume.minFreeSpace=0", "-s3", f"-s3.config={home}/s3.json", f"-s3.ip.bind={self.host}", f"-s3.port={self.port}",
                 "-s3.port.iceberg=0", f"-s3.localSocket={home}/s3.sock", f"-filer.localSocket={home}/filer.sock",
                 *(f"-{name}={port}" for name, port in zip(names, ports - {self.port}, strict=True))]
        with (home / "log").open("wb") as log:
            self.process = subprocess.Popen(list(map(str, words)), cwd=home, env={"HOME": str(home), "TMPDIR": str(home)}, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, preexec_fn=end_with_parent)
        try:
            with setting_up():
                eventually("the S3 server stores an object", lambda: self.rclone("rcat", f"s3:{BUCKET}/ready", input=b"x", check=False) is not None, 90, 0.5)
        except BaseException:
            print((home / "log").read_text()[-3000:])
            self.__exit__()
            raise
        return self

    def __exit__(self, *_) -> None:
        self.process.kill()
        self.process.wait()
        self.temporary.cleanup()

    def rclone_environment(self) -> dict:
        settings = {"TYPE": "s3", "PROVIDER": "SeaweedFS", "ENDPOINT": self.endpoint, "ACCESS_KEY_ID": KEY_ID, "SECRET_ACCESS_KEY": SECRET_KEY}
        return {"HOME": self.temporary.name, "RCLONE_CONFIG": "/dev/null", "AWS_EC2_METADATA_DISABLED": "true", "RCLONE_RETRIES": "1",
                "RCLONE_LOW_LEVEL_RETRIES": "1", **{f"RCLONE_CONFIG_S3_{name}": value for name, value in settings.items()}}

    def rclone(self, *words, input: bytes = b"", check: bool = True) -> bytes | None:
        done = subprocess.run([program("rclone"), *words], env=self.rclone_environment(), input=input, capture_output=True, timeout=60)
        assert done.returncode == 0 or not check, done.stderr.decode()
        return done.stdout if done.returncode == 0 else None

    def get(self, url: str) -> bytes:
        return self.rclone("cat", url.replace("s3://", "s3:"))

    def put(self, url: str, content: bytes) -> None:
        self.rclone("rcat", url.replace("s3://", "s3:"), input=content)

    def names(self, url: str) -> list[str]:
        return sorted(self.rclone("lsf", "-R", "--files-only", url.replace("s3://", "s3:")).decode().splitlines())

    def unfinished_uploads(self, url: str) -> list[str]:
        uploads = json.loads(self.rclone("backend", "list-multipart-uploads", f"s3:{BUCKET}"))[BUCKET]
        return [upload["Key"] for upload in uploads if f"s3://{BUCKET}/{upload['Key']}".startswith(url)]


class FaultyProxy(ThreadingHTTPServer):
    """Forwards to the store, and keeps the Host header so that signatures stay valid. `fault(method, path, forward)` may answer instead:
    with (status, headers, body), or with HANG_UP. A POST to / is answered as STS does, with the store's keys."""

    HANG_UP = object()

    def __init__(self, store: ObjectStore, fault: Callable = lambda method, path, forward: None, tls: ssl.SSLContext | None = None):
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.store, self.fault, self.role_requests, self.tokens = store, fault, [], set()
        self.requests = []  # (method, path, headers)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_address[1]}"
        self.env = {**store.env, "AWS_ENDPOINT_URL": self.endpoint}

    def __enter__(self) -> "FaultyProxy":
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_) -> None:
        """Clients are killed on purpose."""


class ProxyHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_) -> None:
        pass

    def assume_role(self, body: bytes) -> tuple:
        self.server.role_requests.append(dict(urllib.parse.parse_qsl(body.decode())))
        root = ElementTree.Element("AssumeRoleWithWebIdentityResponse", xmlns="https://sts.amazonaws.com/doc/2011-06-15/")
        keys = ElementTree.SubElement(ElementTree.SubElement(root, "AssumeRoleWithWebIdentityResult"), "Credentials")
        for name, value in ("AccessKeyId", KEY_ID), ("SecretAccessKey", SECRET_KEY), ("SessionToken", "pa55-session"):
            ElementTree.SubElement(keys, name).text = value
        return 200, [], ElementTree.tostring(root)

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, self.headers))
        self.server.tokens.add(self.headers.get("x-amz-security-token"))

        def forward() -> tuple:
            if (self.command, self.path) == ("POST", "/"):
                return self.assume_role(body)
            store = http.client.HTTPConnection(self.server.store.host, self.server.store.port, timeout=30)
            store.request(self.command, self.path, body, {name: value for name, value in self.headers.items() if name != "Expect"})
            reply = store.getresponse()
            return reply.status, [(name, value) for name, value in reply.getheaders() if name not in ("Content-Length", "Transfer-Encoding")], reply.read()

        reply = self.server.fault(self.command, self.path, forward) or forward()
        if reply is FaultyProxy.HANG_UP:
            self.close_connection = True
            return
        status, headers, content = reply
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(content))):
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = answer
