// What a restore asks of a temporary server that loads a backup, on this machine or in a pod.
#pragma once

#include "backup/find.h"
#include "base/result.h"
#include "fleet/fleet.h"
#include "session/context.h"

#include <string>

namespace redisctl {

// How far it is, or why it does not answer; empty when it has loaded all data. Errors: interrupted.
Result<std::string> still_loading(fleet::Fleet& fleet, const fleet::Node& node);

// Writes its data to `folder` as the RDB that `manifest` names, and completes the manifest.
// Errors: those of receive_rdb().
Result<backup::Named> fetch_loaded(Context& context, fleet::Fleet& fleet, const fleet::Node& node,
                                   const std::string& folder, backup::Manifest manifest);

}  // namespace redisctl
