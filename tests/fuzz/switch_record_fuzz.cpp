// The value of the key redisctl:switch, which any client can write.
#include "changes/executor/switch_record.h"

#include <cstdint>

using namespace redisctl::changes;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string text(reinterpret_cast<const char*>(data), size);
    (void)find_leftovers({}, "run-m", {{"min-replicas-to-write", "2"}}, parse_switch_record(text));
    (void)switch_record_text({}, "redisctl:next", text);
    return 0;
}
