#include "topology/candidacy.h"
#include "topology/findings.h"
#include "topology/role_labels.h"
#include "topology/sentinel_links.h"
#include "topology/service_verdict.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::topology {

namespace {

void about_sentinels(Findings& out, const Picture& picture) {
    const auto hint = out.command("sentinel check");
    std::set<std::string> named;
    int64_t answered = 0, known = 0;
    std::optional<int64_t> quorum;
    bool master_down = false;
    for (const auto& sentinel : picture.sentinels) {
        if (!sentinel.view) continue;
        answered++;
        if (!sentinel.master) {
            out.add(Severity::warning, "SENTINEL_WATCHES_NOTHING", sentinel.name,
                    fmt::format("Sentinel {} watches no master of this instance", sentinel.name),
                    out.command("sentinel sync"));
            continue;
        }
        const auto& master = *sentinel.master;
        named.insert(sentinel.master_node.empty() ? fmt::format("{}:{}", master.host, master.port.value_or(0))
                                                  : sentinel.master_node);
        known = std::max(known, master.known_sentinels.value_or(0) + 1);
        // The Sentinel with the lowest quorum can lead the failover.
        quorum = std::min(quorum.value_or(INT64_MAX), master.quorum.value_or(0));
        master_down = master_down || redis::has_flag(master.flags, "o_down");
    }
    if (named.size() > 1) {
        std::string list;
        for (const auto& name : named) list += (list.empty() ? "" : ", ") + name;
        out.add(Severity::critical, "SENTINEL_DISAGREEMENT", "", "the Sentinels name different masters: " + list,
                out.command("sentinel sync"));
    }
    if (master_down)
        out.add(Severity::critical, "SENTINEL_MASTER_DOWN", "", "the Sentinels agree that the master is down", hint);
    if (picture.sentinels.empty()) return;

    // A failover needs the quorum to see the master down, and a majority of all Sentinels ever known to choose who
    // leads it.
    auto needed = std::max(quorum.value_or(0), known / 2 + 1);
    if (known > 0 && known < answered && known < needed)
        out.add(Severity::critical, "SENTINEL_NO_QUORUM", "",
                fmt::format("{} Sentinels answer, but they know only {}: a failover needs {} that know each other",
                            answered, known, needed),
                hint);
    else if (known > 0 && answered < needed)
        out.add(Severity::critical, "SENTINEL_NO_QUORUM", "",
                fmt::format("only {} of {} Sentinels answer, and a failover needs {}", answered, known, needed), hint);
    if (const NodePicture* barred = answered > 0 ? barred_by_priority(picture) : nullptr)
        out.add(Severity::critical, "SENTINEL_CANNOT_FAIL_OVER", "",
                "no replica can take over when the master fails: all have replica-priority 0",
                out.command("config set", "replica-priority", 100, "--node", barred->name));
    const auto answers_as_replica = [](const NodePicture& node) {
        return node.view && node.view->role == redis::Role::replica;
    };
    const bool silent = std::ranges::any_of(picture.nodes, [](const NodePicture& node) { return !node.view; });
    if (answered > 0 && !picture.master.empty() && silent && std::ranges::none_of(picture.nodes, answers_as_replica))
        out.add(Severity::critical, "SENTINEL_CANNOT_FAIL_OVER", "",
                "no replica can take over when the master fails: none answers", out.command("sentinel check"));
    // Of plain hosts only those that answer are found.
    if (!picture.ns.empty() && known > static_cast<int64_t>(picture.sentinels.size()))
        out.add(Severity::warning, "SENTINEL_GHOSTS", "",
                fmt::format("the Sentinels still list {} Sentinels, but there are only {}: those that are gone still "
                            "count for the majority",
                            known, picture.sentinels.size()),
                out.command("sentinel reset"));
}

// Services that find the one master again as soon as its pods are labelled right.
std::set<std::string> led_by_wrong_labels(const fleet::Instance& instance, const Picture& picture) {
    std::set<std::string> names;
    if (std::ranges::count_if(picture.nodes, [](const NodePicture& node) {
            return node.view && node.view->role == redis::Role::master;
        }) != 1)
        return names;
    for (const WrongLabel& label : wrong_labels(instance, picture))
        for (std::string& name : services_led_by(instance, label.key)) names.insert(std::move(name));
    return names;
}

}  // namespace

void find_about_surroundings(Findings& out, const fleet::Instance& instance, const Picture& picture) {
    about_sentinels(out, picture);
    find_about_sentinel_links(out, instance, picture);
    const std::set<std::string> led_astray = led_by_wrong_labels(instance, picture);
    for (const auto& service : picture.services) {
        auto fault = fault_of(service, picture);
        if (!fault) continue;
        const bool unready = service.ready.empty() && !service.not_ready.empty();
        std::string hint = led_astray.contains(service.name) ? out.command("label sync").text()
                           : unready                         ? out.kubectl("describe pod", service.not_ready.front())
                                                             : out.kubectl("get endpointslices", "-l",
                                                                           "kubernetes.io/service-name=" + service.name, "-o", "wide");
        out.add(fault->severity, std::move(fault->code), "", std::move(fault->message), std::move(hint));
    }
}

}  // namespace redisctl::topology
