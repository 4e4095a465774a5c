#include "migrate/pod_relay.h"

#include "base/reasons.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::migrate {

namespace {

// With this much unsent to the pod, the node is not read any more.
constexpr size_t max_unsent = 4u << 20;
constexpr Millis reopen_delay{50}, retry_delay{1'000}, keepalive_period{5'000};

// Debian images have perl; Alpine images have busybox, whose nc cannot bind to the loopback only. Both exit when their
// input ends, so nothing is left when redisctl is gone.
constexpr const char* listen_script = R"(
if command -v perl >/dev/null 2>&1; then exec perl -e '
use Socket;
socket(my $l, PF_INET, SOCK_STREAM, 0) or die "$!\n";
setsockopt($l, SOL_SOCKET, SO_REUSEADDR, 1);
bind($l, sockaddr_in($ARGV[0], INADDR_LOOPBACK)) && listen($l, 1) or die "$!\n";
syswrite STDERR, "listening\n";
my ($ready, $bytes, $c);
sub next_of { $ready = ""; vec($ready, fileno $_, 1) = 1 for @_; select $ready, undef, undef, undef }
sub is_ready { vec $ready, fileno $_[0], 1 }
sub carry { my ($from, $to) = @_; sysread $from, $bytes, 1 << 18 or exit;
  for (my $at = 0; $at < length $bytes;) { $at += syswrite($to, $bytes, length($bytes) - $at, $at) || exit } }
for (;;) { next_of(*STDIN, $l); last if is_ready($l); exit unless sysread STDIN, $bytes, 1 }
accept $c, $l or die "$!\n"; close $l;
setsockopt $c, 6, 1, 1;
for (;;) { next_of(*STDIN, $c); carry(*STDIN, $c) if is_ready(*STDIN); carry($c, *STDOUT) if is_ready($c) }
' "$1"; fi
if command -v nc >/dev/null 2>&1; then echo listening >&2; exec nc -l -p "$1"; fi
echo "the container has neither perl nor nc" >&2; exit 127)";

}  // namespace

PodRelay::PodRelay(fleet::Dialer& dialer, kube::Client& client, PodPort port, fleet::Node target,
                   std::optional<net::TlsOptions> tls, std::function<std::unique_ptr<fleet::Passage>()> passage,
                   Millis connect_timeout)
    : dialer_(dialer),
      client_(client),
      port_(std::move(port)),
      target_(std::move(target)),
      tls_(std::move(tls)),
      make_passage_(std::move(passage)),
      connect_timeout_(connect_timeout),
      open_at_(Deadline::after(Millis(0))) {
    dialer_.loop().add(*this);
}

PodRelay::~PodRelay() {
    dialer_.loop().remove(*this);
}

net::Interest PodRelay::interest() const {
    if (!upstream_ || node_closed_ || !exec_ || exec_->unsent() >= max_unsent) return {};
    return upstream_->interest(!to_node_.empty());
}

Deadline PodRelay::deadline() const {
    if (!exec_) return open_at_;
    if (!upstream_ || node_closed_) return Deadline::never();
    return upstream_->connected() ? keepalive_at_ : connected_by_;
}

void PodRelay::open() {
    stderr_.clear();
    exec_ = std::make_unique<kube::PodExec>(
        client_,
        kube::ExecQuestion{port_.ns,
                           port_.pod,
                           port_.containers[container_],
                           {"sh", "-c", listen_script, "sh", std::to_string(port_.port)}},
        Deadline::after(connect_timeout_));
    exec_->set_owner(this);
}

void PodRelay::close(Millis delay) {
    exec_.reset(), upstream_.reset(), passage_.reset();
    to_node_.clear();
    open_ = node_closed_ = false;
    open_at_ = Deadline::after(delay);
}

// A closed connection is no error: a replica closes it whenever it restarts its sync.
void PodRelay::handle_exit() {
    if (std::exchange(open_, false)) return close(reopen_delay);
    const Result<int>& result = exec_->result();
    std::string cause = stderr_.substr(0, stderr_.find_last_not_of('\n') + 1);
    if (!result) cause = result.error().message + (result.error().cause.empty() ? "" : ": " + result.error().cause);
    const bool lacks_program = result ? *result == 127 : result.error().reason == reasons::no_such_program;
    if (lacks_program && container_ + 1 < port_.containers.size()) {
        container_++;
        return close(Millis(0));
    }
    error_ = Error{result ? ErrorCode::refused : result.error().code,
                   fmt::format("cannot listen on port {} in pod {}", port_.port, port_.pod), std::move(cause),
                   result ? "" : result.error().hint, "DOOR"};
    lacks_listener_ = lacks_program;
    if (lacks_program) error_->hint = "add a container with perl or nc to the pod, such as a busybox sidecar";
    container_ = 0;
    close(retry_delay);
}

void PodRelay::advance() {
    if (!exec_) {
        if (open_at_.passed()) open();
        return;
    }
    stderr_ += exec_->take_error_output();
    open_ = open_ || stderr_.find("listening\n") != stderr_.npos;
    forward();
    if (exec_ && exec_->ended() && !exec_->has_output()) handle_exit();
}

bool PodRelay::pass(const Result<void>& passed) {
    if (passed) return true;
    error_ = passed.error();
    close(reopen_delay);
    return false;
}

void PodRelay::forward() {
    const std::string from_pod = exec_->take_output();
    if (node_closed_) {
        // Deliver the remaining bytes first. If the exec protocol can close stdin, the listener exits by itself.
        if (!exec_->closes_input() && exec_->unsent() == 0) close(reopen_delay);
        return;
    }
    if (!from_pod.empty()) {
        if (!upstream_) {
            connected_by_ = Deadline::after(connect_timeout_);
            passage_ = make_passage_();
            upstream_ = dialer_.dial(target_, tls_, connected_by_);
            upstream_->set_owner(this);
        }
        if (!pass(passage_->to_node(from_pod, to_node_))) return;
    }
    if (!upstream_) return;
    // A port-forward sends its keepalives only when it is pumped.
    keepalive_at_ = Deadline::after(keepalive_period);
    if (exec_->unsent() >= max_unsent) return;
    std::string raw, to_pod;
    const Result<void> pumped = upstream_->pump(to_node_, raw);
    // After a translation error, no partial value is forwarded.
    if (!pass(passage_->to_client(raw, to_pod))) return;
    if (!to_pod.empty()) exec_->write(to_pod);
    if (!pumped && pumped.error().reason == reasons::closed) {
        node_closed_ = true;
        return exec_->close_input();
    }
    if (!pass(pumped)) return;
    if (!upstream_->connected() && connected_by_.passed())
        pass(fail(ErrorCode::timeout, fmt::format("timed out connecting to {}", target_.name)));
}

}  // namespace redisctl::migrate
