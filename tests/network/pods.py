"""The kube layer's fake API server in front of a lab: each node is a pod, and a port-forward ends on the loopback of that pod's namespace."""
from http.server import BaseHTTPRequestHandler
from types import SimpleNamespace

from cluster import NAME, POD_NAME, SERVICES, Cluster
from hosts import IP, SENTINELS, SERVERS, LabNetwork

API = "api"  # as the destination of a request
REDIS_PORT, SENTINEL_PORT = 6379, 26379
POD = {host: f"{NAME}-{i}" for i, host in enumerate(SERVERS)} | {host: f"{NAME}-sentinel-{i}" for i, host in enumerate(SENTINELS)}
HOST_OF_POD = {pod: host for host, pod in POD.items()}


class Pods(Cluster):
    def __init__(self, network: LabNetwork, sentinels: tuple[str, ...]):
        super().__init__([SimpleNamespace(port=REDIS_PORT) for _ in SERVERS])
        self.network = network
        for ordinal, host in enumerate(sentinels):
            self.store("pods", self.sentinel_pod(ordinal, host))
        if sentinels:
            workload = self.get("statefulsets", NAME)
            workload["metadata"]["name"] = f"{NAME}-sentinel"
            self.store("statefulsets", workload)
        self.reconcile()

    def pod_of(self, ordinal: int, server: SimpleNamespace) -> dict:
        pod = super().pod_of(ordinal, server)
        pod["status"]["podIP"] = IP[SERVERS[ordinal]]
        del pod["spec"]["containers"][0]["env"]  # the lab's servers have no password
        return pod

    def sentinel_pod(self, ordinal: int, host: str) -> dict:
        pod = self.pod_of(ordinal, SimpleNamespace(port=SENTINEL_PORT))
        pod["metadata"].update(name=POD[host], uid=f"uid-of-{POD[host]}")
        pod["metadata"]["labels"][POD_NAME] = POD[host]
        pod["metadata"]["ownerReferences"][0]["name"] = f"{NAME}-sentinel"
        pod["spec"] = {"nodeName": pod["spec"]["nodeName"],
                       "containers": [{"name": "sentinel", "image": "redis:7", "command": ["redis-sentinel", "/etc/sentinel.conf"],
                                       "ports": [{"name": "sentinel", "containerPort": SENTINEL_PORT}]}]}
        pod["status"]["podIP"] = IP[host]
        pod["status"]["containerStatuses"][0]["name"] = "sentinel"
        return pod

    def carry(self, request: BaseHTTPRequestHandler, pod: str, port: int) -> None:
        with self.network.entered(HOST_OF_POD[pod]):
            super().carry(request, pod, port)

    def selected(self) -> dict[str, str]:
        """The host that each of the master's Services selects."""
        return {name: HOST_OF_POD.get(self.get("services", name)["spec"]["selector"].get(POD_NAME), "nobody") for name in SERVICES}
