"""The servers and Sentinels of a lab, for `Instance`: each on its named host, with the standard port."""
from pathlib import Path
from typing import Any, Self

from clients import connect, port_of
from hosts import IP, SENTINELS, SERVERS, LabNetwork
from instance import NAME
from resp import Client
from servers import Sentinel, Server


class LabServer(Server):
    """Its files belong to the lab, which keeps them after a failure."""

    def __init__(self, nodes: "LabNodes", name: str, *options: str, **how: Any):
        super().__init__("bind 0.0.0.0", "protected-mode no", *options, **how)
        self.network, self.name = nodes.network, name
        self.host, self.port, self.folder = IP[name], port_of(name), nodes.directory / name

    def __enter__(self) -> Self:
        self.folder.mkdir()
        with self.network.entered(self.name):
            self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def client(self, authenticate: bool = True) -> Client:
        return connect(self.name)


class LabSentinel(LabServer, Sentinel):
    pass


class LabNodes:
    def __init__(self, network: LabNetwork, directory: Path):
        self.network, self.directory = network, directory
        self.server_names, self.sentinel_names = iter(SERVERS), iter(SENTINELS)

    def server(self, *options: str, **how: Any) -> LabServer:
        return LabServer(self, next(self.server_names), *options, **how)

    def sentinel(self, *options: str, **how: Any) -> LabSentinel:
        """Its file lists all nodes, which saves the discovery. The epoch is 1, as after an earlier switch."""
        name = next(self.sentinel_names)
        ids = {host: str(number) * 40 for number, host in enumerate(SENTINELS, 1)}
        lines = [f"myid {ids[name]}", f"config-epoch {NAME} 1", "current-epoch 1",
                 *(f"known-replica {NAME} {IP[replica]} {port_of(replica)}" for replica in SERVERS[1:]),
                 *(f"known-sentinel {NAME} {IP[peer]} {port_of(peer)} {ids[peer]}" for peer in SENTINELS if peer != name)]
        return LabSentinel(self, name, *options, *(f"sentinel {line}" for line in lines), **how)
