// How any change states the result of a check, and how --override applies.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "checks/check_table.h"
#include "model/instance_state.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

using changes::Check;
using changes::Verdict;
using Checks = std::vector<Check>;

// The items as one text; `otherwise` if there are none.
std::string join_or(const auto& items, std::string_view otherwise, std::string_view separator = ", ") {
    return items.empty() ? std::string(otherwise) : fmt::format("{}", fmt::join(items, separator));
}

// A check in the making: at first unknown, then one of these is said of it.
class Verdicts {
  public:
    Verdicts(Checks& out, std::string name, std::string node, std::string limit, std::string hint = {});

    // A bad one blocks; what is not known stays unknown, and `value` says why.
    void good_if(std::optional<bool> good, std::string value) const;
    void warn_unless(std::optional<bool> good, std::string value) const;
    // Good if `problems` is empty, with `otherwise` as the value. If not, the value lists them.
    void block_if_any(const auto& problems, std::string_view otherwise, std::string_view separator = "; ") const {
        good_if(problems.empty(), join_or(problems, otherwise, separator));
    }
    // For a fact that is worth knowing, but no reason to refuse.
    void warn_unknown(std::string_view reason) const;
    void warn(std::string value) const { say(Verdict::warn, std::move(value)); }
    void block(std::string value) const { say(Verdict::block, std::move(value)); }
    void unknown(std::string_view reason) const;
    void unknown(const Error& error) const;
    const Verdicts& hint(std::string text) const;

  private:
    void say(Verdict verdict, std::string value) const;

    Checks& out_;
    size_t index_;
};

// "up" of a boolean that may be missing.
std::string shown(std::optional<bool> value, std::string_view yes, std::string_view no);
// A number that may be missing.
std::string shown(std::optional<int64_t> value);
using model::shown;
std::string bytes(int64_t count);
std::string millis(Micros time);

// Turns the named checks into warnings. `names`: those that may be overridden. Errors: usage, for any other name.
Result<void> apply_overrides(std::vector<Check>& checks, const std::vector<std::string>& overrides,
                             const std::vector<std::string_view>& names = overridable_checks());

}  // namespace redisctl::failover
