"""`uri --outside --manifests` warns before it exposes servers that have no password."""
import unittest

from changing import PASSWORD, Changing
from cluster import Cluster


class Exposure(Changing):
    def notes(self, cluster):
        answer = self.start("uri", "--outside", "--manifests", "--kubeconfig", cluster.kubeconfig(), "--via", "port-forward").finish()
        self.assertIn("LoadBalancer", answer.out, answer)
        return answer.err

    def test_without_a_password(self):
        cluster = self.enterContext(Cluster(self.system()))
        cluster.change("secrets", "my-redis", lambda secret: secret["data"].update({"redis-password": ""}))
        self.assertIn("no password", self.notes(cluster))

    def test_with_a_password(self):
        cluster = self.enterContext(Cluster(self.system(f"masterauth {PASSWORD}", password=PASSWORD)))
        self.assertNotIn("no password", self.notes(cluster))


if __name__ == "__main__":
    unittest.main()
