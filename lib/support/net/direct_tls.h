// A TLS connection to a host, made by libcurl, which parses the certificates once for all connections.
#pragma once

#include "base/result.h"
#include "net/curl_stream.h"
#include "net/endpoint.h"
#include "net/loop.h"

#include <memory>
#include <optional>
#include <string>

namespace redisctl::net {

class DirectTls final : public Stream {
  public:
    // `plain`: the options of a connection to `address` without TLS.
    DirectTls(Loop& loop, TransferOptions plain, HostPort address, TlsOptions tls);

    Result<void> pump(std::string& out, std::string& in) override;
    bool connected() const override { return !rejection_ && stream_->connected(); }
    Interest interest(bool sending) const override { return stream_->interest(sending); }
    void set_owner(Task* owner) override;

  private:
    const std::string& server_name() const { return tls_.server_name.empty() ? address_.host : tls_.server_name; }
    Result<void> explain_rejection(const Error& rejection);

    Loop& loop_;
    TransferOptions plain_;
    HostPort address_;
    TlsOptions tls_;  // libcurl uses the certificates in place
    Task* owner_ = nullptr;
    std::unique_ptr<Stream> stream_;
    std::optional<Error> rejection_;  // libcurl's, of the server's name
};

}  // namespace redisctl::net
