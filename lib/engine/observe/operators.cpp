#include "observe/operators.h"

#include "kube/access_review.h"
#include "rules/operator.h"

#include <algorithm>

namespace redisctl::observe {

namespace {

constexpr Millis operators_read_in{5'000};

}  // namespace

std::string failover_name(const fleet::InstanceResources& instance) {
    for (const kube::Pod* pod : instance.pods)
        if (std::string name = kube::label(pod->meta, kube::failover_label); !name.empty()) return name;
    return {};
}

FailoverSpecs::FailoverSpecs(Context& context, const std::vector<fleet::Instance>& instances)
    : context_(context), deadline_(Deadline::after(operators_read_in)) {
    if (context.client() == nullptr) return;
    for (const fleet::Instance& instance : instances)
        if (const Name name{instance.ns, failover_name(instance)}; !name.second.empty() && !reads_.contains(name))
            reads_.emplace(name, kube::read_failover_spec(*context.client(), name.first, name.second, deadline_));
}

Result<void> FailoverSpecs::add_to(std::vector<InstanceState>& states) {
    if (reads_.empty()) return {};
    const auto all_done = [&] {
        return std::ranges::all_of(reads_, [](const auto& read) { return read.second.done(); });
    };
    if (const Result<void> waited = context_.loop().run(all_done, deadline_);
        !waited && waited.error().code == ErrorCode::interrupted)
        return fail(waited.error());
    std::map<Name, Result<kube::FailoverSpec>> specs;
    for (auto& [name, read] : reads_)
        specs.emplace(name,
                      read.done() ? read.take() : fail(ErrorCode::timeout, "the API server did not respond in time"));
    for (InstanceState& state : states)
        if (const auto found = specs.find({state.ns, failover_name(state)}); found != specs.end())
            rules::add_failover_spec(state, found->second);
    return {};
}

Result<std::vector<kube::Pod>> operator_pods(Context& context) {
    kube::Client& client = *context.client();
    const Deadline deadline = Deadline::after(operators_read_in);
    TRY_ASSIGN(const auto page, kube::await(client, kube::read_operator_deployments(client, deadline), deadline));
    if (page.items.empty())
        return fail(ErrorCode::not_found, "no operator was found", "there is no Deployment named redis-operator",
                    Hint::kubectl("get deployments", "-A"));
    std::vector<kube::Pod> found;
    for (const kube::Deployment& deployment : page.items) {
        TRY_ASSIGN(std::vector<kube::Pod> pods,
                   kube::await(client, *kube::list_pods(client, deployment.meta.ns, "", nullptr), deadline));
        for (kube::Pod& pod : pods)
            for (const kube::OwnerReference& owner : pod.meta.owners)
                // Its ReplicaSets have its name, and a hash.
                if (owner.kind == "ReplicaSet" && owner.name.substr(0, owner.name.rfind('-')) == deployment.meta.name) {
                    found.push_back(std::move(pod));
                    break;
                }
    }
    return found;
}

PendingOperator::PendingOperator(Context& context, const std::vector<fleet::Instance>& instances) : context_(context) {
    const auto names_operator = [](const fleet::Instance& instance) { return !failover_name(instance).empty(); };
    if (context.client() != nullptr && std::ranges::any_of(instances, names_operator)) start();
}

void PendingOperator::start() {
    deadline_ = Deadline::after(operators_read_in);
    reading_ = kube::read_operator_deployments(*context_.client(), deadline_);
}

Result<void> PendingOperator::add_to(Observation& seen) {
    const auto has_operator = [](const InstanceState& state) { return state.traits().has_operator(); };
    if (context_.client() == nullptr || std::ranges::none_of(seen.instances, has_operator)) return {};
    // --system names the operator, and no label does.
    if (!reading_) start();
    const auto page = kube::await(*context_.client(), *reading_, deadline_);
    if (!page && page.error().code == ErrorCode::interrupted) return fail(page.error());
    seen.operators = page.transform([](const auto& read) { return read.items; });
    for (InstanceState& state : seen.instances) rules::add_operator(state, seen.operators);
    return {};
}

Result<void> review_operator_rights(Context& context, Observation& seen) {
    if (!seen.operators || seen.operators->empty()) return {};
    const kube::Deployment& deployment = seen.operators->front();
    const Deadline deadline = Deadline::after(operators_read_in);
    for (InstanceState& state : seen.instances) {
        if (!state.traits().has_operator()) continue;
        TRY_ASSIGN(const std::vector<kube::Review> reviews,
                   kube::review_access_of(*context.client(), {deployment.meta.ns, deployment.service_account},
                                          rules::operator_access(state.ns), deadline));
        rules::add_operator_rights(state, deployment, reviews);
    }
    return {};
}

}  // namespace redisctl::observe
