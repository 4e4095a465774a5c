"""make's NAMESPACE= and RELEASE= behind the old names: they lead where they were meant to lead."""
from api_server import Fake, listing
from looking import PODS, SERVICES, SLICES, Looking
from objects import pod


class MakeTargets(Looking):
    def test_another_namespace(self):
        api = self.enterContext(Fake())  # which knows no other namespace
        for path, kind in ((PODS, "Pod"), (SERVICES, "Service"), (SLICES, "EndpointSlice")):
            api.on(path.replace("default", "staging"), listing(kind, []))
        answer = self.look(api, "NAMESPACE=staging", code=3, command="redis-keys")
        self.assertIn("redisctl: the equivalent command is: redisctl keys --kubeconfig ", answer.err)
        self.assertIn(" --namespace staging\n", answer.err)
        self.assertIn("staging", answer.err.split("error:")[1])

    def test_a_release_that_is_not_there(self):
        answer = self.look(self.fake(pod("redis-0")), "RELEASE=other", code=3, command="redis-replication-info")
        self.assertIn(" --instance other\n", answer.err)
        self.assertRegex(answer.err, r"error: .*other")
