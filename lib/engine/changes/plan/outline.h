// What a plan does, in the terms of a manual runbook: promote, repoint the replicas, move the clients. It is derived
// from the steps' actions, so it cannot disagree with what is sent, and it also works for a stored plan. Pure.
#pragma once

#include "changes/plan/plan.h"

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace redisctl::changes {

enum class Purpose : uint8_t {
    stop_writes,
    detach,
    save,
    delete_pod,
    promote,
    repoint,
    move_clients,
    notify,
    disconnect,
    configure,
    protect,
    persist
};

// One command with all its recipients.
struct OutlineLine {
    enum class Subject : uint8_t { none, nodes, sentinels, services, config_maps };

    Purpose purpose = Purpose::configure;
    Subject subject = Subject::none;
    std::vector<std::string> names = {};
    // For nodes and Sentinels: the command as it is sent, with a node's name for its address, and without options.
    std::string text = {};
    std::string remark = {};
};

// Whether the plan is shown as an outline. Other plans are short enough to list every step.
bool is_outlined(const Plan& plan);

// The outline of `steps`, which must be elements of plan.steps. A command is listed where it is first sent.
std::vector<OutlineLine> outline_of(const Plan& plan, std::span<const Step> steps);

// The outline of all steps. For a switch, it also says if no replica is repointed, or nothing leads clients to the
// new master.
std::vector<OutlineLine> outline_of(const Plan& plan);

// True for probes, waits and bookkeeping, which are in no outline. `step` must be an element of plan.steps.
bool is_routine(const Plan& plan, const Step& step);

// Whether a master refuses or holds back writes from this step on.
bool stops_writes(const Step& step);

}  // namespace redisctl::changes
