#include "net/parsed_credentials.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <atomic>
#include <string>

namespace redisctl::net {

namespace {

std::shared_ptr<BIO> pem_source(std::string_view pem) {
    return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free_all};
}

// Empty if one of them is invalid.
std::vector<std::shared_ptr<X509>> parse_pem_certificates(std::string_view pem) {
    const std::shared_ptr<BIO> source = pem_source(pem);
    std::vector<std::shared_ptr<X509>> certificates;
    while (X509* certificate = PEM_read_bio_X509_AUX(source.get(), nullptr, nullptr, nullptr))
        certificates.emplace_back(certificate, X509_free);
    const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    if (!is_at_end) certificates.clear();
    return certificates;
}

std::shared_ptr<EVP_PKEY> parse_pem_key(std::string_view pem) {
    std::string no_passphrase;  // without one, OpenSSL would prompt at the terminal
    EVP_PKEY* key = PEM_read_bio_PrivateKey(pem_source(pem).get(), nullptr, nullptr, no_passphrase.data());
    ERR_clear_error();
    return {key, EVP_PKEY_free};
}

}  // namespace

bool ParsedCredentials::works_with(std::string_view backend) {
    return backend == std::string("OpenSSL/") + OpenSSL_version(OPENSSL_VERSION_STRING);
}

std::shared_ptr<ParsedCredentials> ParsedCredentials::parse(const TlsOptions& options) {
    static std::atomic<uint64_t> last_id = 0;  // the exporter reads S3 in a thread
    auto parsed = std::make_shared<ParsedCredentials>();
    parsed->source_ = options;
    parsed->id_ = ++last_id;
    parsed->authorities_ = parse_pem_certificates(options.ca_pem);
    if (parsed->authorities_.empty()) return nullptr;
    if (options.cert_pem.empty()) return parsed;

    parsed->chain_ = parse_pem_certificates(options.cert_pem);
    parsed->key_ = parse_pem_key(options.key_pem.reveal());
    if (parsed->chain_.empty() || !parsed->key_) return nullptr;
    const bool is_pair = X509_check_private_key(parsed->chain_.front().get(), parsed->key_.get()) == 1;
    ERR_clear_error();
    return is_pair ? parsed : nullptr;
}

bool ParsedCredentials::was_parsed_from(const TlsOptions& options) const {
    return source_.ca_pem == options.ca_pem && source_.cert_pem == options.cert_pem &&
           source_.key_pem == options.key_pem;
}

bool ParsedCredentials::install(void* ssl_context) const {
    auto* context = static_cast<SSL_CTX*>(ssl_context);
    for (const auto& authority : authorities_) X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
    if (chain_.empty()) return true;
    if (SSL_CTX_use_certificate(context, chain_.front().get()) != 1) return false;
    for (size_t i = 1; i < chain_.size(); i++) SSL_CTX_add1_chain_cert(context, chain_[i].get());
    // Otherwise OpenSSL verifies the certificate in each handshake, only to append a root that the server has anyway.
    const bool has_only_root = authorities_.size() == 1 && X509_self_signed(authorities_.front().get(), 0) == 1;
    if (has_only_root) SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
    return SSL_CTX_use_PrivateKey(context, key_.get()) == 1;
}

}  // namespace redisctl::net
