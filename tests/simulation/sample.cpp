#include "sample.h"

#include "generated/commit.h"
#include "guard_setup.h"
#include "guard_trials.h"
#include "twin_trials.h"

#include <fmt/core.h>

#include <cstdlib>
#include <random>
#include <string>

namespace redisctl::simulation {

bool guard_sample_passes(const Environment& environment) {
    // `tests/all guard-trials` runs all of these seeds, and all pairs.
    constexpr unsigned long guard_seeds = 6'000, twin_seeds = 2'000, windows = 20;
    constexpr size_t pair_stride = 150;

    const char* chosen = std::getenv("REDISCTL_SAMPLE_SEED");  // NOLINT(concurrency-mt-unsafe): there is one thread
    const std::string seed = chosen != nullptr ? chosen : REDISCTL_COMMIT;
    fmt::print("the guard's sample: REDISCTL_SAMPLE_SEED={}\n", seed);
    std::seed_seq sequence(seed.begin(), seed.end());
    std::mt19937 random(sequence);

    const unsigned long window = random() % windows;
    bool passed = guard_trials_pass(1 + window * guard_seeds / windows, guard_seeds / windows, environment);
    passed = twin_trials_pass(1 + window * twin_seeds / windows, twin_seeds / windows, environment) && passed;
    constexpr unsigned long later_guard_seeds = 300 / windows, later_twin_seeds = 200 / windows;
    for (const unsigned long first : {seeds_per_workload, 2 * seeds_per_workload, 3 * seeds_per_workload}) {
        passed = guard_trials_pass(first + window * later_guard_seeds, later_guard_seeds, environment) && passed;
        passed = twin_trials_pass(first + window * later_twin_seeds, later_twin_seeds, environment) && passed;
    }
    passed = stuck_saves_pass(environment) && passed;
    for (const GuardSetup& setup : main_setups())
        passed = guard_pairs_pass(setup.name, pair_stride, random(), environment) && passed;
    return passed;
}

}  // namespace redisctl::simulation
