#include "drill/guards.h"

#include "base/text.h"
#include "failover/pre_checks.h"
#include "failover/pre_checks_parts.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

namespace redisctl::drill {

namespace {

using failover::Verdicts;

constexpr int64_t most_clients = 10, oldest_backup = 24L * 3600;

// A part of the name, not of a word: "prod-eu", not "products".
bool sounds_real(const std::string& name) {
    for (const std::string_view word : {"prod", "production", "live"}) {
        const std::string text = lower(name);
        for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
            const auto is_letter = [&](size_t i) { return i < text.size() && text[i] >= 'a' && text[i] <= 'z'; };
            if (!(at > 0 && is_letter(at - 1)) && !is_letter(at + word.size())) return true;
        }
    }
    return false;
}

}  // namespace

Result<std::vector<failover::Check>> guards(const GuardFacts& facts, const std::vector<std::string>& overrides) {
    std::vector<failover::Check> checks;
    const topology::Picture& picture = *facts.picture;
    Verdicts(checks, "allowed", {}, "somebody has allowed drills of this system", "redisctl drill allow --for 8h")
        .good_if(facts.allowed_for.has_value(),
                 facts.allowed_for ? fmt::format("for {} more minutes", (*facts.allowed_for + 59) / 60) : "no");
    Verdicts(checks, "target", {}, "--context, --host or --sentinel is given",
             "the current context may be another one than you think: --context NAME")
        .good_if(facts.named, facts.named ? "given" : "the current context");
    const std::string names = fmt::format("{} {} {}", facts.context, picture.ns, picture.name);
    Verdicts(checks, "name", {}, "no name with prod or live").good_if(!sounds_real(names), names);
    checks.back().overridable = true;

    const auto bad =
        std::ranges::find_if(picture.findings, [](const Finding& one) { return one.severity != Severity::info; });
    Verdicts(checks, "healthy", {}, "no finding: a drill of an ill system teaches nothing", "redisctl status")
        .good_if(bad == picture.findings.end(), bad == picture.findings.end() ? "healthy" : bad->message);
    checks.back().overridable = true;
    const auto replicas = std::ranges::count_if(picture.nodes, [](const topology::NodePicture& node) {
        return node.view && node.view->role == redis::Role::replica && node.view->link_up == true;
    });
    Verdicts(checks, "replicas", {}, "at least 1 in sync").good_if(replicas > 0, counted(replicas, "replica"));

    Verdicts clients(checks, "clients", picture.master, fmt::format("at most {}", most_clients));
    if (facts.clients)
        clients.good_if(*facts.clients <= most_clients, fmt::format("{} connected", *facts.clients));
    else
        clients.unknown("unknown");
    checks.back().overridable = true;
    if (facts.ends_master) {
        Verdicts(checks, "backup", {}, "younger than a day", "redisctl backup rdb")
            .good_if(facts.backup_age && *facts.backup_age <= oldest_backup,
                     facts.backup_age ? fmt::format("{} h old", *facts.backup_age / 3600) : "none in --backups");
        checks.back().overridable = true;
        Verdicts(checks, "persistence", picture.master, "the master saves its data",
                 "restarted faster than anybody notices, it would empty its replicas: redisctl doctor")
            .good_if(facts.unsaved.empty(), facts.unsaved.empty() ? "yes" : facts.unsaved);
        checks.back().overridable = true;
    }
    TRY(failover::apply_overrides(checks, overrides, {"name", "healthy", "clients", "backup", "persistence"}));
    return checks;
}

}  // namespace redisctl::drill
