// Whether a release's deployed hooks work with the redis-cli of another image. Pure.
#pragma once

#include "model/instance_state.h"
#include "redis/rdb_version.h"
#include "rules/findings.h"

#include <string>
#include <vector>

namespace redisctl::rules {

// From this release on, redis-cli requires a certificate to have the name that it dials.
inline constexpr redis::Release first_to_verify_names{"redis", "8.12"};

// The TLS pods whose start hook does not turn that off. It dials names that their certificate need not have.
std::vector<std::string> pods_with_name_dependent_hooks(const InstanceState& state);

// HOOKS_OUTDATED.
void find_name_dependent_hooks(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
