#include "heal/sync_labels.h"

#include "heal/label_sync.h"
#include "session/look.h"
#include "topology/role_labels.h"

#include <algorithm>
#include <utility>

namespace redisctl::heal {

namespace {

constexpr Millis review_in{5'000};

}  // namespace

Result<changes::Ended> sync_labels(Context& context, const std::vector<std::string>& overrides,
                                   changes::ChangeObserver& observer) {
    if (context.globals().without_kubernetes())
        return fail(ErrorCode::not_found, "plain hosts have no labels",
                    "labels exist only in Kubernetes, which --host and --sentinel do not use",
                    "redisctl label sync -n NAMESPACE");
    changes::Change change(context, "label sync", observer);
    TRY_ASSIGN(const Look seen, look_at_one(context, "label sync works on one at a time"));
    const topology::Picture& picture = seen.pictures.front();
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    // Whether a Service leads by a label decides what the label has to be.
    if (seen.found.services_error) return fail(*seen.found.services_error);
    const std::vector<topology::WrongLabel> wrong = topology::wrong_labels(instance, picture);
    change.examined(instance, picture);
    const auto answered = [](const topology::NodePicture& node) { return node.view.has_value(); };
    if (wrong.empty() && std::ranges::all_of(picture.nodes, answered)) return change.nothing_to_do();
    changes::Plan plan = plan_label_sync(instance, picture, wrong);
    TRY_ASSIGN(const auto reviews,
               kube::review_access(*context.client(), label_access(instance, wrong), Deadline::after(review_in)));
    TRY_ASSIGN(plan.checks, label_checks(picture, reviews, overrides));
    if (wrong.empty() && std::ranges::none_of(plan.checks, changes::refuses)) return change.nothing_to_do();
    return change.run(std::move(plan), {});
}

}  // namespace redisctl::heal
