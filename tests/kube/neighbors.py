"""Adds two more instances to a fake cluster's API server: one in its namespace, and one of the same name in another.

    default/my-redis    the target
    default/sessions    the neighbor
    shop/my-redis       the twin; shop is the kubeconfig's current namespace, so a command that drops a prefix reaches it
"""
import json
import re
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from api_server import Answer, Fake, status
from cluster import KINDS, NAME, PATH, Cluster
from servers import Server

TARGET, NEIGHBOR, TWIN = f"default/{NAME}", "default/sessions", f"shop/{NAME}"
NAMESPACE = re.compile(r"/namespaces/([^/]+)")
LISTED = ("pods", "services", "endpointslices", "statefulsets")
# The commands that redisctl sends to read an instance, and those of replicas and Sentinels. A write in a discarded transaction is not counted.
READS = set("""acl|dryrun acl|getuser acl|list acl|log acl|users acl|whoami auth client|id client|list client|setname command|info config|get dbsize discard
            exists function|list get getrange info latency|doctor latency|latest memory|stats memory|usage module|list monitor multi ping psync pttl publish
            pubsub|numsub quit replconf role scan select slowlog|get strlen subscribe time type""".split())


def changing_calls(servers: list[Server]) -> dict:
    """How often each server has run a command that is no read. This needs no list of dangers."""
    calls = {}
    for server in servers:
        for name, value in server.info("commandstats").items():
            command, counts = name.removeprefix("cmdstat_"), dict(field.split("=") for field in value.split(","))
            if command not in READS and (succeeded := int(counts["calls"]) - int(counts["failed_calls"])):
                calls[server.port, command] = succeeded
    return calls


class Renamed(Cluster):
    def __init__(self, servers: list[Server], full_name: str):
        super().__init__(servers)
        self.namespace, self.name = full_name.split("/")
        for (kind, name), thing in list(self.objects.items()):
            renamed = json.loads(json.dumps(thing).replace(NAME, self.name).replace('"default"', f'"{self.namespace}"')
                                 .replace("uid-of-", f"uid-of-{self.namespace}-"))
            del self.objects[kind, name]
            self.objects[kind, renamed["metadata"]["name"]] = renamed


class Neighbors:
    def __init__(self, target: Cluster, neighbor: list[Server], twin: list[Server]):
        self.handle_for_target, target.handle = target.handle, self.handle
        self.target, self.neighbor, self.twin = target, Renamed(neighbor, NEIGHBOR), Renamed(twin, TWIN)
        self.servers = [*neighbor, *twin]
        self.foreign_writes: list[str] = []
        self.allows_foreign_writes = False

    def kubeconfig(self) -> str:
        file = Path(self.target.kubeconfig())
        file.write_text(file.read_text().replace('"namespace": "default"', '"namespace": "shop"'))
        return str(file)

    def changes_of_others(self) -> tuple:
        return list(self.foreign_writes), changing_calls(self.servers)

    def handle(self, request: BaseHTTPRequestHandler) -> None:
        url = urlsplit(request.path)
        named = NAMESPACE.search(url.path)
        namespace = named and named[1]
        if named:
            request.path = request.path.replace(named[0], "/namespaces/default", 1)
        found, query = PATH.match(urlsplit(request.path).path), parse_qs(url.query)
        if not found and request.command == "GET":  # such as the group of an operator that is not installed
            return Fake.say(request, status(404, "NotFound", "the server could not find the requested resource"))
        is_list = found and request.command == "GET" and not found["name"] and "watch" not in query
        if is_list and (found["kind"] in LISTED or namespace not in (None, "default")):
            return Fake.say(request, self.merged_list(found["kind"], namespace, query))
        if namespace in (None, "default") and self.neighbor.name not in url.path + request.content.decode():
            return self.handle_for_target(request)
        if request.command != "GET":
            self.foreign_writes.append(f"{request.command} {url.path}")
            if not self.allows_foreign_writes:
                return Fake.say(request, status(403, "Forbidden", "this is not the target"))
        if namespace not in (None, "default", self.twin.namespace):
            return Fake.say(request, status(404, "NotFound", "the namespace is empty"))
        return (self.twin if namespace == self.twin.namespace else self.neighbor).handle(request)

    def merged_list(self, kind: str, namespace: str | None, query: dict) -> Answer:
        clusters = [cluster for cluster in (self.target, self.neighbor, self.twin) if namespace in (None, getattr(cluster, "namespace", "default"))]
        items = [item for cluster in clusters for item in cluster.list(kind, query).body["items"]]
        metadata = {"resourceVersion": str(self.target.version)}
        return Answer(200, {"kind": f"{KINDS.get(kind, '')}List", "apiVersion": "v1", "metadata": metadata, "items": items})
