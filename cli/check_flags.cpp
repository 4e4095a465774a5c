#include "base/hint.h"
#include "base/text.h"
#include "cli/flags.h"
#include "cli/qualified_names.h"
#include "rules/codes/finding_codes.h"
#include "rules/codes/named_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

namespace redisctl::cli {

namespace {

constexpr uint16_t kRedisPort = 6379, kSentinelPort = 26379;

struct Given {
    bool given;
    std::string_view flag;
};

// Fails when two of them are given, naming both.
Result<void> at_most_one(std::initializer_list<Given> flags, std::string_view why) {
    const Given* first = nullptr;
    for (const Given& flag : flags) {
        if (!flag.given) continue;
        if (first)
            return fail(ErrorCode::usage, fmt::format("{} and {} cannot be used together", first->flag, flag.flag),
                        std::string(why), "use only one of them");
        first = &flag;
    }
    return {};
}

Result<void> needs(Given flag, Given other) {
    if (flag.given && !other.given) return fail(ErrorCode::usage, fmt::format("{} needs {}", flag.flag, other.flag));
    return {};
}

std::unexpected<Error> of_flag(std::string_view flag, Error error) {
    error.message = fmt::format("{}: {}", flag, error.message);
    return fail(std::move(error));
}

Result<void> check_password(const PasswordFlags& password, std::string_view prefix) {
    std::string file = fmt::format("--{}password-file", prefix), in = fmt::format("--{}password-stdin", prefix),
                secret = fmt::format("--{}password-secret", prefix);
    TRY(at_most_one({{!password.file.empty(), file},
                     {!password.variable.empty(), "--password-env"},
                     {password.from_stdin, in},
                     {!password.secret.empty(), secret}},
                    "a password can come from only one source"));
    auto parts = split(password.secret, ':');
    if (!password.secret.empty() && (parts.size() != 2 || parts[0].empty() || parts[1].empty()))
        return fail(ErrorCode::usage,
                    fmt::format("{}: '{}' is not a valid Secret reference", secret, printable(password.secret)), {},
                    fmt::format("write it as NAME:KEY: {} redis:redis-password", secret));
    return {};
}

struct Scheme {
    std::string_view begin;
    bool tls;
};
constexpr std::array schemes{Scheme{"redis://", false}, Scheme{"rediss://", true}, Scheme{"valkey://", false},
                             Scheme{"valkeys://", true}};

// "redis://db1:6379/0", as applications have it, is db1:6379. `tls` becomes true for rediss://.
Result<std::string_view> without_url(std::string_view text, std::string_view flag, bool& tls) {
    if (text.starts_with("unix://")) text.remove_prefix(std::string_view("unix://").size());
    // The error must not repeat the password. StackExchange.Redis writes "HOST,password=…".
    if (!text.starts_with('/') && (text.find('@') != text.npos || lower(text).starts_with("password=")))
        return fail(
            ErrorCode::usage, fmt::format("{}: the address must not contain a user or password", flag),
            "other users of this machine can read command-line arguments",
            fmt::format("use {} HOST:PORT, and put the password in REDISCLI_AUTH or pass --password-file FILE", flag));
    for (const Scheme& scheme : schemes) {
        if (!text.starts_with(scheme.begin)) continue;
        tls = tls || scheme.tls;
        text.remove_prefix(scheme.begin.size());
        return text.substr(0, text.find_first_of("/?"));
    }
    return text;
}

// Several may stand in one value, parted by commas.
Result<std::vector<net::HostPort>> addresses(const std::vector<std::string>& texts, std::string_view flag,
                                             uint16_t port, bool& tls) {
    std::vector<net::HostPort> result;
    for (const std::string& text : texts)
        for (const std::string_view one : split(text, ',')) {
            TRY_ASSIGN(const std::string_view plain, without_url(trim(one), flag, tls));
            auto address = net::parse_host_port(plain, port);
            if (!address) return of_flag(flag, std::move(address).error());
            if (std::find(result.begin(), result.end(), *address) == result.end())
                result.push_back(std::move(*address));
        }
    return result;
}

// Nothing of Kubernetes goes with hosts that the user names.
Result<void> check_hosts(const TypedFlags& typed) {
    for (Given host : {Given{!typed.hosts.empty(), "--host"}, Given{!typed.sentinels.empty(), "--sentinel"}})
        for (Given other : {Given{!typed.ns.empty(), "-n"},
                            {typed.all_namespaces, "-A"},
                            {!typed.selector.empty(), "-l"},
                            {typed.via == "port-forward", "--via port-forward"},
                            {!typed.context.empty(), "--context"},
                            {!typed.kubeconfig.empty(), "--kubeconfig"},
                            {!typed.as.empty(), "--as"},
                            {!typed.tls_server_name.empty(), "--tls-server-name"},
                            {typed.insecure_skip_tls_verify, "--insecure-skip-tls-verify"},
                            {!typed.redis.secret.empty(), "--password-secret"},
                            {!typed.sentinel.secret.empty(), "--sentinel-password-secret"}})
            TRY(at_most_one({host, other}, "--host and --sentinel work without Kubernetes"));
    return {};
}

Result<void> check_together(const TypedFlags& typed) {
    TRY(check_hosts(typed));
    std::string format = "-o " + typed.format;
    TRY(at_most_one({{typed.json, "--json"}, {!typed.format.empty() && typed.format != "json", format}},
                    "only one output format is possible"));
    TRY(at_most_one({{typed.quiet, "-q"}, {typed.verbose, "-v"}}, "quiet and verbose output are mutually exclusive"));
    TRY(at_most_one(
        {{typed.redis.from_stdin, "--password-stdin"}, {typed.sentinel.from_stdin, "--sentinel-password-stdin"}},
        "only one password can be read from stdin"));
    TRY(check_password(typed.redis, ""));
    TRY(check_password(typed.sentinel, "sentinel-"));
    TRY(needs({!typed.redis.to_user.empty(), "--to-user"}, {!typed.redis.to_file.empty(), "--to-password-file"}));
    TRY(needs({!typed.sentinel.to_user.empty(), "--to-sentinel-user"},
              {!typed.sentinel.to_file.empty(), "--to-sentinel-password-file"}));
    TRY(needs({!typed.cert.empty(), "--cert"}, {!typed.key.empty(), "--key"}));
    TRY(needs({!typed.key.empty(), "--key"}, {!typed.cert.empty(), "--cert"}));
    TRY(needs({!typed.as_groups.empty(), "--as-group"}, {!typed.as.empty(), "--as"}));
    if (!typed.ns.empty() && !is_namespace_name(typed.ns))
        return fail(ErrorCode::usage, fmt::format("invalid namespace '{}'", printable(typed.ns)),
                    "a namespace name may contain only lowercase letters, digits and '-'", "kubectl get namespaces");
    return {};
}

Result<std::vector<std::string>> finding_codes_of(const std::vector<std::string>& words) {
    std::vector<std::string> codes;
    for (const rules::FindingCode& code : rules::finding_codes()) codes.emplace_back(code.code);
    std::vector<std::string> out;
    for (const std::string& word : words) {
        const std::string code = rules::finding_code_for(word);
        if (std::ranges::find(codes, code) == codes.end()) {
            if (const rules::NamedCheck* check = rules::find_named_check(word))
                return fail(ErrorCode::usage, fmt::format("--ignore: '{}' is not a finding", printable(word)),
                            "it is a check that can refuse a change",
                            fmt::format("to proceed despite that check, use --override {}", check->name));
            const auto meant = nearest(code, codes);
            return fail(ErrorCode::usage,
                        fmt::format("--ignore: unknown finding code '{}'{}", printable(word),
                                    meant ? fmt::format("; did you mean '{}'?", *meant) : std::string()),
                        {}, "to list all codes: redisctl explain");
        }
        out.push_back(code);
    }
    return out;
}

}  // namespace

Result<CheckedFlags> check(const TypedFlags& typed) {
    TRY(check_together(typed));
    CheckedFlags checked;
    Globals& globals = checked.globals;
    globals.ns = typed.ns;
    globals.context = typed.context;
    globals.kubeconfig = typed.kubeconfig;
    globals.as = typed.as;
    globals.as_groups = typed.as_groups;
    globals.selector = typed.selector;
    globals.tls_server_name = typed.tls_server_name;
    globals.insecure_skip_tls_verify = typed.insecure_skip_tls_verify;
    globals.all_namespaces = typed.all_namespaces;
    globals.instance = typed.instance;
    globals.master_name = typed.master_name;
    globals.system = typed.system;
    globals.nodes = typed.nodes;
    globals.tls = typed.tls;
    TRY_ASSIGN(globals.hosts, addresses(typed.hosts, "--host", kRedisPort, globals.tls));
    TRY_ASSIGN(globals.sentinels, addresses(typed.sentinels, "--sentinel", kSentinelPort, globals.tls));
    globals.named_addresses = globals.hosts;
    globals.named_addresses.append_range(globals.sentinels);
    if (!globals.without_kubernetes() && split_qualified_name(globals.instance)) {
        // As in kubectl, -A overrides -n.
        if (std::exchange(globals.all_namespaces, false)) globals.ns.clear();
        TRY(take_namespace(globals.instance, globals.ns, "-n"));
    }
    globals.via = typed.via == "port-forward" ? fleet::Via::port_forward
                  : typed.via == "direct"     ? fleet::Via::direct
                                              : fleet::Via::automatic;
    globals.redis = typed.redis;
    globals.sentinel = typed.sentinel;
    globals.insecure = typed.insecure;
    globals.cacert = typed.cacert;
    globals.cert = typed.cert;
    globals.key = typed.key;
    globals.sni = typed.sni;
    if (!typed.request_timeout.empty()) {
        auto duration = parse_duration(typed.request_timeout);
        if (!duration) return of_flag("--request-timeout", std::move(duration).error());
        globals.request_timeout = *duration;
    }
    if (!typed.timeout.empty()) {
        auto duration = parse_duration(typed.timeout);
        if (!duration) return of_flag("--timeout", std::move(duration).error());
        if (*duration <= Millis(0) || *duration > std::chrono::hours(24 * 365))
            return fail(ErrorCode::usage, fmt::format("--timeout: '{}' is out of range", printable(typed.timeout)),
                        "it must be greater than 0 and at most one year", "--timeout 10s");
        globals.timeout = *duration;
    }
    globals.config_file = typed.config;
    globals.typed = typed.words;
    globals.own_typed = typed.own_words;
    globals.fail_on_warning = typed.fail_on == "warning";
    TRY_ASSIGN(globals.ignored, finding_codes_of(typed.ignored));

    checked.prints_result = typed.format == result_format;
    checked.format = output::parse_format(typed.format).value_or(output::Format::table);
    if (typed.json || checked.prints_result) checked.format = output::Format::json;
    const auto value = [&] { return std::string_view(typed.format).substr(format_name(checked.format).size()); };
    if (checked.format == output::Format::json_path) {
        TRY_ASSIGN(checked.path, output::JsonPath::parse(value()));
    } else if (checked.format == output::Format::custom_columns) {
        TRY_ASSIGN(checked.columns, output::parse_custom_columns(value()));
    }
    checked.headers = typed.no_headers ? output::Headers::hidden : output::Headers::shown;
    checked.color = typed.color == "always"  ? output::ColorWhen::always
                    : typed.color == "never" ? output::ColorWhen::never
                                             : output::ColorWhen::automatic;
    checked.traces = typed.traces;
    checked.read_only = typed.read_only;
    checked.verbosity = typed.quiet     ? output::Verbosity::quiet
                        : typed.verbose ? output::Verbosity::verbose
                                        : output::Verbosity::normal;
    return checked;
}

}  // namespace redisctl::cli
