#include "backup/backup_settings.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "redis/reply_error.h"
#include "redis/sensitive.h"
#include "redis/sentinel_file.h"

#include <fmt/format.h>

#include <optional>

namespace redisctl {

namespace {

constexpr std::string_view settings_part = "config", sentinel_kind = "sentinel";

template <class Process>
std::string head_of(const Process& process, std::string_view of, const backup::Manifest& manifest,
                    redis::Passwords passwords) {
    std::string head =
        fmt::format("# {}, {} {}, at {}: {}, by redisctl\n", printable(process.name), printable(process.view->server),
                    printable(process.view->version), manifest.time, of);
    if (passwords == redis::Passwords::left_out)
        head += fmt::format("# Passwords are omitted: fill in the lines marked {} before you use this file.\n",
                            redis::hidden);
    return head;
}

class AddingSettings {
  public:
    AddingSettings(redis::Passwords passwords, backup::BackupWriter& into) : passwords_(passwords), into_(into) {}

    Result<void> add(const NodeState& state, const Result<std::vector<redis::Value>>& replies) {
        if (!replies) return miss(settings_part, state.name, replies.error());
        const Result<redis::InfoFields> parameters = redis::read_pairs(replies->at(0), "CONFIG");
        if (!parameters) return miss(settings_part, state.name, parameters.error());
        const redis::Value& users = replies->at(1);
        if (users.is_error())
            if (const Error error = redis::reply_error(users, "ACL"); error.reason != reasons::unknown_command)
                into_.miss(settings_part, state.name + " users", error);
        std::vector<std::string> rules;
        for (const redis::Value& line : users.elements)
            if (const auto text = line.as_text()) rules.emplace_back(*text);
        done_++;
        return into_.add(settings_part, state.name, ".conf",
                         head_of(state, "CONFIG GET * and ACL LIST", into_.manifest(), passwords_) +
                             redis::config_file(*parameters, rules, passwords_));
    }

    Result<void> add_sentinel(const SentinelState& state, const Result<std::vector<redis::Value>>& replies) {
        if (!replies) return miss(sentinel_kind, state.name, replies.error());
        Result<redis::SentinelSettings> settings =
            redis::read_sentinel_settings(replies->at(0), replies->at(1), replies->at(2));
        if (!settings) return miss(sentinel_kind, state.name, settings.error());
        settings->port = state.view->tcp_port;
        if (settings->without_own) into_.miss(sentinel_kind, state.name + " settings", *settings->without_own);
        if (settings->without_users) into_.miss(sentinel_kind, state.name + " users", *settings->without_users);
        const std::vector<std::string> untold = redis::not_told(*settings);
        std::string text =
            head_of(state, "SENTINEL CONFIG GET *, SENTINEL MASTERS and ACL LIST", into_.manifest(), passwords_);
        text += fmt::format("# Sentinels do not report these settings, so they are missing here: {}.\n",
                            fmt::join(untold, ", "));
        text += redis::sentinel_file(*settings, passwords_);
        done_++;
        return into_.add(sentinel_kind, state.name, ".sentinel.conf", text, untold);
    }

    Result<void> miss(std::string_view kind, const std::string& node, const Error& error) {
        into_.miss(kind, node, error);
        if (!first_) first_ = error;
        return {};
    }

    Result<void> result() const {
        if (done_ > 0) return {};
        return first_ ? fail(*first_) : fail(ErrorCode::not_found, "none of the specified nodes exists");
    }

  private:
    redis::Passwords passwords_;
    backup::BackupWriter& into_;
    size_t done_ = 0;
    std::optional<Error> first_;
};

// Those of them that are wanted and answered, and what they are asked; the others are noted.
template <class Process>
Result<void> ask_for(const std::vector<Process>& processes, const NodeNames& wanted, std::string_view kind,
                     const std::vector<redis::Request>& questions, AddingSettings& adding,
                     std::vector<fleet::Call>& calls, std::vector<const Process*>& asked) {
    for (const Process& process : processes) {
        if (!wanted.has(process)) continue;
        if (!process.view) {
            TRY(adding.miss(kind, process.name, process.view.error()));
            continue;
        }
        calls.push_back({&process, questions});
        asked.push_back(&process);
    }
    return {};
}

}  // namespace

Result<void> add_settings(Context& context, const Observation& seen, const NodeNames& wanted,
                          redis::Passwords passwords, backup::BackupWriter& into) {
    const InstanceState& state = seen.state();
    AddingSettings adding(passwords, into);
    std::vector<fleet::Call> calls;
    std::vector<const NodeState*> nodes;
    std::vector<const SentinelState*> sentinels;
    TRY(ask_for(state.nodes, wanted, settings_part, {{"CONFIG", "GET", "*"}, {"ACL", "LIST"}}, adding, calls, nodes));
    TRY(ask_for(state.sentinels, wanted, sentinel_kind,
                {{"SENTINEL", "MASTERS"}, {"SENTINEL", "CONFIG", "GET", "*"}, {"ACL", "LIST"}}, adding, calls,
                sentinels));
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    if (interrupt::count() > 0) return fail(ErrorCode::interrupted, "interrupted");
    for (size_t i = 0; i < nodes.size(); i++) TRY(adding.add(*nodes[i], outcomes[i].replies));
    for (size_t i = 0; i < sentinels.size(); i++)
        TRY(adding.add_sentinel(*sentinels[i], outcomes[nodes.size() + i].replies));
    return adding.result();
}

}  // namespace redisctl
