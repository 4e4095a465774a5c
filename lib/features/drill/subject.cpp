#include "drill/subject.h"

#include "kube/resource.h"
#include "kube/temporary/helper_job.h"
#include "observe/kubernetes.h"
#include "observe/observe.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::drill {

namespace {

constexpr Millis surveyed_in{15'000}, answer_in{5'000};

// The permissions to inject and end the fault. A switch checks its own, and the lock is taken before any change.
std::vector<kube::Access> access_needed(const Options& options, const fleet::Node& master) {
    if (!options.fault_command.empty()) return {};
    if (ends_master(options.fault)) return {kube::access_to("delete", kube::resource::pods, master.ns, master.pod)};
    std::vector<kube::Access> needed;
    if (options.fault == Fault::isolate)
        for (const kube::Resource& resource : {kube::resource::network_policies, kube::helper_jobs})
            for (const char* verb : {"create", "patch", "delete"})
                needed.push_back(kube::access_to(verb, resource, master.ns, ""));
    return needed;
}

}  // namespace

Result<Subject> find_subject(Context& context, const std::optional<Options>& options) {
    Subject subject;
    TRY_ASSIGN(const Observation seen, observe::observe(context, {.scope = observe::Scope::one}));
    subject.state = seen.state();
    const fleet::Node* master = master_of(seen);
    if (master == nullptr) return fail(no_master(subject.state));
    subject.master = *master;
    if (context.client() == nullptr) return subject;
    const auto needed = [&](const InstanceState&) {
        return options ? access_needed(*options, subject.master) : std::vector<kube::Access>();
    };
    TRY(observe::read_kubernetes(*context.client(), needed, subject.state, Deadline::after(surveyed_in)));
    return subject;
}

const fleet::Node* master_of(const Observation& seen) {
    return seen.state().node(seen.state().masters.agreed);
}

Error no_master(const InstanceState& state) {
    if (const std::optional<Error> unread = no_node_read(state)) return *unread;
    return {ErrorCode::refused, fmt::format("cannot determine the master of {}", state.full_name()), "", Hint("status"),
            "NO_MASTER"};
}

Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request) {
    const fleet::Call call{&node, {std::move(request)}};
    const fleet::Outcome outcome = std::move(context.fleet().exec({&call, 1}, Deadline::after(answer_in)).front());
    TRY(outcome.replies);
    if (outcome.replies->front().is_error())
        return fail(redis::reply_error(outcome.replies->front(), call.requests.front().front()));
    return outcome.replies->front();
}

}  // namespace redisctl::drill
