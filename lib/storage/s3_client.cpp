#include "storage/s3_client.h"

#include "base/input_text.h"
#include "base/reasons.h"
#include "base/sha256.h"
#include "base/text.h"
#include "kube/login/proxy.h"
#include "kube/resource.h"
#include "storage/storage.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace redisctl::storage {

namespace {

constexpr Millis s3_connect_timeout{10'000}, first_backoff{200}, longest_backoff{10'000};
constexpr int64_t default_attempts = 6;
// STS grants an hour by default, and at least 15 minutes.
constexpr std::chrono::minutes credentials_used_for{10};

std::string query_string(const std::map<std::string, std::string>& query) {
    std::vector<std::string> pairs;
    pairs.reserve(query.size());
    for (const auto& [name, value] : query) pairs.push_back(name + "=" + url_escaped(value));
    return fmt::format("{}", fmt::join(pairs, "&"));
}

struct HttpFailure {
    Error error;
    bool is_transient;
};

// CompleteMultipartUpload can fail after it has sent the status 200, so the answer to a POST is always parsed.
std::optional<HttpFailure> failure_of(net::Transfer& transfer, bool is_post, const std::string& what) {
    if (!transfer.result()) {
        Error error = transfer.result().error();
        const bool is_transient = error.reason != reasons::certificate;
        error.hint = is_transient ? "check the endpoint (AWS_ENDPOINT_URL)"
                                  : "set AWS_CA_BUNDLE to the store's CA certificate file";
        return HttpFailure{std::move(error), is_transient};
    }
    const int status = transfer.status();
    if (status / 100 == 2 && !is_post) return std::nullopt;
    pugi::xml_document xml;
    xml.load_buffer(transfer.body().data(), transfer.body().size());
    const pugi::xml_node said = (xml.child("ErrorResponse") ? xml.child("ErrorResponse") : xml.root()).child("Error");
    if (status / 100 == 2 && !said) return std::nullopt;
    const std::string code = printable(said.child_value("Code"));
    Error error{ErrorCode::io, what + " failed", fmt::format("HTTP {}", status), {}, code};
    if (said) error.cause += fmt::format(", {}: {}", code, printable(said.child_value("Message")));
    if (status == 404) error.code = ErrorCode::not_found;
    if (status == 401 || status == 403) {
        error.code = ErrorCode::forbidden;
        error.hint = "check the AWS credentials and their permissions";
    }
    if (status / 100 == 3 || code == "AuthorizationHeaderMalformed") {
        const std::string region = transfer.header("x-amz-bucket-region");
        error.hint = "set AWS_REGION to " + (region.empty() ? "the region of the bucket" : printable(region));
    }
    const bool is_transient = (status >= 500 && status != 501) || status == 200 || status == 408 || status == 429 ||
                              code == "RequestTimeout" || code == "BadDigest" || code == "IDPCommunicationError";
    return HttpFailure{std::move(error), is_transient};
}

}  // namespace

S3Client::S3Client(AwsConfig config, std::string bucket, Environment environment, net::Loop* loop)
    : config_(std::move(config)),
      bucket_(std::move(bucket)),
      environment_(std::move(environment)),
      loop_(loop != nullptr ? *loop : own_loop_),
      renew_at_(config_.key_id.empty() ? Deadline::after(Millis(0)) : Deadline::never()) {}

Result<net::TransferOptions> S3Client::options_for(const std::string& url) {
    if (tls_.ca_pem.empty() && !config_.ca_bundle.empty()) {
        Result<std::string> pem = local_storage()->read_text(config_.ca_bundle, 4u << 20);
        if (!pem) return fail(ErrorCode::usage, pem.error().message, pem.error().cause, "correct AWS_CA_BUNDLE");
        tls_.ca_pem = std::move(*pem);
    }
    kube::Proxy proxy =
        kube::proxy_for(url, "", [this](const std::string& name) { return environment_(name.c_str()); });
    net::TransferOptions options;
    options.url = url;
    options.tls = url.starts_with("https:") ? &tls_ : nullptr;
    options.proxy = std::move(proxy.url);
    options.proxy_source = std::move(proxy.source);
    options.connect_deadline = Deadline::after(s3_connect_timeout);
    options.bulk = true;
    return options;
}

