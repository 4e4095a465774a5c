#include "session/migration_journals.h"

#include "changes/executor/executor.h"
#include "changes/plan/addresses.h"
#include "fleet/finder.h"
#include "session/journal_directory.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace redisctl::migrate {

namespace {

// `migrate start` makes the new instance's Sentinels stop monitoring it, and can undo that.
std::vector<std::string> new_sentinels_of(const changes::Plan& plan) {
    std::vector<std::string> names;
    if (plan.command != start_command) return names;
    for (const changes::Step& step : plan.steps)
        if (!step.undo.empty() && std::holds_alternative<changes::Monitor>(step.undo.front()))
            names.push_back(step.node);
    return names;
}

}  // namespace

std::vector<changes::Recorded> recorded_migrations(const Environment& environment) {
    using namespace changes;
    const auto is_migration = [](const JournalSummary& one) { return one.command.starts_with("migrate "); };
    std::vector<Recorded> journals = read_journals(environment, all_journals, is_migration);
    std::erase_if(journals, [](const Recorded& change) {
        return change.unreadable || change.outcome == outcome_name(Outcome::rolled_back) ||
               change.outcome == outcome_name(Outcome::refused);
    });
    return journals;
}

void recall_instances(const std::vector<net::HostPort>& hosts, const Environment& environment,
                      fleet::KnownHosts& known) {
    if (hosts.empty()) return;
    for (const changes::Recorded& migration : recorded_migrations(environment)) {
        const changes::Plan& plan = migration.plan;
        const std::vector<net::HostPort> new_nodes = changes::addresses_in(plan.new_nodes, 6379);
        std::vector<net::HostPort> old_nodes = changes::hosts_in(plan);
        std::erase_if(old_nodes, [&](const net::HostPort& host) { return std::ranges::contains(new_nodes, host); });
        const auto has_one_of = [&](const auto& nodes) {
            return std::ranges::find_first_of(hosts, nodes) != hosts.end();
        };
        // The target's own flags take precedence over an earlier migration in the other direction.
        const bool is_reversed = std::ranges::any_of(old_nodes, [&](const net::HostPort& host) {
            return known.is_of_second(fleet::host_node(host, fleet::NodeKind::redis));
        });
        if ((hosts.size() > 1 && !has_one_of(new_nodes)) || !has_one_of(old_nodes) || is_reversed) continue;
        const bool has_ended = plan.command == "migrate finish" || plan.command == "migrate cancel";
        if (hosts.size() == 1 && has_ended) return;
        known.separate_instances();
        known.add_to_second(new_nodes);
        known.add_to_second(changes::addresses_in(new_sentinels_of(plan), 26379));
    }
}

Hint::Words flags_of(const fleet::OtherSystem& system) {
    std::vector<std::string> words;
    for (const auto& [flag, value] : {std::pair{"--to-context", &system.context},
                                      {"--to-kubeconfig", &system.kubeconfig},
                                      {"--to-namespace", &system.ns},
                                      {"--to-instance", &system.instance}})
        if (!value->empty()) words.insert(words.end(), {flag, *value});
    return words;
}

}  // namespace redisctl::migrate
