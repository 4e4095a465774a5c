#include "fleet/line.h"

#include "base/reasons.h"
#include "base/trace.h"
#include "fleet/command_trace.h"
#include "kube/api_error.h"
#include "net/tls_stream.h"
#include "redis/login_probe.h"

#include <fmt/core.h>
#include <sys/socket.h>

#include <utility>

namespace redisctl::fleet {

Line::Line(const Node& node, Dialer& dialer, Keyring& keyring, std::string client_name, Deadline connect_deadline,
           net::Task& owner, std::optional<redis::Login> login)
    : node_(node),
      dialer_(dialer),
      keyring_(keyring),
      client_name_(std::move(client_name)),
      connect_deadline_(connect_deadline),
      owner_(owner),
      login_(std::move(login)),
      trace_(trace::is_enabled() ? std::make_unique<CommandTrace>(node.name) : nullptr) {}

Line::~Line() {
    keyring_.forget(owner_);
}

Result<void> Line::pump(std::span<const redis::Request> questions) {
    if (!stream_) {
        const auto tls = keyring_.tls(node_, owner_);
        if (!tls) return {};
        TRY(*tls);
        encrypted_ = (*tls)->has_value();
        stream_ = dialer_.dial(node_, **tls, connect_deadline_);
        stream_->set_owner(&owner_);
    }
    if (!connection_ && !probe_) TRY(begin_login(questions));
    Result<void> transferred = transfer();
    if (!probe_ || in.empty()) return transferred;
    // A server that accepts no clients sends its error and disconnects.
    TRY(read_probe(questions));
    return transferred && connection_ ? transfer() : transferred;
}

Result<void> Line::begin_login(std::span<const redis::Request> questions) {
    std::optional<redis::Login> login = login_;
    if (!login) {
        auto found = keyring_.login(node_, owner_);
        if (!found) return {};
        if (!*found) return fail(explain_login_error(found->error()));
        login = std::move(**found);
    }
    const bool is_named = keyring_.hosts().is_named(node_) && !dialer_.is_redirected(node_);
    if (login && node_.pod.empty() && !is_named) {
        probe_.emplace(std::move(*login));
        out += redis::encode({"PING"});
    } else {
        log_in(std::move(login), questions);
    }
    return {};
}

Result<void> Line::read_probe(std::span<const redis::Request> questions) {
    probe_->decoder.feed(std::exchange(in, {}));
    TRY_ASSIGN(const std::optional<redis::Value> reply, probe_->decoder.next());
    if (!reply) return {};
    TRY_ASSIGN(std::optional<redis::Login> login, redis::login_after_ping(*reply, probe_->login));
    probe_.reset();
    log_in(std::move(login), questions);
    return {};
}

void Line::log_in(std::optional<redis::Login> login, std::span<const redis::Request> questions) {
    connection_.emplace(std::move(login), client_name_);
    connection_->ask(questions, out);
}

Result<void> Line::transfer() {
    if (!denial_) {
        Result<void> pumped = trace_ ? pump_traced() : stream_->pump(out, in);
        if (pumped || pumped.error().code != ErrorCode::forbidden) return pumped;
        denial_ = std::move(pumped).error();
    }
    // A Role such as `view` denies both requests. The error must not depend on which answer comes first.
    return connection_ ? fail(*denial_) : Result<void>();
}

Error Line::explain_login_error(Error error) const {
    if (error.code != ErrorCode::forbidden || error.hint.empty() || !dialer_.forwards(node_)) return error;
    error.hint += "\nthe port-forward also needs: " + kube::rbac_rule({"get", "", "pods/portforward", node_.ns, ""});
    return error;
}

Result<void> Line::pump_traced() {
    // The time to connect has its own line. The first commands can leave in the call that completes the connection.
    const bool was_connected = connected();
    const std::string first_commands = was_connected ? "" : out;
    const size_t unread = in.size();
    if (was_connected) trace_->sending(out);
    Result<void> pumped = stream_->pump(out, in);
    if (!was_connected && !connected()) return pumped;
    if (!was_connected) trace_->sending(first_commands);
    trace_->left_unsent(out.size());
    trace_->received(std::string_view(in).substr(unread));
    return pumped;
}

void Line::reset_on_close(bool on) {
    if (on == resets_ || !connected()) return;
    const linger option{on ? 1 : 0, 0};
    if (::setsockopt(stream_->interest(false).fd, SOL_SOCKET, SO_LINGER, &option, sizeof option) == 0) resets_ = on;
}

bool Line::awaits_tunnel() const {
    const auto* tls = dynamic_cast<const net::TlsStream*>(stream_.get());
    const bool is_open = tls == nullptr ? connected() : tls->is_transport_connected();
    return dialer_.forwards(node_) && !is_open;
}

Error Line::not_connected_in_time() const {
    Error error{ErrorCode::timeout, fmt::format("timed out connecting to {}", net::to_string(node_.address)), "", "",
                reasons::connect_timeout};
    error.in_tunnel = awaits_tunnel();
    if (error.in_tunnel) error.cause = "the connection is a port-forward through the API server and the kubelet";
    return error;
}

}  // namespace redisctl::fleet
