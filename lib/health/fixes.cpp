#include "health/fixes.h"

#include "base/text.h"

#include <fmt/core.h>

#include <ctime>

namespace redisctl::health {

namespace {

std::string config_file_of(const failover::Facts& facts, const std::string& node) {
    const Inspection* inspection = facts.inspection_of(node);
    const std::string path = inspection != nullptr ? redis::text_of(inspection->info, "config_file") : "";
    return path.empty() ? "its configuration" : printable(path);
}

}  // namespace

std::string set_on(const topology::Findings& hints, const fleet::Node& node, const std::string& name,
                   const std::string& value) {
    if (node.kind == fleet::NodeKind::sentinel)
        return hints.command("exec", "--node", node.name, "--", "SENTINEL", "CONFIG", "SET", name, value);
    return hints.command("config set", name, value, "--node", node.name);
}

std::string set_in_file(const failover::Facts& facts, const std::string& node, const std::string& directive) {
    return fmt::format(R"(set "{}" in {} on {}, and restart it)", directive, config_file_of(facts, node), node);
}

std::string remove_from_file(const failover::Facts& facts, const std::string& node, const std::string& directive) {
    return fmt::format(R"(remove "{}" from {} on {}, and restart it)", directive, config_file_of(facts, node), node);
}

std::string copy_user(const topology::Findings& hints, const std::string& user, const std::string& from) {
    return hints.command("password sync", "--copy-user", user, "--like", from);
}

std::string reload_certificate(const topology::Findings& hints, const fleet::Node& node, const Inspection& inspection) {
    const std::string path = inspection.setting("tls-cert-file");
    if (path.empty()) return fmt::format("renew the tls-cert-file of {}, and restart it", node.name);
    Hint load = hints.command("config set", "tls-cert-file", path, "--node", node.name);
    if (inspection.certificate && inspection.certificate->not_after < std::time(nullptr))
        load = load.with("--insecure");
    return "renew the file, then load it: " + load;
}

}  // namespace redisctl::health
