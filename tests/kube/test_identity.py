"""Two clusters have a release of the same name, and kubeconfigs with the same context name."""
import json
import uuid
from pathlib import Path

from changing import PASSWORD, is_master
from cluster import NAME, Cluster, refused
from switching import SECOND, Switching


class OtherCluster(Cluster):
    def pod_of(self, ordinal, server):
        pod = super().pod_of(ordinal, server)
        pod["metadata"]["uid"] = str(uuid.uuid4())
        return pod


class Identity(Switching):
    def setUp(self):
        """Leaves an emergency failover unfinished: it has no watchdog that would end it."""
        super().setUp()
        self.other_servers = self.system(f"masterauth {PASSWORD}", password=PASSWORD)
        self.other = self.enterContext(OtherCluster(self.other_servers))
        self.servers[0].command("SET", "order", "1")
        self.server(SECOND).wait_linked()
        self.kill(self.servers)

        def kill(request):
            running.process.kill()
            return refused(500, "InternalError")(request)

        self.cluster.on("PATCH", "/services/", kill)
        running = self.begin("failover", "--accept-data-loss", "--confirm", NAME, "--promote", SECOND)
        running.finish()
        self.operation, = self.journals()

    def test_the_other_cluster_is_neither_changed_nor_blocked(self):
        config = self.other.kubeconfig()
        for command in ("resume", "abort"):
            answer = self.begin(command, self.operation, config=config).finish()
            self.assertEqual((answer.code, self.other.changes), (6, []), answer)
            self.assertIn("OTHER_SYSTEM", answer.out)
        self.assertEqual(self.troubles(self.other_servers, self.other_servers[0]), [])
        self.finished(self.begin("failover", "--promote", SECOND, config=config))

    def test_its_own_cluster_is_recognized_under_another_url(self):
        self.finished(self.begin("resume", config=self.cluster.kubeconfig(server=f"http://localhost:{self.cluster.port}")))
        self.assertTrue(is_master(self.server(SECOND)))

    def test_a_journal_without_an_identity_is_resumed(self):
        first, *rest = self.journals()[self.operation]
        del first["plan"]["identity"]
        path, = Path(self.state).rglob(f"{self.operation}.jsonl")
        path.write_text("".join(json.dumps(record) + "\n" for record in [first, *rest]))
        self.finished(self.begin("resume"))
        self.assertTrue(is_master(self.server(SECOND)))
