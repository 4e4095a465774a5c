#include "session/given_credentials.h"

#include "base/hint.h"
#include "base/input_text.h"
#include "base/text.h"

#include <fmt/core.h>

#include <optional>
#include <string>
#include <utility>

namespace redisctl {

namespace {

Result<std::optional<Secret>> given_password(const PasswordFlags& flags, const Environment& environment) {
    if (!flags.variable.empty()) {
        std::string value = environment(flags.variable.c_str()).value_or("");
        if (!value.empty()) return Secret(std::move(value));
        // The name is not repeated: `--password-env $VARIABLE` passes the password itself.
        return fail(ErrorCode::usage, "the variable of --password-env is not set, or is empty", {},
                    "export the variable, and give its name without '$'");
    }
    if (flags.file.empty() && !flags.from_stdin) return std::nullopt;
    TRY_ASSIGN(std::string text, flags.from_stdin ? text_of_stdin() : text_of_file(flags.file));
    text = without_line_end(std::move(text));
    if (text.empty())
        return fail(ErrorCode::usage, fmt::format("{} contains no password", flags.from_stdin ? "stdin" : flags.file));
    return Secret(std::move(text));
}

}  // namespace

Result<fleet::GivenLogin> given_login(const PasswordFlags& flags, const Environment& environment) {
    fleet::GivenLogin login;
    login.user = flags.user;
    login.password_file = flags.file;
    TRY_ASSIGN(login.password, given_password(flags, environment));
    if (!flags.secret.empty()) {
        const size_t colon = flags.secret.find(':');
        if (colon == 0 || colon == std::string::npos || colon + 1 == flags.secret.size())
            return fail(ErrorCode::usage, fmt::format("invalid Secret reference '{}': expected NAME:KEY", flags.secret),
                        {}, Hint::again("--password-secret", "redis:redis-password"));
        login.secret = fleet::SecretRef{flags.secret.substr(0, colon), flags.secret.substr(colon + 1),
                                        "flag --password-secret", false};
    }
    if (!flags.to_file.empty()) {
        TRY_ASSIGN(std::string text, text_of_file(flags.to_file));
        login.other = Secret(without_line_end(std::move(text)));
        login.other_user = flags.to_user;
    }
    return login;
}

Result<fleet::GivenLogin> given_redis_login(const Globals& globals, const Environment& environment) {
    TRY_ASSIGN(fleet::GivenLogin login, given_login(globals.redis, environment));
    std::string value = environment("REDISCLI_AUTH").value_or("");
    if (value.empty()) return login;
    if (globals.withholds_environment)
        login.withheld_from = globals.system_name;
    else
        login.from_environment = Secret(std::move(value));
    return login;
}

Result<fleet::GivenTls> given_tls(const Globals& globals) {
    fleet::GivenTls tls;
    tls.enabled = globals.uses_tls();
    tls.is_implied = tls.enabled && !globals.tls;
    tls.options.server_name = globals.sni;
    tls.options.insecure = globals.insecure;
    tls.ca_file = globals.cacert;
    tls.cert_file = globals.cert;
    tls.key_file = globals.key;
    if (!globals.cacert.empty()) {
        TRY_ASSIGN(tls.options.ca_pem, text_of_file(globals.cacert));
    }
    if (!globals.cert.empty()) {
        TRY_ASSIGN(tls.options.cert_pem, text_of_file(globals.cert));
    }
    if (!globals.key.empty()) {
        TRY_ASSIGN(std::string key, text_of_file(globals.key));
        tls.options.key_pem = Secret(std::move(key));
    }
    return tls;
}

}  // namespace redisctl
