#include "drill/mark.h"

#include "base/text.h"
#include "changes/plan/same_system.h"
#include "drill/subject.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string_view>

namespace redisctl::drill {

namespace {

constexpr const char* mark_key = "redisctl:drill-until";
constexpr Millis longest_allowed = std::chrono::days(7);

// The identifiers of an instance; one match is enough. Run IDs are independent of the route, and the others survive a
// restart of all nodes. Pod namespaces, names and addresses repeat across clusters, and Sentinels may monitor several
// instances.
std::set<std::string> known_by(const InstanceState& system) {
    std::set<std::string> names;
    for (const NodeState& node : system.nodes)
        if (node.view) names.insert(node.view->run_id);
    for (const fleet::Node& node : system.nodes)
        if (node.pod.empty()) names.insert(changes::server_key(node.address));
    if (system.kubernetes && system.kubernetes->workloads)
        for (const kube::StatefulSet& set : *system.kubernetes->workloads) names.insert(set.meta.uid);
    names.erase("");
    return names;
}

}  // namespace

Result<changes::Ended> allow(Context& context, Millis time, changes::ChangeObserver& observer) {
    if (time > longest_allowed)
        return fail(ErrorCode::usage, "--duration must be at most 7 days", {}, Hint::again("--duration", "8h"));
    changes::Change change(context, "drill allow", observer);
    TRY_ASSIGN(const Subject subject, find_subject(context, std::nullopt));
    change.examined(subject.state);
    const bool revokes = time == Millis(0);
    // The value is the creation time and the instance's identifiers, separated by spaces.
    std::string mark = rfc3339_now();
    for (const std::string& name : known_by(subject.state)) mark += ' ' + name;
    const redis::Request request = revokes ? redis::Request{"DEL", mark_key}
                                           : redis::Request{"SET", mark_key, mark, "PX", std::to_string(time.count())};
    const changes::Task task{
        .id = "mark",
        .why = revokes ? "Delete the key that allows drills." : "Set the key that allows drills.",
        .lines = {request[0] + ' ' + request[1]},
        .node = subject.master.name,
        .run = [&](changes::TaskRun& run) {
            return ask_node(context, subject.master, request).transform([&](const auto&) { run.mark_changed(); });
        }};
    const changes::Proposal proposal{.consent = {revokes ? "" : "Drills will take the master down. ", revokes},
                                     .lock_is_optional = true};
    return change.run(change.empty_plan(), proposal, {task});
}

Result<std::string> mark_at(Context& context, const fleet::Node& node) {
    TRY_ASSIGN(redis::Value mark, ask_node(context, node, {"GET", mark_key}));
    return std::move(mark.text);
}

Result<Allowance> allowance_of(Context& context, const InstanceState& system, const fleet::Node& master,
                               const std::string& mark) {
    if (mark.empty()) return Allowance{Allowance::Is::none};
    const std::set<std::string> names = known_by(system);
    if (std::ranges::none_of(split(mark, ' '),
                             [&](std::string_view word) { return names.contains(std::string(word)); }))
        return Allowance{Allowance::Is::of_another};
    // PTTL returns -1 for a key without expiry, and -2 if the key has just expired.
    TRY_ASSIGN(const redis::Value left, ask_node(context, master, {"PTTL", mark_key}));
    if (left.integer == -1 || Millis(left.integer) > longest_allowed) return Allowance{Allowance::Is::too_long};
    return left.integer > 0 ? Allowance{Allowance::Is::given, Millis(left.integer)} : Allowance{Allowance::Is::none};
}

}  // namespace redisctl::drill
