#include "kube/exec_tunnel.h"

#include "base/reasons.h"
#include "base/text.h"
#include "kube/exec_status.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace redisctl::kube {

namespace {

constexpr Millis tunnel_ping_interval{10'000};
constexpr int exit_not_connected = 69;

// Prints one byte when the destination accepts connections. A test connection comes first, because neither tool can
// limit only the time to connect. Two seconds cover one retransmitted SYN. The script waits for its children, because
// Redis as PID 1 does not reap orphans.
constexpr const char* tunnel_script = R"(export LC_ALL=C
if command -v bash >/dev/null && command -v timeout >/dev/null; then
  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" || exit 69
  exec bash -c 'exec 3<>"/dev/tcp/$0/$1" 4<&0 || exit 69
    printf +
    cat <&3 &
    cat <&4 >&3 &
    wait -n
    kill $(jobs -p)
    wait' "$1" "$2"
fi
case $(busybox nc --help 2>&1) in
  *"-e PROG"*) ;;
  *) echo "it has neither bash nor BusyBox's nc" >&2; exit 127 ;;
esac
busybox nc -w 2 "$1" "$2" -e busybox true || exit 69
printf +
exec busybox nc "$1" "$2"
)";

ChannelRequest tunnel_request(ExecQuestion jump, const net::HostPort& destination) {
    jump.command = {"sh", "-c", tunnel_script, "redisctl-tunnel", destination.host, std::to_string(destination.port)};
    return exec_request(jump);
}

Error as_tunnel_error(Error error) {
    error.in_tunnel = true;
    return error;
}

}  // namespace

ExecTunnel::ExecTunnel(Client& client, const ExecQuestion& jump, const net::HostPort& destination,
                       Deadline connect_deadline)
    : socket_(client, tunnel_request(jump, destination), connect_deadline),
      pod_(jump.pod),
      destination_(net::to_string(destination)) {}

Error ExecTunnel::error_for_exit(const Result<int>& exit_code) const {
    if (is_connected_)
        return {ErrorCode::unreachable,
                fmt::format("the connection to {} through pod {} was closed", destination_, pod_), "", "",
                reasons::closed};
    if (!exit_code) return as_tunnel_error(exit_code.error());
    if (*exit_code != exit_not_connected)
        return as_tunnel_error({ErrorCode::unreachable, fmt::format("pod {} cannot forward connections", pod_),
                                printable(trim(error_output_)), "", ""});
    const std::string message = fmt::format("pod {} cannot connect to {}", pod_, destination_);
    if (error_output_.find("refused") != std::string::npos)
        return {ErrorCode::unreachable, message, std::strerror(ECONNREFUSED), "", ""};
    return {ErrorCode::timeout, message, "", "", reasons::connect_timeout};
}

Result<void> ExecTunnel::take_messages(std::string& in) {
    constexpr size_t most_error_output = 1'024;
    while (const std::optional<ChannelSocket::Message> message = socket_.receive()) {
        const auto& [channel, payload] = *message;
        if (payload.empty()) continue;
        if (channel == exec_channel::status) return fail(error_for_exit(read_exec_status(payload)));
        if (channel == exec_channel::error && error_output_.size() < most_error_output) error_output_ += payload;
        if (channel != exec_channel::output) continue;
        const size_t marker_size = std::exchange(is_connected_, true) ? 0 : 1;
        in.append(payload, marker_size);
    }
    return {};
}

Result<void> ExecTunnel::pump(std::string& out, std::string& in) {
    const bool was_connected = is_connected_;
    if (was_connected && !out.empty()) socket_.send(exec_channel::input, std::exchange(out, {}));
    if (ping_at_.passed() && socket_.unsent() == 0) socket_.ping();
    if (was_connected && (ping_at_.is_never() || ping_at_.passed())) ping_at_ = Deadline::after(tunnel_ping_interval);
    const Result<void> moved = socket_.pump();
    TRY(take_messages(in));
    if (!moved && !is_connected_) return fail(as_tunnel_error(moved.error()));
    TRY(moved);
    if (is_connected_ && !was_connected && !out.empty()) return pump(out, in);
    return {};
}

}  // namespace redisctl::kube
