// The places at which a replay of commands can stop: between two commands, and outside transactions. Pure.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct WriteBatch {
    size_t begin = 0, end = 0;  // offsets in the text
    size_t requests = 0;
    std::string database = "0";  // that is selected at its beginning
};

// `text`: complete commands in RESP. Errors: protocol.
Result<std::vector<WriteBatch>> split_into_batches(std::string_view text);

}  // namespace redisctl
