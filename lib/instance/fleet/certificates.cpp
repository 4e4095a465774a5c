#include "fleet/fleet.h"
#include "net/tls_stream.h"

#include <algorithm>

namespace redisctl::fleet {

namespace {

// One TLS handshake that verifies nothing, so that it shows an expired certificate too.
class Handshake final : public net::Task {
  public:
    Handshake(const Node& node, Dialer& dialer, Keyring& keyring, Deadline deadline)
        : node_(node), dialer_(dialer), keyring_(keyring), deadline_(deadline) {
        dialer_.loop().add(*this);
    }
    ~Handshake() override {
        keyring_.forget(*this);
        dialer_.loop().remove(*this);
    }

    bool done() const { return done_; }
    std::optional<net::Validity> validity() const { return stream_ ? stream_->peer_validity() : std::nullopt; }

  private:
    void advance() override {
        if (!stream_ && !done_) connect();
        if (!stream_ || done_) return;
        std::string out, in;
        done_ = !stream_->pump(out, in) || stream_->connected();
    }

    net::Interest interest() const override { return stream_ && !done_ ? stream_->interest(false) : net::Interest{}; }

    void connect() {
        const auto tls = keyring_.tls(node_, *this);
        if (!tls) return;
        done_ = !*tls || !**tls;
        if (done_) return;
        net::TlsOptions options = ***tls;
        options.insecure = true;
        const std::string& host = node_.pod.empty() ? node_.address.host : node_.pod;
        stream_ = std::make_unique<net::TlsStream>(dialer_.dial(node_, std::nullopt, deadline_), options,
                                                   options.server_name.empty() ? host : options.server_name);
        stream_->set_owner(this);
    }

    const Node& node_;
    Dialer& dialer_;
    Keyring& keyring_;
    Deadline deadline_;
    std::unique_ptr<net::TlsStream> stream_;
    bool done_ = false;
};

}  // namespace

std::vector<std::optional<net::Validity>> Fleet::certificates(std::span<const Node* const> nodes, Deadline deadline) {
    std::vector<std::optional<net::Validity>> found;
    found.reserve(nodes.size());
    while (found.size() < nodes.size()) {
        std::vector<std::unique_ptr<Handshake>> batch(std::min(dialer_.in_flight(), nodes.size() - found.size()));
        for (size_t i = 0; i < batch.size(); i++)
            batch[i] = std::make_unique<Handshake>(*nodes[found.size() + i], dialer_, keyring_, deadline);
        (void)dialer_.loop().run([&] { return std::ranges::all_of(batch, &Handshake::done); }, deadline);
        for (const auto& handshake : batch) found.push_back(handshake->validity());
    }
    return found;
}

}  // namespace redisctl::fleet
