#include "storage/aws_config.h"

#include "base/text.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <initializer_list>
#include <map>
#include <string_view>
#include <utility>

namespace redisctl::storage {

namespace {

// Indented settings below "s3 =" are named "s3.NAME".
using IniSection = std::map<std::string, std::string>;
using IniFile = std::map<std::string, IniSection>;

Result<IniFile> read_ini(const std::string& path) {
    const Result<std::string> read = local_storage()->read_text(path, 1u << 20);
    if (!read && read.error().code != ErrorCode::not_found)
        return fail(ErrorCode::usage, read.error().message, read.error().cause);
    const std::string text = as_utf8(read.value_or(""));
    IniFile file;
    std::string section, parent;
    for (const std::string_view raw : split(text, '\n')) {
        const std::string_view line = trim(raw);
        const size_t equals = line.find_first_of("=:");
        if (line.starts_with('[')) {
            section = trim(line.substr(1, line.find(']') - 1));
            std::erase_if(section, [](char c) { return c == '"' || c == '\''; });  // [profile "my team"]
            parent.clear();
        } else if (equals != std::string_view::npos && line.front() != '#' && line.front() != ';') {
            const std::string name = lower(trim(line.substr(0, equals)));
            const std::string_view value = trim(line.substr(equals + 1));
            if (raw.front() != ' ' && raw.front() != '\t') parent.clear();
            file[section][parent + name] = value;
            if (parent.empty() && value.empty()) parent = name + ".";
        }
    }
    return file;
}

std::string first_set(std::initializer_list<std::string> values) {
    for (const std::string& value : values)
        if (!value.empty()) return value;
    return {};
}

// As in the AWS SDKs, plain HTTP may carry the token only to this machine, or to the agents of ECS and EKS.
bool is_safe_for_token(std::string_view url) {
    constexpr std::string_view plain = "http://";
    if (url.starts_with("https://")) return true;
    if (!url.starts_with(plain)) return false;
    url.remove_prefix(plain.size());
    const std::string_view authority = url.substr(0, url.find('/'));
    if (authority.find('@') != std::string_view::npos) return false;
    const std::string_view host = authority.substr(0, url.starts_with('[') ? url.find(']') + 1 : url.find(':'));
    if (host.starts_with("127.")) return host.find_first_not_of("0123456789.") == std::string_view::npos;
    return host == "localhost" || host == "[::1]" || host == "169.254.170.2" || host == "169.254.170.23" ||
           host == "[fd00:ec2::23]";
}

class AwsConfigReader {
  public:
    explicit AwsConfigReader(const Environment& environment) : environment_(environment) {}

    Result<AwsConfig> read() {
        TRY(read_profile());
        TRY(read_credentials());
        config_.region =
            first_set({variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), profile_["region"], "us-east-1"});
        if (config_.region.find_first_of(":/@#? ") != std::string::npos)
            return fail(ErrorCode::usage, fmt::format("'{}' is not an AWS region", printable(config_.region)));
        config_.ca_bundle = first_set({variable("AWS_CA_BUNDLE"), profile_["ca_bundle"]});
        config_.server_side_encryption = variable("REDISCTL_S3_SSE");
        if (const std::string& sse = config_.server_side_encryption;
            !sse.empty() && sse != "AES256" && sse != "aws:kms" && sse != "aws:kms:dsse")
            return fail(ErrorCode::usage, fmt::format("REDISCTL_S3_SSE has the invalid value '{}'", printable(sse)), {},
                        "set it to AES256, aws:kms or aws:kms:dsse");
        TRY_ASSIGN(config_.s3_endpoint, endpoint("s3", "AWS_ENDPOINT_URL_S3"));
        TRY_ASSIGN(config_.sts_endpoint, endpoint("sts", "AWS_ENDPOINT_URL_STS"));
        // Other stores rarely have a DNS name for each bucket.
        const std::string& style = profile_["s3.addressing_style"];
        config_.virtual_hosts = style == "virtual" || (style != "path" && config_.s3_endpoint == aws_endpoint("s3"));
        return std::move(config_);
    }

  private:
    // A value from a Kubernetes Secret often ends with a newline.
    std::string variable(const char* name) const { return std::string(trim(environment_(name).value_or(""))); }

