// What to tell the user when a node refuses the credentials that the keyring has chosen.
#include "base/hint.h"
#include "base/reasons.h"
#include "base/text.h"
#include "fleet/keyring.h"

#include <fmt/core.h>

#include <string>
#include <string_view>

namespace redisctl::fleet {

namespace {

// A plain port waits for the end of the ClientHello as if it were a command, or answers it with an error.
bool may_be_plain_port(const Error& error) {
    return error.reason == reasons::tls || error.reason == reasons::connect_timeout;
}

// The default hint suggests the flags, which is no help to someone who has used one.
void explain_wrong_password(const Node& node, const GivenLogin& flags, Error& error) {
    const std::string user = node.kind == NodeKind::sentinel ? "check --sentinel-user" : "check --user";
    if (flags.secret && !flags.password) error.hint = user + ", and the password in Secret " + flags.secret->name;
    if (!flags.password || flags.password_file.empty()) return;
    error.hint = user + ", and the password in " + flags.password_file;
    const std::string_view password = flags.password->reveal();
    if (trim(password) == password) return;
    error.hint = fmt::format("remove the whitespace before or after the password in {}", flags.password_file);
}

std::string hint_for_second_instance(const Node& node, const GivenLogin& flags, const Error& error) {
    const std::string prefix = node.kind == NodeKind::sentinel ? "--to-sentinel-" : "--to-";
    if (error.reason == reasons::no_password_set)
        return "the new instance needs no password: " + Hint::again(prefix + "password-file", "/dev/null");
    if (flags.other) return fmt::format("check {0}user, and the password of {0}password-file", prefix);
    return "give the new instance's password: " + Hint::again(prefix + "password-file", "FILE");
}

}  // namespace

void Keyring::explain_rejection(const Node& node, Error& error) const {
    if (tls_.is_implied && !node.tls.enabled && may_be_plain_port(error)) {
        if (!error.hint.empty()) error.hint += '\n';
        error.hint +=
            "a certificate flag turns on TLS; for a server without TLS, remove --cacert, --cert, --key, "
            "--sni and --insecure, also from config.yaml";
        return;
    }
    const GivenLogin& flags = given(node);
    const bool is_refused = error.code == ErrorCode::unauthenticated && error.reason != reasons::no_password_set;
    if (hosts_.is_of_second(node)) {
        const bool is_secret_denied = error.code == ErrorCode::forbidden && flags.password && !uses_other(node) &&
                                      !node.pod.empty() && !offered_.contains(node_key(node));
        if (is_refused || error.reason == reasons::no_password_set)
            error.hint = hint_for_second_instance(node, flags, error);
        if (is_secret_denied) error.hint += "\nor " + hint_for_second_instance(node, flags, error);
        return;
    }
    if (is_refused && !flags.withheld_from.empty() && error.reason == "NOAUTH")
        error.hint = fmt::format(
            "-A sends REDISCLI_AUTH only to systems that ask for it: add 'password-env: "
            "REDISCLI_AUTH' or 'password-file: FILE' to '{}' in config.yaml",
            flags.withheld_from);
    if (!trusted_ && (flags.password || flags.secret) && error.code == ErrorCode::unauthenticated) {
        if (error.reason == "NOAUTH") error.message = "the node needs a password, but none was found";
        error.hint =
            "a login from the flags is used only if one instance is selected: " + Hint::again("--instance", "NAME");
    }
    if (trusted_ && error.reason == reasons::wrongpass) explain_wrong_password(node, flags, error);
}

}  // namespace redisctl::fleet
