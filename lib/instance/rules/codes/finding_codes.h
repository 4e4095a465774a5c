// Every code that a finding may have, and what its owner should know about it: `redisctl explain` prints this table,
// and docs/reference/findings.md is made from it. The codes are stable: they change only by adding.
#pragma once

#include "base/finding.h"

#include <span>
#include <string_view>
#include <vector>

namespace redisctl::rules {

// What a finding is about. `doctor` lists a heading only if the instance has that part.
enum class FindingScope {
    instance,
    sentinels,
    services,
    kubernetes_operator,
    command,  // only the commands in the heading report it
};

struct FindingCode {
    std::string_view code;
    Severity severity;                         // the usual one
    std::string_view means;                    // one sentence, `code` in backquotes
    std::string_view look;                     // what to look at or to do; may be empty
    std::vector<std::string_view> paste = {};  // commands; words in capitals (NODE, POD) are to be replaced
    std::string_view except = {};              // when the severity is another: "warning for a replica"
    std::string_view about = {};               // the heading that it stands under
    FindingScope scope = FindingScope::instance;
};

// In the parts below, a row without a code sets `about` and `scope` for the rows after it.
inline FindingCode heading_row(std::string_view about, FindingScope scope) {
    return {{}, Severity::info, {}, {}, {}, {}, about, scope};
}

// In the order of the document: those under one heading stand together.
std::span<const FindingCode> finding_codes();

// Parts of the above: what Sentinels say, what an operator does, what shape the servers are in, the ways of clients,
// backups, and manifests.
std::vector<FindingCode> sentinel_finding_codes();
std::vector<FindingCode> condition_finding_codes();
std::vector<FindingCode> operator_finding_codes();
std::vector<FindingCode> client_finding_codes();
std::vector<FindingCode> backup_finding_codes();
std::vector<FindingCode> manifest_finding_codes();

// nullptr when there is none.
const FindingCode* find_code(std::string_view code);

}  // namespace redisctl::rules
