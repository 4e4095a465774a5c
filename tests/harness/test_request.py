"""A test's own request survives the CLIENT KILL of a Sentinel, unless repeating it could change the data."""
import unittest

from resp import request
from servers import Server


class Request(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.kills = 1

    def connect(self):
        client = self.server.client()
        if self.kills:
            self.kills -= 1
            self.server.command("CLIENT", "KILL", "ID", client.command("CLIENT", "ID"))
        return client

    def test_a_read_is_repeated(self):
        self.assertEqual(request(self.connect, "ROLE")[0], b"master")

    def test_an_increment_is_not(self):
        self.assertRaises(ConnectionError, request, self.connect, "INCR", "count")
        self.assertIsNone(self.server.command("GET", "count"))

    def test_a_server_that_closes_every_connection_is_an_error(self):
        self.kills = 100
        self.assertRaises(ConnectionError, request, self.connect, "ROLE")
