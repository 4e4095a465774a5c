// The guard's record, which anyone who may update its Lease can write.
#include "observe/guard_record_format.h"
#include "rules/guard_findings.h"

#include <cstdint>
#include <cstdlib>

using namespace redisctl;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const auto record = observe::parse_guard_record({reinterpret_cast<const char*>(data), size});
    if (!record) return 0;
    (void)rules::why_guard_is_blind(*record, model::WallTime(Millis(1'800'000'000'000)));
    // A standby guard must be able to read what this one stores.
    if (!observe::parse_guard_record(observe::guard_record_text(*record))) std::abort();
    return 0;
}
