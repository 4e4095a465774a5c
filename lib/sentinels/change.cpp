#include "sentinels/change.h"

#include "base/text.h"
#include "health/sentinel_look.h"
#include "redis/command_facts.h"
#include "sentinels/reset.h"
#include "sentinels/set.h"
#include "sentinels/sync.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace redisctl::sentinels {

namespace {

using changes::Check;
using changes::Plan;

constexpr Millis failover_ends_in{20'000}, look_again_in{500};

// What both changes have around their own checks and plan.
class SentinelChange {
  public:
    SentinelChange(Context& context, const SentinelChangeOptions& options, changes::ChangeObserver& observer,
                   const char* command)
        : context_(context), options_(options), change_(context, command, observer, options.parent) {}

    // A failover of theirs is waited for: it ends within its own time, and no change can begin before.
    Result<CouncilFacts> look() {
        TRY_ASSIGN(seen_, look_at_sentinels(context_));
        const Millis patience = std::min(failover_ends_in, context_.globals().timeout.value_or(failover_ends_in));
        for (const Deadline end = Deadline::after(change_.is_dry_run() ? Millis(0) : patience);
             is_failing_over() && !end.passed();) {
            context_.messages().progress("waiting until the Sentinels finish their failover");
            TRY(context_.loop().pause(Deadline::after(look_again_in)));
            TRY_ASSIGN(seen_, look_at_sentinels(context_));
        }
        context_.messages().progress({});
        const auto& instances = seen_.look.found.inventory.instances;
        if (instances.size() != 1) {
            std::vector<std::string> names;
            for (const fleet::Instance& instance : instances) names.push_back(instance.full_name());
            return fail(ErrorCode::not_found,
                        fmt::format("found {} instances with Sentinels, but this command works on one at a time",
                                    instances.size()),
                        fmt::format("there are: {}", fmt::join(names, ", ")),
                        fmt::format("--instance {}", instances.front().name));
        }
        CouncilFacts facts{seen_.look.pictures.front(), seen_.councils.front()};
        if (std::none_of(facts.picture.sentinels.begin(), facts.picture.sentinels.end(),
                         [](const auto& sentinel) { return sentinel.view.has_value(); }))
            return fail(*facts.picture.sentinels.front().error);
        // What they remember is not known, and nothing is changed there.
        for (const auto& sentinel : facts.picture.sentinels)
            if (sentinel.error)
                result_.report.warnings.push_back(
                    Error{sentinel.error->code, fmt::format("{} is skipped: it does not answer", sentinel.name),
                          sentinel.error->message, sentinel.error->hint, std::string(sentinel.error->name())});
        change_.examined(instance(), facts.picture);
        for (const std::string& name : options_.sentinels)
            if (!facts.index_of(name)) {
                std::vector<std::string> names;
                for (const auto& sentinel : facts.picture.sentinels) names.push_back(sentinel.name);
                return fail(ErrorCode::not_found, fmt::format("there is no Sentinel {}", printable(name)),
                            fmt::format("there are: {}", fmt::join(names, ", ")), "redisctl sentinel");
            }
        return facts;
    }

    bool is_failing_over() const {
        return std::ranges::any_of(seen_.look.pictures, [](const topology::Picture& picture) {
            return std::ranges::any_of(picture.sentinels, [](const topology::SentinelPicture& sentinel) {
                return sentinel.master && redis::has_flag(sentinel.master->flags, "failover_in_progress");
            });
        });
    }

    const fleet::Instance& instance() const { return seen_.look.found.inventory.instances.front(); }

    // `kept`: what somebody may have wanted to change, and why it stays.
    changes::OperationResult nothing_to_do(const std::map<std::string, std::string>& kept = {}) {
        for (const auto& [name, why] : kept)
            result_.report.warnings.push_back({ErrorCode::timeout, fmt::format("{}: {}", name, why), {}, {}, {}});
        return change_.nothing_to_do();
    }

    Result<changes::Ended> run(Plan plan, std::vector<Check> checks) {
        plan.checks = std::move(checks);
        for (const Error& warning : result_.report.warnings) plan.notes.push_back(warning.message);
        return change_.run(std::move(plan), {});
    }

  private:
    Context& context_;
    const SentinelChangeOptions& options_;
    changes::Change change_;
    SentinelLook seen_;
    changes::OperationResult& result_ = change_.result();
};

// nullopt: the master does not say.
std::optional<std::vector<std::string>> renamed_on(Context& context, const CouncilFacts& facts,
                                                   const fleet::Instance& instance) {
    const auto& names = commands_of_sentinel();
    redis::Request request{"COMMAND", "INFO"};
    request.insert(request.end(), names.begin(), names.end());
    for (const fleet::Node& node : instance.nodes) {
        if (node.name != facts.council.master) continue;
        const fleet::Call call{&node, {request}};
        const std::vector<fleet::Outcome> outcomes = context.ask(std::span(&call, 1));
        if (!outcomes[0].replies) return std::nullopt;
        const redis::Value& reply = outcomes[0].replies->front();
        if (reply.is_error() || reply.elements.size() != names.size()) return std::nullopt;
        std::vector<std::string> renamed;
        for (size_t i = 0; i < names.size(); i++)
            if (!redis::is_known(reply.elements[i])) renamed.push_back(names[i]);
        return renamed;
    }
    return std::nullopt;
}

}  // namespace

Result<changes::Ended> reset_sentinels(Context& context, const SentinelChangeOptions& options,
                                       changes::ChangeObserver& observer) {
    const ResetWish wish{options.sentinels, options.overrides, options.patience};
    SentinelChange change(context, options, observer, "sentinel reset");
    TRY_ASSIGN(CouncilFacts facts, change.look());
    for (topology::CouncilMember& member : facts.council.members)
        for (auto* list : {&member.replicas, &member.sentinels})
            for (topology::Recalled& one : *list)
                if (options.is_gone && options.is_gone(one.told.host)) one.standing = topology::Standing::ghost;
    if (to_reset(facts, wish).empty() && unread(facts, wish).empty()) return change.nothing_to_do(not_gone_yet(facts));
    TRY_ASSIGN(std::vector<Check> checks, reset_checks(facts, wish));
    return change.run(plan_reset(facts, wish), std::move(checks));
}

Result<changes::Ended> sync_sentinels(Context& context, const SentinelChangeOptions& options,
                                      changes::ChangeObserver& observer) {
    SentinelChange change(context, options, observer, "sentinel sync");
    TRY_ASSIGN(const CouncilFacts facts, change.look());
    const Agreement agreement =
        agreement_of(facts, options.sentinels.empty() ? std::string() : options.sentinels.back());
    if (in_step(facts, agreement)) return change.nothing_to_do();
    const SyncWish wish{options.overrides, options.patience, renamed_on(context, facts, change.instance())};
    TRY_ASSIGN(std::vector<Check> checks, sync_checks(facts, agreement, wish));
    return change.run(plan_sync(facts, agreement, wish), std::move(checks));
}

Result<changes::Ended> set_on_sentinels(Context& context, const SentinelChangeOptions& options, const std::string& name,
                                        const std::string& value, changes::ChangeObserver& observer) {
    TRY_ASSIGN(const SentinelSetting setting, read_sentinel_setting(name, value));
    SentinelChange change(context, options, observer, "sentinel set");
    TRY_ASSIGN(const CouncilFacts facts, change.look());
    if (is_set_everywhere(facts, setting)) return change.nothing_to_do();
    return change.run(plan_set(facts, setting), set_checks(facts, setting));
}

}  // namespace redisctl::sentinels
