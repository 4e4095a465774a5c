"""A running command follows rotated credentials. The exporter stands for all, because each scrape is exactly one observation."""
import shutil
import ssl
import subprocess
import urllib.request
from collections.abc import Callable
from pathlib import Path

from api_server import Fake, status
from looking import Looking
from program import REDISCTL, environment
from running import RunningProcess
from servers import Authority, Server, eventually
from test_password_search import SECRETS, secret, variable
from test_sentinels import placed

OLD, NEW = "old-pa55", "new-pa55"
STORE = f"{SECRETS}/store"
API_ERROR = status(500, "InternalError", "etcd is unavailable")


def require_password(server: Server, password: str) -> None:
    server.command("CONFIG", "SET", "requirepass", password)
    server.password = password
    server.command("CLIENT", "KILL", "TYPE", "normal")


class CredentialReload(Looking):
    def exporter(self, *target: object) -> Callable[[], list[int]]:
        """Returns a function that scrapes redis_up of each node."""
        process = subprocess.Popen([REDISCTL, "metrics", "--serve", "0", *map(str, target)], env=environment(), text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        running = self.enterContext(RunningProcess(process))
        url = eventually("the exporter listens", lambda: running.lines)[0].strip()

        def scrape() -> list[int]:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
                return [int(line.split()[-1]) for line in response if line.startswith(b"redis_up{")]

        return scrape

    def two_pods(self, password: str | None = OLD, authority: Authority | None = None) -> Fake:
        self.servers = [self.enterContext(Server(password=password)) for _ in range(2)]
        pods = [placed(f"cache-{number}", server.port) for number, server in enumerate(self.servers)]
        for pod in pods:
            pod["spec"]["containers"][0]["env"] = [variable("REDIS_PASSWORD", "store", "auth")]
        return self.fake(*pods, authority=authority).on(STORE, secret("store", auth=password or ""))

    def exporter_of(self, api: Fake) -> Callable[[], list[int]]:
        return self.exporter("--kubeconfig", api.kubeconfig(), "--via", "direct")

    def test_pods_get_the_new_password_one_at_a_time(self):
        api = self.two_pods()
        scrape = self.exporter_of(api)
        api.on(STORE, secret("store", auth=NEW))
        for index, password in ((0, NEW), (1, OLD), (1, NEW)):
            require_password(self.servers[index], password)
            self.assertEqual(scrape(), [1, 1])
        self.assertEqual(api.answers[STORE]["used"], 1)

    def test_a_first_password(self):
        api = self.two_pods(password=None)
        scrape = self.exporter_of(api)
        require_password(self.servers[0], NEW)
        self.assertEqual(scrape(), [0, 1])
        api.on(STORE, secret("store", auth=NEW))
        self.assertEqual(scrape(), [1, 1])

    def test_no_failure_is_cached(self):
        for failure in (API_ERROR, status(403, "Forbidden", "forbidden"), status(404, "NotFound", "not found")):
            with self.subTest(failure[0]):
                api = self.two_pods().on(STORE, failure)
                scrape = self.exporter_of(api)
                self.assertEqual(scrape(), [0, 0])
                api.on(STORE, secret("store", auth=OLD))
                self.assertEqual(scrape(), [1, 1])

    def test_a_failed_read_keeps_the_password(self):
        api = self.two_pods()
        scrape = self.exporter_of(api)
        api.on(STORE, API_ERROR)
        for index, password in ((0, NEW), (1, OLD)):
            require_password(self.servers[index], password)
            self.assertEqual(scrape(), [0, 1])

    def test_a_new_token_in_the_kubeconfig(self):
        files = self.enterContext(Authority())
        api, cluster = self.two_pods(authority=files), {"certificate-authority": files["ca.crt"]}
        kubeconfig = api.kubeconfig(cluster, {"token": OLD})
        scrape = self.exporter("--kubeconfig", kubeconfig, "--via", "direct")
        api.required_token = NEW
        shutil.copy(api.kubeconfig(cluster, {"token": NEW}), kubeconfig)
        self.assertEqual(scrape(), [1, 1])

    def test_password_and_certificate_files(self):
        files, renewed = self.enterContext(Authority()), self.enterContext(Authority())
        server = self.enterContext(Server(password=OLD, tls=files))
        password = Path(files["password"])
        password.write_text(OLD)
        scrape = self.exporter("--host", server.address, "--password-file", password, "--tls", "--cacert", files["ca.crt"],
                               "--cert", files["client.crt"], "--key", files["client.key"])
        server.stop()
        server.password, server.tls = NEW, renewed
        server.start()
        self.assertEqual(scrape(), [0])
        shutil.copytree(renewed.folder, files.folder, dirs_exist_ok=True)
        password.write_text(NEW + "\n")
        self.assertEqual(scrape(), [1])

    def test_a_tls_session_does_not_outlive_its_client_certificate(self):
        files = self.enterContext(Authority())
        api = self.fake(placed("cache-0", self.enterContext(Server()).port), authority=files)
        api.server.socket.context.load_verify_locations(files["ca.crt"])
        api.server.socket.context.verify_mode = ssl.CERT_REQUIRED
        accepted, handle = ["client"], api.handle

        def authenticate(request) -> None:
            if request.connection.getpeercert()["subject"][0][0][1] in accepted:
                return handle(request)
            return api.say(request, status(401, "Unauthorized", "Unauthorized"))

        api.handle = authenticate
        kubeconfig = api.kubeconfig({"certificate-authority": files["ca.crt"]}, {"client-certificate": files["client.crt"], "client-key": files["client.key"]})
        scrape = self.exporter("--kubeconfig", kubeconfig, "--via", "direct")
        files.make("renewed", "extendedKeyUsage=clientAuth")
        for ending in ("crt", "key"):
            shutil.copy(files[f"renewed.{ending}"], files[f"client.{ending}"])
        accepted[0] = "renewed"
        self.assertEqual(scrape(), [1])
