// What a server of ours holds when it has loaded an AOF, as an RDB.
#pragma once

#include "backup_store/aof_set.h"
#include "base/result.h"
#include "base/time.h"
#include "restore/server_program.h"
#include "session/context.h"

#include <functional>
#include <optional>
#include <string>

namespace redisctl {

struct AofLoading {
    ServerProgram program;
    std::string folder;      // private, with the copy of the set; the RDB is written there too
    bool truncated = false;  // as of LocalServer
    std::optional<Millis> load_wait;
    bool keeps_expired_keys = true;  // the server then accepts no writes
};

// Calls `use` with a context whose only node is a server that has loaded the copy in `loading.folder`, and ends the
// server. Errors: refused (NOT_LOADED, NOT_LOADED_IN_TIME, OTHER_PROCESS); those of `use`; io; interrupted.
Result<void> with_loaded_server(Context& context, const AofLoading& loading,
                                const std::function<Result<void>(Context&, const fleet::Node&)>& use);

// The data as an RDB, with a manifest if the set has one. Errors: as above.
Result<backup::Named> load_aof(Context& context, const backup::AofSet& set, const AofLoading& loading);

}  // namespace redisctl
