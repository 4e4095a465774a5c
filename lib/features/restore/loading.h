// What a restore asks of a temporary server that loads a backup, on this machine or in a pod.
#pragma once

#include "backup_store/find.h"
#include "base/result.h"
#include "changes/executor/sync/sync_watch.h"
#include "fleet/fleet.h"
#include "session/context.h"

#include <string>

namespace redisctl {

// Without --load-wait: how long the server may show no progress.
inline constexpr Millis idle_load_timeout{600'000};

// Why it is not ready; empty when it has loaded all data. Records its progress in `watch`. Errors: interrupted.
Result<std::string> still_loading(fleet::Fleet& fleet, const fleet::Node& node, changes::SyncWatch& watch);

// Writes its data to `folder` as the RDB that `manifest` names, and completes the manifest.
// Errors: those of receive_rdb().
Result<backup::Named> fetch_loaded(Context& context, fleet::Fleet& fleet, const fleet::Node& node,
                                   const std::string& folder, backup::Manifest manifest);

}  // namespace redisctl
