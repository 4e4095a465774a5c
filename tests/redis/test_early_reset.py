"""A connection that is reset before redisctl has seen it established counts as closed, and is tried again."""
import os
import socket
from concurrent.futures import ThreadPoolExecutor

from asking import Asking
from links import LINGER_RST, Relay
from program import redisctl
from servers import Authority, Server


class CutAtFirst(Relay):
    """Resets its first three connections, as the kills of one planned switch can."""

    accepted = 0

    def take(self) -> None:
        self.accepted += 1
        self.refusing = self.accepted <= 3
        super().take()


class EarlyReset(Asking):
    def test_a_scrape_survives_several_cuts(self):
        files = self.enterContext(Authority())
        tls = ("--tls", "--cacert", files["ca.crt"], "--cert", files["client.crt"], "--key", files["client.key"])
        for authority, flags in ((None, ()), (files, tls)):
            with Server(tls=authority) as server, CutAtFirst(server.address) as relay:
                self.assertRegex(self.ask("metrics", "--host", relay.address, *flags).out, r"redis_up\{.*\} 1")

    def test_it_is_tried_again(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(20)
        processors = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, processors)
        os.sched_setaffinity(0, {min(processors)})

        def status():
            # On the same processor and with the lowest priority, redisctl is preempted as soon as it has connected.
            os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
            return redisctl("status", "--json", "--host", f"127.0.0.1:{listener.getsockname()[1]}")

        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(status)
            with listener:
                for _ in range(5):
                    with listener.accept()[0] as connection:
                        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, LINGER_RST)
        self.assertEqual([error["code"] for error in answer.result().document["errors"]], ["CLOSED"], answer.result())
