#include "client_config/settings_text.h"

#include <fmt/format.h>

namespace redisctl::clients {

namespace {

constexpr std::string_view kPythonVariable = "os.environ[\"{}\"]";

// As arguments of a connection, or as items of a dictionary.
std::string certificates(const Access& access, std::string_view pattern) {
    std::string out = fmt::format(fmt::runtime(pattern), "ssl_ca_certs", "ca.crt");
    if (access.client_certificate)
        out += ", " + fmt::format(fmt::runtime(pattern), "ssl_certfile", "tls.crt") + ", " +
               fmt::format(fmt::runtime(pattern), "ssl_keyfile", "tls.key");
    return out;
}

// The imports and the definition of RetryingConnection. `methods` come first in its body.
std::string retrying_connection(const Access& access, std::string_view imports, std::string_view methods) {
    const bool sentinels = access.way == Way::sentinel;
    const std::string base = fmt::format("{}{}Connection", sentinels ? "SentinelManaged" : "", access.tls ? "SSL" : "");
    // redis-py 8 reopens the socket for a retry without asking the Sentinels, so every retry reaches the old master.
    constexpr std::string_view rediscover = R"(    def send_packed_command(self, *args, **kwargs):
        self.connect()  # if the connection was lost, this asks the Sentinels again
        super().send_packed_command(*args, **kwargs)

)";
    return fmt::format(R"({0}from redis.backoff import ExponentialBackoff
from redis.exceptions import ConnectionError, ReadOnlyError, ResponseError, TimeoutError
from redis.retry import Retry
from redis.{1} import {2}


class RetryingConnection({2}):
{3}{4}    def read_response(self, *args, **kwargs):
        try:
            return super().read_response(*args, **kwargs)
        except ResponseError as error:
            # A master that steps down refuses commands with these errors. Reconnect and retry.
            if isinstance(error, ReadOnlyError) or str(error).startswith(("NOREPLICAS", "UNBLOCKED force")):
                self.disconnect()
                raise ConnectionError(str(error)) from error
            raise


)",
                       imports, sentinels ? "sentinel" : "connection", base, methods, sentinels ? rediscover : "");
}

std::string sentinel_kwargs(const Access& access) {
    std::string out;
    if (!access.sentinel_user.empty()) out += fmt::format("\"username\": {}, ", literal(access.sentinel_user));
    if (access.sentinel_password.used)
        out += fmt::format("\"password\": {}", value_of(access.sentinel_password, kPythonVariable));
    if (access.sentinel_tls)
        out += std::string(out.empty() ? "" : ", ") + "\"ssl\": True, " + certificates(access, "\"{}\": \"{}\"");
    return out;
}

std::string import_os(const Access& access) {
    const bool variables = (access.password.used && !access.password.shown) ||
                           (access.sentinel_password.used && !access.sentinel_password.shown);
    return variables ? "import os\n" : "";
}

std::string python_sentinel(const Access& access) {
    const std::string kwargs = sentinel_kwargs(access);
    return fmt::format("sentinel = Sentinel([{}], socket_timeout=0.5{})\n", address_list(access.sentinels, "({}, {})"),
                       kwargs.empty() ? std::string() : fmt::format(", sentinel_kwargs={{{}}}", kwargs));
}

// Everything before the clients: imports, the connection class, the shared options, the Sentinels.
std::string redis_py_preamble(const Access& access) {
    const bool sentinels = access.way == Way::sentinel;
    std::string out = import_os(access);
    out += retrying_connection(
        access, sentinels ? "from redis import Sentinel\n" : "from redis import ConnectionPool, Redis\n", "");
    out += fmt::format("options = dict(\n    db={},\n", access.database);
    if (!access.user.empty()) out += fmt::format("    username={},\n", literal(access.user));
    if (access.password.used) out += fmt::format("    password={},\n", value_of(access.password, kPythonVariable));
    if (access.tls) out += "    " + certificates(access, "{}=\"{}\"") + ",\n";
    out += R"(    connection_class=RetryingConnection,
    # A retried command may have run already: an INCR or LPUSH can count twice.
    retry=Retry(ExponentialBackoff(cap=1, base=0.01), 10),
    retry_on_error=[ConnectionError, TimeoutError],
    socket_connect_timeout=2,
    socket_keepalive=True,
)
)";
    return sentinels ? out + python_sentinel(access) : out;
}

// Longer than the default --handover-timeout, so that a write that a switch holds does not time out.
constexpr std::string_view kSocketTimeout = "5";

std::string from_sentinel(std::string_view variable, std::string_view method, const Access& access,
                          std::string_view timeout = kSocketTimeout) {
    return fmt::format("{} = sentinel.{}({}, socket_timeout={}, **options)\n", variable, method,
                       literal(access.master_name), timeout);
}

// `place`: the host and port arguments. Only a pool accepts a connection class.
std::string from_pool(std::string_view variable, std::string_view place, std::string_view timeout = kSocketTimeout) {
    return fmt::format("{} = Redis(connection_pool=ConnectionPool({}, socket_timeout={}, **options))\n", variable,
                       place, timeout);
}

