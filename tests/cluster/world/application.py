"""A client that writes a new key ten times a second, and logs each attempt as a line of JSON. writers.py runs it on a worker.

Like most libraries, it reconnects after a timeout or a closed connection, but not after an error reply. A Sentinel client also
reconnects after READONLY, as redis-py does.
"""
import errno
import itertools
import json
import re
import socket
import ssl
import sys
import time
from typing import NamedTuple

from resp import Client, ReplyError

INTERVAL_SECONDS = 0.1
TIMEOUT_SECONDS = 2


def connect_to_server(host: str, ca_file: str | None, timeout: float) -> Client:
    """With TLS if there is a CA. The host is an IP address, which no certificate names."""
    connection = socket.create_connection((host, 6379), timeout)
    if not ca_file:
        return Client(connection)
    context = ssl.create_default_context(cafile=ca_file)
    context.check_hostname = False
    return Client(context.wrap_socket(connection))


class Target(NamedTuple):
    service_ip: str
    password: str | None
    asks_sentinels: bool
    sentinels_need_password: bool
    old_password: str | None = None  # tried if the other is rejected
    sentinel_login: tuple[str, str] | None = None  # if it is not the servers' password
    ca_file: str | None = None

    def connect(self) -> Client:
        host = self.service_ip
        if self.asks_sentinels:
            with Client(socket.create_connection((host, 26379), TIMEOUT_SECONDS)) as sentinel:
                if self.sentinels_need_password:
                    sentinel.command("AUTH", *(self.sentinel_login or [self.password]))
                master = sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
            if not master:
                raise ConnectionError("the Sentinel monitors no master")
            host = master[0].decode()
        client = connect_to_server(host, self.ca_file, TIMEOUT_SECONDS)
        try:
            if self.password:
                client.command("AUTH", self.password)
        except ReplyError:
            if not self.old_password:
                raise
            client.command("AUTH", self.old_password)
        return client


def write_forever(target: Target, prefix: str) -> None:
    client, server = None, ""
    for number in itertools.count():
        # Redis does not compress a string this short, so the key can be found in RDB files.
        key, failure = f"<{prefix}:{number}>", ""
        try:
            if not client:
                connected = target.connect()
                server = re.search(r"run_id:(\w+)", connected.command("INFO", "server").decode())[1]
                client = connected
            client.command("SET", key, 1)
        except ReplyError as error:
            failure = error.word
            if target.asks_sentinels and failure == "READONLY":
                client = None
        except OSError as error:
            failure = errno.errorcode.get(error.errno, type(error).__name__)
            client = None
        # One write, because two clients share a log while a password changes.
        print(json.dumps([time.monotonic(), key, server, failure]) + "\n", end="", flush=True)
        time.sleep(INTERVAL_SECONDS)


if __name__ == "__main__":
    write_forever(Target(*json.loads(sys.argv[1])), sys.argv[2])
