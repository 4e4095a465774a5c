#include "net/direct_tls.h"

#include "base/reasons.h"
#include "net/tls_stream.h"

#include <utility>

namespace redisctl::net {

DirectTls::DirectTls(Loop& loop, TransferOptions plain, HostPort address, TlsOptions tls)
    : loop_(loop), plain_(std::move(plain)), address_(std::move(address)), tls_(std::move(tls)) {
    TransferOptions options = plain_;
    options.url = "https://" + to_string(address_);
    options.tls = &tls_;
    stream_ = std::make_unique<CurlStream>(loop_, options);
}

void DirectTls::set_owner(Task* owner) {
    owner_ = owner;
    stream_->set_owner(owner);
}

Result<void> DirectTls::pump(std::string& out, std::string& in) {
    if (rejection_) return explain_rejection(*rejection_);
    Result<void> pumped = stream_->pump(out, in);
    const bool has_other_name = !pumped && pumped.error().reason == reasons::certificate &&
                                pumped.error().cause.find("subject name") != std::string::npos;
    if (!has_other_name) return pumped;
    rejection_ = std::move(pumped).error();
    stream_ = std::make_unique<TlsStream>(std::make_unique<CurlStream>(loop_, plain_), tls_, server_name());
    stream_->set_owner(owner_);
    return explain_rejection(*rejection_);
}

// libcurl does not say which names the certificate has. A second handshake, which sends no data, does.
Result<void> DirectTls::explain_rejection(const Error& rejection) {
    std::string nothing;
    std::string ignored;
    const Result<void> pumped = stream_->pump(nothing, ignored);
    if (pumped && !stream_->connected()) return {};
    if (pumped || pumped.error().reason != reasons::certificate) return fail(rejection);
    Error error = pumped.error();
    error.message = rejection.message;
    error.cause += ", but not for " + server_name();
    return fail(std::move(error));
}

}  // namespace redisctl::net
