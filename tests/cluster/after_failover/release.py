"""A fresh Helm release in a namespace of its own, and direct access to its servers."""
import os
import secrets
import shlex
import subprocess
from pathlib import Path

from resp import Client
from testbed import helm, keys
from world import application, real_charts, systems
from world.kubectl import get, kubectl, pods
from world.switching import Switched, state_folder
from world.writers import keys_in

from .charts import RELEASE, TLS_SECRET, Chart
from .transcript import Transcript

TIMEOUT_SECONDS = 5


class Release:
    def __init__(self, chart: Chart, helm_version: int, transcript: Transcript):
        self.chart, self.helm_version, self.note = chart, helm_version, transcript.note
        self.old, self.new = chart.pods[:2]
        self.system = systems.System(f"t{secrets.token_hex(3)}", len(chart.pods))
        self.namespace = self.system.namespace
        self.directory = Path(state_folder(self.namespace))
        # A replica must not sync from another trial's pod that has been given its master's former address.
        self.password = f"pa55-of-{self.system.name}"
        self.ca_file = str(self.directory / "ca.crt") if chart.has_tls else None
        self.template_version = 0

    def __enter__(self) -> Release:
        systems.make_namespace(self.system)
        return self

    def __exit__(self, *_: object) -> None:
        if os.environ.get("REDISCTL_TEST_KEEP") != "1":
            systems.end(self.system)

    def install(self) -> None:
        if self.chart.has_tls:
            self.create_certificate()
        assert self.helm("install"), "helm install failed"

    def create_certificate(self) -> None:
        domain = f"{self.namespace}.svc.cluster.local"
        headless = f"{self.chart.name}-headless.{domain}"
        names = ",".join(f"DNS:{name}" for name in (f"*.{domain}", f"*.{headless}", "localhost"))
        keys.authority(self.directory, "redis-ca")
        keys.certificate(self.directory, "tls", f"/CN={RELEASE}", f"subjectAltName={names}")
        files = (f"--from-file={self.directory / name}" for name in ("ca.crt", "tls.crt", "tls.key"))
        kubectl("create", "secret", "generic", TLS_SECRET, "-n", self.namespace, *files)

    def helm(self, verb: str) -> bool:
        values = self.chart.values | {self.chart.password_value: self.password}
        if self.template_version:
            values |= {f"{name}.version": f"v{self.template_version}" for name in self.chart.annotation_values}
        words = [verb, RELEASE, str(self.chart.path), "-n", self.namespace, "--hide-notes"]
        words += real_charts.flags_for(values)
        self.note(f"$ helm{self.helm_version} {shlex.join(words)}")
        done = subprocess.run([helm.program(self.helm_version), *words], env=os.environ | {"GOMAXPROCS": "1"},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        self.note(f"exit {done.returncode}\n{done.stdout}")
        return done.returncode == 0

    def pods(self) -> dict[str, dict]:
        return {name: pod for name, pod in pods(self.namespace).items() if name in self.chart.pods}

    def target(self) -> application.Target:
        """The master's Service."""
        address = get("service", self.chart.service, "-n", self.namespace)["spec"]["clusterIP"]
        return application.Target(address, self.password, False, False, ca_file=self.ca_file)

    def connect(self, pod: dict) -> Client:
        if "podIP" not in pod["status"]:
            raise ConnectionError(f"{pod['metadata']['name']} has no address")
        client = application.connect_to_server(pod["status"]["podIP"], self.ca_file, TIMEOUT_SECONDS)
        try:
            client.command("AUTH", self.password)
        except BaseException:
            client.close()
            raise
        return client

    def keys_on(self, name: str) -> set[str]:
        with self.connect(self.pods()[name]) as client:
            return keys_in(b"".join(client.command("KEYS", "*")))

    def process(self, name: str) -> int:
        """The pid of the pod's server on this machine."""
        return int(Switched(self.system, RELEASE).process(name))
