#include "backup/recording/coverage.h"

#include "model/surviving_data.h"

#include <ctime>

namespace redisctl::backup {

namespace {

constexpr Millis source_check_timeout{2'000}, caught_up_within{500}, between_idle_checks{500};

}  // namespace

Result<void> CoverageCheck::poll() {
    if (recording_.is_behind()) {
        check_caught_up();
        return {};
    }
    const bool is_idle = std::time(nullptr) > recording_.covered_until();
    if (!is_idle || !next_idle_check_.passed()) return {};
    Result<void> confirmed = confirm();
    next_idle_check_ = Deadline::after(between_idle_checks);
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
    if (view->replid == replid_ && has_latest_writes && has_sent_all) recording_.confirm(now);
    return {};
}

Result<redis::NodeView> CoverageCheck::read_source() {
    const fleet::Call call{&source_, redis::node_view_requests()};
    const auto outcomes = fleet_.exec({&call, 1}, Deadline::after(source_check_timeout));
    return outcomes.front().replies.and_then(redis::parse_node_view);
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
