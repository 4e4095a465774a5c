#include "migrate/translation.h"

#include "base/text.h"
#include "net/own_address.h"
#include "redis/translated_copy.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::migrate {

namespace {

constexpr Millis errors_every{200}, progress_interval{5'000}, connect_in{5'000};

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
                                                        const fleet::Node& target) {
    if (!target.pod.empty() && context.route() != "direct") return fail(cannot("a pod cannot reach this machine"));
    if (context.tls(source)) return fail(cannot("the old instance uses TLS"));
    TRY_ASSIGN(const net::Route route, net::route_to(target.address));
    std::unique_ptr<Translation> made(new Translation(context, {route.own, 0}));
    const auto passage = [passed = &made->passed_] { return carried(true, passed); };
    TRY_ASSIGN(made->relay_, fleet::Relay::listen(context.dialer(), {route.own, 0, route.peer, passage}, connect_in));
    made->address_.port = made->relay_->port();
    made->relay_->lead_to(source);
    return made;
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
    if (!relay_) return;
    look_at_ = Deadline::after(errors_every);
    if (const std::vector<Error> errors = relay_->take_errors(); !errors.empty() && !error_) {
        error_ = errors.front();
        // Reject reconnects: the target would restart the resync and fail at the same value.
        relay_->lead_to(std::nullopt);
    }
    if (!report_at_.passed() || passed_ == 0) return;
    report_at_ = Deadline::after(progress_interval);
    context_.messages().progress(fmt::format("full resync: {} sent", human_bytes(passed_)));
}

}  // namespace redisctl::migrate
