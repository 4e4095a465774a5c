"""Backups in a real S3 server, read back with an independent client. A proxy in front of it injects faults."""
import collections
import hashlib
import json
import os
import signal
import ssl
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from asking import Asking, said
from memory import measured
from object_store import BUCKET, KEY_ID, SECRET_KEY, FaultyProxy, ObjectStore
from program import REDISCTL, environment
from servers import Authority, Server

STORE: ObjectStore


def setUpModule():
    global STORE
    STORE = unittest.enterModuleContext(ObjectStore())


def s3_error(status: int, code: str, *headers: tuple) -> tuple:
    return status, headers, f"<Error><Code>{code}</Code><Message>injected</Message></Error>".encode()


class InBucket(Asking):
    def setUp(self):
        self.dir = f"s3://{BUCKET}/{self.id().rpartition('.')[2]}"
        self.server = self.enterContext(Server("rdbcompression no", "enable-debug-command yes"))
        self.server.command("MSET", "a", 1, "b", 2)
        self.local = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.local / "passphrase").write_text("pa55phrase\n")
        self.passphrase = ["--passphrase-file", self.local / "passphrase"]

    def grow(self, mebibytes: int) -> None:
        for i in range(mebibytes):
            self.server.command("SET", f"big:{i}", os.urandom(1 << 20))

    def back_up(self, *arguments, what: str = "rdb", env: dict = None) -> dict:
        return self.only(self.document(f"backup {what}", "Backup", "--host", self.server.address, "--dir", self.dir, *arguments, env=env or STORE.env)["items"])

    def failed(self, env: dict, code: int) -> dict:
        return self.error(self.ask("backup", "rdb", "--host", self.server.address, "--dir", self.dir, "--json", env=env, code=code))

    def check_restore(self, what: str, *arguments, env: dict = None) -> None:
        with Server("enable-debug-command yes") as target:
            self.ask("restore", what, *arguments, "--host", target.address, "--confirm", target.address, env=env or STORE.env)
            self.assertEqual(target.command("DEBUG", "DIGEST"), self.server.command("DEBUG", "DIGEST"))


class Commands(InBucket):
    def test_backup_list_show_verify_retention_and_restore(self):
        first = self.back_up(what="all")
        self.grow(17)
        item = self.back_up("--retain", 1, what="all")
        self.assertEqual(item["deleted"], [first["path"]])
        self.assertEqual(STORE.names(self.dir), sorted([item["file"], Path(item["manifest"]).name, item["parts"][0]["file"]]))
        content = STORE.get(item["path"])
        self.assertEqual(hashlib.sha256(content).hexdigest(), item["sha256"])
        with Server("enable-debug-command yes", dump=content) as loaded:
            self.assertEqual(loaded.command("DEBUG", "DIGEST"), self.server.command("DEBUG", "DIGEST"))
        listed = self.only(self.document("backup list", "BackupList", "--dir", self.dir, env=STORE.env)["items"])
        self.assertEqual((listed["path"], listed["state"]), (item["path"], "ok"))
        self.assertIn("rdbcompression no", self.ask("backup", "show", "latest", self.server.address, "--dir", self.dir, env=STORE.env).out)
        for what in (["--dir", self.dir], [self.dir], [item["path"]]):
            self.assertTrue(self.only(self.document("backup verify", "BackupCheck", *what, env=STORE.env)["items"])["whole"])
        self.check_restore("rdb", "latest", "--dir", self.dir)
        self.check_restore("rdb", item["manifest"])

    def test_prefixes_that_need_encoding(self):
        for prefix in ("a b/c+d", "ü%41=&?#", "x:y@z,;'(*)!$~", "trailing/"):
            with self.subTest(prefix):
                self.dir = f"s3://{BUCKET}/odd/{prefix}"
                self.back_up()
                item = self.back_up("--retain", 1)
                self.assertEqual(len(item["deleted"]), 1)
                self.assertEqual(STORE.names(self.dir), sorted([item["file"], Path(item["manifest"]).name]))
                self.ask("backup", "verify", "latest", "--dir", self.dir, env=STORE.env)

    def test_the_top_of_a_bucket(self):
        STORE.rclone("mkdir", "s3:top")
        self.dir = "s3://top"
        self.check_restore("rdb", self.back_up()["path"])
        self.ask("backup", "verify", self.dir, env=STORE.env)

    def test_an_encrypted_aof(self):
        self.back_up("--compress", "--encrypt", *self.passphrase, what="aof")
        item = self.back_up("--compress", "--encrypt", *self.passphrase, "--retain", 1, what="aof")
        self.assertEqual(len(STORE.names(self.dir)), 4)
        self.assertTrue(STORE.get(item["path"]).startswith(b"redisctl sealed 2\n"))
        self.check_restore("aof", "latest", "--dir", self.dir, *self.passphrase)

    def test_the_safety_backup_of_an_encrypted_backup_is_encrypted(self):
        self.back_up("--encrypt", *self.passphrase, what="all")
        self.server.command("SET", "later", 1)
        target = ["--host", self.server.address, "--replace-all", "--confirm", self.server.address, *self.passphrase]
        self.ask("restore", "all", "latest", "--dir", self.dir, *target, env=STORE.env)
        self.assertIsNone(self.server.command("GET", "later"))
        safety = self.document("backup list", "BackupList", "--dir", self.dir, env=STORE.env)["items"][-1]
        self.assertEqual((safety["safety"], safety["encrypted"]), (True, True))
        self.ask("restore", "rdb", safety["path"], *target, env=STORE.env)
        self.assertEqual(self.server.command("GET", "later"), b"1")

    def test_damage_is_found(self):
        item = self.back_up()
        STORE.put(item["path"], b"")
        self.ask("restore", "rdb", "latest", "--dir", self.dir, "--host", self.server.address, "--replace-all", "--dry-run", env=STORE.env, code=6)
        STORE.put(item["manifest"], b"")
        checked = self.only(self.document("backup verify", "BackupCheck", "--dir", self.dir, env=STORE.env, code=1)["items"])
        self.assertEqual(self.only(checked["checks"])["check"], "manifest")

    def test_a_listing_of_several_pages(self):
        item = self.back_up()
        for i in range(1001):
            (self.local / f"0-{i}").touch()
        STORE.rclone("copy", "--transfers", "16", "--no-check-dest", "--s3-no-head", str(self.local), self.dir.replace("s3://", "s3:"))
        self.assertEqual(self.only(self.document("backup list", "BackupList", "--dir", self.dir, env=STORE.env)["items"])["id"], item["id"])


