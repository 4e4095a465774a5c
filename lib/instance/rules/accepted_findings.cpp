#include "rules/accepted_findings.h"

#include "base/text.h"
#include "rules/codes/finding_codes.h"
#include "rules/codes/named_checks.h"
#include "rules/findings.h"
#include "rules/missing_pods.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

namespace redisctl::rules {

namespace {

constexpr std::string_view acceptance_annotation = "redisctl.io/accepted-findings";
constexpr std::string_view acceptance_prefix = "accepted: ";
constexpr size_t longest_quoted_code = 80;

std::vector<std::string> listed_codes(std::string_view annotation) {
    std::vector<std::string> codes;
    for (const std::string_view word : split(annotation, ','))
        if (!trim(word).empty()) codes.push_back(finding_code_for(trim(word)));
    return codes;
}

void find_unknown_codes(Findings& out, const std::string& stateful_set, const std::vector<std::string>& listed) {
    std::vector<std::string> known;
    for (const FindingCode& code : finding_codes()) known.emplace_back(code.code);
    std::vector<std::string> unknown;
    std::vector<std::string> corrected;
    for (const std::string& code : listed) {
        const bool is_known = find_code(code) != nullptr;
        if (!is_known) unknown.push_back(fmt::format("'{}'", printable(code.substr(0, longest_quoted_code))));
        corrected.push_back(is_known ? code : nearest(code.substr(0, longest_quoted_code), known).value_or("CODE"));
    }
    if (unknown.empty()) return;

    const std::string annotation = fmt::format("{}={}", acceptance_annotation, fmt::join(corrected, ","));
    std::string hint = "correct it: " + out.kubectl("annotate statefulset", stateful_set, "--overwrite", annotation);
    if (std::ranges::count(corrected, "CODE") > 0)
        hint += "\ncommas separate the codes; to list them all: " + Hint("explain");
    out.add(Severity::info, "ACCEPTED_CODE_UNKNOWN", "",
            fmt::format("the annotation {} of StatefulSet {} lists an unknown finding code, which accepts nothing: {}",
                        acceptance_annotation, stateful_set, some_of(unknown)),
            hint);
}

void accept_among(std::vector<Finding>& findings, const std::set<std::string>& codes) {
    for (Finding& finding : findings) {
        if (!codes.contains(finding.code)) continue;
        finding.severity = Severity::info;
        finding.message.insert(0, acceptance_prefix);
        finding.hint.clear();
        finding.hint_command.clear();
    }
    critical_first(findings);
}

}  // namespace

void accept_findings(InstanceState& state, const std::vector<kube::StatefulSet>& sets) {
    const std::set<std::string> owners = stateful_sets_of(state);
    std::set<std::string> codes;
    Findings out(state);
    for (const kube::StatefulSet& set : sets) {
        const auto annotation = set.meta.annotations.find(acceptance_annotation);
        if (annotation == set.meta.annotations.end() || !owners.contains(set.meta.ns + "/" + set.meta.name)) continue;
        const std::vector<std::string> listed = listed_codes(annotation->second);
        find_unknown_codes(out, set.meta.name, listed);
        codes.insert(listed.begin(), listed.end());
    }
    if (codes.empty()) return;
    add_findings(state, out);
    accept_among(state.findings, codes);
    accept_among(state.sentinel_group.findings, codes);
    judge(state);
}

bool is_accepted(const Finding& finding) {
    return finding.message.starts_with(acceptance_prefix);
}

}  // namespace redisctl::rules
