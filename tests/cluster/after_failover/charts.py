"""The real charts. Only images, storage, passwords, resources and the probes' initial delays differ from stock."""
from dataclasses import dataclass, replace
from pathlib import Path

from world import real_charts, volumes

RELEASE = "shop"
TLS_SECRET = "certificates"
VALKEY_IMAGE = {"image.repository": "local/valkey", "image.tag": "charts", "image.pullPolicy": "Never"}


@dataclass(frozen=True)
class Chart:
    directory: str
    pods: tuple[str, ...]  # the initial master first
    service: str  # of the master
    values: dict[str, str]
    password_value: str
    annotation_values: tuple[str, ...] = ("podAnnotations",)  # of each pod template
    has_tls: bool = False

    @property
    def path(self) -> Path:
        return Path(real_charts.FOLDER or "", self.directory)

    @property
    def name(self) -> str:
        """The prefix of its objects' names."""
        return "-".join(self.service.split("-")[:2])

    def with_tls(self, values: dict[str, str]) -> Chart:
        common = {"tls.enabled": "true", "tls.existingSecret": TLS_SECRET}
        return replace(self, values=self.values | common | values, has_tls=True)


def bitnami(server: str, master: str, image: dict[str, str]) -> Chart:
    name = f"{RELEASE}-{server}"
    values = real_charts.BITNAMI | real_charts.TWO_REPLICAS | image | {"replica.startupProbe.initialDelaySeconds": "1"}
    for part in (master, "replica"):
        # The presets' CPU limit makes probes time out on a busy machine.
        values |= {f"{part}.resourcesPreset": "none", f"{part}.persistence.size": "100Mi",
                   f"{part}.readinessProbe.initialDelaySeconds": "1"}
    pods = (f"{name}-{master}-0", f"{name}-replicas-0", f"{name}-replicas-1")
    annotations = (f"{master}.podAnnotations", "replica.podAnnotations")
    return Chart(f"bitnami-{server}", pods, f"{name}-{master}", values, "auth.password", annotations)


def ordinals(server: str) -> tuple[str, ...]:
    return tuple(f"{RELEASE}-{server}-{ordinal}" for ordinal in range(3))


# The default requests would leave room for only a few releases on a small worker.
SB_VALUES = real_charts.SB | {"resources.requests.cpu": "1m", "resources.requests.memory": "16Mi",
                              "startupProbe.initialDelaySeconds": "1", "readinessProbe.initialDelaySeconds": "1"}
VALKEY_VALUES = VALKEY_IMAGE | {"replica.enabled": "true", "replica.persistence.size": "100Mi",
                                "replica.persistence.storageClass": volumes.CLASS,
                                "auth.enabled": "true", "auth.aclUsers.default.permissions": "~* &* +@all"}
BITNAMI_TLS = {"tls.certFilename": "tls.crt", "tls.certKeyFilename": "tls.key", "tls.certCAFilename": "ca.crt",
               "tls.authClients": "false"}

SB = Chart("sb-redis", ordinals("redis"), f"{RELEASE}-redis-master", SB_VALUES, "redis.password")
BITNAMI = bitnami("redis", "master", {})
BITNAMI_VALKEY = bitnami("valkey", "primary", VALKEY_IMAGE)
VALKEY = Chart("valkey", ordinals("valkey"), f"{RELEASE}-valkey", VALKEY_VALUES, "auth.aclUsers.default.password")
CHARTS = {
    "sb": SB, "bitnami": BITNAMI, "bitnami-valkey": BITNAMI_VALKEY, "valkey": VALKEY,
    "bitnami-tls": BITNAMI.with_tls(BITNAMI_TLS),
    "bitnami-valkey-tls": BITNAMI_VALKEY.with_tls(BITNAMI_TLS),
    "valkey-tls": VALKEY.with_tls({"tls.serverPublicKey": "tls.crt", "tls.serverKey": "tls.key"}),
}
