#include "session/left_changes.h"

#include "session/journal_directory.h"
#include "session/leftovers.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl {

namespace {

// Replicas follow it, and it does not answer.
std::string dead_master(const topology::Picture& picture) {
    for (const topology::NodePicture& node : picture.nodes)
        if (!node.view &&
            std::ranges::find(picture.nodes, node.name, &topology::NodePicture::master_node) != picture.nodes.end())
            return node.name;
    return {};
}

// It has deleted or written keys, and has not sent the last one.
bool is_partial_restore(const changes::Recorded& one) {
    return changes::restores_keys(one.plan.command) &&
           (one.intended.contains("empty") || one.intended.contains("replay")) &&
           (!one.place || one.place->done < one.place->of);
}

bool was_restored_since(const Context& context, const changes::Recorded& partial, const changes::SystemId& system) {
    const auto is_wanted = [](const changes::JournalSummary& one) { return changes::restores_keys(one.command); };
    return std::ranges::any_of(changes::read_journals(context.environment(), changes::all_journals, is_wanted),
                               [&](const changes::Recorded& one) {
                                   return one.written > partial.written && one.intended.contains("replay") &&
                                          changes::concerns(one, system);
                               });
}

Finding partial_restore_finding(const changes::Recorded& one, const topology::Picture& picture) {
    return {"RESTORE_UNFINISHED",
            Severity::critical,
            picture.full_name(),
            "",
            fmt::format("{} {} was interrupted{}: the instance has only a part of the backup", one.plan.command,
                        one.operation,
                        one.place ? fmt::format(" after {} of {} keys", one.place->done, one.place->of) : ""),
            fmt::format("{}\nto keep the data as it is: {}", one.continue_command,
                        Hint("abort", one.operation, "--forget"))};
}

}  // namespace

void add_left_changes(Context& context, Look& seen) {
    const std::vector<changes::Recorded> left = changes::read_unfinished_journals(context.environment());
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        topology::Picture& picture = seen.pictures[i];
        changes::SystemId system = changes::system_of(seen.found.inventory.instances[i], picture);
        system.context = context.kube_context();
        std::vector<Finding> findings;
        for (const changes::Recorded& one : left) {
            if (!changes::concerns(one, system)) continue;
            if (!one.running && !one.continue_command.empty()) {
                if (!is_partial_restore(one) || was_restored_since(context, one, system)) continue;
                picture.findings.insert(picture.findings.begin(), partial_restore_finding(one, picture));
                topology::judge(picture);
                continue;
            }
            if (one.running) {
                findings.push_back(
                    {"CHANGE_UNDER_WAY", Severity::warning, picture.full_name(), "",
                     fmt::format("{} {} is running{}: the state shown here will change, and no other change can start",
                                 one.plan.command, one.operation,
                                 one.last_step.empty() ? "" : ", at step " + one.last_step),
                     Hint("wait", "--for", "healthy")});
                continue;
            }
            if (one.unreadable) {
                findings.push_back(
                    {"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                     fmt::format("no other change can start: {}: {}", one.unreadable->message, one.unreadable->cause),
                     one.unreadable->hint});
                continue;
            }
            // That is the way on for both.
            if (const std::string dead = dead_master(picture); changes::made_master(one, dead)) {
                picture.findings.push_back({"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                                            fmt::format("{} {} was interrupted when {}, its new master, went down",
                                                        one.plan.command, one.operation, dead),
                                            Hint("failover", "--accept-data-loss")});
                continue;
            }
            findings.push_back(
                {"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                 fmt::format("{} {} was interrupted {}: no other change can start, and writes may be refused",
                             one.plan.command, one.operation,
                             one.last_step.empty() ? "at the start" : "at step " + one.last_step),
                 Hint("resume", one.operation)});
        }
        if (findings.empty()) {
            findings = leftover_findings(context, seen.found.inventory.instances[i], picture);
            picture.findings.insert(picture.findings.begin(), findings.begin(), findings.end());
            if (!findings.empty()) topology::judge(picture);
            continue;
        }
        // The rest may follow from it, and no other change can begin: one way on is enough.
        for (Finding& other : picture.findings)
            if (other.hint_command == "failover" || other.hint_command == "heal") other.hint.clear();
        picture.findings.insert(picture.findings.begin(), findings.begin(), findings.end());
        topology::judge(picture);
    }
}

}  // namespace redisctl
