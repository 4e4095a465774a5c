#include "runner/wait.h"

#include "base/interrupt.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

Result<void> wait_until(net::Loop& loop, const WaitOptions& wait, const Poll& missing,
                        const std::function<void(const std::string&)>& show_progress) {
    constexpr Millis first_pause{50}, longest_pause{400};
    const Deadline end = Deadline::after(wait.timeout);
    for (Millis pause = first_pause;; pause = std::min(2 * pause, longest_pause)) {
        TRY_ASSIGN(const std::string pending, missing());
        if (pending.empty()) return {};
        if (!interrupt::wanted() && end.passed())
            return fail(Error{ErrorCode::timeout, fmt::format("{} after {} s", wait.what, wait.timeout.count() / 1000),
                              pending, wait.hint, wait.reason});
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
