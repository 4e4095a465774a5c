// Notes that Sentinels, or their lists, could not be read. Pure.
#pragma once

#include "base/error.h"
#include "model/instance_state.h"

namespace redisctl::rules {

// `error`: why Sentinels that may exist are not part of the state.
void report_unread_sentinels(InstanceState& state, const Error& error);

// At a greater depth, rules/condition reports this.
void report_unread_lists(InstanceState& state);

}  // namespace redisctl::rules