class Credentials(InBucket):
    def test_a_profile(self):
        (self.local / ".aws").mkdir()
        (self.local / ".aws/credentials").write_text(f"[default]\naws_access_key_id=other\naws_secret_access_key=other\n"
                                                     f"[store]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET_KEY}\n")
        (self.local / ".aws/config").write_text("[profile store]\nregion = eu-west-3\n")
        self.back_up(env={"HOME": str(self.local), "AWS_PROFILE": "store", "AWS_ENDPOINT_URL": STORE.endpoint})

    def test_a_web_identity(self):
        """The store did not issue the session token, so the proxy answers the listing too."""
        (self.local / "token").write_text("pa55.jwt+=\n")
        with FaultyProxy(STORE, lambda method, *_: method == "GET" and (200, [], b"<ListBucketResult/>")) as proxy:
            env = {"AWS_ENDPOINT_URL": proxy.endpoint, "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.local / "token"), "AWS_ROLE_ARN": "arn:aws:iam::1:role/backup"}
            self.ask("backup", "list", "--dir", self.dir, env=env)
            self.assertEqual(proxy.role_requests, [{"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": env["AWS_ROLE_ARN"],
                                                    "RoleSessionName": "redisctl", "WebIdentityToken": "pa55.jwt+="}])
            self.assertEqual(proxy.tokens, {None, "pa55-session"})
            proxy.fault = lambda *_: (400, [], b"<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>")
            self.assertIn("InvalidIdentityToken", self.ask("backup", "list", "--dir", self.dir, env=env, code=74).err)

    def test_container_credentials_are_renewed_when_they_expire(self):
        """The proxy is the credential endpoint too, and answers the listing."""
        (self.local / "token").write_text("pa55-of-the-pod\n")
        issued = []

        def answer(_method: str, path: str, _forward):
            if path == "/v1/credentials":
                issued.append(f"pa55-session-{len(issued)}")
                return 200, [], json.dumps({"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET_KEY, "Token": issued[-1],
                                            "Expiration": "2999-01-01T00:00:00Z"}).encode()
            return s3_error(400, "ExpiredToken") if len(issued) == 1 else (200, [], b"<ListBucketResult/>")

        with FaultyProxy(STORE, answer) as proxy:
            self.ask("backup", "list", "--dir", self.dir, env={"AWS_ENDPOINT_URL": proxy.endpoint,
                                                               "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{proxy.endpoint}/v1/credentials",
                                                               "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.local / "token")})
        self.assertEqual([headers["x-amz-security-token"] or headers["Authorization"] for _, _, headers in proxy.requests],
                         ["pa55-of-the-pod", issued[0], "pa55-of-the-pod", issued[1]])

    def test_server_side_encryption_is_requested(self):
        with FaultyProxy(STORE) as proxy:
            self.back_up(env={**proxy.env, "REDISCTL_S3_SSE": "AES256"})
        self.assertEqual([headers["x-amz-server-side-encryption"] for _, path, headers in proxy.requests if path.endswith("?uploads=")], ["AES256"] * 2)

    def test_a_dry_run_tries_the_storage(self):
        item = self.back_up()
        words = "backup", "rdb", "--host", self.server.address, "--dry-run", "--dir"
        self.ask(*words, self.dir, env=STORE.env)
        self.assertEqual((len(STORE.names(self.dir)), STORE.unfinished_uploads(self.dir)), (2, []))
        self.ask(*words, self.dir, env={**STORE.env, "AWS_SECRET_ACCESS_KEY": "pa55-wrong"}, code=5)
        with FaultyProxy(STORE, lambda method, *_: method != "GET" and s3_error(403, "AccessDenied")) as proxy:
            restore = "restore", "rdb", item["path"], "--host", self.server.address, "--replace-all", "--dry-run"
            self.assertIn("--no-safety-backup", self.ask(*restore, env=proxy.env, code=6).said)
            self.ask(*restore, "--no-safety-backup", env=proxy.env)
        for _ in range(2):  # the first has not created the bucket
            self.assertIn("NoSuchBucket", self.ask(*words, "s3://mistyped/x", env=STORE.env, code=3).err)

    def test_errors_come_before_the_server_forks(self):
        self.assertEqual(self.failed({**STORE.env, "AWS_SECRET_ACCESS_KEY": "pa55-wrong"}, 5)["code"], "SignatureDoesNotMatch")
        with FaultyProxy(STORE, lambda *_: s3_error(301, "PermanentRedirect", ("x-amz-bucket-region", "eu-north-1"))) as proxy:
            self.assertEqual(self.failed(proxy.env, 74)["hint"], "set AWS_REGION to eu-north-1")
        self.assertIn("(2 attempts)", said(self.failed({**proxy.env, "AWS_MAX_ATTEMPTS": "2"}, 4)))
        answer = self.ask("backup", "rdb", "--host", self.server.address, "--dir", self.dir, env={"AWS_ENDPOINT_URL": STORE.endpoint}, code=2)
        self.assertIn("no credentials for S3", answer.err)
        self.assertEqual(self.server.info("stats")["sync_full"], "0")
        self.assertIn("NoSuchBucket", self.ask("backup", "list", "--dir", "s3://missing/x", env=STORE.env, code=3).err)

    def test_tls_with_a_private_ca(self):
        authority = self.enterContext(Authority())
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(authority["server.crt"], authority["server.key"])
        with FaultyProxy(STORE, tls=tls) as proxy:
            self.assertIn("AWS_CA_BUNDLE", self.failed(proxy.env, 4)["hint"])
            self.back_up(env={**proxy.env, "AWS_CA_BUNDLE": authority["ca.crt"]})


class Faults(InBucket):
    def test_an_unreadable_backup_is_neither_damaged_nor_deleted(self):
        full = self.back_up()
        self.server.command("FLUSHALL")
        self.back_up()
        for file in full["file"], Path(full["manifest"]).name:
            archived = s3_error(403, "InvalidObjectState")
            with FaultyProxy(STORE, lambda method, path, _, file=file, error=archived: method == "GET" and path.endswith(file) and error) as proxy:
                is_manifest = file.endswith(".json")
                done = self.document("backup rdb", "Backup", "--host", self.server.address, "--dir", self.dir, "--retain", 2, env=proxy.env,
                                     code=7 if is_manifest else 0)
                self.assertEqual([error["code"] for error in done["errors"]], ["BACKUP_UNREADABLE"] if is_manifest else [])
                checked = self.document("backup verify", "BackupCheck", "--dir", self.dir, env=proxy.env, code=7)["items"]
                self.assertEqual(collections.Counter(item["whole"] for item in checked), {True: 2, None: 1})
                self.ask("restore", "rdb", full["id"], "--dir", self.dir, "--host", self.server.address, "--dry-run", env=proxy.env, code=5)
        self.assertIn(full["file"], STORE.names(self.dir))

    def test_retention_reports_that_it_may_not_read(self):
        denied = s3_error(403, "AccessDenied")
        with FaultyProxy(STORE, lambda method, path, _: method == "GET" and path.endswith(".json") and denied) as proxy:
            for what in ("rdb", "aof", "config", "all"):
                with self.subTest(what=what):
                    old = self.back_up(what=what)
                    done = self.document(f"backup {what}", "Backup", "--host", self.server.address, "--dir", self.dir, "--retain", 1, env=proxy.env, code=7)
                    self.assertEqual(self.only(done["errors"])["code"], "BACKUP_UNREADABLE")
                    for item in (old, self.only(done["items"])):
                        self.assertIn(Path(item["manifest"]).name, STORE.names(self.dir))

    def test_a_failed_listing_before_the_backup_is_reported(self):
        old = self.back_up()
        errors = [s3_error(403, "AccessDenied")]
        with FaultyProxy(STORE, lambda _method, path, _: "list-type" in path and errors and errors.pop()) as proxy:
            done = self.document("backup rdb", "Backup", "--host", self.server.address, "--dir", self.dir, "--retain", 1, env=proxy.env, code=7)
        self.assertIn("no older backup was deleted", self.only(done["errors"])["message"])
        self.assertEqual(self.back_up("--retain", 1)["deleted"], [old["path"], self.only(done["items"])["path"]])

    def test_one_backup_needs_one_manifest(self):
        item = [self.back_up() for _ in range(4)][1]
        for what in item["path"], item["id"], "latest":
            with FaultyProxy(STORE) as proxy:
                self.ask("restore", "rdb", what, "--dir", self.dir, "--host", self.server.address, "--merge", "--dry-run", env=proxy.env)
            self.assertEqual(sum(path.endswith(".json") for _, path, _ in proxy.requests), 1, what)

    def test_every_request_fails_once(self):
        self.grow(9)
        attempts = collections.Counter()

        def fault(method: str, path: str, forward):
            attempts[method, path] += 1
            if attempts[method, path] % 2 == 0:
                return None
            if method == "POST" and "uploadId" in path:
                if ".json" in path:
                    return s3_error(200, "InternalError")
                forward()  # only the answer is lost
            return FaultyProxy.HANG_UP if "uploadId" in path and "partNumber=1" not in path else s3_error(503, "SlowDown")

        with FaultyProxy(STORE, fault) as proxy:
            self.check_restore("rdb", self.back_up(env=proxy.env)["path"], env=proxy.env)

    def test_a_failed_upload_leaves_nothing(self):
        self.grow(9)
        for name, fails in {"a part": lambda method, path: "partNumber=2" in path,
                            "the manifest": lambda method, path: method == "POST" and ".json?uploadId" in path}.items():
            with self.subTest(name), FaultyProxy(STORE, lambda method, path, _, fails=fails: fails(method, path) and s3_error(500, "InternalError")) as proxy:
                self.assertIn("could not be written", self.failed({**proxy.env, "AWS_MAX_ATTEMPTS": "2"}, 74)["message"])
                self.assertEqual((STORE.names(self.dir), STORE.unfinished_uploads(self.dir)), ([], []))

    def test_an_interrupted_upload_leaves_no_backup(self):
        self.grow(9)
        for number, uploads in (signal.SIGTERM, 0), (signal.SIGKILL, 1):
            arrived, ended = threading.Event(), threading.Event()

            def hold(method: str, path: str, _, arrived=arrived, ended=ended):
                if "partNumber=2" in path:
                    arrived.set()
                    ended.wait(30)
                    return FaultyProxy.HANG_UP

            with self.subTest(number), FaultyProxy(STORE, hold) as proxy:
                process = subprocess.Popen([REDISCTL, "backup", "rdb", "--host", self.server.address, "--dir", self.dir], env=environment(**proxy.env),
                                           stderr=subprocess.DEVNULL)
                self.assertTrue(arrived.wait(30))
                process.send_signal(number)
                self.assertNotEqual(process.wait(30), 0)
                ended.set()
                self.assertEqual((STORE.names(self.dir), len(STORE.unfinished_uploads(self.dir))), ([], uploads))

    def test_an_object_that_is_replaced_while_it_is_read(self):
        self.grow(1)
        item = self.back_up()

        def replace(method: str, path: str, forward):
            reply = forward()
            if path.endswith(".rdb"):
                STORE.put(item["path"], os.urandom(item["bytes"]))
            return reply

        with FaultyProxy(STORE, replace) as proxy:
            answer = self.ask("restore", "rdb", item["path"], "--host", self.server.address, "--replace-all", "--confirm", self.server.address,
                              env=proxy.env, code=74)
        self.assertIn("changed while it was being read", answer.err)
        self.assertEqual(self.server.command("DBSIZE"), 3)

    def test_a_slow_store_does_not_fill_the_memory(self):
        self.grow(96)
        with FaultyProxy(STORE, lambda method, path, _: "partNumber=1&" in path and threading.Event().wait(1.5)) as proxy:
            done, most = measured([REDISCTL, "backup", "rdb", "--host", self.server.address, "--dir", self.dir], env=environment(**proxy.env), timeout=120)
        self.assertEqual(done.returncode, 0, done)
        self.assertLess(most, 80 << 10, "KiB; a debug build needs more than the 64 MB that tests/bench/backup_storage checks")
