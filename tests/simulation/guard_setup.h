// The instances and the faults of the guard's trials.
#pragma once

#include "client.h"
#include "guard/options.h"

#include <optional>
#include <random>
#include <string>
#include <vector>

namespace redisctl::simulation {

struct GuardSetup {
    std::string name = {};
    std::vector<size_t> workers = {0, 1, 2};  // of each node
    Persistence persistence = Persistence::aof;
    KeyCount key_count = KeyCount::growing;
    bool is_hardened = false, has_fence = false;
    bool has_failed_over = false;  // so the stock chart restarts its first pod as a second master
    bool starts_slowly = false, has_large_data = false, is_idle = false;
    bool saves_slowly = false, has_silent_store = false;
    std::optional<Millis> failover_after = Millis(10'000);
    Millis start_hook_timeout{30'000};
};

// Those whose pairs of faults are enumerated.
std::vector<GuardSetup> main_setups();
GuardSetup draw_setup(std::mt19937& random);
std::string describe(const GuardSetup& setup);

Model model_for(const GuardSetup& setup);
guard::GuardOptions options_for(const GuardSetup& setup);

// No fault lasts longer than this by itself, except a hung master.
inline constexpr Millis longest_fault{45'000};
const std::vector<Fault>& faults_for_guard();

}  // namespace redisctl::simulation
