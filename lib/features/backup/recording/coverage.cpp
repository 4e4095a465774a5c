#include "backup/recording/coverage.h"

#include "model/surviving_data.h"
#include "redis/backup_client.h"

#include <algorithm>
#include <ctime>

namespace redisctl::backup {

namespace {

constexpr Millis source_check_timeout{2'000}, caught_up_within{500}, between_source_checks{500};

}  // namespace

Result<void> CoverageCheck::poll() {
    if (recording_.is_behind()) check_caught_up();
    if (!next_check_.passed()) return {};
    Result<void> confirmed = confirm();
    next_check_ = Deadline::after(between_source_checks);
    return confirmed;
}

Result<void> CoverageCheck::confirm() {
    const int64_t now = std::time(nullptr);
    const Result<redis::NodeView> view = read_source();
    // After a stall, a replica can answer before it has read what its master sent meanwhile.
    if (!view && view.error().code == ErrorCode::timeout) recording_.fall_behind();
    if (!view) return {};
    const bool is_replica = view->role == redis::Role::replica;
    if (is_replica && view->link_up != true)
        return fail(Error{ErrorCode::conflict, source_.name + " has lost its master", {}, {}, "NO_LINK"});
    const bool has_latest_writes = !is_replica || model::has_live_link(*view);
    const bool has_sent_all = view->master_offset && *view->master_offset <= recording_.received();
    if (view->replid == recording_.replid() && has_latest_writes && has_sent_all) recording_.confirm(now);
    has_replica_ = std::ranges::count(view->replicas, "online", &redis::AttachedReplica::state) > 0;
    if (view->role != role_) return fail(ErrorCode::conflict, source_.name + " has changed its role");
    if (is_shutting_down_ && has_sent_all) return fail(ErrorCode::conflict, source_.name + " is shutting down");
    if (!is_replica && view->good_replicas)
        return fail(Error{ErrorCode::conflict,
                          source_.name + " would count the recorder for min-replicas-to-write",
                          "recording continues when there is a replica",
                          {},
                          "MIN_REPLICAS"});
    return {};
}

Result<redis::NodeView> CoverageCheck::read_source() {
    const fleet::Call call{&source_, redis::node_view_requests()};
    const auto outcomes = context_.fleet().exec({&call, 1}, Deadline::after(source_check_timeout));
    // The stream outlives a rotation, so hours can pass without an observation.
    context_.renew_credentials(outcomes);
    TRY(outcomes.front().replies);
    const auto& replies = *outcomes.front().replies;
    is_shutting_down_ = redis::is_shutting_down(redis::parse_info(replies.front().text));
    return redis::parse_node_view(replies);
}

void CoverageCheck::check_caught_up() {
    const auto is_reached = [&] { return recording_.received() >= catch_up_->offset; };
    if (catch_up_ && !is_reached()) return;
    if (!catch_up_ || catch_up_->expires.passed()) {
        const Result<redis::NodeView> view = read_source();
        if (!view && view.error().code == ErrorCode::timeout) return;
        // If the source refuses the request, the stream alone decides.
        catch_up_ = {view ? view->master_offset.value_or(0) : 0, Deadline::after(caught_up_within)};
        // A replica without its master does not know the latest writes.
        if (view && view->role == redis::Role::replica && view->link_up != true) catch_up_->offset++;
    }
    if (!is_reached()) return;
    recording_.confirm(std::time(nullptr));
    catch_up_.reset();
}

}  // namespace redisctl::backup
