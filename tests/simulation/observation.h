// Stands in for observe(): the facts of the model, read through the real parsers and joined by the real rules.
#pragma once

#include "client.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::simulation {

std::string name_of(Platform platform, size_t node);

InstanceState observe_model(SimulatedClient& client);

}  // namespace redisctl::simulation
