"""A Redis system while its master is moved: what the servers and the API say of it themselves, writers from inside a pod, redisctl as it changes."""
import contextlib
import json
import os
import re
import signal
import socket
import time
from pathlib import Path

import schema
from asking import schema_of
from resp import Client, ReplyError, request
from running import Change, RunningProcess
from writer import Writer

from . import api
from .kubectl import KUBECONFIG, delete_pods, eventually, get, kubectl, pods, ready
from .program import Answer, redisctl, start
from .systems import FOLDER, System

ADMITTED = "redisctl.io/admitted"
DRIFT = "redisctl.io/drift"
HELD_BACK = "redisctl.io/held-back"
LOST_WRITES = "redisctl.io/lost-writes"
OPERATION = "redisctl.io/operation"
ORIGINAL_SELECTOR = "redisctl.io/original-selector"
PATCH_MARK = "# added by redisctl"
PATCH = re.compile(f"(?s:\n{PATCH_MARK}.*# end of the lines added by redisctl\n)|(?m:^.+{PATCH_MARK}.*\n)")
PROMOTION = "redisctl.io/promotion"
POD_NAME = "statefulset.kubernetes.io/pod-name"


def change_of(answer: Answer) -> Change:
    """Every document that was printed fits its schema; the last one is the result."""
    documents = [json.loads(line) for line in answer.out.splitlines()]
    assert documents, f"nothing was said\n{answer}"
    for document in documents:
        found = schema.problems(document, schema_of(document["kind"]))
        assert not found, f"{document['kind']} does not fit its own schema: {found}\n{answer}"
    return Change(answer, documents[:-1], documents[-1])


class RunningInCluster(RunningProcess):
    """Steps that wait for pods take longer, and need no polling by the millisecond."""

    event_seconds, poll_seconds = 30, 0.01


