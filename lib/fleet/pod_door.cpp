#include "fleet/pod_door.h"

#include "base/reasons.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::fleet {

namespace {

// What the pod has not taken yet; the other side has to wait then.
constexpr size_t most_waiting = 4u << 20;
constexpr Millis again_at_once{50}, again_later{1'000}, silent_for{5'000};

// Images of Debian have perl, those of Alpine a busybox, whose nc cannot listen on the loopback alone. Both end with
// their input, so that nothing stays when redisctl is gone.
constexpr const char* listen = R"(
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
echo "it has neither perl nor nc" >&2; exit 127)";

}  // namespace

PodDoor::PodDoor(Dialer& dialer, kube::Client& client, DoorPlace place, Node leads_to,
                 std::optional<net::TlsOptions> tls, std::function<std::unique_ptr<Passage>()> passage,
                 Millis connect_timeout)
    : dialer_(dialer),
      client_(client),
      place_(std::move(place)),
      leads_to_(std::move(leads_to)),
      tls_(std::move(tls)),
      make_passage_(std::move(passage)),
      connect_timeout_(connect_timeout),
      open_at_(Deadline::after(Millis(0))) {
    dialer_.loop().add(*this);
}

PodDoor::~PodDoor() {
    dialer_.loop().remove(*this);
}

net::Interest PodDoor::interest() const {
    if (!far_ || far_ended_ || !near_ || near_->unsent() >= most_waiting) return {};
    return far_->interest(!to_far_.empty());
}

Deadline PodDoor::deadline() const {
    if (!near_) return open_at_;
    if (!far_ || far_ended_) return Deadline::never();
    return far_->connected() ? move_again_at_ : connected_by_;
}

void PodDoor::open() {
    said_.clear();
    near_ = std::make_unique<kube::PodExec>(client_,
                                            kube::ExecQuestion{place_.ns,
                                                               place_.pod,
                                                               place_.containers[container_],
                                                               {"sh", "-c", listen, "sh", std::to_string(place_.port)}},
                                            Deadline::after(connect_timeout_));
    near_->set_owner(this);
}

void PodDoor::close(Millis again_in) {
    near_.reset(), far_.reset(), passage_.reset();
    to_far_.clear();
    open_ = far_ended_ = false;
    open_at_ = Deadline::after(again_in);
}

// A connection that ended is nothing to tell of: a replica closes it whenever it begins anew.
void PodDoor::judge_end() {
    if (std::exchange(open_, false)) return close(again_at_once);
    const Result<int>& result = near_->result();
    std::string cause = said_.substr(0, said_.find_last_not_of('\n') + 1);
    if (!result) cause = result.error().message + (result.error().cause.empty() ? "" : ": " + result.error().cause);
    const bool lacks_program = result ? *result == 127 : result.error().reason == reasons::no_such_program;
    if (lacks_program && container_ + 1 < place_.containers.size()) {
        container_++;
        return close(Millis(0));
    }
    error_ = Error{result ? ErrorCode::refused : result.error().code,
                   fmt::format("cannot listen on port {} in pod {}", place_.port, place_.pod), std::move(cause),
                   result ? "" : result.error().hint, "DOOR"};
    container_ = 0;
    close(again_later);
}

void PodDoor::advance() {
    if (!near_) {
        if (open_at_.passed()) open();
        return;
    }
    said_ += near_->take_error_output();
    open_ = open_ || said_.find("listening\n") != said_.npos;
    carry();
    if (near_ && near_->ended() && !near_->has_output()) judge_end();
}

bool PodDoor::pass(const Result<void>& passed) {
    if (passed) return true;
    error_ = passed.error();
    close(again_at_once);
    return false;
}

void PodDoor::carry() {
    const std::string said = near_->take_output();
    if (far_ended_) {
        // What came before the end still belongs to the pod. Its program ends with its input, where it can be told.
        if (!near_->closes_input() && near_->unsent() == 0) close(again_at_once);
        return;
    }
    if (!said.empty()) {
        if (!far_) {
            connected_by_ = Deadline::after(connect_timeout_);
            passage_ = make_passage_();
            far_ = dialer_.dial(leads_to_, tls_, connected_by_);
            far_->set_owner(this);
        }
        if (!pass(passage_->to_node(said, to_far_))) return;
    }
    if (!far_) return;
    // A port-forward keeps itself alive, when it is given the chance.
    move_again_at_ = Deadline::after(silent_for);
    if (near_->unsent() >= most_waiting) return;
    std::string raw, to_near;
    const Result<void> pumped = far_->pump(to_far_, raw);
    // Half a value is of no use to anybody.
    if (!pass(passage_->to_client(raw, to_near))) return;
    if (!to_near.empty()) near_->write(to_near);
    if (!pumped && pumped.error().reason == reasons::closed) {
        far_ended_ = true;
        return near_->close_input();
    }
    if (!pass(pumped)) return;
    if (!far_->connected() && connected_by_.passed())
        pass(fail(ErrorCode::timeout, fmt::format("no connection to {} in time", leads_to_.name)));
}

}  // namespace redisctl::fleet
