"""Once the old master's pod is deleted, no undo attaches the replicas to its empty replacement."""
import dying
from api_server import Answer, status
from changing import PASSWORD, Changing, is_master
from cluster import NAME, SERVICES, refused
from servers import eventually
from switching import FIRST, SECOND
from workloads import Workloads


class DeleteOldPod(Changing):
    def setUp(self):
        super().setUp()
        self.nodes = self.system(f"masterauth {PASSWORD}", password=PASSWORD)
        self.replicas = self.nodes[1:]
        self.nodes[0].command("SET", "order", "1")
        for replica in self.replicas:
            replica.wait_linked()
        self.cluster = self.enterContext(Workloads(self.nodes))
        self.flags = ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward", "--yes"]
        self.kill(self.nodes)

    def fail_over(self, **how):
        arguments = ["--accept-data-loss", "--delete-old-pod", "--confirm", NAME, "--promote", SECOND, "--settle", "50ms"]
        return self.change("failover", *self.flags, *arguments, **how)

    def followed_ports(self):
        return {int(replica.info()["master_port"]) for replica in self.replicas}

    def assert_resume_keeps_the_data(self):
        eventually("the pod is replaced", lambda: self.cluster.get("pods", FIRST))
        self.assertIsNone(self.nodes[0].command("GET", "order"))
        self.assertNotIn(self.nodes[0].port, self.followed_ports())
        change = self.change("resume", *self.flags, "--confirm", NAME, code=None)
        self.assertTrue(is_master(self.replicas[0]), change)
        self.assertEqual(self.cluster.leads_to(), {name: [SECOND] for name in SERVICES}, change)
        self.assertEqual([replica.command("GET", "order") for replica in self.replicas], [b"1", b"1"], change)

    def test_the_deletion_is_applied_but_answered_with_an_error(self):
        def apply_and_fail(request):
            self.cluster.answer(request, "pods", FIRST, {})
            self.cluster.say(request, status(500, "InternalError", "etcdserver: request timed out"))
            return True

        self.cluster.on("DELETE", "/pods/", apply_and_fail)
        change = self.fail_over(code=9, outcome="incomplete")
        self.assertIn("redisctl resume", change.result["errors"][0]["hint"])
        self.assert_resume_keeps_the_data()

    def test_an_unconfirmed_deletion_does_not_block_the_plain_failover(self):
        def stay_terminating(request):
            self.cluster.change("pods", FIRST, lambda pod: pod["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))
            self.cluster.say(request, Answer(200, self.cluster.get("pods", FIRST)))
            return True

        self.cluster.on("DELETE", "/pods/", stay_terminating)
        change = self.fail_over(code=9, outcome="incomplete")
        self.assertIn(f"failover --accept-data-loss --failed {FIRST}", change.result["errors"][0]["hint"])
        change = self.change("failover", *self.flags, "--accept-data-loss", "--failed", FIRST, "--confirm", NAME)
        self.assertEqual(self.cluster.leads_to(), {name: [change.result["to"]] for name in SERVICES}, change)
        self.assertEqual([replica.command("GET", "order") for replica in self.replicas], [b"1", b"1"], change)
        self.assert_journals_closed()

    def test_abort_after_the_deletion_is_refused(self):
        self.fail_over(code=None, env=dying.at_intent("promote", "die", die_whole=1))
        change = self.change("abort", *self.flags, code=6, outcome="refused")
        self.assertIn("redisctl resume", change.result["errors"][0]["hint"])
        self.assert_resume_keeps_the_data()

    def test_abort_before_the_deletion_reattaches_the_replicas(self):
        self.fail_over(code=None, env=dying.at_intent("delete-old-pod", "die", die_whole=1))
        self.change("abort", *self.flags, outcome="rolled-back")
        self.assertEqual((self.followed_ports(), self.cluster.deleted), ({self.nodes[0].port}, []))

    def test_a_master_that_accepts_writes_again_is_not_deleted(self):
        arguments = ["--accept-data-loss", "--delete-old-pod", "--confirm", NAME, "--promote", SECOND]
        running = self.start("failover", *self.flags, *arguments, env=dying.at_intent("delete-old-pod")).until_stopped()
        self.nodes[0].start()
        self.nodes[0].command("SET", "later", "1")
        change = self.finished(running.go_on(), 9, "incomplete")
        self.assertEqual({error["code"] for error in change.result["errors"]}, {"DATA_AT_RISK"}, change)
        self.assertEqual((self.cluster.deleted, self.followed_ports()), ([], {1}), "the replicas have a key that the restarted master lacks")
        self.assert_journals_closed()

    def test_a_forbidden_deletion_is_rolled_back(self):
        self.cluster.on("DELETE", "/pods/", refused(403, "Forbidden"))
        self.fail_over(code=8, outcome="rolled-back")
        self.assertEqual((self.followed_ports(), self.cluster.deleted), ({self.nodes[0].port}, []))
