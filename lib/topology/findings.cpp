#include "topology/findings.h"

#include "base/text.h"
#include "topology/system.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::topology {

void Findings::add(Severity severity, std::string code, std::string node, std::string message, std::string hint) {
    list_.push_back(
        {std::move(code), severity, picture_.full_name(), std::move(node), std::move(message), std::move(hint)});
}

void Findings::add(Severity severity, std::string code, std::string node, std::string message, const Hint& hint) {
    add(severity, std::move(code), std::move(node), std::move(message), hint.text());
    list_.back().hint_command = hint.command();
}

void Findings::add_undiagnosed(Severity severity, std::string code, std::string node, std::string message) {
    add(severity, std::move(code), std::move(node), std::move(message), command("doctor"));
    list_.back().needs_diagnosis = true;
}

Hint Findings::cure_or(std::string_view subcommand) const {
    // Under Sentinels it does what they are about to do, at once and with what would be lost saved before.
    const bool has_master = std::ranges::any_of(picture_.nodes, &NodePicture::is_master);
    const bool ours = instance_.sentinels.empty() ? !decided_elsewhere(picture_.system) : has_master;
    return command(ours ? "heal" : subcommand);
}

std::string Findings::look_at(const fleet::Node& node) const {
    return node.pod.empty() ? std::string()
                            : Hint::kubectl("logs", "-n", node.ns, node.pod, "--all-containers", "--tail=50").text();
}

std::string Findings::read_log(const fleet::Node& node, const std::string& logfile) const {
    if (!node.pod.empty()) return look_at(node);
    return logfile.empty() ? "read the log of " + node.name
                           : fmt::format("read the log file {} on {}", printable(logfile), node.name);
}

std::vector<Finding> Findings::take() {
    critical_first(list_);
    return std::move(list_);
}

bool is_gone(const Error& error) {
    return error.code == ErrorCode::unreachable || error.code == ErrorCode::timeout;
}

std::string some_of(const std::vector<std::string>& names) {
    constexpr size_t enough = 5;
    std::string out;
    for (size_t i = 0; i < std::min(enough, names.size()); i++) out += (i == 0 ? "" : ", ") + names[i];
    return names.size() > enough ? out + fmt::format(" and {} more", names.size() - enough) : out;
}

void judge(Picture& picture) {
    std::erase_if(picture.findings,
                  [&](const Finding& one) { return std::ranges::count(picture.ignored, one.code) > 0; });
    auto worst = Severity::info;
    for (const auto& finding : picture.findings) worst = std::max(worst, finding.severity);
    const bool answered = std::ranges::any_of(picture.nodes, [](const auto& node) { return node.view.has_value(); });
    picture.health = !answered                     ? Health::unknown
                     : worst == Severity::critical ? Health::critical
                     : worst == Severity::warning  ? Health::degraded
                                                   : Health::healthy;
}

void add_findings(Picture& picture, Findings& out) {
    for (Finding& finding : out.take()) picture.findings.push_back(std::move(finding));
    critical_first(picture.findings);
    judge(picture);
}

}  // namespace redisctl::topology