std::string host_and_port(const net::HostPort& address) {
    return fmt::format("host={}, port={}", literal(address.host), address.port);
}

// Kombu pops a task and then records it as unacknowledged. If a switch closes the connection in between, the task is
// lost, unless the second command is retried. Kombu has no option for such a retry.
std::string celery_connection(const Access& access) {
    const std::string_view channel = access.way == Way::sentinel ? "SentinelChannel" : "Channel";
    constexpr std::string_view constructor = R"(    def __init__(self, **kwargs):
        # Kombu uses a subclass in the worker's event loop, and must reconnect that one itself.
        retries = 10 if type(self) is RetryingConnection else 0
        super().__init__(retry=Retry(ExponentialBackoff(cap=1, base=0.01), retries), **kwargs)

)";
    return retrying_connection(access, fmt::format("from kombu.transport.redis import {}\n", channel), constructor) +
           fmt::format(R"(def close_channel(channel, close={0}.close):
    try:
        close(channel)
    except ConnectionError:
        # Kombu gives up if its pending BRPOP has failed. The second call returns the prefetched tasks to the queue.
        close(channel)


{0}.close = close_channel
# Without retries, a worker can lose the task that it is taking from the queue during a failover.
{0}.connection_class{1} = RetryingConnection

)",
                       channel, access.tls ? "_ssl" : "");
}

// The login part of a Celery URL. The password is percent-encoded when it is inserted.
std::string celery_login(const Access& access) {
    if (!access.password.used) return {};
    return access.password.shown ? fmt::format("{}:{}@", access.user, in_uri(access.password))
                                 : fmt::format("{}:{{password}}@", access.user);
}

}  // namespace

std::string redis_py_text(const Access& access) {
    const std::string blocking =
        "# Use this client for BLPOP, XREAD BLOCK and subscriptions: socket_timeout would cut a longer wait short.\n";
    if (access.way == Way::sentinel)
        return redis_py_preamble(access) + from_sentinel("redis", "master_for", access) +
               from_sentinel("reads", "slave_for", access) + blocking +
               from_sentinel("blocking", "master_for", access, "None");
    std::string out = redis_py_preamble(access) + from_pool("redis", host_and_port(access.writes));
    if (access.reads) out += from_pool("reads", host_and_port(*access.reads));
    return out + blocking + from_pool("blocking", host_and_port(access.writes), "None");
}

std::string redis_py_reads(const Access& access) {
    if (access.way == Way::sentinel) return redis_py_preamble(access) + from_sentinel("reads", "slave_for", access);
    if (access.replicas.size() == 1)
        return redis_py_preamble(access) + from_pool("reads", host_and_port(access.replicas.front()));
    return "import random\n" + redis_py_preamble(access) +
           fmt::format("host, port = random.choice([{}])\n", address_list(access.replicas, "({}, {})")) +
           from_pool("reads", "host=host, port=port");
}

std::string celery_text(const Access& access) {
    std::string out = import_os(access), url;
    const bool variable = access.password.used && !access.password.shown;
    if (variable) out += "from urllib.parse import quote\n";
    if (access.tls) out += "import ssl\n";
    out += celery_connection(access);
    if (variable) out += fmt::format("password = quote({}, safe=\"\")\n", value_of(access.password, kPythonVariable));
    const std::string f = variable ? "f" : "";
    if (access.way == Way::sentinel) {
        for (const net::HostPort& address : access.sentinels)
            url += fmt::format("{}sentinel://{}{}/{}", url.empty() ? "" : ";", celery_login(access),
                               net::to_string(address), access.database);
    } else {
        url = fmt::format("{}://{}{}/{}", access.tls ? "rediss" : "redis", celery_login(access),
                          net::to_string(access.writes), access.database);
    }
    out += fmt::format("broker_url = {}\"{}\"\nresult_backend = broker_url\n", f, url);
    if (access.way == Way::sentinel) {
        const std::string kwargs = sentinel_kwargs(access);
        out += fmt::format("broker_transport_options = {{\"master_name\": {}{}}}\n", literal(access.master_name),
                           kwargs.empty() ? std::string() : fmt::format(", \"sentinel_kwargs\": {{{}}}", kwargs));
    }
    out += fmt::format(
        "result_backend_transport_options = {{{}\"additional_connection_errors\": "
        "[\"redis.exceptions.ResponseError\"]}}\n",
        access.way == Way::sentinel ? "**broker_transport_options, " : "");
    if (access.tls)
        out += fmt::format(
            "broker_use_ssl = {{\"ssl_cert_reqs\": ssl.CERT_REQUIRED, {}}}\nredis_backend_use_ssl = broker_use_ssl\n",
            certificates(access, "\"{}\": \"{}\""));
    return out +
           "# Celery reads a task's state before it stores the result. Without retries, a disconnect fails the task.\n"
           "result_backend_always_retry = True\n"
           "result_backend_max_retries = 10\n"
           "broker_connection_retry_on_startup = True\n"
           "# Without this, an error reply from a master that steps down ends the worker.\n"
           "broker_channel_error_retry = True\n";
}

}  // namespace redisctl::clients
