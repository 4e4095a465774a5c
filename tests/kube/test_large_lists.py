"""Large lists that a real API server sends at the same time. With HTTP/2, libcurl 7.88 loses the end of one now and then."""
import random
import unittest
from concurrent.futures import ThreadPoolExecutor

from program import redisctl
from real_api import RealApi

RUNS = 300


def metadata(size):
    """Random text stays large when it is compressed."""
    return {"name": "web", "annotations": {"padding": random.Random(size).randbytes(size // 2).hex()}}


class LargeLists(unittest.TestCase):
    def test_every_response_arrives(self):
        api = self.enterContext(RealApi(
            {"apiVersion": "v1", "kind": "Pod", "metadata": metadata(160_000), "spec": {"containers": [{"name": "web", "image": "web"}]}},
            {"apiVersion": "v1", "kind": "Service", "metadata": metadata(28_000), "spec": {"ports": [{"port": 80}]}},
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata(235_000), "addressType": "IPv4", "endpoints": []}))
        with ThreadPoolExecutor(2) as pool:
            for answer in pool.map(lambda _: redisctl("replication-info", "--kubeconfig", api.kubeconfig), range(RUNS)):
                self.assertEqual(answer.code, 3, answer)  # the lists were read, and contain no Redis
