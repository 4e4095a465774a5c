#include "fleet/relay.h"

#include "base/reasons.h"
#include "net/listener.h"

#include <fmt/core.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

namespace redisctl::fleet {

namespace {

// What one side has not taken yet; the other side has to wait then.
constexpr size_t kMostWaiting = 1u << 20;
// A client that has said all may still be waiting for replies, and streams cannot be closed by halves.
constexpr Millis kLastReplies{1'000};
// A port-forward keeps itself alive, when it is given the chance.
constexpr Millis kSilentFor{5'000};

}  // namespace

// Two sockets need two tasks, for a task waits for one; either of them moves everything.
class Relay::Connection {
  public:
    Connection(Dialer& dialer, Fd client, const Node& node, const ListenAt& at, Millis connect_timeout)
        : loop_(dialer.loop()),
          client_(std::move(client)),
          connect_deadline_(Deadline::after(connect_timeout)),
          node_(node.name),
          near_(*this),
          far_(*this),
          passage_(at.passage ? at.passage() : nullptr),
          stream_(dialer.dial(node, at.tls, connect_deadline_)) {
        stream_->set_owner(&far_);
        loop_.add(near_);
        loop_.add(far_);
    }

    ~Connection() {
        loop_.remove(near_);
        loop_.remove(far_);
    }

    bool ended() const { return ended_; }
    const std::optional<Error>& error() const { return error_; }

  private:
    struct Near final : net::Task {
        explicit Near(Connection& connection) : of(connection) {}
        void advance() override { of.move(); }
        net::Interest interest() const override {
            if (of.ended_) return {};
            return {of.client_.get(), !of.client_done_ && of.out_.size() < kMostWaiting, !of.in_.empty()};
        }
        Connection& of;
    };

    struct Far final : net::Task {
        explicit Far(Connection& connection) : of(connection) {}
        void advance() override { of.move(); }
        net::Interest interest() const override {
            if (of.ended_ || of.in_.size() >= kMostWaiting) return {};
            return of.stream_->interest(!of.out_.empty());
        }
        Deadline deadline() const override {
            if (of.ended_) return Deadline::never();
            return of.last_replies_.earlier(of.stream_->connected() ? of.move_again_at_ : of.connect_deadline_);
        }
        Connection& of;
    };

    void move() {
        if (ended_) return;
        move_again_at_ = Deadline::after(kSilentFor);
        read_client();
        if (!ended_ && in_.size() < kMostWaiting) {
            const Result<void> pumped = stream_->pump(out_, passage_ ? raw_ : in_);
            if (!pumped && pumped.error().reason != reasons::closed) error_ = pumped.error();
            far_done_ = !pumped;
            if (passage_) pass(passage_->to_client(raw_, in_));
            raw_.clear();
        }
        if (!ended_) write_client();
        if (ended_) return;
        if (!stream_->connected() && connect_deadline_.passed())
            error_ = Error{ErrorCode::timeout, fmt::format("timed out connecting to {}", node_), {}, {}, {}};
        // What came before the end still belongs to the other side.
        if (client_done_ && last_replies_.is_never()) last_replies_ = Deadline::after(kLastReplies);
        const bool nothing_left = (far_done_ && in_.empty()) || last_replies_.passed();
        if (error_ || nothing_left) end();
    }

    void read_client() {
        std::array<char, 64 * 1024> buffer;
        while (!client_done_ && !ended_ && out_.size() < kMostWaiting) {
            const ssize_t got = ::recv(client_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
            if (got > 0) {
                const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
                if (passage_)
                    pass(passage_->to_node(bytes, out_));
                else
                    out_ += bytes;
            } else if (got == 0) {
                client_done_ = true;
            } else if (errno == EAGAIN) {
                return;
            } else if (errno != EINTR) {
                return end();
            }
        }
    }

    // Half a value is of no use to anybody.
    void pass(const Result<void>& passed) {
        if (passed || error_) return;
        error_ = passed.error();
        in_.clear();
    }

    void write_client() {
        while (!in_.empty()) {
            const ssize_t sent = ::send(client_.get(), in_.data(), in_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
            if (sent > 0) {
                in_.erase(0, static_cast<size_t>(sent));
            } else if (sent < 0 && errno == EAGAIN) {
                return;
            } else if (sent < 0 && errno != EINTR) {
                return end();
            }
        }
    }

    // The relay buries it later: it may be the one that is being advanced.
    void end() {
        ended_ = true;
        client_.reset();
    }

    net::Loop& loop_;
    Fd client_;
    Deadline connect_deadline_;
    std::string node_;
    Near near_;
    Far far_;
    std::unique_ptr<Passage> passage_;
    std::unique_ptr<net::Stream> stream_;
    std::string out_, in_, raw_;  // to the node; to the client; the same before its passage
    Deadline last_replies_ = Deadline::never(), move_again_at_ = Deadline::never();
    bool client_done_ = false, far_done_ = false, ended_ = false;
    std::optional<Error> error_;
};

Result<std::unique_ptr<Relay>> Relay::listen(Dialer& dialer, ListenAt at, Millis connect_timeout) {
    Result<net::Listener> listener = net::listen_on({at.host, at.port});
    if (!listener) {
        Error& error = listener.error();
        if (error.reason == reasons::port_in_use) error.hint = "use another port, or 0 to pick a free port";
        return fail(std::move(error));
    }
    at.port = listener->port;
    return std::unique_ptr<Relay>(new Relay(dialer, std::move(listener->socket), std::move(at), connect_timeout));
}

Relay::Relay(Dialer& dialer, Fd listener, ListenAt at, Millis connect_timeout)
    : dialer_(dialer), listener_(std::move(listener)), at_(std::move(at)), connect_timeout_(connect_timeout) {
    dialer_.loop().add(*this);
}

Relay::~Relay() {
    dialer_.loop().remove(*this);
}

net::Interest Relay::interest() const {
    return {listener_.get(), true, false};
}

void Relay::advance() {
    bury_ended();
    for (;;) {
        auto [client, from] = net::accept_from(listener_);
        if (!client) return;
        if (!node_ || (!at_.only_from.empty() && from != at_.only_from)) continue;
        connections_.push_back(std::make_unique<Connection>(dialer_, std::move(client), *node_, at_, connect_timeout_));
    }
}

void Relay::bury_ended() {
    std::erase_if(connections_, [&](const std::unique_ptr<Connection>& connection) {
        if (!connection->ended()) return false;
        const std::optional<Error>& error = connection->error();
        const auto same = [&](const Error& known) {
            return known.message == error->message && known.cause == error->cause;
        };
        if (error && std::ranges::none_of(errors_, same)) errors_.push_back(*error);
        return true;
    });
}

size_t Relay::lead_to(std::optional<Node> node) {
    bury_ended();
    const bool same =
        node && node_ && node->name == node_->name && node->uid == node_->uid && node->address == node_->address;
    size_t closed = 0;
    if (node && !same) closed = std::exchange(connections_, {}).size();
    node_ = std::move(node);
    return closed;
}

std::vector<Error> Relay::take_errors() {
    bury_ended();
    return std::exchange(errors_, {});
}

size_t Relay::connections() const {
    return static_cast<size_t>(
        std::ranges::count_if(connections_, [](const auto& connection) { return !connection->ended(); }));
}

}  // namespace redisctl::fleet
