"""-vv shows each request to the API server, without the token or the Secret."""
from api_server import bridge
from looking import PODS, SECRET, Looking
from objects import pod
from servers import Authority, Server
from test_password_search import PASSWORD, secret


class ApiTrace(Looking):
    def test_every_request_is_traced(self):
        server = self.enterContext(Server(password=PASSWORD))
        files = self.enterContext(Authority())
        api = self.fake(pod("redis-0", secret="cache"), authority=files).on(SECRET, secret("cache", **{"redis-password": PASSWORD}))
        api.forward("redis-0", bridge(server.port))
        trace = self.look(api, "-vv", config=api.kubeconfig({"certificate-authority": files["ca.crt"]}, {"token": "pa55-token"})).err
        self.assertIn(f"ms  GET {PODS}/redis-0/portforward: 101", trace)
        self.assertIn("ms  redis redis-0 AUTH", trace)
        for path, _, _ in api.asked:
            self.assertIn(f"ms  GET {path}: ", trace)
