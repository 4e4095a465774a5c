#include "health/fixes.h"

#include "base/shell_words.h"
#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <set>

namespace redisctl::health {

namespace {

std::string config_file_of(const failover::Facts& facts, const std::string& node) {
    const Inspection* inspection = facts.inspection_of(node);
    if (inspection == nullptr) return facts.index_of(node) ? "redis.conf" : "sentinel.conf";
    const std::string path = redis::text_of(inspection->info, "config_file");
    return path.empty() ? "its configuration" : printable(path);
}

}  // namespace

std::optional<std::string> usual_value(const failover::Facts& facts, const std::string& setting) {
    std::multiset<std::string> values;
    for (const auto& [name, node] : facts.inspections)
        if (node.settings.contains(setting)) values.insert(node.setting(setting));
    for (auto value = values.begin(); value != values.end(); value = values.upper_bound(*value))
        if (2 * values.count(*value) > values.size()) return *value;
    return std::nullopt;
}

std::string usual_directive(const failover::Facts& facts, const std::string& setting) {
    return setting + " " + shell_word(usual_value(facts, setting).value_or("VALUE"));
}

std::string set_on(const topology::Findings& hints, const fleet::Node& node, const std::string& name,
                   const std::string& value) {
    if (node.kind == fleet::NodeKind::sentinel)
        return hints.command("exec", "--node", node.name, "--", "SENTINEL", "CONFIG", "SET", name, value);
    return hints.command("config set", name, value, "--node", node.name);
}

std::string set_in_file(const failover::Facts& facts, const std::string& node,
                        const std::vector<std::string>& directives) {
    return printable(fmt::format(R"(set "{}" in {} on {}, and restart it)", fmt::join(directives, R"(", ")"),
                                 config_file_of(facts, node), node));
}

std::string remove_from_file(const failover::Facts& facts, const std::string& node, const std::string& directive) {
    return fmt::format(R"(remove "{}" from {} on {}, and restart it)", directive, config_file_of(facts, node), node);
}

std::string copy_user(const topology::Findings& hints, const std::string& user, const std::string& from) {
    return hints.command("password sync", "--copy-user", user, "--like", from);
}

Hint load_certificate(const failover::Facts& facts, const fleet::Node& node, const Hint::Words& flags) {
    const topology::Findings hints(facts.instance, facts.picture);
    const auto file = usual_value(facts, "tls-cert-file"), key = usual_value(facts, "tls-key-file");
    const auto sets_several = [](const auto& one) {
        return !one.view || failover::at_least(one.view->version, "7.0") == true;
    };
    // A certificate in another file is refused without its key.
    if (file && key && std::ranges::all_of(facts.picture.nodes, sets_several))
        return hints.command("exec", "--node", node.name, flags, "--", "CONFIG", "SET", "tls-cert-file", *file,
                             "tls-key-file", *key);
    return hints.command("config set", "tls-cert-file", file.value_or("FILE"), "--node", node.name, flags);
}

std::string reload_certificate(const topology::Findings& hints, const fleet::Node& node, const Inspection& inspection) {
    const std::string path = inspection.setting("tls-cert-file");
    if (path.empty()) return fmt::format("renew the tls-cert-file of {}, and restart it", node.name);
    Hint load = hints.command("config set", "tls-cert-file", path, "--node", node.name);
    if (inspection.certificate && inspection.certificate->not_after < std::time(nullptr))
        load = load.with("--insecure");
    return "renew the certificate file, then load it: " + load;
}

}  // namespace redisctl::health
