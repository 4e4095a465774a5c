#include "backup_store/background_saving.h"

#include "observe/info_fields.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <array>
#include <string>

namespace redisctl {

using redis::InfoFields;

namespace {

int64_t last_save(const InfoFields& info) {
    return redis::count_of(info, "rdb_last_save_time").value_or(0);
}

// It was put off, and has not begun: an AOF is rewritten first.
bool waits(const SavingKind& kind, const Saving& saving, const InfoFields& info) {
    if (&kind == &rewrite_saving) return redis::flag_of(info, "aof_rewrite_scheduled").value_or(false);
    return saving.state == SavingState::scheduled && !saving.seen_running &&
           redis::flag_of(info, "aof_rewrite_in_progress").value_or(false);
}

}  // namespace

std::string_view name_of(SavingState state) {
    static constexpr std::array<std::string_view, 6> names{"unknown", "started", "scheduled",
                                                           "joined",  "done",    "failed"};
    return names.at(static_cast<size_t>(state));
}

bool Saving::under_way() const {
    return !error && (state == SavingState::started || state == SavingState::scheduled || state == SavingState::joined);
}

std::vector<redis::Request> requests_to_begin(const SavingKind& kind) {
    std::vector<redis::Request> requests = observe::info_requests({"persistence"});
    requests.push_back(kind.command);
    return requests;
}

void take_start(const SavingKind& kind, Saving& saving, const Result<std::vector<redis::Value>>& replies) {
    const Result<InfoFields> info = observe::info_of(replies, {"persistence"});
    if (!info) {
        saving.error = info.error();
        return;
    }
    saving.begin_again = saving.seen_running = false;
    saving.last_save = last_save(*info);
    const redis::Value& reply = replies->back();
    if (!reply.is_error())
        saving.state =
            reply.text.find("scheduled") == std::string::npos ? SavingState::started : SavingState::scheduled;
    else if (reply.text.find("already in progress") != std::string::npos)
        saving.state = SavingState::joined;
    else
        saving.error = redis::reply_error(reply, kind.command.front());
}

std::vector<redis::Request> requests_to_look(const SavingKind& kind, const Saving& saving) {
    return saving.begin_again ? requests_to_begin(kind) : observe::info_requests({"persistence"});
}

void look_at(const SavingKind& kind, Saving& saving, const Result<std::vector<redis::Value>>& replies) {
    if (saving.begin_again) return take_start(kind, saving, replies);
    const Result<InfoFields> info = observe::info_of(replies, {"persistence"});
    // A server that forks may be silent for a moment; one that is gone has not saved.
    if (!info) {
        if (++saving.silent >= 10 || info.error().code != ErrorCode::timeout) saving.error = info.error();
        return;
    }
    saving.silent = 0;
    const bool running = redis::flag_of(*info, kind.running).value_or(false);
    saving.seen_running = saving.seen_running || running;
    if (running || waits(kind, saving, *info)) return;
    // Was it ours? A diskless copy for a replica is such a child too, and touches neither the status nor the time
    // (redis src/rdb.c backgroundSaveDoneHandlerSocket); and the time counts whole seconds.
    const bool good = redis::text_of(*info, kind.status) == "ok";
    saving.begin_again = &kind == &snapshot_saving && good && saving.state != SavingState::started &&
                         last_save(*info) == saving.last_save;
    if (saving.begin_again) return;
    saving.seconds = redis::count_of(*info, kind.seconds);
    saving.bytes = redis::count_of(*info, kind.bytes);
    saving.state = good ? SavingState::done : SavingState::failed;
    if (good) return;
    saving.error =
        Error{ErrorCode::server, fmt::format("{} failed", kind.what),
              fmt::format("the server reports {}: {}", kind.status, redis::text_of(*info, kind.status)),
              "check the server's log for the cause (a disk problem, or too little memory to fork): " + Hint("logs"),
              "SAVE_FAILED"};
}

}  // namespace redisctl
