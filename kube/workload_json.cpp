// What a failover asks of the surroundings of its pods: their StatefulSet, disruption budgets and machines.
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/objects.h"
#include "kube/rollout.h"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::kube {

namespace {

using nlohmann::json;

DisruptionBudget disruption_budget(const json& in) {
    const json& status = member(in, "status");
    return {meta_of(in),
            label_selector(member(member(in, "spec"), "selector")),
            integer_at(status, "disruptionsAllowed"),
            integer_at(status, "currentHealthy"),
            integer_at(status, "desiredHealthy"),
            texts_by_name_at(status, "disruptedPods")};
}

bool meets(const Labels& labels, const LabelSelector::Requirement& requirement) {
    const auto found = labels.find(requirement.key);
    const bool has = found != labels.end();
    const bool among = has && std::ranges::count(requirement.values, found->second) > 0;
    if (requirement.op == "In") return among;
    if (requirement.op == "NotIn") return !among;
    if (requirement.op == "Exists") return has;
    return requirement.op == "DoesNotExist" && !has;
}

Pod first_pod_of(const Meta& set, const json& pod_template) {
    Pod pod = pod_from_json(pod_template);
    pod.meta.name = set.name + "-0";
    pod.meta.ns = set.ns;
    OwnerReference& owner = pod.meta.owners.emplace_back();
    owner.kind = "StatefulSet";
    owner.name = set.name;
    owner.controller = true;
    return pod;
}

StatefulSet stateful_set(const json& object) {
    const json& spec = member(object, "spec");
    const json& status = member(object, "status");
    StatefulSet out;
    out.meta = meta_of(object);
    out.generation = integer_at(member(object, "metadata"), "generation");
    out.observed_generation = integer_at(status, "observedGeneration");
    if (member(spec, "replicas").is_number_integer()) out.replicas = integer_at(spec, "replicas");
    out.ready_replicas = integer_at(status, "readyReplicas");
    out.updated_replicas = integer_at(status, "updatedReplicas");
    out.current_revision = text_at(status, "currentRevision");
    out.update_revision = text_at(status, "updateRevision");
    out.update_strategy = text_at(member(spec, "updateStrategy"), "type");
    out.first_ordinal = integer_at(member(spec, "ordinals"), "start");
    out.partition = integer_at(member(member(spec, "updateStrategy"), "rollingUpdate"), "partition");
    out.has_volume_claims = !list_at(spec, "volumeClaimTemplates").empty();
    out.selector = label_selector(member(spec, "selector"));
    out.creates_in_order = text_at(spec, "podManagementPolicy") != "Parallel";
    if (out.ready_replicas == 0) out.first_pod = first_pod_of(out.meta, member(spec, "template"));
    return out;
}

K8sNode k8s_node_of(const json& object) {
    const json& spec = member(object, "spec");
    K8sNode out;
    out.meta = meta_of(object);
    out.unschedulable = flag_at(spec, "unschedulable");
    for (const json& condition : list_at(member(object, "status"), "conditions")) {
        if (text_at(condition, "type") != "Ready") continue;
        out.ready = text_at(condition, "status");
        out.ready_changed = text_at(condition, "lastTransitionTime");
    }
    for (const json& taint : list_at(spec, "taints"))
        out.taints.push_back({text_at(taint, "key"), text_at(taint, "value"), text_at(taint, "effect")});
    return out;
}

}  // namespace

LabelSelector label_selector(const json& in) {
    LabelSelector out;
    out.present = in.is_object();
    out.match = texts_by_name_at(in, "matchLabels");
    for (const json& one : list_at(in, "matchExpressions"))
        out.requirements.push_back({text_at(one, "key"), text_at(one, "operator"), texts_at(one, "values")});
    return out;
}

bool LabelSelector::selects(const Labels& labels) const {
    if (!present) return false;
    for (const auto& [key, value] : match)
        if (const auto found = labels.find(key); found == labels.end() || found->second != value) return false;
    return std::ranges::all_of(requirements, [&](const Requirement& one) { return meets(labels, one); });
}

bool has_pending_rollout(const StatefulSet& set) {
    if (set.observed_generation < set.generation) return true;
    // With OnDelete, or below a partition, the newest revision waits for the user.
    if (set.update_strategy == "OnDelete" || set.current_revision == set.update_revision) return false;
    return set.updated_replicas < set.replicas - set.partition;
}

bool StatefulSet::settled() const {
    return ready_replicas >= replicas && !has_pending_rollout(*this);
}

Result<StatefulSet> parse_stateful_set(std::string_view text) {
    return read_object(text, "StatefulSet").transform(stateful_set);
}

Result<Page<StatefulSet>> parse_stateful_sets(std::string_view text) {
    return read_page(text, "StatefulSetList", stateful_set);
}

Result<Page<DisruptionBudget>> parse_disruption_budgets(std::string_view text) {
    return read_page(text, "PodDisruptionBudgetList", disruption_budget);
}

Result<K8sNode> parse_k8s_node(std::string_view text) {
    TRY_ASSIGN(json object, read_object(text, "Node"));
    return k8s_node_of(object);
}

Result<Page<K8sNode>> parse_k8s_nodes(std::string_view text) {
    return read_page(text, "NodeList", k8s_node_of);
}

int64_t DisruptionBudget::allowed_without(std::string_view pod) const {
    const bool is_counted = disrupted_pods.contains(pod) && current_healthy >= desired_healthy;
    return disruptions_allowed + (is_counted ? 1 : 0);
}

}  // namespace redisctl::kube
