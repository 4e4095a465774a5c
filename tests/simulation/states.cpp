#include "states.h"

#include "history.h"
#include "observation.h"
#include "user.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <stdexcept>
#include <vector>

namespace redisctl::simulation {

namespace {

std::vector<std::string> repairs_of(const Model& model) {
    std::vector<std::string> repairs{"hints"};
    for (size_t i = 0; i < node_count; i++)
        if (model.nodes[i].responds()) repairs.push_back(std::to_string(i));
    return repairs;
}

std::set<std::string> try_repair(Model model, const std::string& how, bool is_traced, const Environment& environment) {
    const TimePoint began = SteadyClock::now();
    SimulatedClient client(model, {});
    client.is_traced = is_traced;
    Session session(client, environment);
    try {
        repair(session, client, how == "hints" ? "" : name_of(model.platform, std::stoul(how)));
    } catch (const std::exception& error) {
        model.violations.insert(fmt::format("an exception: {}", error.what()));
    }
    set_virtual_time(began);
    return model.violations;
}

}  // namespace

bool states_pass(unsigned long first_seed, unsigned long count, const Environment& environment) {
    constexpr size_t most_examples = 6;
    std::map<std::string, std::vector<std::string>> replays;  // by the kind of violation
    std::set<unsigned long> failed;
    size_t repairs = 0;
    for (unsigned long seed = first_seed; seed < first_seed + count; seed++) {
        const Model start = generate_state(seed, false);
        for (const std::string& how : repairs_of(start)) {
            repairs++;
            for (const std::string& violation : try_repair(start, how, false, environment)) {
                replays[violation].push_back(fmt::format("{} {}", seed, how));
                failed.insert(seed);
            }
        }
    }
    for (const auto& [violation, all] : replays) {
        const auto examples = std::span(all).first(std::min(all.size(), most_examples));
        fmt::print("{:5} x {}: simulation state {}\n", all.size(), violation, fmt::join(examples, " | "));
    }
    fmt::print("generated: {} states, {} repairs, {} states with a violation\n", count, repairs, failed.size());
    return failed.empty();
}

bool trace_state(unsigned long seed, const std::string& only, const Environment& environment) {
    fmt::print("history of state {}:\n", seed);
    const Model start = generate_state(seed, true);
    const std::vector<std::string> repairs = only.empty() ? repairs_of(start) : std::vector{only};
    bool passed = true;
    for (const std::string& how : repairs) {
        fmt::print("\nstate {} {}:\n{}", seed, how, start.describe());
        for (const std::string& violation : try_repair(start, how, true, environment)) {
            fmt::print("violation: {}\n", violation);
            passed = false;
        }
    }
    return passed;
}

}  // namespace redisctl::simulation
