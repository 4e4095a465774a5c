"""delete-check is often run on an instance that is already broken."""
from cluster import Cluster, refused
from looking import Looking
from servers import Server


class Unreachable(Looking):
    def test_a_running_pod_that_does_not_respond(self):
        cluster = self.enterContext(Cluster([self.enterContext(Server()), self.enterContext(Server())]))
        cluster.on("GET", "/portforward", refused(500, "InternalError"), for_ever=True)
        cluster.on("GET", "/redisfailovers", refused(404, "NotFound"), for_ever=True)
        self.assertIn("DELETE_WITHOUT_BACKUP", self.look(cluster, command="delete-check", code=4).out)
        errors = self.look(cluster, "--json", command="delete-check", code=4).document["errors"]
        self.assertEqual([error["node"] for error in errors], cluster.names)
