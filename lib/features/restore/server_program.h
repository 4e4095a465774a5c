// A Redis or Valkey server that is installed on this machine, and what it says of itself.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "redis/rdb_version.h"

#include <map>
#include <optional>
#include <string>

namespace redisctl {

struct ServerProgram {
    std::string path;     // absolute
    std::string product;  // "redis", "valkey"
    std::string version;  // "7.0.15"
    std::string full_name() const { return product + " " + version; }
};

// The release that saved an RDB with these notes. The result points into them.
std::optional<redis::Release> writer_of(const std::map<std::string, std::string>& notes);

// `given`: a path, or a name to look for in PATH; empty: redis-server or valkey-server. Returns the first in PATH that
// can load a base with these notes, preferably of the same product; otherwise the first at all.
// Errors: refused (NO_SERVER): there is none, or it does not say what a server says; interrupted.
Result<ServerProgram> find_server_program(const Environment& environment, const std::string& given,
                                          const std::map<std::string, std::string>& notes);

// A warning (NO_LOCAL_SERVER) if `restore aof` would find no server for a recording of this release.
std::optional<Error> missing_server_warning(const Environment& environment, const std::string& given,
                                            const redis::Release& writer);

// Can it load a base with these notes, as far as versions tell? Those of the same product only: what
// of one another's they load they say themselves. Errors: refused (SERVER_TOO_OLD).
Result<void> new_enough(const ServerProgram& program, const std::map<std::string, std::string>& notes);

}  // namespace redisctl
