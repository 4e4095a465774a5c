#include "kube/spotahome.h"

#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <vector>

namespace redisctl::kube {

namespace {

using nlohmann::json;

Deployment deployment(const json& in) {
    Deployment out;
    out.meta = meta_of(in);
    if (member(member(in, "spec"), "replicas").is_number_integer())
        out.replicas = integer_at(member(in, "spec"), "replicas");
    out.ready_replicas = integer_at(member(in, "status"), "readyReplicas");
    const json& pod = member(member(member(in, "spec"), "template"), "spec");
    if (const std::string account = text_at(pod, "serviceAccountName"); !account.empty()) out.service_account = account;
    return out;
}

// The original operator always runs Sentinels, and its CRD has no such field. The Saremox fork runs none unless
// `enabled` is true (api/redisfailover/v1/defaults.go, since 4.0). It sets a finalizer since 4.1. Before that, only its
// status shows it: the original writes none, and older forks are not Healthy without their Sentinels.
bool may_lack_sentinels(const json& object) {
    const json& enabled = member(member(member(object, "spec"), "sentinel"), "enabled");
    if (enabled.is_boolean()) return !enabled.get<bool>();
    const std::vector<std::string> finalizers = texts_at(member(object, "metadata"), "finalizers");
    return std::ranges::contains(finalizers, "redisfailovers.databases.spotahome.com/finalizer") ||
           text_at(member(object, "status"), "state") == "Healthy";
}

}  // namespace

Result<FailoverSpec> parse_failover_spec(std::string_view text) {
    TRY_ASSIGN(json object, read_object(text, "RedisFailover"));
    const json& spec = member(object, "spec");
    const json& bootstrap = member(spec, "bootstrapNode");
    FailoverSpec out;
    const Meta meta = meta_of(object);
    out.name = meta.name;
    out.has_sentinels = !may_lack_sentinels(object);
    out.failover_timeout =
        parse_duration(text_at(member(spec, "sentinel"), "failoverTimeout")).value_or(out.failover_timeout);
    const auto skips = meta.annotations.find(skip_reconcile_annotation);
    out.is_paused = skips != meta.annotations.end() && skips->second == "true";
    // 0 is what the operator takes for "not said".
    if (const int64_t count = integer_at(member(spec, "redis"), "replicas"); count > 0) out.redis = count;
    if (const int64_t count = integer_at(member(spec, "sentinel"), "replicas"); count > 0) out.sentinels = count;
    out.bootstrap_host = text_at(bootstrap, "host");
    out.bootstrap_port = text_at(bootstrap, "port");
    if (out.bootstrapping() && out.bootstrap_port.empty()) out.bootstrap_port = "6379";
    out.bootstrap_sentinels = flag_at(bootstrap, "allowSentinels");
    out.auth_secret = text_at(member(spec, "auth"), "secretPath");
    return out;
}

Result<Page<Deployment>> parse_deployments(std::string_view text) {
    return read_page<Deployment>(text, "DeploymentList", deployment);
}

Reading<FailoverSpec> read_failover_spec(Client& client, const std::string& ns, const std::string& name,
                                         Deadline deadline) {
    return read_one(client, resource::redis_failovers, ns, name, deadline, parse_failover_spec);
}

Reading<Page<Deployment>> read_operator_deployments(Client& client, Deadline deadline) {
    const std::string selector =
        "?labelSelector=" + url_escaped("app.kubernetes.io/name in (redis-operator,redisoperator)");
    return {std::make_unique<Request>(client, list_question(resource::deployments, "", selector), deadline),
            parse_deployments};
}

}  // namespace redisctl::kube
