#include "redis/acl.h"

#include "base/sha256.h"
#include "base/text.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <span>

#include <fnmatch.h>

namespace redisctl::redis {

namespace {

AclUser read_acl_rules(std::span<const std::string_view> rules) {
    AclUser user;
    user.commands.emplace_back();
    bool has_channel_rules = false;
    for (std::string_view rule : rules) {
        if (rule.starts_with('(')) {
            rule.remove_prefix(1);
            user.commands.emplace_back();
        }
        if (user.commands.size() > 1 && rule.ends_with(')')) rule.remove_suffix(1);
        user.enabled = user.enabled || rule == "on";
        user.no_password = user.no_password || rule == "nopass";
        has_channel_rules = has_channel_rules || rule == "resetchannels" || rule.starts_with('&');
        if (rule.starts_with('#')) user.password_hashes.emplace(rule.substr(1));
        if (rule.starts_with('~') || rule.starts_with('%')) user.keys.emplace(rule);
        if (rule.starts_with('&')) user.channels.emplace(rule);
        if (rule.starts_with('+') || rule.starts_with('-')) user.commands.back().append(rule).append(" ");
    }
    if (!has_channel_rules) user.channels.emplace("&*");  // Redis 6.0 does not restrict channels
    return user;
}

}  // namespace

bool AclUser::accepts(const Secret& password) const {
    return enabled && (no_password || password_hashes.contains(sha256_of(password.reveal())));
}

bool AclUser::may_run(std::string_view command, const std::vector<std::string>& categories) const {
    return std::ranges::any_of(commands,
                               [&](const std::string& rules) { return rules_permit(rules, command, categories); });
}

bool AclUser::may_use_channel(const std::string& channel) const {
    return std::ranges::any_of(
        channels, [&](const std::string& pattern) { return fnmatch(pattern.c_str() + 1, channel.c_str(), 0) == 0; });
}

bool AclUser::operator==(const AclUser& other) const {
    const auto same_rules = [](const std::string& a, const std::string& b) {
        return std::ranges::is_permutation(split(a, ' '), split(b, ' '));
    };
    return enabled == other.enabled && no_password == other.no_password && password_hashes == other.password_hashes &&
           keys == other.keys && channels == other.channels && std::ranges::equal(commands, other.commands, same_rules);
}

Result<AclUsers> read_acl_users(const Value& reply) {
    if (reply.is_error()) return fail(reply_error(reply, "ACL LIST"));
    TRY_ASSIGN(const auto* lines, reply.as_array());
    AclUsers users;
    for (const Value& line : *lines)
        if (const std::vector<std::string_view> words = split(line.text, ' '); words.size() >= 2)
            users.emplace(words[1], read_acl_rules(std::span(words).subspan(2)));
    return users;
}

bool rules_permit(std::string_view rules, std::string_view command, const std::vector<std::string>& categories) {
    bool permitted = false;
    const std::string_view parent = command.substr(0, command.find('|'));
    for (const std::string_view rule : split(rules, ' ')) {
        if (rule.size() < 2) continue;
        const std::string name = lower(rule.substr(1));
        if (name == "@all" || name == parent || name == command || std::ranges::count(categories, name) > 0)
            permitted = rule.front() == '+';
    }
    return permitted;
}

bool UserPasswords::has(const Secret& password) const {
    return std::ranges::count(hashes, sha256_of(password.reveal())) > 0;
}

bool UserPasswords::is_newest(const Secret& password) const {
    return !hashes.empty() && hashes.back() == sha256_of(password.reveal());
}

Result<UserPasswords> read_user_passwords(const Value& reply) {
    if (reply.is_error()) return fail(reply_error(reply, "ACL GETUSER"));
    if (reply.elements.empty()) return fail(ErrorCode::not_found, "there is no such user");
    UserPasswords user;
    for (size_t i = 0; i + 1 < reply.elements.size(); i += 2)
        for (const Value& word : reply.elements[i + 1].elements) {
            if (reply.elements[i].text == "flags" && word.text == "on") user.enabled = true;
            if (reply.elements[i].text == "passwords") user.hashes.push_back(word.text);
        }
    return user;
}

std::vector<AclDenial> read_acl_log(const Value& reply) {
    std::vector<AclDenial> denials;
    denials.reserve(reply.elements.size());
    for (const Value& entry : reply.elements) {
        AclDenial& denial = denials.emplace_back();
        for (size_t i = 0; i + 1 < entry.elements.size(); i += 2) {
            const std::string &name = entry.elements[i].text, &text = entry.elements[i + 1].text;
            if (name == "reason") denial.reason = text;
            if (name == "object") denial.object = text;
            if (name == "username") denial.user = text;
            if (name == "age-seconds") denial.age_seconds = parse_int(text.substr(0, text.find('.'))).value_or(0);
            if (name != "client-info") continue;
            denial.of_redisctl = text.find(" name=redisctl:") != std::string::npos;
            for (const std::string_view field : split(text, ' '))
                if (field.starts_with("addr=")) denial.client = field.substr(5);
        }
    }
    return denials;
}

}  // namespace redisctl::redis
