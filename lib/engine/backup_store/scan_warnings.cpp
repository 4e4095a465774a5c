#include "backup_store/scan_warnings.h"

#include "base/text.h"

#include <fmt/core.h>

namespace redisctl::backup {

std::optional<KeyScan> scan_of(const std::optional<Manifest>& manifest, const redis::RdbFacts& facts) {
    if (manifest && manifest->scan) return manifest->scan;
    return facts.notes.contains(scan_note) ? std::optional(KeyScan{}) : std::nullopt;
}

std::vector<Error> scan_warnings(const std::optional<KeyScan>& scan, const std::string& subject) {
    if (!scan) return {};
    std::vector<Error> warnings{
        {ErrorCode::conflict, fmt::format("{} is not from one instant", printable(subject)),
         "the server refuses PSYNC, so each key is read at its own time, and related keys may not match",
         "for a consistent backup, pause the writers while it runs, or use the provider's snapshots",
         "BACKUP_NOT_ONE_INSTANT"}};
    if (!scan->functions_not_read.empty())
        warnings.push_back({ErrorCode::conflict, fmt::format("{} has no function libraries", printable(subject)),
                            printable(scan->functions_not_read),
                            "if the application uses functions, allow FUNCTION LIST, or keep their source elsewhere",
                            "BACKUP_FUNCTIONS_UNREAD"});
    return warnings;
}

std::vector<Finding> scan_findings(const std::optional<KeyScan>& scan, const std::string& subject,
                                   const std::string& instance) {
    std::vector<Finding> findings;
    for (const Error& warning : scan_warnings(scan, subject))
        findings.push_back(
            {warning.reason, Severity::warning, instance, "", warning.message + ": " + warning.cause, warning.hint});
    return findings;
}

}  // namespace redisctl::backup
