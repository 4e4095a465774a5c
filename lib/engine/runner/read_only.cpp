#include "runner/read_only.h"

#include <string>

namespace redisctl::changes {

Result<void> changes_allowed(const Environment& environment) {
    const std::string value = environment(kReadOnlyVariable.data()).value_or("");
    if (value.empty() || value == "0") return {};
    if (value == kReadOnlyFlag)
        return fail(Error{ErrorCode::refused, "read-only mode: nothing was changed", "--read-only is set",
                          "omit --read-only to make changes", "READ_ONLY"});
    return fail(Error{ErrorCode::refused, "read-only mode: nothing was changed", "REDISCTL_READ_ONLY is set",
                      "unset REDISCTL_READ_ONLY to make changes", "READ_ONLY"});
}

}  // namespace redisctl::changes
