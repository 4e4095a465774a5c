"""One fault of the API server or of a tunnel at one request of a planned or an emergency failover. The result is true, and its hints end with one master
that the Services select.

REDISCTL_FAULT_MATRIX is a seed for two requests per test (default 1), or `all` for every request."""
import itertools
import os
import random
import threading
import unittest
from unittest import mock
from urllib.parse import parse_qs, unquote, urlsplit

from changing import is_master
from cluster import NAME, PATH, POD_NAME, SERVICES, broken, refused
from servers import eventually
from switching import FIRST, SECOND, Switching
from tunnels import Tunnel

EXTENT = os.environ.get("REDISCTL_FAULT_MATRIX", "1")
# Each kind of failover sends at least so many.
API_REQUESTS, TUNNEL_REQUESTS = 25, 60


class NthRequest:
    def __init__(self, number):
        self.left, self.lock = number, threading.Lock()

    def is_this_one(self):
        with self.lock:
            self.left -= 1
            return self.left == 0

    def disarm(self):
        """Returns whether the request was reached."""
        with self.lock:
            was_reached, self.left = self.left <= 0, -1
            return was_reached


class Matrix:
    def fail_api_request(self, request, fault):
        for method in ("GET", "PATCH", "PUT", "POST", "DELETE"):
            self.cluster.on(method, "", lambda one: request.is_this_one() and fault(one), for_ever=True)

    def lose_api_answer(self, request):
        if request.command != "GET":
            url = urlsplit(request.path)
            found = PATH.match(url.path)
            self.cluster.answer(request, found["kind"], unquote(found["name"] or ""), parse_qs(url.query))
        return broken(request)

    def cut_tunnels(self, request, delivers):
        forward = Tunnel.forward

        def faulty(tunnel, redis, data):
            is_hit = request.is_this_one()
            if is_hit:
                tunnel.silent = True
            if delivers or not is_hit:
                forward(tunnel, redis, data)
            if is_hit:
                self.cluster.cut(tunnel.pod)

        self.enterContext(mock.patch.object(Tunnel, "forward", faulty))

    def try_requests(self, least, arm):
        is_sample = EXTENT != "all"
        numbers = random.Random(f"{EXTENT} {self.id()}").sample(range(1, least + 1), 2) if is_sample else itertools.count(1)
        for number in numbers:
            request = NthRequest(number)
            was_reached = True
            with self.subTest(request=number):
                arm(request)
                running = self.fail_over()
                change = self.read(running.finish())
                was_reached = request.disarm()
                self.check_result(change)
                self.follow_hints(change)
                self.check_end_state(change)
            if not was_reached:
                self.assertGreater(number, least, "the failover has fewer requests than the sample assumes")
                return
            self.doCleanups()
            self.setUp()

    def masters(self):
        return [pod for pod, server in self.cluster.servers.items() if server in self.live and is_master(server)]

    def selected(self):
        return {self.cluster.get("services", name)["spec"]["selector"][POD_NAME] for name in SERVICES}

    def check_result(self, change):
        outcome = change.result["outcome"] if change.result else "refused"
        self.assertEqual(change.code == 0, outcome == "done", change)
        if outcome == "done":
            self.assertEqual((self.masters(), self.selected()), ([SECOND], {SECOND}), change)
        if outcome in ("refused", "rolled-back"):
            self.assertEqual((self.masters(), self.selected()), (self.masters_before, {FIRST}), change)

    def follow_hints(self, change):
        if change.code == 9:
            hints = "\n".join(error["hint"] or "" for error in change.result["errors"] + change.result["warnings"])
            command = "resume" if "redisctl resume" in hints else "abort"
            self.assertIn(f"redisctl {command}", hints, change)
            self.begin(command, change.operation, "--confirm", NAME).finish()
        if not self.masters():
            self.finished(self.fail_over())

    def check_end_state(self, change):
        self.assertEqual(len(self.masters()), 1, change)
        [pod] = self.masters()
        self.assert_one_master(self.live, self.server(pod), seconds=10)
        self.assertEqual(self.selected(), {pod}, change)
        eventually("the endpoints follow", lambda: self.cluster.leads_to() == {name: [pod] for name in SERVICES})
        self.assertEqual(self.server(pod).command("GET", "order"), b"1", change)
        if self.writer:
            self.assert_nothing_lost(self.writer, self.server(pod))

    def write_order(self):
        self.servers[0].command("SET", "order", "1")
        for replica in self.servers[1:]:
            replica.wait_linked()

    def test_an_api_request_is_refused(self):
        self.try_requests(API_REQUESTS, lambda request: self.fail_api_request(request, refused(500, "InternalError")))

    def test_an_api_answer_is_lost(self):
        self.try_requests(API_REQUESTS, lambda request: self.fail_api_request(request, self.lose_api_answer))

    def test_a_tunnel_is_cut_before_a_request(self):
        self.try_requests(TUNNEL_REQUESTS, lambda request: self.cut_tunnels(request, delivers=False))

    def test_a_tunnel_is_cut_before_an_answer(self):
        self.try_requests(TUNNEL_REQUESTS, lambda request: self.cut_tunnels(request, delivers=True))


class Planned(Matrix, Switching):
    def setUp(self):
        super().setUp()
        self.write_order()
        self.live, self.masters_before = self.servers, [FIRST]

    def fail_over(self):
        return self.switch()


class Emergency(Matrix, Switching):
    def setUp(self):
        super().setUp()
        self.write_order()
        self.kill(self.servers)
        self.live, self.masters_before = self.servers[1:], []

    def fail_over(self):
        return self.begin("failover", "--accept-data-loss", "--confirm", NAME, "--promote", SECOND, "--settle", "50ms")


if __name__ == "__main__":
    unittest.main()
