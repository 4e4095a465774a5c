"""Many connections to one server."""
import contextlib
import fcntl
import resource
import socket
from collections.abc import Iterator

from servers import Server, eventually


def connect(server: Server) -> socket.socket:
    """Leaves the low descriptors free, because other fixtures use select()."""
    with socket.create_connection((server.host, server.port), 20) as low:
        high = socket.socket(fileno=fcntl.fcntl(low, fcntl.F_DUPFD_CLOEXEC, 1024))
    high.settimeout(20)
    return high


@contextlib.contextmanager
def crowd(server: Server, count: int, blocked_in: bytes = b"") -> Iterator[list]:
    """The sockets of clients that are idle, or wait in a blocking command."""
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(connect(server)) for _ in range(count)]
        if blocked_in:
            for one in sockets:
                one.sendall(blocked_in + b"\r\n")
        counter = "blocked_clients" if blocked_in else "connected_clients"
        eventually("the clients are there", lambda: int(server.info("clients")[counter]) >= count)
        yield sockets
