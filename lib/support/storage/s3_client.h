// Signed requests to one S3 bucket, with retries and temporary credentials.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "base/time.h"
#include "net/curl.h"
#include "net/loop.h"
#include "storage/aws_config.h"

#include <functional>
#include <map>
#include <memory>
#include <pugixml.hpp>
#include <string>
#include <vector>

namespace redisctl::storage {

struct S3Request {
    std::string method = "GET";
    std::string key;  // empty: the bucket
    std::map<std::string, std::string> query = {};
    std::vector<std::string> headers = {};
    std::string body = {};
    bool is_part = false;  // the body is protected by Content-MD5, which is cheaper than signing it
    std::unique_ptr<net::Transfer> transfer = {};  // the latest attempt; it reads `body` in place
};

class S3Client {
  public:
    // A null loop: the client has its own.
    S3Client(AwsConfig config, std::string bucket, Environment environment, net::Loop* loop);

    const std::string& bucket() const { return bucket_; }
    const std::string& server_side_encryption() const { return config_.server_side_encryption; }

    // The request proceeds whenever the loop runs, and must not move. Errors: those of the
    // credential provider.
    Result<void> start(S3Request& request);
    // Starts it if necessary, and waits until it has succeeded. Transient failures are retried with backoff, up to
    // AWS_MAX_ATTEMPTS attempts. Errors: not_found, forbidden or io, with S3's code as the reason; unreachable;
    // timeout; interrupted.
    Result<void> wait(S3Request& request, Deadline deadline = Deadline::never());
    // wait(), and parses the answer. Errors: also io, if its root element is not `root`.
    Result<pugi::xml_document> ask(S3Request& request, const char* root);

  private:
    Result<net::TransferOptions> options_for(const std::string& url);
    Result<void> renew_credentials();
    Result<void> assume_role();
    Result<void> read_container_credentials();
    Result<void> reload_keys();
    void use_temporary_keys(std::string id, Secret secret, Secret token, const std::string& expiration);
    Result<void> retry(S3Request& request, const std::function<Result<void>()>& start_attempt, const std::string& what,
                       Deadline deadline);

    AwsConfig config_;
    const std::string bucket_;
    const Environment environment_;
    net::Loop own_loop_;
    net::Loop& loop_;
    net::TlsOptions tls_;
    Deadline renew_at_;
};

}  // namespace redisctl::storage
