#include "changes/executor/passwords.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "redis/acl.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace redisctl::changes {

namespace {

bool is_given(const PasswordAt& at) {
    return !at.node.empty() || !at.secret.empty() || !at.file.empty();
}

}  // namespace

Result<Send> with_password(InstanceClient& client, const SendPassword& send) {
    TRY_ASSIGN(const Secret password, client.password(send.password));
    if (is_given(send.spared)) {
        TRY_ASSIGN(const Secret spared, client.password(send.spared));
        if (spared == password)
            return fail(Error{ErrorCode::refused, "redisctl itself logs in with the password being removed", "",
                              "log in with the other password: --password-file FILE", "PASSWORD_IN_USE"});
    }
    Send filled{send.to};
    for (Send::To& to : filled.to)
        for (Words& words : to.commands)
            for (std::string& word : words)
                if (const size_t at = word.find(SendPassword::blank); at != word.npos)
                    word.replace(at, SendPassword::blank.size(), password.reveal());
    return filled;
}

// A line of ACL LIST is "user NAME RULE…", and ACL SETUSER takes these rules as they are (redis src/acl.c
// ACLDescribeUser).
Result<Send> with_rules(InstanceClient& client, const CopyUsers& copy, Deadline deadline) {
    TRY_ASSIGN(const auto replies, client.ask_one({copy.from, {{"ACL", "LIST"}}}, deadline));
    const redis::Value& list = replies.front();
    if (list.is_error()) return fail(redis::reply_error(list, "ACL LIST"));
    std::vector<Words> commands;
    for (const redis::Value& line : list.elements) {
        const std::vector<std::string_view> words = split(line.text, ' ');
        if (words.size() < 2 || std::ranges::find(copy.users, words[1]) == copy.users.end()) continue;
        const std::string name = copy.as_user.empty() ? std::string(words[1]) : copy.as_user;
        Words& command = commands.emplace_back(Words{"ACL", "SETUSER", name});
        if (!copy.only_passwords) command.emplace_back("reset");
        for (const std::string_view rule : std::span(words).subspan(2)) {
            if (!copy.only_passwords) {
                if (std::ranges::count(copy.dropped_rules, rule) == 0) command.emplace_back(rule);
            } else if (rule.starts_with('#')) {
                // The order tells which password is the new one. Removing and adding a hash moves it to the end.
                const std::string hash(rule.substr(1));
                command.insert(command.end(), {'#' + hash, '!' + hash, '#' + hash});
            }
        }
        command.insert(command.end(), copy.more_rules.begin(), copy.more_rules.end());
    }
    Send send;
    if (!commands.empty())
        for (const std::string& node : copy.to) send.to.push_back({node, commands});
    return send;
}

Result<Holds> holds(InstanceClient& client, const PasswordKept& condition) {
    const Result<Secret> password = client.password(condition.password);
    if (!password && password.error().code != ErrorCode::not_found) return fail(password.error());
    return Holds::yes_if(password.has_value() == condition.kept,
                         password ? "the new password is still stored" : password.error().message);
}

Result<Holds> holds(InstanceClient& client, const SamePassword& condition) {
    TRY_ASSIGN(const Secret one, client.password(condition.one));
    TRY_ASSIGN(const Secret other, client.password(condition.other));
    const PasswordAt& at = condition.one;
    return Holds::yes_if(one == other,
                         fmt::format("{} has a different password", at.node.empty() ? at.secret : at.node));
}

Result<Holds> holds(InstanceClient& client, const LogsIn& condition, Deadline deadline) {
    TRY_ASSIGN(const Secret password, client.password(condition.password));
    const redis::Login login{condition.user == "default" ? "" : condition.user, password, false};
    const Answer answer = client.ask_as({condition.node, {{"PING"}}}, login, deadline);
    if (!answer && answer.error().code != ErrorCode::unauthenticated) return fail(answer.error());
    return Holds::yes_if(answer.has_value() == condition.accepted,
                         fmt::format("{} {} the new password", condition.node, answer ? "still accepts" : "rejects"));
}

Result<Holds> holds(InstanceClient& client, const OnePassword& condition, Deadline deadline) {
    TRY_ASSIGN(const auto replies, client.ask_one({condition.node, {{"ACL", "GETUSER", condition.user}}}, deadline));
    const Result<redis::UserPasswords> user = redis::read_user_passwords(replies.front());
    // A user that does not exist has no second password either.
    if (!user && user.error().code == ErrorCode::not_found)
        return Holds::yes_if(condition.expected, fmt::format("{} has no user {}", condition.node, condition.user));
    TRY(user);
    return Holds::yes_if((user->hashes.size() == 1) == condition.expected,
                         fmt::format("{} accepts {} passwords", condition.node, user->hashes.size()));
}

Result<void> watch_logins(InstanceClient& client, const WatchLogins& watch) {
    const Ask ask{watch.node, {{"ACL", "LOG"}, {"CONFIG", "GET", "acllog-max-len"}}};
    const TimePoint started = SteadyClock::now();
    for (const Deadline end = Deadline::after(Millis(watch.duration_ms)); !end.passed();) {
        TRY(client.pause(Millis(100)));
        if (interrupt::count() > 0) return fail(ErrorCode::interrupted, "interrupted");
        // Taken before the request, so an entry from before the start never counts.
        const std::chrono::duration<double> elapsed = SteadyClock::now() - started;
        TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, Millis(3'000)));
        if (replies[0].is_error() || redis::config_get_value(replies[1]) == "0")
            return fail(ErrorCode::refused, fmt::format("cannot check for failed logins on {}", watch.node),
                        replies[0].is_error() ? replies[0].text : "acllog-max-len is 0", Hint::again("--trial", "0s"));
        for (const redis::AclDenial& denial : redis::read_acl_log(replies[0]))
            if (denial.reason == "auth" && denial.user == watch.user && denial.age_seconds < elapsed.count())
                return fail(Error{
                    ErrorCode::conflict,
                    fmt::format("{} cannot log in to {} without the old password", denial.client, watch.node),
                    "a short-lived client, such as HAProxy's health check or a cron job, still uses the old password",
                    "give that client the new password, and try again", "LOGINS_FAIL"});
    }
    return {};
}

Result<std::optional<redis::Login>> login_for_sentinels(InstanceClient& client, const std::string& node) {
    TRY_ASSIGN(std::optional<redis::Login> ours, client.login(node));
    if (!ours || ours->user.empty() || ours->user == "default") return ours;
    const Ask ask{node,
                  {{"ACL", "GETUSER", "default"},
                   {"CONFIG", "GET", "requirepass"},
                   {"CONFIG", "GET", "masteruser"},
                   {"CONFIG", "GET", "masterauth"}}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, Millis(3'000)));
    const Result<redis::UserPasswords> user = redis::read_user_passwords(replies[0]);
    if (const std::string password = redis::config_get_value(replies[1]); !password.empty() && (!user || user->enabled))
        return redis::Login{"", Secret(password)};
    if (const std::string password = redis::config_get_value(replies[3]); !password.empty())
        return redis::Login{redis::config_get_value(replies[2]), Secret(password)};
    return std::nullopt;
}

}  // namespace redisctl::changes
