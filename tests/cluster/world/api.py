"""The frequent requests to the API server, sent through one `kubectl proxy`.

Tests look several times a second, and a kubectl for each look took a third of all processor time.
"""
import atexit
import functools
import http.client
import json
import os
import shutil
import subprocess
import urllib.parse

from testbed.components import GO_RUNTIME

# By the names that kubectl takes, without what tells one from many.
PLACES = {
    "pod": "api/v1", "service": "api/v1", "secret": "api/v1", "configmap": "api/v1", "persistentvolumeclaim": "api/v1",
    "statefulset": "apis/apps/v1", "deployment": "apis/apps/v1", "lease": "apis/coordination.k8s.io/v1",
    "endpointslice": "apis/discovery.k8s.io/v1", "job": "apis/batch/v1",
}


@functools.cache
def proxy(kubeconfig: str) -> int:
    """Its port. It ends with this process."""
    command = [shutil.which("kubectl") or "kubectl", "--kubeconfig", kubeconfig, "proxy", "--port=0"]
    process = subprocess.Popen(command, env=os.environ | GO_RUNTIME, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    atexit.register(process.terminate)
    line = process.stdout.readline()  # "Starting to serve on 127.0.0.1:41231"
    if not line:
        raise AssertionError("kubectl proxy did not start")
    return int(line.rsplit(":", 1)[1])


def path_of(kind: str, name: str, namespace: str) -> str:
    singular = kind.removesuffix("s")
    return f"/{PLACES[singular]}/namespaces/{namespace}/{singular}s" + (f"/{name}" if name else "")


def request(kubeconfig: str, method: str, path: str, body: list | dict | None = None) -> tuple[int, dict]:
    connection = http.client.HTTPConnection("127.0.0.1", proxy(kubeconfig), timeout=60)
    try:
        if body:
            content_type = "application/json-patch+json" if method == "PATCH" else "application/json"
            connection.request(method, path, json.dumps(body), {"Content-Type": content_type})
        else:
            connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())
    finally:
        connection.close()


def change(kubeconfig: str, method: str, kind: str, name: str, namespace: str, patch: list | None = None) -> None:
    """A PATCH, or the DELETE of an object that may not exist."""
    status, answer = request(kubeconfig, method, path_of(kind, name, namespace), patch)
    assert status == 200 or (method, status) == ("DELETE", 404), answer


def read(kubeconfig: str, kind: str, name: str, namespace: str, selector: str) -> dict | None:
    """None: there is no object of that name, or kubectl has to say what is wrong."""
    path = path_of(kind, name, namespace)
    if selector:
        path += "?labelSelector=" + urllib.parse.quote(selector)
    status, found = request(kubeconfig, "GET", path)
    if status != 200:
        return None
    # The items of a list do not say what they are.
    for item in found.get("items", []):
        item.setdefault("kind", found["kind"].removesuffix("List"))
        item.setdefault("apiVersion", found["apiVersion"])
    return found
