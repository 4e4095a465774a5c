#include "guard/mode.h"

#include "model/system_traits.h"

#include <chrono>

namespace redisctl::guard {

std::optional<GuardMode> mode_for(const InstanceState& state) {
    const model::SystemTraits& traits = state.traits();
    if (traits.master_outside) return std::nullopt;
    if (!state.sentinels.empty()) return GuardMode::beside_sentinels;
    if (traits.home != model::Home::none) return GuardMode::repairs_roles;
    if (state.system.ends_with("standalone")) return GuardMode::standalone;
    return std::nullopt;
}

void ModeTracker::update(const InstanceState& state, TimePoint now) {
    // All pods of the Sentinels can be replaced at once, and they then go on with the master that they knew.
    constexpr std::chrono::minutes sentinels_return_within{5};
    const std::optional<GuardMode> wanted = mode_for(state);
    if (wanted == GuardMode::beside_sentinels) without_sentinels_since_.reset();
    // With one pod left, an instance can look like a standalone server.
    if (!wanted || wanted == mode_ || wanted == GuardMode::standalone) return;
    if (mode_ == GuardMode::beside_sentinels) {
        without_sentinels_since_ = without_sentinels_since_.value_or(now);
        if (now - *without_sentinels_since_ < sentinels_return_within) return;
    }
    mode_ = *wanted;
}

}  // namespace redisctl::guard
