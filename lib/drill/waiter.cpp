#include "drill/waiter.h"

namespace redisctl::drill {

namespace {

constexpr Millis between_renewals{1'000};

}  // namespace

Result<void> Waiter::pause(Deadline end, const std::function<bool()>& enough) {
    while (!end.passed()) {
        TRY(lock_.keep(Millis(0)));
        Result<void> waited = loop_.run(enough, Deadline::after(between_renewals).earlier(end));
        if (waited || waited.error().code != ErrorCode::timeout) return waited;
    }
    return {};
}

}  // namespace redisctl::drill
