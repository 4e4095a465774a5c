"""The five supported systems in the fake cluster, with their real pod names, labels and Services, in front of real servers."""
import json
from pathlib import Path

from api_server import Answer
from cluster import NAME, POD_NAME, Cluster
from instance import Instance
from servers import Server

WITH_SENTINELS = ("ismaster", "manifests", "spotahome")
COMPONENT = "app.kubernetes.io/component"
RELEASE = {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "redis"}
CHART = RELEASE | {"app.kubernetes.io/managed-by": "Helm", "helm.sh/chart": "redis-23.1.1"}
HEADLESS = {"clusterIP": "None", "publishNotReadyAddresses": True}
SENTINEL_PORTS = [{"name": "sentinel", "port": 26379, "targetPort": "sentinel"}]


def sentinel_container(sentinel: Server) -> dict:
    return {"name": "sentinel", "image": "redis:7", "command": ["redis-sentinel"], "ports": [{"name": "sentinel", "containerPort": sentinel.port}]}


class SystemCluster(Cluster):
    """`names` has the Redis pods, the master first."""

    def __init__(self, system: str, instance: Instance):
        super().__init__(instance.servers)
        self.instance = instance
        self.objects = {key: thing for key, thing in self.objects.items() if key[0] in ("nodes", "secrets")}
        self.names = []
        getattr(self, f"install_{system}")()
        self.servers = dict(zip(self.names, instance.servers, strict=True))
        self.reconcile()

    def kubeconfig_for(self, context: str) -> str:
        file = Path(self.kubeconfig())
        config = json.loads(file.read_text())
        config["current-context"] = config["contexts"][0]["name"] = context
        file.write_text(json.dumps(config))
        return str(file)

    def add_pod(self, name: str, index: int, labels: dict, owner: dict, containers: list) -> dict:
        pod = self.pod_of(index, self.instance.servers[index])
        pod["metadata"] = {"name": name, "uid": f"uid-of-{name}", "labels": labels, "ownerReferences": [owner | {"controller": True}]}
        pod["spec"] = {"nodeName": f"machine-{index}", "containers": containers}
        running, = pod["status"]["containerStatuses"]
        pod["status"]["containerStatuses"] = [running | {"name": container["name"]} for container in containers]
        return self.store("pods", pod)

    def add_stateful_set(self, name: str, count: int, labels: dict, has_sentinel: bool = False) -> list[dict]:
        self.store("statefulsets", {"metadata": {"name": name, "generation": 1}, "spec": {"replicas": count, "updateStrategy": {"type": "OnDelete"}},
                                    "status": {"observedGeneration": 1, "updatedReplicas": count, "currentRevision": "a", "updateRevision": "a"}})
        pods = []
        for ordinal in range(count):
            index, pod = len(self.names), f"{name}-{ordinal}"
            containers = self.pod_of(index, self.instance.servers[index])["spec"]["containers"]
            if has_sentinel:
                containers.append(sentinel_container(self.instance.sentinels[index]))
            pods.append(self.add_pod(pod, index, labels | {POD_NAME: pod}, {"kind": "StatefulSet", "name": name}, containers))
            self.add_volume(pods[-1], self.instance.servers[index])
            self.names.append(pod)
        return pods

    def add_volume(self, pod: dict, server: Server) -> None:
        claim = f"data-{pod['metadata']['name']}"
        self.store("persistentvolumeclaims", {"metadata": {"name": claim}, "spec": {}, "status": {"phase": "Bound", "capacity": {"storage": "8Gi"}}})
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
        pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": str(server.folder)}]

    def add_sentinels(self, name: str, labels: dict) -> None:
        revision = "6d8f7c9b54"
        owner = {"kind": "ReplicaSet", "name": f"{name}-{revision}"}
        for index, suffix in enumerate(("2xk7p", "h9wqz", "tn4bv")):
            containers = [sentinel_container(self.instance.sentinels[index])]
            self.add_pod(f"{owner['name']}-{suffix}", index, labels | {"pod-template-hash": revision}, owner, containers)
        self.add_service(name, labels, ports=SENTINEL_PORTS)

    def add_service(self, name: str, selector: dict, **spec: object) -> None:
        self.store("services", self.service_of(name, selector, **spec) | {"metadata": {"name": name}})

    def install_sb(self) -> None:
        for pod in self.add_stateful_set("redis", 3, CHART | {"helm.sh/chart": "redis-0.4.0"}):
            pod["spec"]["initContainers"] = [{"name": "setup-replication", "image": "redis:7"}]
        self.add_service("redis", RELEASE | {POD_NAME: "redis-0"})
        self.add_service("redis-master", RELEASE | {POD_NAME: "redis-0"})
        self.add_service("redis-headless", RELEASE, **HEADLESS)

    def install_bitnami(self) -> None:
        for name, count, component in ("redis-master", 1, "master"), ("redis-replicas", 2, "replica"):
            self.add_stateful_set(name, count, CHART | {COMPONENT: component})
            self.add_service(name, RELEASE | {COMPONENT: component})
        self.add_service("redis-headless", RELEASE, **HEADLESS)

    def install_ismaster(self) -> None:
        pods = self.add_stateful_set("redis-node", 3, CHART | {COMPONENT: "node"}, has_sentinel=True)
        pods[0]["metadata"]["labels"]["isMaster"] = "true"
        self.add_service("redis", RELEASE | {COMPONENT: "node"})
        self.add_service("redis-master", RELEASE | {"isMaster": "true"})
        self.add_service("redis-headless", RELEASE, **HEADLESS)

    def install_manifests(self) -> None:
        for name, count in ("redis-master", 1), ("redis-slave", 2):
            for pod in self.add_stateful_set(name, count, {"app": name}):
                pod["spec"]["subdomain"] = name
                if name == "redis-slave":
                    pod["spec"]["containers"][0]["args"] = ["--replicaof", "redis-master-0.redis-master", "6379"]
            self.add_service(name, {"app": name}, **HEADLESS)
        self.add_sentinels("redis-sentinel", {"app": "redis-sentinel"})

    def install_spotahome(self) -> None:
        """Has Sentinel pods if the instance has Sentinels. Tests may change `failover`, the RedisFailover."""
        name = "redisfailover"
        labels = {"app.kubernetes.io/name": name, "app.kubernetes.io/part-of": "redis-failover", "redisfailovers.databases.spotahome.com/name": name}
        pods = self.add_stateful_set(f"rfr-{name}", 3, labels | {COMPONENT: "redis", "redisfailovers-role": "slave"})
        pods[0]["metadata"]["labels"]["redisfailovers-role"] = "master"
        if self.instance.sentinels:
            self.add_sentinels(f"rfs-{name}", labels | {COMPONENT: "sentinel"})
        self.add_service(f"rfrm-{name}", labels | {"redisfailovers-role": "master"})
        self.add_service(f"rfrs-{name}", labels | {"redisfailovers-role": "slave"})
        self.store("deployments", {"metadata": {"name": "redis-operator", "labels": {"app.kubernetes.io/name": "redis-operator"}},
                                   "spec": {"replicas": 1}, "status": {"replicas": 1, "readyReplicas": 1}})
        resource = {"kind": "RedisFailover", "metadata": {"name": name, "namespace": "default"},
                    "spec": {"redis": {"replicas": 3}, "sentinel": {"replicas": 3}, "auth": {"secretPath": NAME}}}
        self.failover = resource

        def send_resource(request: object) -> bool:
            self.say(request, Answer(200, resource))
            return True

        self.on("GET", f"/redisfailovers/{name}", send_resource, for_ever=True)
