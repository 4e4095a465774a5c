"""A test's server is ready for commands once it has started."""
import signal
import time
import unittest

from instance import Instance
from servers import Server, eventually


class Start(unittest.TestCase):
    def test_a_server_with_a_password_has_loaded_its_data(self):
        server = self.enterContext(Server("key-load-delay 10000", "loading-process-events-interval-bytes 1024", "rdbcompression no", password="secret"))
        for number in range(50):
            server.command("SET", number, "x" * 1000)
        server.command("SAVE")
        server.stop()
        server.start()
        self.assertEqual(server.command("DBSIZE"), 50)

    def test_an_instance_is_ready_only_after_tilt_mode(self):
        class Paused(Instance):
            def wait_settled(self):
                sentinel, = self.sentinels
                eventually("its timer runs", lambda: "+slave" in sentinel.log())
                sentinel.freeze()
                time.sleep(2.5)
                sentinel.process.send_signal(signal.SIGCONT)
                eventually("it enters TILT mode", lambda: "+tilt" in sentinel.log())

        with Paused(sentinels=1, replicas=1, periods=("tilt-period", 2000)) as instance:
            self.assertEqual(instance.sentinels[0].info("sentinel")["sentinel_tilt"], "0")