    Result<void> read_profile() {
        const std::string home = variable("HOME") + "/.aws/";
        TRY_ASSIGN(IniFile settings, read_ini(first_set({variable("AWS_CONFIG_FILE"), home + "config"})));
        TRY_ASSIGN(IniFile keys, read_ini(first_set({variable("AWS_SHARED_CREDENTIALS_FILE"), home + "credentials"})));
        const std::string name = first_set({variable("AWS_PROFILE"), variable("AWS_DEFAULT_PROFILE"), "default"});
        profile_ = keys[name];
        profile_.merge(settings["profile " + name]);
        if (name == "default") profile_.merge(settings[name]);
        if (profile_.empty() && name != "default")
            return fail(ErrorCode::usage, fmt::format("the AWS profile '{}' does not exist", printable(name)), {},
                        "correct or unset AWS_PROFILE");
        services_ = settings["services " + profile_["services"]];
        return {};
    }

    Result<void> read_credentials() {
        if (use_keys(variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")))
            return {};
        if (!config_.key_id.empty())
            return fail(ErrorCode::usage, "AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not");
        config_.token_file = first_set({variable("AWS_WEB_IDENTITY_TOKEN_FILE"), profile_["web_identity_token_file"]});
        config_.role_arn = first_set({variable("AWS_ROLE_ARN"), profile_["role_arn"]});
        config_.session_name =
            first_set({variable("AWS_ROLE_SESSION_NAME"), profile_["role_session_name"], "redisctl"});
        if (!config_.token_file.empty() && !config_.role_arn.empty()) return {};
        // The keys of a profile with a role are only meant for assuming that role.
        if (profile_["role_arn"].empty() &&
            use_keys(profile_["aws_access_key_id"], profile_["aws_secret_access_key"], profile_["aws_session_token"]))
            return {};
        config_.container_url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        if (!config_.container_url.empty() && profile_["role_arn"].empty()) return use_container_endpoint();
        return fail(ErrorCode::usage, "no credentials for S3 were found",
                    "redisctl supports keys from the AWS environment variables or files, web identity tokens, and EKS "
                    "Pod Identity; it does not support SSO, source_profile, credential_process or instance metadata",
                    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; the AWS CLI prints keys, which may expire, with: "
                    "aws configure export-credentials --format env");
    }

    Result<void> use_container_endpoint() {
        config_.key_id.clear();
        config_.container_token_file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        config_.container_token = Secret(variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"));
        if (is_safe_for_token(config_.container_url)) return {};
        return fail(ErrorCode::usage, "AWS_CONTAINER_CREDENTIALS_FULL_URI is not allowed",
                    "plain HTTP is allowed only to a loopback address, or to the agent of ECS or EKS",
                    "use an https:// URL");
    }

    bool use_keys(std::string id, std::string secret, std::string token) {
        config_.key_id = std::move(id);
        config_.secret_key = Secret(std::move(secret));
        config_.session_token = Secret(std::move(token));
        return !config_.key_id.empty() && !config_.secret_key.empty();
    }

    std::string aws_endpoint(const std::string& service) const {
        return fmt::format("https://{}.{}.amazonaws.com{}", service, config_.region,
                           config_.region.starts_with("cn-") ? ".cn" : "");
    }

    Result<std::string> endpoint(const std::string& service, const char* own_variable) {
        std::string url =
            first_set({variable(own_variable), variable("AWS_ENDPOINT_URL"), services_[service + ".endpoint_url"],
                       profile_["endpoint_url"], aws_endpoint(service)});
        while (url.ends_with('/')) url.pop_back();
        if (url.starts_with("https://") || url.starts_with("http://")) return url;
        return fail(ErrorCode::usage, fmt::format("the endpoint '{}' is not a URL", printable(url)), {},
                    "use the format AWS_ENDPOINT_URL=https://HOST:PORT");
    }

    const Environment& environment_;
    IniSection profile_, services_;
    AwsConfig config_;
};

}  // namespace

std::string AwsConfig::bucket_url(const std::string& bucket) const {
    // A wildcard certificate does not match a name with dots, and old bucket names may not be host names.
    if (!virtual_hosts || bucket.find_first_of("._") != std::string::npos || bucket != lower(bucket))
        return s3_endpoint + "/" + bucket;
    return std::string(s3_endpoint).insert(s3_endpoint.find("//") + 2, bucket + ".");
}

Result<AwsConfig> read_aws_config(const Environment& environment) {
    return AwsConfigReader(environment).read();
}

}  // namespace redisctl::storage
