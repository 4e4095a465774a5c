"""A test's server is ready for commands once it has started."""
import unittest

from servers import Server


class Start(unittest.TestCase):
    def test_a_server_with_a_password_has_loaded_its_data(self):
        server = self.enterContext(Server("key-load-delay 10000", "loading-process-events-interval-bytes 1024", "rdbcompression no", password="secret"))
        for number in range(50):
            server.command("SET", number, "x" * 1000)
        server.command("SAVE")
        server.stop()
        server.start()
        self.assertEqual(server.command("DBSIZE"), 50)
