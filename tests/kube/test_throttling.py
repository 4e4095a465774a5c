"""A 429 to a port-forward or a log is retried as Retry-After says, and is never the pod's fault."""
from api_server import Answer, Fake
from cluster import NAME, Cluster, refused
from looking import Looking
from servers import Server

RETRY = refused(429, "TooManyRequests", ("Retry-After", "1"))


def plain_text(request) -> bool:
    """As API Priority and Fairness answers."""
    Fake.say(request, Answer(429, "Too many requests, please try again later.\n", {"Content-Type": "text/plain"}))
    return True


class Throttling(Looking):
    def setUp(self):
        self.cluster = self.enterContext(Cluster([self.enterContext(Server())]))

    def assert_waited(self, ending: str) -> None:
        first, second, *_ = [when for _, path, when in self.cluster.asked if path.endswith(ending)]
        self.assertGreaterEqual(second - first, 1)

    def test_a_port_forward(self):
        self.cluster.on("GET", "/portforward", RETRY)
        self.look(self.cluster, command="ping")
        self.assert_waited("/portforward")

    def test_a_log(self):
        self.cluster.on("GET", "/log", RETRY)
        self.look(self.cluster, f"{NAME}-0", command="logs")
        self.assert_waited("/log")

    def test_a_secret_that_stays_throttled(self):
        self.cluster.on("GET", f"/secrets/{NAME}", RETRY, for_ever=True)
        answer = self.look(self.cluster, "--timeout", "2s", command="ping", code=4)
        self.assertIn("429", answer.out + answer.err)
        self.assertNotIn("frozen", answer.out + answer.err)

    def test_one_that_stays_is_the_api_servers(self):
        for behaviour in (plain_text, refused(429, "TooManyRequests", ("Retry-After", "600"))):
            rule = self.cluster.on("GET", "/portforward", behaviour, for_ever=True)
            answer = self.look(self.cluster, command="ping", code=1)
            self.assertIn("the API server returned 429 for get pods/portforward", answer.err)
            self.assertNotRegex(answer.out + answer.err, "logs|unreachable|UNREACHABLE")
            rule.clear()
