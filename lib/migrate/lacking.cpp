#include "migrate/lacking.h"

#include "base/text.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <set>

namespace redisctl::migrate {

namespace {

using redis::Request;
using redis::Value;

// Valkey 9 runs scripts by a module of its own, which has no data.
constexpr std::string_view script_engine = "lua";

// Redis 8.2 tells its replicas of a HINCRBYFLOAT as HSETEX (src/t_hash.c hincrbyfloatCommand).
constexpr std::string_view told_otherwise = "hincrbyfloat", told_as = "hsetex";

Result<std::vector<std::vector<Value>>> ask_both(Context& context, const std::vector<fleet::Call>& calls) {
    std::vector<std::vector<Value>> answers;
    for (fleet::Outcome& outcome : context.ask(calls)) {
        TRY(outcome.replies);
        for (const Value& reply : *outcome.replies)
            if (reply.is_error()) return fail(redis::reply_error(reply, "INFO"));
        answers.push_back(std::move(*outcome.replies));
    }
    return answers;
}

std::set<std::string> modules_of(const Value& list) {
    std::set<std::string> names;
    for (const Value& module : list.elements)
        for (size_t i = 0; i + 1 < module.elements.size(); i += 2)
            if (module.elements[i].text == "name") names.insert(module.elements[i + 1].text);
    return names;
}

// "cmdstat_xgroup|create:calls=3,…" → "xgroup"
std::vector<std::string> commands_run(const Value& commandstats) {
    constexpr std::string_view prefix = "cmdstat_";
    std::set<std::string> names;
    for (const auto& [field, numbers] : redis::parse_info(commandstats.text))
        if (field.starts_with(prefix))
            names.insert(lower(field.substr(prefix.size(), field.find('|') - prefix.size())));
    return {names.begin(), names.end()};
}

bool is_write(const Value& command) {
    if (command.elements.size() < 3) return false;
    return std::ranges::any_of(command.elements[2].elements, [](const Value& flag) { return flag.text == "write"; });
}

// Before 6.0 there are none, and not everybody may list them.
std::vector<std::string> missing_users(Context& context, const fleet::Node& source, const fleet::Node& target) {
    const std::vector<fleet::Call> calls{{&source, {{"ACL", "USERS"}}}, {&target, {{"ACL", "USERS"}}}};
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    std::vector<std::string> missing;
    if (!outcomes[0].replies || !outcomes[1].replies || outcomes[1].replies->front().is_error()) return missing;
    const std::vector<Value>& there = outcomes[1].replies->front().elements;
    for (const Value& user : outcomes[0].replies->front().elements)
        if (std::ranges::find(there, user.text, &Value::text) == there.end()) missing.push_back(user.text);
    return missing;
}

}  // namespace

Result<Lacking> lacking_in(Context& context, const fleet::Node& source, const fleet::Node& target) {
    TRY_ASSIGN(const auto first, ask_both(context, {{&source, {{"INFO", "commandstats"}, {"MODULE", "LIST"}}},
                                                    {&target, {{"MODULE", "LIST"}}}}));
    Lacking lacking;
    const std::set<std::string> theirs = modules_of(first[1][0]);
    for (const std::string& module : modules_of(first[0][1]))
        if (!theirs.contains(module) && module != script_engine) lacking.modules.push_back(module);

    lacking.users = missing_users(context, source, target);

    const std::vector<std::string> run = commands_run(first[0][0]);
    if (run.empty()) return lacking;
    Request question{"COMMAND", "INFO"};
    question.insert(question.end(), run.begin(), run.end());
    question.emplace_back(told_as);
    TRY_ASSIGN(const auto known, ask_both(context, {{&source, {question}}, {&target, {question}}}));
    const std::vector<Value>&here = known[0][0].elements, &there = known[1][0].elements;
    if (here.size() != question.size() - 2 || there.size() != here.size()) return lacking;
    const bool says_hsetex = !here.back().elements.empty() && there.back().elements.empty();
    for (size_t i = 0; i < run.size(); i++) {
        const bool unknown = is_write(here[i]) && there[i].elements.empty();
        if (unknown || (says_hsetex && run[i] == told_otherwise)) lacking.commands.push_back(run[i]);
    }
    return lacking;
}

}  // namespace redisctl::migrate
