// The seeded conditions and events of a trial of a hardened release beside its stock twin.
#pragma once

#include "model.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::simulation {

struct Event {
    std::string_view kind, second_fault;
    size_t distance = 0;  // of the target from the master
    Millis length{0}, second_after{0};
    size_t lagging_replicas = 0;
    bool drops_page_cache = false;  // of a machine that loses power

    // "power-loss" hits all workers.
    bool hits_worker() const { return kind == "power-off" || kind == "partition" || kind == "replace-machine"; }
    // While the release is scaled to zero, and on the pod that the Services lead to.
    bool replaces_volume() const { return kind == "lose-volume" || kind == "restore-volume"; }
    bool is_deployment() const { return kind == "upgrade" || kind == "helm-password" || kind == "forget-values"; }
    bool is_planned() const;
};

struct TwinScenario {
    std::vector<size_t> workers;
    Persistence persistence = Persistence::aof;
    KeyCount key_count = KeyCount::growing;
    Millis attach_time{0};
    Millis ordinary_lag{0};  // of a steady, heavy load
    bool has_large_data = false, has_old_hook = false;
    std::vector<Event> events;
};

TwinScenario draw_scenario(unsigned long seed);
Model installed_model(const TwinScenario& scenario, bool is_guarded);

std::string describe(const Event& event);
std::string describe(const TwinScenario& scenario);

}  // namespace redisctl::simulation
