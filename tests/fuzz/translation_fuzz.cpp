// Bytes of a master on their way to a replica, in two ways of cutting them: the same comes out, or the same error, and
// never more than went in.
#include "redis/translated_copy.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

using namespace redisctl;

namespace {

struct Passed {
    std::string bytes, error;
};

Passed pass(std::string_view bytes, size_t piece) {
    redis::TranslatedCopy copy;
    Passed passed;
    for (size_t at = 0; at < bytes.size(); at += piece)
        if (const auto fed = copy.feed(bytes.substr(at, piece), passed.bytes); !fed) {
            passed.error = fed.error().message;
            break;
        }
    return passed;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    const Passed whole = pass(bytes, std::max<size_t>(size, 1)), pieces = pass(bytes, 3);
    // Before an error more or less may have gone out.
    if (whole.error != pieces.error || (whole.error.empty() && whole.bytes != pieces.bytes)) std::abort();
    if (whole.bytes.size() > size) std::abort();
    return 0;
}
