#include "runner/wait.h"

#include "base/interrupt.h"
#include "redis/statistics.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace redisctl::changes {

void record_sync(const InstanceState& state, const std::string& node, SyncWatch& watch) {
    const auto info_of = [&](const std::string& name) {
        const redis::NodeView* view = state.view_of(name);
        if (view == nullptr || !view->statistics) return redis::InfoFields();
        return redis::parse_statistics(*view->statistics).info;
    };
    if (state.view_of(node) == nullptr) return;
    watch.record(node, read_sync_progress(info_of(node), info_of(state.node(node)->master_node)));
}

Result<void> wait_until(net::Loop& loop, const WaitOptions& wait, const Poll& missing,
                        const std::function<void(const std::string&)>& show_progress) {
    constexpr Millis first_pause{50}, longest_pause{400};
    const TimePoint began = SteadyClock::now();
    const SyncWatch fixed_timeout(wait.timeout);
    const SyncWatch& watch = wait.sync != nullptr ? *wait.sync : fixed_timeout;
    for (Millis pause = first_pause;; pause = std::min(2 * pause, longest_pause)) {
        TRY_ASSIGN(std::string pending, missing());
        if (pending.empty()) return {};
        if (std::optional<Error> failure = watch.failure()) return fail(std::move(*failure));
        if (watch.is_syncing()) pending = fmt::format("{}; {}", watch.describe(), pending);
        if (!interrupt::wanted() && watch.has_expired()) {
            const Millis waited =
                wait.sync != nullptr ? std::chrono::ceil<Millis>(SteadyClock::now() - began) : wait.timeout;
            return fail(Error{ErrorCode::timeout, fmt::format("{} after {} s", wait.what, waited.count() / 1000),
                              pending, wait.hint, wait.reason});
        }
        show_progress(pending);
        if (interrupt::wanted() || !loop.pause(Deadline::after(pause)))
            return fail(ErrorCode::interrupted, "interrupted: " + wait.what);
    }
}

Result<void> wait_until(Context& context, const WaitOptions& wait, const Poll& missing) {
    return wait_until(context.loop(), wait, missing,
                      [&](const std::string& pending) { context.messages().progress(pending); });
}

}  // namespace redisctl::changes
