#include "migrate/user_rules.h"

#include "base/text.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <span>
#include <utility>

namespace redisctl::migrate {

namespace {

Result<std::vector<redis::Value>> ask_about_rules(Context& context, const fleet::Node& node,
                                                  std::vector<redis::Request> requests) {
    const fleet::Call call{&node, std::move(requests)};
    return std::move(context.ask(std::span(&call, 1)).front().replies);
}

}  // namespace

std::vector<std::string> rules_of(std::string_view line) {
    std::vector<std::string> rules;
    const std::vector<std::string_view> words = split(line, ' ');
    for (size_t i = 2; i < words.size(); i++) {
        if (!rules.empty() && rules.back().starts_with('(') && !rules.back().ends_with(')'))
            rules.back().append(" ").append(words[i]);
        else if (!words[i].starts_with('#'))
            rules.emplace_back(words[i]);
    }
    return rules;
}

bool may_drop_rule(std::string_view rule, std::string_view error) {
    // Before 7.0 no single subcommand can be denied, and the error is that of an unknown command.
    if (rule.starts_with('-') && rule.find('|') != std::string_view::npos) return false;
    if (rule.starts_with('+') || rule.starts_with('-')) return error.find("Unknown command") != std::string_view::npos;
    return rule == "alldbs" || rule == "&*" || rule.ends_with("sanitize-payload");
}

Result<UnknownRules> try_user_rules(Context& context, const fleet::Node& source, const fleet::Node& target,
                                    const std::vector<std::string>& users) {
    // ACL SETUSER applies all of its rules or none, and names the first invalid one.
    constexpr const char* invalid_rule = "redisctl-probe";
    TRY_ASSIGN(const std::vector<redis::Value> list, ask_about_rules(context, source, {{"ACL", "LIST"}}));
    if (list.front().is_error()) return fail(redis::reply_error(list.front(), "ACL LIST"));
    std::vector<redis::Request> probes;
    for (const std::string& user : users)
        for (const redis::Value& line : list.front().elements)
            if (line.text.starts_with(fmt::format("user {} ", user)))
                for (std::string& rule : rules_of(line.text))
                    probes.push_back({"ACL", "SETUSER", user, "reset", std::move(rule), invalid_rule});
    UnknownRules unknown;
    if (probes.empty()) return unknown;
    TRY_ASSIGN(const std::vector<redis::Value> replies, ask_about_rules(context, target, probes));
    for (size_t i = 0; i < probes.size(); i++) {
        const std::string &user = probes[i][2], &rule = probes[i][4], &error = replies[i].text;
        if (error.find(invalid_rule) != std::string::npos) continue;
        if (replies[i].error_word() != "ERR") return fail(redis::reply_error(replies[i], "ACL SETUSER"));
        if (may_drop_rule(rule, error))
            unknown.dropped.push_back(rule);
        else
            unknown.refused.push_back(printable(fmt::format("{}: {}", user, rule)));
    }
    return unknown;
}

}  // namespace redisctl::migrate