class Switched:
    """One system of a test's own, asked directly: its pods' addresses are reachable in the cluster's network."""

    def __init__(self, system: System, instance: str, password: str = None, home: dict = None):
        """`home`: of each Service that follows the master, the selector that it was set up with."""
        self.system, self.instance, self.password, self.home = system, instance, password, home or {}
        self.namespace, self.names = system.namespace, sorted(pods(system.namespace))
        self.addresses = {}
        self.flags = []  # that redisctl needs besides

    # Changing

    def change(self, command: str, *arguments, kubeconfig=None, timeout: float = 150, **extra) -> Change:
        answer = redisctl(*self.words(command), *arguments, kubeconfig=kubeconfig, timeout=timeout, **extra)
        return self.result_of(answer)

    def result_of(self, answer: Answer) -> Change:
        """A failover can replace the old master's pod, which then has another address."""
        if "await-initial-master" in answer.out:
            self.addresses = {name: pod["status"]["podIP"] for name, pod in pods(self.namespace).items() if "podIP" in pod["status"]}
        return change_of(answer)

    def begin(self, command: str, *arguments, kubeconfig=None, **extra) -> "RunningInCluster":
        return RunningInCluster(start(*self.words(command), *arguments, kubeconfig=kubeconfig, **extra))

    def words(self, command: str) -> list:
        # How late this machine lets a server answer is no matter of these tests.
        late = ["--override", "latency"] if command in ("failover", "switchover", "promote-replica", "return-home") else []
        return [command, "-n", self.namespace, "--instance", self.instance, "--json", "--yes", *late, *self.flags]

    # The truth

    def ip(self, pod: str) -> str:
        """Remembered until it is deleted: asking for it takes longer than most of what is asked there."""
        if pod not in self.addresses:
            found = pods(self.namespace)[pod]
            if found["metadata"].get("deletionTimestamp") or found["status"]["phase"] != "Running":
                raise OSError(f"{pod} is not there")
            self.addresses[pod] = found["status"]["podIP"]
        return self.addresses[pod]

    @contextlib.contextmanager
    def client(self, pod: str):
        try:
            connection = socket.create_connection((self.ip(pod), 6379), 5)
        except OSError:
            self.addresses.pop(pod, None)  # another pod may have its name by now
            raise
        with Client(connection) as client:
            if self.password:
                client.command("AUTH", self.password)
            yield client

    def ask(self, pod: str, *words):
        return request(lambda: self.client(pod), *words)

    def field(self, pod: str, section: str, name: str) -> str:
        found = re.search(rf"^{name}:(.*?)\r?$", self.ask(pod, "INFO", section).decode(), re.MULTILINE)
        return found[1] if found else None

    def roles(self) -> dict:
        """Of each pod that answers: "master", or whom it follows; with a "?" while the link is not up."""
        roles = {}
        for name in self.names:
            try:
                reply = self.ask(name, "ROLE")
            except (OSError, ReplyError, KeyError):
                roles[name] = None
                continue
            if reply[0] == b"master":
                roles[name] = "master"
            else:
                host = reply[1].decode()
                known = {address: pod for pod, address in self.addresses.items()}
                roles[name] = known.get(host, host.split(".")[0]) + ("" if reply[3] == b"connected" else "?")
        return roles

    def settled(self, master: str) -> dict:
        """One master, everybody else linked to it."""
        return {name: "master" if name == master else master for name in self.names}

    def wait_until_online(self, master: str) -> None:
        """Waits until the master lists every replica as online. After a full resync, the replica reports its link as up before that."""
        count = len(self.names) - 1
        eventually(f"{master} lists {count} replicas as online", lambda: self.ask(master, "INFO", "replication").count(b"state=online") == count, 30, 0.05)

    def service(self, name: str) -> dict:
        return get("service", name, "-n", self.namespace)

    def selectors(self, *names) -> dict:
        """Without the label that isolates the initial master; see isolating_services."""
        selectors = {name: self.service(name)["spec"]["selector"] for name in names}
        return {name: {key: value for key, value in selector.items() if key != ADMITTED} for name, selector in selectors.items()}

    def drift(self, name: str) -> str:
        return self.service(name)["metadata"].get("annotations", {}).get(DRIFT)

    def patched_scripts(self) -> list:
        """The files in ConfigMaps to which redisctl has added a line."""
        maps = get("configmaps", "-n", self.namespace)["items"]
        return sorted(name for one in maps for name, text in one.get("data", {}).items() if PATCH_MARK in text)

    def restore_scripts(self) -> None:
        for one in get("configmaps", "-n", self.namespace)["items"]:
            data = {name: PATCH.sub("", text) for name, text in one.get("data", {}).items() if PATCH_MARK in text}
            if not data:
                continue
            kubectl("patch", "configmap", one["metadata"]["name"], "-n", self.namespace, "--type=merge", "-p", json.dumps({"data": data}))
            # A changed annotation makes the kubelet update the files at once.
            kubectl("annotate", "pods", "--all", "-n", self.namespace, "--overwrite", f"restored={time.monotonic_ns()}")

    def isolating_services(self) -> list:
        return [one["metadata"]["name"] for one in get("services", "-n", self.namespace)["items"] if ADMITTED in one["spec"].get("selector", {})]

    def held_back_sets(self) -> list:
        return [one["metadata"]["name"] for one in get("statefulsets", "-n", self.namespace)["items"] if HELD_BACK in one["metadata"].get("annotations", {})]

    def has_patched_copy(self, pod: str) -> bool:
        return self.ask(pod, "CONFIG", "GET", "syslog-ident")[1] == b"redisctl-redirected"

    def remove_protection(self) -> None:
        """A new pod of the initial master then starts as a master again."""
        def patch(kind: str, name: str, body: dict) -> None:
            kubectl("patch", kind, name, "-n", self.namespace, "--type=merge", "-p", json.dumps(body))

        self.restore_scripts()
        if services := self.isolating_services():
            for name in services:
                patch("service", name, {"spec": {"selector": {ADMITTED: None}}})
            kubectl("label", "pods", "--all", "-n", self.namespace, f"{ADMITTED}-")
        for name in self.held_back_sets():
            patch("statefulset", name, {"metadata": {"annotations": {HELD_BACK: None}}, "spec": {"updateStrategy": {"rollingUpdate": None}}})

    def leads_to(self, service: str) -> list:
        slices = get("endpointslices", "-n", self.namespace, "-l", f"kubernetes.io/service-name={service}")["items"]
        return sorted(endpoint["targetRef"]["name"] for each in slices for endpoint in each["endpoints"] or [] if endpoint["conditions"].get("ready"))

    def lease(self) -> dict:
        """Who holds it and what is noted on it; None when there is none."""
        lease = api.read(KUBECONFIG, "lease", f"redisctl-{self.instance}", self.namespace, "")
        if not lease:
            return None
        return {"holder": lease["spec"].get("holderIdentity"), "note": lease["metadata"].get("annotations", {}).get(OPERATION)}

    # Writing

    def writer_inside(self, pod: str, service: str, **options) -> Writer:
        """Goes through the Service, as an application in that pod would: from its network namespace."""
        address = f"{self.service(service)['spec']['clusterIP']}:6379"
        return Writer([address], password=self.password, inside=["nsenter", f"--net=/proc/{self.process(pod)}/ns/net", "--"], timeout=3, **options)

    def writer_direct(self, *names, **options) -> Writer:
        return Writer([f"{self.ip(name)}:6379" for name in names], password=self.password, timeout=3, **options)

    def process(self, pod: str) -> str:
        """The id of the pod's server, as this machine counts. A Sentinel beside it is the same program, and says so in its title."""
        uid = pods(self.namespace)[pod]["metadata"]["uid"]
        for entry in Path("/proc").iterdir():
            with contextlib.suppress(OSError):
                if (entry.name.isdigit() and uid in (entry / "cgroup").read_text() and (entry / "comm").read_text().strip().endswith("-server")
                        and "sentinel" not in (entry / "cmdline").read_text()):
                    return entry.name
        raise AssertionError(f"no server process of pod {pod}")

    def freeze(self, pod: str):
        """Its connections stay, and nobody answers. Gives what thaws it, as often as that is called."""
        process = int(self.process(pod))
        os.kill(process, signal.SIGSTOP)

        def thaw() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGCONT)

        return thaw

    # Restarting

    def kill(self, pod: str) -> None:
        """Its server, with SIGKILL; its container is made anew, maybe before anybody has noticed."""
        self.kill_process(self.process(pod))

    def kill_process(self, process: str) -> None:
        os.kill(int(process), signal.SIGKILL)
        eventually(f"process {process} is gone", lambda: not os.path.exists(f"/proc/{process}"), 10, 0.01)

    def delete(self, pod: str, *arguments) -> None:
        kubectl("delete", "pod", pod, "-n", self.namespace, "--wait=false", *arguments)
        self.addresses.pop(pod, None)

    def restart(self, pod: str) -> None:
        """As a drain or a rollout does it; back and answering when this returns."""
        uid = pods(self.namespace)[pod]["metadata"]["uid"]
        self.delete(pod)

        def back():
            try:
                return pods(self.namespace)[pod]["metadata"]["uid"] != uid and self.ask(pod, "ROLE")
            except (OSError, ReplyError, KeyError):
                return False

        eventually(f"{pod} is back", back, 60, 0.05)

    def fresh(self, master: str) -> None:
        """As newly installed: no container was ever restarted, and the servers have counted nothing yet."""
        found = pods(self.namespace)
        for name in self.names:
            if any(status["restartCount"] for status in found[name]["status"].get("containerStatuses", [])):
                self.restart(name)
        self.reset(master)
        for name in self.names:
            self.ask(name, "CONFIG", "RESETSTAT")

    def give_back(self) -> None:
        """By hand what a run that the test gave up on had borrowed: its fence and its lock."""
        for name in self.names:
            self.ask(name, "CONFIG", "SET", "min-replicas-to-write", "0")
        self.delete_lease(f"redisctl-{self.instance}")

    def delete_lease(self, name: str) -> None:
        api.change(KUBECONFIG, "DELETE", "lease", name, self.namespace)

    def delete_pod(self, pod: str) -> None:
        """Until another one of its name is ready. What is left of the old one may still answer at its address for a moment."""
        uid = get("pod", pod, "-n", self.namespace)["metadata"]["uid"]
        delete_pods(self.namespace, pod)

        def another() -> bool:
            found = pods(self.namespace).get(pod)
            return bool(found) and found["metadata"]["uid"] != uid and ready(found)

        eventually(f"another {pod} is ready", another, 60)
        self.addresses.pop(pod, None)

    def delete_all_keys(self, master: str) -> None:
        """Also where FLUSHALL is disabled, as in Bitnami's chart."""
        with self.client(master) as client:
            if client.command("COMMAND", "INFO", "FLUSHALL") != [None]:
                client.command("FLUSHALL")
                return
            for database in re.findall(r"^db(\d+):", client.command("INFO", "keyspace").decode(), re.MULTILINE):
                client.command("SELECT", database)
                if keys := client.command("KEYS", "*"):
                    client.command("DEL", *keys)

    def reset(self, master: str) -> None:
        """By hand, whatever was left behind: this pod is the empty master, the others follow it, the Services select as at home."""
        eventually(f"all pods of {self.namespace} answer", lambda: list(map(bool, self.roles().values())) == [True] * self.system.pods, 90)
        if self.home:
            self.remove_protection()
            if self.has_patched_copy(self.names[0]):
                self.restart(self.names[0])
        self.ask(master, "REPLICAOF", "NO", "ONE")
        for name in self.names:
            self.ask(name, "CONFIG", "SET", "min-replicas-to-write", "0")
            if name != master:
                self.ask(name, "REPLICAOF", self.ip(master), 6379)
        self.delete_all_keys(master)
        for name, selector in self.home.items():
            service = self.service(name)
            records = service["metadata"].get("annotations", {}).keys() & {DRIFT, LOST_WRITES, ORIGINAL_SELECTOR, PROMOTION}
            if service["spec"].get("selector") != selector or records:
                patch = [{"op": "replace", "path": "/spec/selector", "value": selector}]
                patch += [{"op": "remove", "path": f"/metadata/annotations/{key.replace('/', '~1')}"} for key in records]
                api.change(KUBECONFIG, "PATCH", "service", name, self.namespace, patch)
        if self.system.has_probe_scripts:
            self.restore_scripts()
        self.delete_lease(f"redisctl-{self.instance}")
        self.delete_lease(f"redisctl-guard-{self.instance}")
        eventually(f"all follow {master}", lambda: self.roles() == self.settled(master), 30)
        self.wait_until_online(master)
        eventually(f"all pods of {self.namespace} are ready", lambda: sum(map(ready, pods(self.namespace).values())) == self.system.pods, 90)


def state_folder(name: str) -> str:
    """A state folder of its own: journals of one test are not found by another."""
    path = FOLDER / f"state-{name}-{time.monotonic_ns()}"
    os.makedirs(path)
    return str(path)
