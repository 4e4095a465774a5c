#include "migrate/translation.h"

#include "base/text.h"
#include "migrate/relay_ports.h"
#include "net/own_address.h"
#include "redis/translated_copy.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::migrate {

namespace {

constexpr Millis errors_every{200}, progress_interval{5'000}, connect_in{5'000};
// Not one of fleet/relay_port.h: those mark a migration that is relayed throughout.
constexpr uint16_t port_in_pod = 16377;

Error cannot(std::string cause) {
    return {ErrorCode::refused, "the RDB cannot be converted", std::move(cause), {}, "TRANSLATION"};
}

class Carried final : public fleet::Passage {
  public:
    Carried(bool translated, uint64_t* passed) : passed_(passed) {
        if (translated) copy_.emplace();
    }

    Result<void> to_node(std::string_view bytes, std::string& out) override { return replica_.feed(bytes, out); }
    Result<void> to_client(std::string_view bytes, std::string& out) override {
        if (passed_ != nullptr) *passed_ += bytes.size();
        if (copy_) return copy_->feed(bytes, out);
        out += bytes;
        return {};
    }

  private:
    uint64_t* passed_;
    redis::NamelessReplica replica_;
    std::optional<redis::TranslatedCopy> copy_;
};

}  // namespace

std::unique_ptr<fleet::Passage> carried(bool translated, uint64_t* passed) {
    return std::make_unique<Carried>(translated, passed);
}

Result<std::unique_ptr<Translation>> Translation::start(Context& context, const fleet::Node& source,
                                                        const fleet::Node& target, bool is_dry_run) {
    if (context.tls(source)) return fail(cannot("the old instance uses TLS"));
    std::unique_ptr<Translation> made(new Translation(context, {"127.0.0.1", port_in_pod}));
    if (!context.dialer().forwards(target)) {
        TRY(made->listen_here(source, target));
        return made;
    }
    const Result<void> listening = is_dry_run ? Result<void>() : made->listen_in_pod(source, target);
    if (listening) return made;
    const Error& error = listening.error();
    if (error.code == ErrorCode::interrupted) return fail(error);
    const std::string cause = fmt::format("redisctl is outside the cluster, and cannot relay it into pod {}: {}",
                                          target.pod, error.cause.empty() ? error.message : error.cause);
    return fail(cannot(cause).with_hint("on a machine that the pods can reach: " + Hint::again("--via", "direct")));
}

Result<void> Translation::listen_here(const fleet::Node& source, const fleet::Node& target) {
    TRY_ASSIGN(const net::Route route, net::route_to(target.address));
    const auto passage = [this] { return carried(true, &passed_); };
    TRY_ASSIGN(relay_, fleet::Relay::listen(context_.dialer(), {route.own, 0, route.peer, passage}, connect_in));
    address_ = {route.own, relay_->port()};
    relay_->lead_to(source);
    return {};
}

Result<void> Translation::listen_in_pod(const fleet::Node& source, const fleet::Node& target) {
    const auto passage = [this] { return carried(true, &passed_); };
    TRY_ASSIGN(pod_relay_, open_pod_relay(context_, target, source, port_in_pod, passage));
    TRY(context_.loop().run([this] { return error_ || pod_relay_->is_open(); }, Deadline::after(3 * connect_in)));
    if (error_) return fail(*error_);
    return {};
}

Translation::Translation(Context& context, net::HostPort address)
    : context_(context),
      address_(std::move(address)),
      look_at_(Deadline::after(errors_every)),
      report_at_(Deadline::after(progress_interval)) {
    context_.loop().add(*this);
}

Translation::~Translation() {
    context_.loop().remove(*this);
}

void Translation::advance() {
    look_at_ = Deadline::after(errors_every);
    if (error_) return;
    if (pod_relay_) error_ = pod_relay_->take_error();
    if (const std::vector<Error> errors = relay_ ? relay_->take_errors() : std::vector<Error>(); !errors.empty())
        error_ = errors.front();
    // Reject reconnects: the target would restart the resync and fail at the same value.
    if (error_ && relay_) relay_->lead_to(std::nullopt);
    if (error_) pod_relay_.reset();
    if (!report_at_.passed() || passed_ == 0) return;
    report_at_ = Deadline::after(progress_interval);
    context_.messages().progress(fmt::format("full resync: {} sent", human_bytes(passed_)));
}

}  // namespace redisctl::migrate
