#include "health/hook_files.h"

#include "kube/pod_log.h"
#include "observe/guard_presence.h"
#include "rules/hook_files.h"
#include "rules/saved_writes.h"
#include "session/node_container.h"

#include <memory>
#include <string>
#include <utility>

namespace redisctl::health {

namespace {

struct HookLogRead {
    InstanceState* state;
    rules::HookSuspect suspect;
    std::unique_ptr<kube::PodLog> log;
};

std::unique_ptr<kube::PodLog> read_start_of_log(kube::Client& client, const InstanceState& state,
                                                const NodeState& node) {
    kube::LogQuestion question{node.ns, node.pod, container_of(*pod_of(state, node), node)};
    // A replica that waits for its master logs this much in an hour.
    question.limit_bytes = 1 << 20;
    return std::make_unique<kube::PodLog>(client, std::move(question));
}

// A guard announces the saved files itself. A second report would return after the user has dismissed the first.
bool has_active_guard(kube::Client& client, const InstanceState& state) {
    const Result<model::GuardLease> lease = observe::read_guard_lease(client, state);
    return lease && lease->is_held;
}

}  // namespace

void add_hook_file_findings(Context& context, std::vector<InstanceState>& instances) {
    kube::Client& client = *context.client();
    std::vector<HookLogRead> reads;
    for (InstanceState& state : instances)
        for (const rules::HookSuspect& suspect : rules::hook_suspects(state))
            reads.push_back({&state, suspect, read_start_of_log(client, state, *suspect.node)});

    const Deadline deadline = Deadline::after(Millis(3'000));
    for (const HookLogRead& read : reads) {
        const auto lines = kube::await_log_lines(client, *read.log, deadline).value_or(std::vector<std::string>());
        const rules::SuspectFiles files = rules::files_of_suspect(*read.state, read.suspect, lines);
        if (files.place.empty() || (!read.suspect.is_annotated && has_active_guard(client, *read.state))) continue;
        rules::report_hook_files(*read.state, read.suspect.node->name, files);
    }
}

}  // namespace redisctl::health
