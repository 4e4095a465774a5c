#include "backup_store/node_disk.h"

#include "backup_store/background_saving.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "observe/info_fields.h"

#include <fmt/core.h>

#include <array>
#include <utility>

namespace redisctl {

namespace {

using redis::InfoFields;

constexpr Millis disk_looks_again{200}, disk_look{2'000};
// The server starts an fsync every second, from a timer that runs `hz` (by default 10) times a second.
constexpr Millis next_fsync_begins_in{1'300}, fsync_ends_in{15'000};

constexpr std::array<std::pair<const char*, std::string NodeDisk::*>, 6> kParameters{
    {{"dir", &NodeDisk::directory},
     {"dbfilename", &NodeDisk::rdb_name},
     {"appendfilename", &NodeDisk::aof_name},
     {"appenddirname", &NodeDisk::aof_folder},
     {"appendfsync", &NodeDisk::appendfsync},
     {"databases", &NodeDisk::databases}}};

// Also updates `on_disk.saved` from the replies.
Result<std::vector<redis::Value>> poll_disk(Context& context, const fleet::Node& node,
                                            std::vector<redis::Request> requests, OnDisk& on_disk) {
    const fleet::Call call{&node, std::move(requests)};
    auto replies = context.fleet().exec({&call, 1}, Deadline::after(disk_look)).front().replies;
    if (const auto info = observe::info_of(replies, {"persistence"}))
        if (const auto time = redis::count_of(*info, "rdb_last_save_time")) on_disk.saved = rfc3339(*time);
    return replies;
}

// True if it has only waited for a save that was already running.
Result<bool> run_bgsave(Context& context, const fleet::Node& node, Deadline deadline, OnDisk& on_disk) {
    const fleet::Call call{&node, requests_to_begin(snapshot_saving)};
    Saving saving;
    take_start(snapshot_saving, saving, context.ask({&call, 1}).front().replies);
    const bool joined = saving.state == SavingState::joined;
    while (saving.under_way()) {
        if (deadline.passed())
            return fail(ErrorCode::timeout, fmt::format("{} is still writing its RDB", node.name),
                        "the save did not finish in time, and continues in the background",
                        Hint::again("--wait", "15m"));
        context.messages().progress(fmt::format("{}: writing its RDB", printable(node.name)));
        TRY(context.loop().pause(Deadline::after(disk_looks_again)));
        look_at(snapshot_saving, saving, poll_disk(context, node, requests_to_look(snapshot_saving, saving), on_disk));
        if (interrupt::wanted()) return fail(ErrorCode::interrupted, "interrupted");
    }
    if (!saving.error) return joined;
    const Error& error = *saving.error;
    if (error.code != ErrorCode::server && error.code != ErrorCode::forbidden) return fail(error);
    return fail({ErrorCode::refused, fmt::format("{} cannot save its data to disk", node.name),
                 error.message + (error.cause.empty() ? "" : ": " + error.cause), error.hint,
                 error.reason.empty() ? "SAVE_FAILED" : error.reason});
}

// For appendfsync everysec. Sets `on_disk.synced` if an fsync completes in time.
Result<void> wait_for_fsync(Context& context, const fleet::Node& node, Deadline deadline, OnDisk& on_disk) {
    TimePoint since = SteadyClock::now();
    const Deadline end = Deadline::after(fsync_ends_in).earlier(deadline);
    while (!on_disk.synced && !end.passed()) {
        TRY(context.loop().pause(Deadline::after(disk_looks_again)));
        const auto info = observe::info_of(poll_disk(context, node, observe::info_requests({"persistence"}), on_disk),
                                           {"persistence"});
        if (!info && info.error().code == ErrorCode::interrupted) return fail(info.error());
        if (!info) continue;
        // With no-appendfsync-on-rewrite, no fsync runs during a rewrite.
        if (redis::flag_of(*info, "aof_rewrite_in_progress").value_or(true)) since = SteadyClock::now();
        if (SteadyClock::now() - since < next_fsync_begins_in) continue;
        on_disk.synced = redis::count_of(*info, "aof_pending_bio_fsync") == 0 &&
                         redis::text_of(*info, "aof_last_write_status") == "ok";
    }
    return {};
}

}  // namespace

Result<NodeDisk> ask_disk(Context& context, const fleet::Node& node) {
    fleet::Call call{&node, redis::node_view_requests()};
    const size_t of_view = call.requests.size();
    call.requests.push_back({"INFO", "persistence"});
    call.requests.push_back({"INFO", "keyspace"});
    // CONFIG GET accepts several parameters only since Redis 7.
    for (const auto& [name, member] : kParameters) call.requests.push_back({"CONFIG", "GET", name});
    TRY_ASSIGN(const std::vector<redis::Value> replies, context.ask({&call, 1}).front().replies);
    NodeDisk disk;
    const auto begin = replies.begin();
    TRY_ASSIGN(disk.view, redis::parse_node_view({begin, begin + static_cast<std::ptrdiff_t>(of_view)}));
    TRY_ASSIGN(const InfoFields persistence, redis::read_info(replies[of_view], "persistence"));
    disk.aof = redis::flag_of(persistence, "aof_enabled").value_or(false);
    TRY_ASSIGN(const InfoFields keyspace, redis::read_info(replies[of_view + 1], "keyspace"));
    disk.keys = redis::keys_by_database(keyspace);
    for (size_t i = 0; i < kParameters.size(); i++) {
        const auto& [name, member] = kParameters[i];
        if (const auto values = redis::read_pairs(replies[of_view + 2 + i], "CONFIG"))
            disk.*member = redis::text_of(*values, name);
    }
    return disk;
}

Result<OnDisk> bring_to_disk(Context& context, const fleet::Node& node, const NodeDisk& disk, Deadline deadline) {
    OnDisk on_disk;
    on_disk.synced = !disk.aof || disk.appendfsync == "always";
    Result<bool> joined = run_bgsave(context, node, deadline, on_disk);
    // A save that was already running lacks the latest writes.
    if (joined.value_or(false)) joined = run_bgsave(context, node, deadline, on_disk);
    Result<void> waited;
    if (joined && disk.appendfsync == "everysec") waited = wait_for_fsync(context, node, deadline, on_disk);
    context.messages().progress({});
    TRY(joined);
    TRY(waited);
    const std::string rdb = fmt::format("the RDB saved at {}", on_disk.saved);
    on_disk.says =
        !disk.aof ? rdb + ", without later writes"
        : on_disk.synced
            ? "the AOF, with all writes so far, and " + rdb
            : fmt::format(
                  "{}, and a crash-consistent AOF: appendfsync is {}, so the last seconds of writes may be missing",
                  rdb, disk.appendfsync.empty() ? "unknown" : disk.appendfsync);
    return on_disk;
}

}  // namespace redisctl
