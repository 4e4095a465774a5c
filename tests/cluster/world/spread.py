"""Imitates a cluster with many Kubernetes nodes: redisctl sees each pod on a node of its own, and a replaced pod on a new one.

Only `nodeName` and the Node objects are imitated. Pods, evictions, budgets and all controllers are real.
"""
import json
import re

from testbed.places import NODE

from . import api
from .between import Between, Exchange
from .kubectl import KUBECONFIG

NODE_PATH = re.compile(r"/api/v1/nodes/([^/?]+)")
PODS_PATH = re.compile(r"/api/v1(/namespaces/[^/]+)?/pods(/[^/?]+)?(\?.*)?")


def node_of(pod: dict) -> str:
    return f"node-{pod['metadata']['uid'][:8]}"


class Spread(Between):
    def __init__(self):
        super().__init__()
        self.cordoned: set[str] = set()
        self.real_node = api.request(KUBECONFIG, "GET", f"/api/v1/nodes/{NODE}")[1]

    def handle(self, exchange: Exchange) -> None:
        if exchange.method != "GET" or "watch=" in exchange.path:
            return exchange.pass_on()
        if node := NODE_PATH.match(exchange.path):
            return self.send(exchange, 200, self.real_node | {"metadata": {"name": node[1]}, "spec": {"unschedulable": node[1] in self.cordoned}})
        if not PODS_PATH.fullmatch(exchange.path):
            return exchange.pass_on()
        status, found = api.request(KUBECONFIG, "GET", exchange.path)
        for pod in found.get("items", [found]):
            if pod.get("spec", {}).get("nodeName"):
                pod["spec"]["nodeName"] = node_of(pod)
        return self.send(exchange, status, found)

    @staticmethod
    def send(exchange: Exchange, status: int, document: dict) -> None:
        body = json.dumps(document).encode()
        head = f"HTTP/1.1 {status} -\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n"
        exchange.connection.sendall(head.encode() + body)
