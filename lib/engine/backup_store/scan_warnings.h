// What every command says about a backup that was read key by key (Manifest::scan). Pure.
#pragma once

#include "backup_store/manifest.h"
#include "base/finding.h"
#include "base/result.h"
#include "redis/rdb_facts.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::backup {

// The auxiliary field that marks such an RDB, also without its manifest. Servers ignore it.
inline constexpr const char* scan_note = "redisctl-scan";

// From the manifest, or else from the RDB; nullopt if the data is from one instant.
std::optional<KeyScan> scan_of(const std::optional<Manifest>& manifest, const redis::RdbFacts& facts);

// `subject` names the backup. Both are empty without a scan.
std::vector<Error> scan_warnings(const std::optional<KeyScan>& scan, const std::string& subject);
std::vector<Finding> scan_findings(const std::optional<KeyScan>& scan, const std::string& subject,
                                   const std::string& instance);

}  // namespace redisctl::backup
