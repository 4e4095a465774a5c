#include "migrate/copying.h"

#include "changes/executor/sync/sync_watch.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

namespace redisctl::migrate {

namespace {

constexpr Millis look_every{50}, report_interval{500};
// A full resync is retried after a transient failure. Repeated failures indicate a permanent cause.
constexpr int64_t most_copies = 3;

// Unlike a restore, replication cannot pause while buffers drain. So only data that does not fit stops it.
std::optional<Error> lasting_shortage(changes::MemoryWatch& memory, const redis::InfoFields& source,
                                      const redis::InfoFields& target) {
    memory.update(0, source);
    memory.update(1, target);
    memory.poll(2);
    std::optional<changes::MemoryShortage> shortage = memory.budget().shortage({});
    if (!shortage || shortage->cause != changes::MemoryShortage::Cause::data) return std::nullopt;
    return std::move(shortage->error);
}

// The names of the target's replicas that have no link to it. Their progress is added to `watch`.
std::vector<std::string> unlinked_replicas(Context& context, const std::vector<fleet::Node>& replicas,
                                           const redis::InfoFields& target, changes::SyncWatch& watch) {
    std::vector<fleet::Call> calls;
    calls.reserve(replicas.size());
    for (const fleet::Node& replica : replicas) calls.push_back({&replica, {{"INFO"}}});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    std::vector<std::string> unlinked;
    for (size_t i = 0; i < replicas.size(); i++) {
        const Result<std::vector<redis::Value>>& replies = outcomes[i].replies;
        // A server may not answer while it loads.
        const auto info = replies ? redis::read_info(replies->front(), "replication") : fail(replies.error());
        if (info) watch.record(replicas[i].name, changes::read_sync_progress(*info, target));
        if (!info || redis::text_of(*info, "master_link_status") != "up") unlinked.push_back(replicas[i].name);
    }
    return unlinked;
}

}  // namespace

Result<Copy> await_copy(Context& context, const CopyRoute& route, const Sides& sides, std::optional<Millis> timeout,
                        changes::MemoryWatch& memory) {
    const fleet::Node &source = route.source, &target = route.target;
    std::optional<int64_t> copies_before;
    Deadline report_at = Deadline::after(report_interval);
    auto watch = changes::SyncWatch::with_timeout(timeout, changes::idle_link_timeout);
    std::optional<Error> silence;  // the error of the last poll
    std::optional<Error> shortage;
    const auto report = [&](const std::string& text) {
        if (!report_at.passed()) return;
        context.messages().progress(text);
        report_at = Deadline::after(report_interval);
    };
    do {
        const std::vector<fleet::Call> calls{{&target, {{"INFO"}}}, {&source, {{"INFO"}}}};
        const std::vector<fleet::Outcome> outcomes = context.ask(calls);
        const Result<std::vector<redis::Value>>&there = outcomes[0].replies, &here = outcomes[1].replies;
        if (!there || !here) {
            const Error& error = !there ? there.error() : here.error();
            if (error.code == ErrorCode::interrupted) break;
            silence =
                Error{error.code,
                      fmt::format("{} stopped responding during the full resync", (!there ? target : source).name),
                      error.message, "when it responds again: " + sides.line("start"), std::string(error.name())};
            if (watch.has_expired()) break;
            report(silence->message + " (Ctrl-C stops waiting)");
            continue;
        }
        silence.reset();
        // The target may reject INFO while it loads the RDB.
        const auto replication = redis::read_info(there->front(), "replication");
        TRY_ASSIGN(const redis::InfoFields stats, redis::read_info(here->front(), "stats"));
        const int64_t copies = redis::count_of(stats, "sync_full").value_or(0);
        if (!copies_before) copies_before = copies;
        if (!shortage) shortage = lasting_shortage(memory, stats, replication.value_or(redis::InfoFields{}));
        // A server accepts no REPLICAOF while it loads.
        const bool is_loading = !replication || redis::flag_of(*replication, "loading") == true;
        if (shortage && !is_loading) break;
        if (replication && redis::text_of(*replication, "master_link_status") == "up") {
            const std::vector<std::string> unlinked = unlinked_replicas(context, route.replicas, *replication, watch);
            if (unlinked.empty()) return Copy::complete;
            const std::string names = fmt::format("{}", fmt::join(unlinked, ", "));
            if (std::optional<Error> failure = watch.failure()) return fail(*failure);
            if (watch.has_expired())
                return fail(ErrorCode::timeout, fmt::format("the data has reached {}, but not {}", target.name, names),
                            "the replicas of the new instance need a full resync of their own", route.diagnosis.text());
            report(fmt::format("full resync of {} (Ctrl-C stops waiting)", names));
            continue;
        }
        if (replication && redis::text_of(*replication, "role") == "master")
            return fail(ErrorCode::conflict, fmt::format("{} no longer replicates from {}", target.name, source.name),
                        "it was restarted or promoted during the full resync", sides.line("start"));
        if (copies - *copies_before >= most_copies * route.followers)
            return fail(Error{ErrorCode::refused, fmt::format("the full resync of {} keeps failing", target.name),
                              "see that server's log for the reason", sides.line("cancel"), "COPY_FAILS"});
        if (replication) watch.record(target.name, changes::read_sync_progress(*replication, stats));
        if (watch.has_expired()) {
            const char* cause = timeout ? "the full resync continues" : "the full resync has stopped advancing";
            return fail(ErrorCode::timeout, fmt::format("{} has not received all the data yet", target.name), cause,
                        sides.line("status"));
        }
        const std::string progress = watch.is_syncing() ? watch.describe() : target.name + " is connecting";
        report(fmt::format("full resync: {} (Ctrl-C stops waiting; the resync continues)", progress));
    } while (context.loop().pause(Deadline::after(look_every)));
    if (shortage) return fail(*shortage);
    if (silence) return fail(*silence);
    return Copy::left_alone;
}

}  // namespace redisctl::migrate
