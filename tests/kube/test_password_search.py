"""A node that refuses the login is offered the Secrets that its own container references."""
import base64

from api_server import Answer, status
from looking import Looking
from servers import Sentinel, Server
from test_sentinels import placed

PASSWORD = "pa55-of-the-test"
SECRETS = "/api/v1/namespaces/default/secrets"


def secret(name: str, **data: str) -> Answer:
    return Answer(200, {"kind": "Secret", "metadata": {"name": name}, "data": {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}})


def variable(name: str, source: str, key: str) -> dict:
    return {"name": name, "valueFrom": {"secretKeyRef": {"name": source, "key": key}}}


class PasswordSearch(Looking):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server(password=PASSWORD))
        cls.sentinel = cls.enterClassContext(Sentinel(monitors={"mymaster": cls.server}, password=PASSWORD))

    def redis_pod(self, **container) -> dict:
        pod = placed("cache-0", self.server.port)
        pod["spec"]["containers"][0].update(container)
        return pod

    def with_sentinel(self, *env: dict):
        sentinel = placed("cache-sentinel-0", self.sentinel.port, sentinel=True)
        sentinel["spec"]["containers"][0]["env"] = list(env)
        api = self.fake(self.redis_pod(env=[variable("REDIS_PASSWORD", "store", "auth")]), sentinel)
        return api.on(f"{SECRETS}/store", secret("store", auth=PASSWORD, other="wrong"))

    def source(self, api) -> str:
        self.look(api, "--via", "direct")
        return self.look(api, "--via", "direct", "--json", command="uri").document["items"][0]["passwordSource"]

    def test_a_server_behind_a_start_script_with_a_port_of_any_name(self):
        pod = self.redis_pod(name="db", image="redis:8.0", command=["sh", "/conf/start.sh"], args=[], env=[variable("X", "store", "x")],
                             ports=[{"name": "wire", "containerPort": self.server.port}])
        pod["status"]["containerStatuses"][0]["name"] = "db"
        self.assertEqual(self.source(self.fake(pod).on(f"{SECRETS}/store", secret("store", x=PASSWORD))), "Secret store:x (env X of container db)")

    def test_a_variable_of_any_name(self):
        api = self.fake(self.redis_pod(env=[variable("LICENSE", "store", "license"), variable("X", "store", "x")]))
        api.on(f"{SECRETS}/store", secret("store", license="wrong", x=PASSWORD))
        self.assertEqual(self.source(api), "Secret store:x (env X of container redis)")
        self.assertIn("fallback if login fails: Secret store:license, store:x", self.look(api, "-o", "wide", command="pods").out)

    def test_after_a_wrong_first_choice(self):
        api = self.fake(self.redis_pod(env=[variable("BACKUP_PASSWORD", "store", "backup")], envFrom=[{"secretRef": {"name": "store"}}]))
        api.on(f"{SECRETS}/store", secret("store", backup="wrong", a="also wrong", b=PASSWORD))
        self.assertEqual(self.source(api), "Secret store:b (envFrom of container redis)")

    def test_mounted_files(self):
        sources = {f"{PASSWORD}\n": "Secret store:file (volume files of container redis), without its final line break",
                   f'maxmemory 1gb\nrequirepass "{PASSWORD}"\n': "Secret store (volume files of container redis)"}
        for content, source in sources.items():
            pod = self.redis_pod(volumeMounts=[{"name": "files", "mountPath": "/files"}])
            pod["spec"]["volumes"] = [{"name": "files", "secret": {"secretName": "store"}}]
            api = self.fake(pod).on(f"{SECRETS}/store", secret("store", ca="-----BEGIN\nx\n-----END\n", file=content))
            self.assertEqual(self.source(api), source)

    def test_a_configuration_file_in_a_config_map(self):
        pod, path = self.redis_pod(), "/api/v1/namespaces/default/configmaps/conf"
        pod["spec"]["volumes"] = [{"name": "files", "configMap": {"name": "conf"}}]
        files = {"kind": "ConfigMap", "metadata": {"name": "conf"}, "data": {"mode": "cache", "redis.conf": f"hz 10\r\nrequirepass {PASSWORD}\r\n"}}
        self.assertEqual(self.source(self.fake(pod).on(path, Answer(200, files))), "configmap/conf (volume files)")
        denied = self.fake(pod).on(path, status(403, "Forbidden", 'User "jane" cannot get resource "configmaps"'))
        self.assertIn("use --password-file", self.look(denied, "--via", "direct", code=5).err)

    def test_not_the_secrets_of_other_containers_and_not_against_a_flag(self):
        pod = self.redis_pod()
        pod["spec"]["containers"].append({"name": "shipper", "image": "shipper", "env": [variable("AUTH", "unread", "auth")]})
        self.assertIn("use --password-file", self.look(self.fake(pod), "--via", "direct", code=5).err)
        api = self.fake(self.redis_pod(env=[variable("AUTH", "unread", "auth")])).on(f"{SECRETS}/given", secret("given", key="wrong"))
        self.assertIn("rejected the password", self.look(api, "--via", "direct", "--password-secret", "given:key", code=5).err)

    def test_a_secret_that_cannot_be_read(self):
        api = self.fake(self.redis_pod(env=[variable("AUTH", "store", "auth")]))
        api.on(f"{SECRETS}/store", status(403, "Forbidden", 'User "jane" cannot get resource "secrets"'))
        self.assertIn("use --password-file FILE, or add this rule", self.look(api, "--via", "direct", code=5).err)

    def test_a_sentinel_with_the_password_of_redis(self):
        item = self.look(self.with_sentinel(variable("REDIS_PASSWORD", "store", "auth")), "--via", "direct", "--json", command="uri").document["items"][0]
        self.assertEqual(item["sentinelPasswordSource"], "Secret store:auth (env REDIS_PASSWORD of container sentinel)")

    def test_a_sentinel_that_accepts_none(self):
        api = self.with_sentinel(variable("OTHER", "store", "other"))
        self.assertIn("--sentinel-password-file", self.look(api, "--via", "direct", "--json", command="status", code=1).out)
        self.assertNotRegex(self.look(api, "--via", "direct", "-v", command="doctor", code=1, verify=False).out, r"Sentinels +ok")
