"""The password of a chart's Redis changed in its Secret: both work until the old one is removed, and pods that restart have the new one."""
import base64
import json

from world import systems
from world.kubectl import delete_pods, eventually, get, kubectl, pods
from world.program import AskingCluster
from world.switching import ReplyError, Switched, change_of, state_folder

OLD, KEY = systems.PASSWORD, "redis-password"


class Rotated(AskingCluster):
    maxDiff = None

    def setUp(self):
        self.state = state_folder("password")

    def secret(self, redis: Switched, name: str) -> dict:
        return {key: base64.b64decode(value).decode() for key, value in get("secret", name, "-n", redis.namespace)["data"].items()}

    def change(self, redis: Switched, *words, code: int = 0, **how):
        answer = self.ask(*words, "-n", redis.namespace, "--json", "--yes", code=code, XDG_STATE_HOME=self.state, timeout=300, **how)
        return change_of(answer)

    def lets_in(self, redis: Switched, password: str) -> list:
        """The pods whose server accepts it."""
        found, redis.password = [], password
        for name in redis.names:
            try:
                redis.ask(name, "PING")
                found.append(name)
            except ReplyError:
                pass
        return found

    def test_a_chart_that_hands_it_over_at_the_start(self):
        redis = Switched(systems.need(systems.TROUBLE), "troubled-redis", OLD)
        name = "troubled-redis"
        change = self.change(redis, "password", "rotate")
        self.assertEqual([event["step"] for event in change.events if event["status"] == "done"],
                         ["keep-password", "second-password", "masterauth", "secret"], change)
        secret = self.secret(redis, name)
        new = secret[KEY]
        self.assertEqual((secret[f"{KEY}.old"], secret[f"{KEY}.new"], len(new)), (OLD, new, 64))
        self.assertNotIn(new, change.answer.said + json.dumps(redis.lease()))
        for password in (OLD, new):
            self.assertEqual(self.lets_in(redis, password), redis.names)

        refused = self.change(redis, "password", "rotate", "--finish", code=6)
        self.assertIn("pods-restarted", refused.result["errors"][0]["message"], refused)
        self.change(redis, "restart")
        redis.addresses.clear()
        self.assertEqual((self.lets_in(redis, OLD), self.lets_in(redis, new)), ([], redis.names))
        self.change(redis, "password", "rotate", "--finish")
        self.assertEqual(self.secret(redis, name), {KEY: new})
        status = self.document("status", "Status", "-n", redis.namespace)
        self.assertEqual(self.only(status["items"])["health"], "healthy", status)

    def test_sentinels_behind_the_same_password(self):
        redis = Switched(systems.need(systems.NODES), "ant", OLD)
        name = "ant-redis"
        change = self.change(redis, "password", "rotate")
        self.assertEqual([event["step"] for event in change.events if event["status"] == "done"],
                         ["keep-password", "second-password", "masterauth", "sentinel-passwords", "sentinel-pass", "auth-pass", "secret"], change)
        new = self.secret(redis, name)[KEY]
        for password in (OLD, new):
            self.assertEqual(self.lets_in(redis, password), redis.names)
        # A mounted Secret takes its time; until then the probes log in with the old one.
        file = ["-c", "redis", "--", "cat", f"/opt/bitnami/redis/secrets/{KEY}"]
        for pod in redis.names:
            eventually(f"{pod} has the new file", lambda pod=pod: kubectl("exec", "-n", redis.namespace, pod, *file) == new, 180)
        self.change(redis, "password", "rotate", "--finish", "--override", "pods-restarted")
        self.assertEqual((self.lets_in(redis, OLD), self.lets_in(redis, new)), ([], redis.names))
        master = next(name for name, role in redis.roles().items() if role == "master")
        delete_pods(redis.namespace, master, flags=("--grace-period=1",))
        redis.addresses.clear()
        eventually("the Sentinels promote another one",
                   lambda: any(role == "master" for name, role in redis.roles().items() if name != master) and len(pods(redis.namespace)) == 3, 90)
