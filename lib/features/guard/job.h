// Work whose duration grows with the data, or depends on a store. The guard starts it, polls it and can end it, but
// never waits for it. A job holds no lock, and changes no server.
#pragma once

#include "base/result.h"
#include "changes/plan/plan.h"

#include <optional>
#include <string>
#include <variant>

namespace redisctl::guard {

namespace job {

// Saves what a fenced master has and `master` may lack.
struct Save {
    std::string node, master, directory;
};

// Copies a local file to a directory or an S3 URL.
struct Copy {
    std::string file, directory, name;
    std::string passphrase_file = {};  // empty: the copy is not encrypted
};

// Tests whether files can be created there.
struct CheckStore {
    std::string directory;
};

}  // namespace job

using JobRequest = std::variant<job::Save, job::Copy, job::CheckStore>;
// Only a save has a value to report.
using JobResult = Result<changes::DivergentWrites>;

class Job {
  public:
    // Ends a job that still runs.
    virtual ~Job() = default;
    // nullopt while it runs. Must not be called again after it has returned the result.
    virtual std::optional<JobResult> poll() = 0;
};

}  // namespace redisctl::guard
