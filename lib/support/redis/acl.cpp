#include "redis/acl.h"

#include "base/sha256.h"
#include "base/text.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <charconv>
#include <span>

#include <fnmatch.h>

namespace redisctl::redis {

namespace {

AclUser read_acl_rules(std::span<const std::string_view> rules) {
    AclUser user;
    user.selectors.emplace_back();
    bool has_channel_rules = false;
    for (std::string_view rule : rules) {
        if (!rule.starts_with('#')) user.rules.append(user.rules.empty() ? "" : " ").append(rule);
        if (rule.starts_with('(')) {
            rule.remove_prefix(1);
            user.selectors.emplace_back();
        }
        if (user.selectors.size() > 1 && rule.ends_with(')')) rule.remove_suffix(1);
        AclSelector& selector = user.selectors.back();
        user.enabled = user.enabled || rule == "on";
        user.no_password = user.no_password || rule == "nopass";
        has_channel_rules = has_channel_rules || rule == "resetchannels" || rule.starts_with('&');
        if (rule.starts_with('#')) user.password_hashes.emplace(rule.substr(1));
        if (rule.starts_with('~') || rule.starts_with('%')) selector.keys.emplace(rule);
        if (rule.starts_with('&')) selector.channels.emplace(rule);
        if (rule.starts_with('+') || rule.starts_with('-')) selector.commands.append(rule).append(" ");
    }
    if (!has_channel_rules) user.selectors.front().channels.emplace("&*");  // Redis 6.0 does not restrict channels
    return user;
}

// From Valkey 9.2 on, "role=a,b" gives a user the selectors of those roles (src/acl.c ACLSelectorIteratorNext).
void add_roles(AclUser& user, const AclUsers& roles) {
    constexpr std::string_view prefix = "role=";
    for (const std::string_view rule : split(user.rules, ' ')) {
        if (!rule.starts_with(prefix)) continue;
        for (const std::string_view name : split(rule.substr(prefix.size()), ','))
            if (const auto role = roles.find(name); role != roles.end())
                user.selectors.append_range(role->second.selectors);
    }
}

// Whether `granted` permits all that `needed` does, as far as their spelling shows: "~a*" covers "%R~app:*".
bool covers_pattern(const std::string& granted, const std::string& needed) {
    const size_t own = granted.find_first_of("~&") + 1, other = needed.find_first_of("~&") + 1;
    if (own > 1 && granted.substr(0, own) != needed.substr(0, other)) return false;
    const std::string glob = granted.substr(own), name = needed.substr(other);
    if (name.find_first_of("*?[\\") == name.npos) return fnmatch(glob.c_str(), name.c_str(), 0) == 0;
    return glob == name || (glob.ends_with('*') && name.starts_with(glob.substr(0, glob.size() - 1)));
}

}  // namespace

bool AclUser::accepts(const Secret& password) const {
    return enabled && (no_password || password_hashes.contains(sha256_of(password.reveal())));
}

std::vector<std::string> AclUser::lacks(std::string_view command, const std::vector<std::string>& categories,
                                        const AclSelector& needed) const {
    std::vector<AclSelector> permitting = selectors;
    std::erase_if(permitting, [&](const AclSelector& one) { return !rules_permit(one.commands, command, categories); });
    std::vector<std::string> lacking;
    if (permitting.empty()) {
        lacking.push_back("+" + std::string(command));
        permitting = {selectors.front()};  // where that rule would go
    }
    const auto is = [&](const char* category) { return std::ranges::count(categories, category) > 0; };
    if (!is("@pubsub") && !is("@read") && !is("@write") && !is("@scripting")) return lacking;
    const auto patterns = is("@pubsub") ? &AclSelector::channels : &AclSelector::keys;
    for (const std::string& pattern : needed.*patterns) {
        const auto covers = [&](const std::string& granted) { return covers_pattern(granted, pattern); };
        if (std::ranges::none_of(permitting,
                                 [&](const auto& one) { return std::ranges::any_of(one.*patterns, covers); }))
            lacking.push_back(pattern);
    }
    return lacking;
}

bool AclSelector::operator==(const AclSelector& other) const {
    return keys == other.keys && channels == other.channels &&
           std::ranges::is_permutation(split(commands, ' '), split(other.commands, ' '));
}

bool AclUser::operator==(const AclUser& other) const {
    return enabled == other.enabled && no_password == other.no_password && password_hashes == other.password_hashes &&
           selectors == other.selectors;
}

Result<AclUsers> read_acl_users(const Value& reply) {
    if (reply.is_error()) return fail(reply_error(reply, "ACL LIST"));
    TRY_ASSIGN(const auto* lines, reply.as_array());
    AclUsers users, roles;
    for (const Value& line : *lines) {
        const std::vector<std::string_view> words = split(line.text, ' ');
        if (words.size() < 2) continue;
        if (words[0] == "user") users.emplace(words[1], read_acl_rules(std::span(words).subspan(2)));
        if (words[0] == "role") roles.emplace(words[1], read_acl_rules(std::span(words).subspan(2)));
    }
    for (auto& [name, user] : users) add_roles(user, roles);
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
            if (name == "age-seconds") std::from_chars(text.data(), text.data() + text.size(), denial.age_seconds);
            if (name == "count") denial.count = entry.elements[i + 1].as_integer().value_or(1);
            if (name != "client-info") continue;
            denial.of_sentinel = text.find(" name=sentinel-") != std::string::npos;
            denial.of_redisctl = text.find(" name=redisctl:") != std::string::npos;
            for (const std::string_view field : split(text, ' '))
                if (field.starts_with("addr=")) denial.client = field.substr(5);
        }
    }
    return denials;
}

}  // namespace redisctl::redis
