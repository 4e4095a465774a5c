#include "rules/codes/finding_codes.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <string_view>

using namespace redisctl::rules;

namespace {

const std::filesystem::path root = REDISCTL_SOURCES;

std::string text_of(const std::filesystem::path& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

std::set<std::string> words(const std::string& text, const char* pattern) {
    std::set<std::string> out;
    std::regex expression(pattern);
    for (std::sregex_iterator it(text.begin(), text.end(), expression), end; it != end; ++it) out.insert((*it)[1]);
    return out;
}

}  // namespace

TEST_CASE("Every code that a finding can have is explained, and no other") {
    // Files that speak of findings only, and those of single commands.
    const std::set<std::string> of_roles{"node_findings.cpp",   "master_findings.cpp",   "surroundings_findings.cpp",
                                         "service_verdict.cpp", "sentinel_findings.cpp", "operator.cpp",
                                         "sentinel_links.cpp",  "missing_pods.cpp",      "emergency_findings.cpp",
                                         "pod_scripts.cpp",     "listed_replicas.cpp",   "worker_findings.cpp",
                                         "service_verdict.h"};
    const std::set<std::string> others{
        "findings.cpp",           "findings_pods.cpp",      "findings_dns.cpp",
        "findings_operator.cpp",  "findings_risks.cpp",     "answer.cpp",
        "operation_findings.cpp", "replica_lag.cpp",        "version.cpp",
        "progress.cpp",           "findings_failover.cpp",  "link_findings.cpp",
        "migrations.cpp",         "failover_readiness.cpp", "trends.cpp",
        "trend_stalls.cpp",       "lost_data.cpp",          "guard_findings.cpp",
        "pod_causes.cpp",         "outdated_pods.cpp",      "check_table.cpp",
        "drain_findings.cpp",     "hardening_findings.cpp", "saved_writes.cpp",
        "address_findings.cpp",   "unsaved_writes.cpp",     "hand_over.cpp",
        "lost_writes.cpp",        "rotation_findings.cpp",  "accepted_findings.cpp",
        "protection.cpp",         "guard_alarms.cpp",       "initial_master_findings.cpp",
        "hook_client.cpp"};
    std::set<std::string> codes;
    for (const char* folder : {"lib", "commands"})
        for (const auto& entry : std::filesystem::recursive_directory_iterator(root / folder)) {
            const std::string name = entry.path().filename(), above = entry.path().parent_path().filename();
            const bool is_source = entry.path().extension() == ".cpp" || of_roles.contains(name);
            if (!is_source || name.starts_with("finding_codes")) continue;
            const bool is_of_roles = above == "rules" && of_roles.contains(name), ours = others.contains(name);
            codes.merge(words(text_of(entry.path()), is_of_roles ? "\"([A-Z]+(?:_[A-Z]+)*)\""
                                                     : ours      ? "\"([A-Z]+(?:_[A-Z]+)+)\""
                                                            : "\"((?:HAPROXY|CLIENTS|BACKUP|DRILL|UPGRADE|SNAPSHOT_AS|"
                                                              "DELETE|MANIFEST|FLUSH|NO_LOCAL)_[A-Z_]+)\""));
        }
    for (const char* reason : {"NOT_RUNNING", "DIAGNOSTIC_MODE", "BACKUP_UNREADABLE", "BACKUP_OUTDATED",
                               "CLIENTS_ON_REPLICA", "CLIENTS_MAY_HANG"})
        codes.erase(reason);
    // Reasons of errors and of refused writes, and the words of a hint.
    for (const char* reason : {"MISCONF", "NO_KUBECONFIG", "OOM", "PAUSED", "CONNECT_TIMEOUT", "BUSY", "SCRIPT", "KILL",
                               "TLS", "FILE", "N", "CLUSTER", "NODES", "NODE"})
        codes.erase(reason);
    for (const char* alarm : {"TWO_MASTERS", "NOT_LINKED", "SAVE_NOT_COPIED"}) codes.erase(alarm);
    std::set<std::string> explained;
    for (const FindingCode& one : finding_codes()) CHECK(explained.emplace(one.code).second);
    CHECK(explained == codes);
}

TEST_CASE("Codes under one heading stand together, and each says what it means") {
    std::set<std::string_view> closed;
    std::string_view heading;
    for (const FindingCode& one : finding_codes()) {
        CAPTURE(one.code);
        if (one.about != heading) CHECK(closed.insert(one.about).second);
        heading = one.about;
        CHECK(!one.means.empty());
        CHECK(one.means.find('|') == std::string_view::npos);
        CHECK(find_code(one.code) == &one);
    }
    CHECK(find_code("NOTHING") == nullptr);
}
