// Reports which seeds of a series of trials have failed.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace redisctl::simulation {

using Seeds = std::vector<unsigned long>;
using SeedsByViolation = std::map<std::string, Seeds>;

inline std::string first_examples(const Seeds& seeds) {
    constexpr size_t most_examples = 8;
    return fmt::to_string(fmt::join(std::span(seeds).first(std::min(seeds.size(), most_examples)), " "));
}

inline void print_violations(const SeedsByViolation& violations) {
    for (const auto& [violation, seeds] : violations)
        fmt::print("{:5} x {}: seeds {}\n", seeds.size(), violation, first_examples(seeds));
}

}  // namespace redisctl::simulation
