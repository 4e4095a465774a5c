#include "storage/s3_client.h"

#include "base/input_text.h"
#include "base/json_parse.h"
#include "base/json_values.h"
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
#include <ctime>
#include <optional>
#include <utility>

namespace redisctl::storage {

namespace {

constexpr Millis s3_connect_timeout{10'000}, first_backoff{200}, longest_backoff{10'000};
constexpr int64_t default_attempts = 6;
// STS grants an hour by default, and at least 15 minutes.
constexpr std::chrono::seconds credentials_used_for{600}, between_failed_renewals{30};

std::string query_string(const std::map<std::string, std::string>& query) {
    std::vector<std::string> pairs;
    pairs.reserve(query.size());
    for (const auto& [name, value] : query) pairs.push_back(name + "=" + url_escaped(value));
    return fmt::format("{}", fmt::join(pairs, "&"));
}

constexpr std::string_view expired_token = "ExpiredToken";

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
    if (code == "RequestTimeTooSkewed") error.hint = "correct this machine's clock";
    if (code == expired_token) error.hint = "renew the AWS credentials";
    if (status / 100 == 3 || code == "AuthorizationHeaderMalformed") {
        const std::string region = transfer.header("x-amz-bucket-region");
        error.hint = "set AWS_REGION to " + (region.empty() ? "the region of the bucket" : printable(region));
    }
    const bool is_transient = (status >= 500 && status != 501) || status == 200 || status == 408 || status == 429 ||
                              code == "RequestTimeout" || code == "BadDigest" || code == "IDPCommunicationError" ||
                              code == "Throttling";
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

// Keys are renewed before they expire, so the old ones still work after a failure.
Result<void> S3Client::renew_credentials() {
    Result<void> renewed;
    if (!config_.container_url.empty())
        renewed = read_container_credentials();
    else if (!config_.token_file.empty() && !config_.role_arn.empty())
        renewed = assume_role();
    else
        renewed = reload_keys();
    if (renewed || config_.key_id.empty() || renewed.error().code == ErrorCode::interrupted) return renewed;
    renew_at_ = Deadline::after(between_failed_renewals);
    return {};
}

// Another program may have written new keys to the credentials file.
Result<void> S3Client::reload_keys() {
    TRY_ASSIGN(AwsConfig current, read_aws_config(environment_));
    config_.key_id = std::move(current.key_id);
    config_.secret_key = std::move(current.secret_key);
    config_.session_token = std::move(current.session_token);
    renew_at_ = Deadline::never();
    return {};
}

void S3Client::use_temporary_keys(std::string id, Secret secret, Secret token, const std::string& expiration) {
    config_.key_id = std::move(id);
    config_.secret_key = std::move(secret);
    config_.session_token = std::move(token);
    std::chrono::seconds used_for = credentials_used_for;
    if (const std::optional<int64_t> expires = parse_rfc3339(expiration))
        used_for = std::min(used_for, std::chrono::seconds(std::max<int64_t>(1, (*expires - std::time(nullptr)) / 2)));
    renew_at_ = Deadline::after(used_for);
}

// https://docs.aws.amazon.com/sdkref/latest/guide/feature-container-credentials.html
Result<void> S3Client::read_container_credentials() {
    std::string token(config_.container_token.reveal());
    if (!config_.container_token_file.empty()) {
        TRY_ASSIGN(token, text_of_file(config_.container_token_file));
    }
    token = std::string(trim(token));
    if (token.find_first_of("\r\n") != std::string::npos)
        return fail(ErrorCode::usage, "the container authorization token has more than one line");
    S3Request request{.key = {}};
    const auto get = [&]() -> Result<void> {
        TRY_ASSIGN(net::TransferOptions options, options_for(config_.container_url));
        options.proxy.clear();  // the endpoint is on this machine, and a proxy would see the token
        options.authorization = token;
        request.transfer = std::make_unique<net::Transfer>(loop_, options, nullptr);
        return {};
    };
    const std::string what = "reading the container credentials";
    if (Result<void> read = retry(request, get, what, Deadline::never()); !read)
        return fail(std::move(read).error().with_hint("check AWS_CONTAINER_CREDENTIALS_FULL_URI and its token"));
    const Json keys = parse_json(request.transfer->body());
    if (text_at(keys, "AccessKeyId").empty() || text_at(keys, "SecretAccessKey").empty())
        return fail(ErrorCode::io, what + " failed", "the response has no credentials");
    use_temporary_keys(text_at(keys, "AccessKeyId"), Secret(text_at(keys, "SecretAccessKey")),
                       Secret(text_at(keys, "Token")), text_at(keys, "Expiration"));
    return {};
}

// The token's file is read each time, because Kubernetes replaces it.
Result<void> S3Client::assume_role() {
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
    use_temporary_keys(keys.child_value("AccessKeyId"), Secret(keys.child_value("SecretAccessKey")),
                       Secret(keys.child_value("SessionToken")), keys.child_value("Expiration"));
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
    const auto start_attempt = [&] { return start(request); };
    Result<void> done = retry(request, start_attempt, what, deadline);
    // Stores differ in their code for expired keys, so any refusal of temporary keys is a reason to renew them.
    if (done || !request.transfer || config_.session_token.empty()) return done;
    if (done.error().code != ErrorCode::forbidden && done.error().reason != expired_token) return done;
    const Secret refused = config_.session_token;
    TRY(renew_credentials());
    if (config_.session_token == refused) return done;
    request.transfer.reset();
    return retry(request, start_attempt, what, deadline);
}

Result<pugi::xml_document> S3Client::ask(S3Request& request, const char* root) {
    TRY(wait(request));
    pugi::xml_document xml;
    if (xml.load_string(request.transfer->body().c_str()) && xml.child(root)) return xml;
    return fail(ErrorCode::io, fmt::format("{} does not respond like an S3 server", printable(config_.s3_endpoint)),
                fmt::format("its response has no {}", root), "check the endpoint (AWS_ENDPOINT_URL)");
}

}  // namespace redisctl::storage