// The token's file is read each time, because Kubernetes replaces it.
Result<void> S3Client::renew_credentials() {
    TRY_ASSIGN(const std::string token, text_of_file(config_.token_file));
    S3Request request{.method = "POST", .key = {}};
    request.body = query_string({{"Action", "AssumeRoleWithWebIdentity"},
                                 {"RoleArn", config_.role_arn},
                                 {"RoleSessionName", config_.session_name},
                                 {"Version", "2011-06-15"},
                                 {"WebIdentityToken", std::string(trim(token))}});
    const auto post = [&]() -> Result<void> {
        TRY_ASSIGN(net::TransferOptions options, options_for(config_.sts_endpoint + "/"));
        options.method = request.method;
        options.body = request.body;
        request.transfer = std::make_unique<net::Transfer>(loop_, options, nullptr);
        return {};
    };
    const std::string what = "assuming the role " + printable(config_.role_arn);
    TRY(retry(request, post, what, Deadline::never()));
    pugi::xml_document xml;
    xml.load_string(request.transfer->body().c_str());
    const pugi::xml_node keys = xml.first_child().child("AssumeRoleWithWebIdentityResult").child("Credentials");
    if (!keys) return fail(ErrorCode::io, what + " failed", "the response has no credentials");
    config_.key_id = keys.child_value("AccessKeyId");
    config_.secret_key = Secret(keys.child_value("SecretAccessKey"));
    config_.session_token = Secret(keys.child_value("SessionToken"));
    renew_at_ = Deadline::after(credentials_used_for);
    return {};
}

Result<void> S3Client::start(S3Request& request) {
    if (renew_at_.passed()) TRY(renew_credentials());
    std::string url = config_.bucket_url(bucket_);
    if (!request.key.empty())
        for (const std::string_view segment : split(request.key, '/')) url += "/" + url_escaped(segment);
    if (!request.query.empty()) url += "?" + query_string(request.query);
    TRY_ASSIGN(net::TransferOptions options, options_for(url));
    options.method = request.method;
    options.body = request.body;
    options.headers = request.headers;
    options.headers.push_back("x-amz-content-sha256: " +
                              (request.is_part ? "UNSIGNED-PAYLOAD" : sha256_of(request.body)));
    // libcurl's default is a form, which some stores then parse.
    if (request.method != "GET") options.headers.emplace_back("Content-Type: application/octet-stream");
    if (!config_.session_token.empty())
        options.headers.push_back(fmt::format("x-amz-security-token: {}", config_.session_token.reveal()));
    const net::AwsSignature signature{config_.region, "s3", config_.key_id, config_.secret_key};
    options.signature = &signature;
    request.transfer = std::make_unique<net::Transfer>(loop_, options, nullptr);
    return {};
}

Result<void> S3Client::retry(S3Request& request, const std::function<Result<void>()>& start_attempt,
                             const std::string& what, Deadline deadline) {
    const int64_t attempts = parse_int(environment_("AWS_MAX_ATTEMPTS").value_or("")).value_or(default_attempts);
    Millis backoff = first_backoff;
    for (int64_t attempt = 1;; attempt++) {
        if (!request.transfer) TRY(start_attempt());
        TRY(loop_.run([&] { return request.transfer->finished(); }, deadline));
        std::optional<HttpFailure> failure = failure_of(*request.transfer, request.method == "POST", what);
        if (!failure) return {};
        if (!failure->is_transient || attempt >= attempts || deadline.left() < backoff) {
            if (attempt > 1) failure->error.cause += fmt::format(" ({} attempts)", attempt);
            return fail(std::move(failure->error));
        }
        request.transfer.reset();
        TRY(loop_.pause(Deadline::after(backoff)));
        backoff = std::min(2 * backoff, longest_backoff);
    }
}

Result<void> S3Client::wait(S3Request& request, Deadline deadline) {
    const std::string what = fmt::format("{} s3://{}/{}", request.method, bucket_, printable(request.key));
    return retry(
        request, [&] { return start(request); }, what, deadline);
}

Result<pugi::xml_document> S3Client::ask(S3Request& request, const char* root) {
    TRY(wait(request));
    pugi::xml_document xml;
    if (xml.load_string(request.transfer->body().c_str()) && xml.child(root)) return xml;
    return fail(ErrorCode::io, fmt::format("{} does not respond like an S3 server", printable(config_.s3_endpoint)),
                fmt::format("its response has no {}", root), "check the endpoint (AWS_ENDPOINT_URL)");
}

}  // namespace redisctl::storage
