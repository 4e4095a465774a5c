// A CA, a client certificate and its key, parsed once for all connections. libcurl would parse them for each, and with
// OpenSSL 3.0 that costs about as much as the handshake.
#pragma once

#include "net/endpoint.h"

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

struct evp_pkey_st;
struct x509_st;

namespace redisctl::net {

class ParsedCredentials {
  public:
    // Whether libcurl's TLS library, such as "OpenSSL/3.0.19", is the one that redisctl has loaded.
    static bool works_with(std::string_view backend);
    // nullptr without a CA, or if something is invalid: libcurl then gets the text, and reports the error.
    static std::shared_ptr<ParsedCredentials> parse(const TlsOptions& options);

    bool was_parsed_from(const TlsOptions& options) const;
    uint64_t id() const { return id_; }  // unique in the process
    // Adds them to an SSL_CTX. False if OpenSSL refuses them, for example as too weak.
    bool install(void* ssl_context) const;

  private:
    TlsOptions source_;
    uint64_t id_ = 0;
    std::vector<std::shared_ptr<x509_st>> authorities_, chain_;
    std::shared_ptr<evp_pkey_st> key_;
};

}  // namespace redisctl::net
