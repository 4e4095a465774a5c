"""A stale Lease or a failing API server blocks nobody, and makes no undo destructive."""
import base64
import time

import dying
from api_server import status
from changing import PASSWORD
from cluster import NAME, passed, refused
from switching import FIRST, SECOND, Switching


class Records(Switching):
    def kill_switch_of_another_machine(self, step):
        env = dying.at_intent(step, "die", die_whole=1) | {"XDG_STATE_HOME": str(self.state / "other")}
        flags = ["--kubeconfig", self.config, "--via", "port-forward", "--engine", "fenced", "--settle", "0ms", "--yes"]
        self.assertEqual(self.start("failover", *flags, env=env).finish().code, dying.KILLED)
        self.assertIsNotNone(self.cluster.lease()["note"])
        self.expire_lease()

    def expire_lease(self):
        hour_ago = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() - 3600))
        spec = {"holderIdentity": "ci@runner/7/0123456789ab", "renewTime": hour_ago, "leaseDurationSeconds": 6}
        self.cluster.change("leases", f"redisctl-{NAME}", lambda lease: lease["spec"].update(spec))

    def test_a_lease_with_a_plan_expires(self):
        self.kill_switch_of_another_machine("probe")
        self.done(self.switch())

    def test_the_guard_takes_an_expired_lease(self):
        self.done(self.switch())
        self.expire_lease()
        guard = self.begin("guard", "--interval", "300ms")
        guard.until_event("watch", "started")
        self.server(FIRST).stop()
        self.server(FIRST).start()
        guard.until_event("attach", seconds=40)
        self.assertEqual(self.server(FIRST).info()["master_port"], str(self.server(SECOND).port))

    def test_an_abort_without_consent_changes_no_record(self):
        self.kill_switch_of_another_machine("park")
        lease = self.cluster.lease()
        self.change("abort", "--kubeconfig", self.config, "--via", "port-forward", code=6, outcome="refused")
        self.assertEqual((self.journals(), self.cluster.lease()), ({}, lease))
        self.abort()

    def test_both_passwords_stay_if_the_secret_cannot_be_restored(self):
        def apply_and_fail(request):
            self.cluster.answer(request, "secrets", NAME, {})
            self.cluster.on("GET", "/secrets/", refused(500, "InternalError"), for_ever=True)
            self.cluster.say(request, status(500, "InternalError", "etcdserver: request timed out"))
            return True

        self.cluster.on("PATCH", "/secrets/", passed, apply_and_fail)
        change = self.left_open(self.begin("password rotate"), "incomplete")
        self.assertEqual((len(change.steps("undo-failed")), change.steps("undone")), (1, []), change)
        stored = base64.b64decode(self.cluster.get("secrets", NAME)["data"]["redis-password"]).decode()
        self.assertNotEqual(stored, PASSWORD)
        for server in self.servers:
            self.assertTrue(server.command("AUTH", stored))
