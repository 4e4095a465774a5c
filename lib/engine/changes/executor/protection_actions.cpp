#include "changes/executor/protection_actions.h"

#include "base/reasons.h"
#include "model/addresses.h"
#include "model/promotion_record.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace redisctl::changes {

namespace {

Result<redis::NodeView> read_node_view(InstanceClient& client, const std::string& node) {
    constexpr Millis timeout{2'000};
    return look_at(client, {&node, 1}, Deadline::after(timeout)).at(node);
}

}  // namespace

Result<void> set_isolation(InstanceClient& client, const SetIsolation& isolation) {
    for (const MergePatch& patch : merge_patches_of(isolation)) {
        Result<void> patched = client.merge_patch(patch);
        if (!patched && patched.error().code != ErrorCode::not_found) return patched;
    }
    return {};
}

Result<void> replace_pod(InstanceClient& client, const ReplacePod& replacement) {
    return client.delete_pod(replacement.pod, replacement.uid, kube::Grace::own);
}

Result<void> record_promotion(InstanceClient& client, const RecordPromotion& promotion) {
    TRY_ASSIGN(const redis::NodeView view, read_node_view(client, promotion.node));
    const int64_t now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
    const std::string text = model::promotion_text({promotion.pod, now, view.replid});
    // The text is known only now, so no condition can make the executor repeat an uncertain patch.
    Result<void> result;
    for (const std::string& service : promotion.services) {
        Result<void> patched = client.annotate(service, {{model::promotion_annotation, text}});
        if (!patched && patched.error().reason == reasons::uncertain)
            patched = client.annotate(service, {{model::promotion_annotation, text}});
        if (result) result = std::move(patched);
    }
    return result;
}

Result<Holds> holds(InstanceClient& client, const PodReplaced& condition) {
    const Result<kube::Pod> pod = client.pod(condition.pod);
    if (!pod && pod.error().code != ErrorCode::not_found) return fail(pod.error());
    if (!pod || pod->meta.uid == condition.uid || !pod->ready)
        return Holds::no(fmt::format("no new pod {} is Ready", condition.pod));

    TRY_ASSIGN(const redis::NodeView master, read_node_view(client, condition.master));
    const auto is_the_pod = [&](const redis::AttachedReplica& replica) {
        // Behind a sidecar, every replica has a loopback address.
        const bool has_address = replica.host == pod->ip || std::ranges::contains(pod->other_ips, replica.host) ||
                                 model::first_dns_label(replica.host) == condition.pod ||
                                 model::is_loopback(replica.host);
        return has_address && replica.state == "online";
    };
    return Holds::yes_if(std::ranges::any_of(master.replicas, is_the_pod),
                         fmt::format("the new pod {} is not in sync with {}", condition.pod, condition.master));
}

}  // namespace redisctl::changes
