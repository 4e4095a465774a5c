#include "session/operators.h"

#include "kube/access_review.h"
#include "topology/operator.h"

#include <algorithm>

namespace redisctl {

namespace {

constexpr Millis operators_read_in{5'000};

}  // namespace

std::string failover_name(const fleet::Instance& instance) {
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

Result<void> FailoverSpecs::add_to(std::vector<topology::Picture>& pictures,
                                   const std::vector<fleet::Instance>& instances) {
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
    for (size_t i = 0; i < instances.size(); i++)
        if (const auto found = specs.find({instances[i].ns, failover_name(instances[i])}); found != specs.end())
            topology::add_failover_spec(pictures[i], instances[i], found->second);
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

Result<void> look_for_operator(Context& context, std::vector<topology::Picture>& pictures, OperatorRights rights) {
    const auto operated = [](const topology::Picture& picture) { return picture.traits().has_operator(); };
    if (context.client() == nullptr || std::ranges::none_of(pictures, operated)) return {};
    const Deadline deadline = Deadline::after(operators_read_in);
    auto page = kube::await(*context.client(), kube::read_operator_deployments(*context.client(), deadline), deadline);
    if (!page && page.error().code == ErrorCode::interrupted) return fail(page.error());
    const Result<std::vector<kube::Deployment>> deployments = page.map([](const auto& read) { return read.items; });
    for (topology::Picture& picture : pictures) {
        topology::add_operator(picture, deployments);
        if (rights == OperatorRights::ignored || !operated(picture) || !deployments || deployments->empty()) continue;
        const kube::Deployment& found = deployments->front();
        TRY_ASSIGN(const std::vector<kube::Review> reviews,
                   kube::review_access_of(*context.client(), {found.meta.ns, found.service_account},
                                          topology::operator_access(picture.ns), deadline));
        topology::add_operator_rights(picture, found, reviews);
    }
    return {};
}

}  // namespace redisctl
