// What the other processes say about one that this machine cannot connect to. Only reports use this: a change needs the
// process's own answer.
#pragma once

#include "model/instance_state.h"
#include "redis/sentinel_memory.h"

#include <cstdint>

namespace redisctl::model {

// Whether the process of this entry has answered the Sentinel's latest PING.
bool answers_sentinel(const redis::Remembered& entry);

enum class Voucher : uint8_t { nobody, master, sentinels, replicas };

// Who is in contact with this plain host right now. Always nobody if it responds, or accepts connections and hangs.
Voucher who_vouches_for(const InstanceState& state, const NodeState& node);
Voucher who_vouches_for(const InstanceState& state, const SentinelState& sentinel);

// It has published a hello message since it last answered its peers, so it runs, but not at the address in it.
bool announces_wrong_address(const InstanceState& state, const SentinelState& sentinel);

// Whether `sentinel reset` would remove this silent replica from a Sentinel.
bool may_be_forgotten(const InstanceState& state, const NodeState& node);

// The most Sentinels that one of them is in contact with, including itself.
int64_t sentinels_in_contact(const InstanceState& state);

}  // namespace redisctl::model
