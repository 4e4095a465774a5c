#include "drill/isolation.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "kube/changes.h"
#include "kube/network_policy.h"
#include "kube/own_objects.h"
#include "kube/request.h"
#include "kube/temporary/helper_job.h"
#include "redis/client_list.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace redisctl::drill {

namespace {

using nlohmann::json;

constexpr const char *pod_name = "statefulset.kubernetes.io/pod-name", *template_hash = "pod-template-hash";
constexpr Millis asked_in{10'000}, asked_again_in{300}, helper_starts_in{60'000}, obeyed_in{15'000};
// Extra lifetime for the helper Job, to cover requests and the clients' first replies between the timed phases.
constexpr Millis helper_spare{30'000};

// The helper is ready while a new connection to the master gets any reply. The kubelet ends a probe that hangs.
constexpr const char* helper_probe = R"sh(cli=redis-cli
command -v $cli >/dev/null || cli=valkey-cli
case $($cli -h "$1" -p "$2" PING </dev/null 2>&1) in ''|*'Could not connect'*) exit 1;; esac
)sh";

json not_in(const char* label, const std::set<std::string>& values) {
    return {{"key", label}, {"operator", "NotIn"}, {"values", values}};
}

Error by_commands(std::string message, std::string cause) {
    return {ErrorCode::refused, std::move(message), std::move(cause),
            "isolate the master with your own commands: --fault-command COMMAND --undo-command COMMAND",
            "NOT_ISOLATED"};
}

}  // namespace

json isolation_spec(const std::string& pod, const json& kept_out, const std::set<std::string>& ips) {
    json peers =
        json::array({{{"namespaceSelector", json::object()}, {"podSelector", {{"matchExpressions", kept_out}}}}});
    for (const bool is_v6 : {false, true}) {
        json excepted = json::array();
        for (const std::string& ip : ips)
            if (!ip.empty() && (ip.find(':') != std::string::npos) == is_v6)
                excepted.push_back(ip + (is_v6 ? "/128" : "/32"));
        peers.push_back({{"ipBlock", {{"cidr", is_v6 ? "::/0" : "0.0.0.0/0"}, {"except", excepted}}}});
    }
    return {{"podSelector", {{"matchLabels", {{pod_name, pod}}}}},
            {"policyTypes", {"Ingress", "Egress"}},
            {"ingress", json::array({{{"from", peers}}})},
            {"egress", json::array({{{"to", peers}}})}};
}

Isolation::Isolation(Context& context, const InstanceState& state, const fleet::Node& master,
                     const std::string& operation)
    : context_(context), state_(state), master_(master), operation_(operation), name_("redisctl-drill-" + operation) {}

// NetworkPolicies are additive: if an existing one admits the replicas, no other policy can block them.
Result<void> Isolation::check_others() const {
    const kube::Resource& policies = kube::resource::network_policies;
    TRY_ASSIGN(const std::string body,
               kube::ask(*context_.client(),
                         {kube::access_to("list", policies, state_.ns, ""), kube::path_of(policies, state_.ns, "")},
                         Deadline::after(asked_in)));
    TRY_ASSIGN(const auto found, kube::parse_network_policies(body));
    const kube::Pod* to = pod_of(state_, master_);
    if (to == nullptr || !to->meta.labels.contains(pod_name))
        return fail(by_commands(fmt::format("cannot isolate {} with a NetworkPolicy", master_.name),
                                "its pod is not part of a StatefulSet, so it has no unique label"));
    for (const kube::NetworkPolicy& one : found.items) {
        if (!one.ingress || !one.pods.selects(to->meta.labels)) continue;
        for (const kube::Pod* from : state_.pods)
            if (from != to && kube::reach({one}, *from, *to, master_.address.port).reach != kube::Reach::denied)
                return fail(by_commands(
                    fmt::format("cannot isolate {} with a NetworkPolicy", master_.name),
                    fmt::format("NetworkPolicy {} allows traffic from {}, and another policy cannot block that traffic",
                                one.meta.name, from->meta.name)));
    }
    return {};
}

Result<void> Isolation::prepare(Millis needed) {
    TRY(check_others());
    const kube::Pod* pod = pod_of(state_, master_);
    const std::string container = container_of(*pod, master_);
    const auto like = std::ranges::find(pod->containers, container, &kube::Container::name);
    kube::HelperJob job{name_, "drill", operation_, master_.k8s_node};
    job.seconds = (helper_starts_in + obeyed_in + needed + helper_spare).count() / 1000;
    job.model = kube::read_model_pod(*context_.client(), *pod, container);
    const json command{"sh", "-c", helper_probe, "sh", master_.address.host, std::to_string(master_.address.port)};
    const json probe{
        {"exec", {{"command", command}}}, {"timeoutSeconds", 2}, {"periodSeconds", 1}, {"failureThreshold", 2}};
    const json object = kube::helper_job(job, {{"name", "helper"},
                                               {"image", like == pod->containers.end() ? "redis" : like->image},
                                               {"imagePullPolicy", "IfNotPresent"},
                                               {"command", {"sleep", std::to_string(job.seconds)}},
                                               {"readinessProbe", probe}});
    context_.messages().progress("checking whether the network enforces NetworkPolicies");
    const Deadline started_by = Deadline::after(helper_starts_in);
    TRY(kube::start_helper_job(*context_.client(), object, job_, started_by));
    TRY(await_reach(true, started_by.left()));
    TRY(make_policy());
    Result<void> kept_out = await_reach(false, obeyed_in);
    if (!kept_out && kept_out.error().code == ErrorCode::timeout)
        return fail(by_commands("the cluster's network ignores NetworkPolicies",
                                fmt::format("a pod blocked by a test policy still reached {} after {} s", master_.name,
                                            obeyed_in.count() / 1000)));
    return kept_out;
}

Result<void> Isolation::make_policy() {
    const json kept_out = json::array({not_in(kube::helper_label, {operation_})});
    const json policy{{"apiVersion", "networking.k8s.io/v1"},
                      {"kind", "NetworkPolicy"},
                      {"metadata",
                       {{"name", name_},
                        {"labels", {{"app.kubernetes.io/managed-by", "redisctl"}}},
                        {"ownerReferences", json::array({kube::owned_by_job(name_, job_.uid)})}}},
                      {"spec", isolation_spec(master_.pod, kept_out, {helper_ip_})}};
    TRY_ASSIGN(const std::string made, kube::create_object(*context_.client(), kube::resource::network_policies,
                                                           state_.ns, name_, policy.dump(), Deadline::after(asked_in)));
    TRY_ASSIGN(const kube::Meta meta, kube::parse_meta(made));
    policy_ = meta.uid;
    return {};
}

Result<void> Isolation::await_reach(bool reaches, Millis in) {
    for (const Deadline deadline = Deadline::after(in);;) {
        TRY_ASSIGN(const kube::HelperPodState pod, kube::read_helper_pod(*context_.client(), job_));
        if (pod.exists) helper_ip_ = pod.ip;
        if (pod.exists && pod.ready == reaches) return {};
        if (deadline.passed())
            return fail(ErrorCode::timeout, fmt::format("the helper pod {} cannot reach {}", name_, master_.name),
                        pod.message.empty() ? "it is not Ready" : printable(pod.message),
                        Hint::kubectl("describe job", name_, "-n", state_.ns));
        TRY(context_.loop().pause(Deadline::after(asked_again_in).earlier(deadline)));
    }
}

Result<void> Isolation::begin(Millis lasts) {
    const auto end = std::chrono::ceil<std::chrono::seconds>(SteadyClock::now() - job_.created_at + lasts).count();
    TRY(kube::guarded_patch(*context_.client(), kube::helper_jobs, state_.ns, name_,
                            {{"test", "/metadata/uid", kube::json_text(job_.uid)},
                             {"replace", "/spec/activeDeadlineSeconds", std::to_string(end)}},
                            Deadline::after(asked_in)));
    std::set<std::string> names, hashes, ips{helper_ip_};
    for (const kube::Pod* pod : state_.pods) {
        if (pod->meta.name == master_.pod) continue;
        ips.insert(pod->ip);
        if (const auto name = pod->meta.labels.find(pod_name); name != pod->meta.labels.end())
            names.insert(name->second);
        else if (const auto hash = pod->meta.labels.find(template_hash); hash != pod->meta.labels.end())
            hashes.insert(hash->second);
    }
    json kept_out = json::array({not_in(kube::helper_label, {operation_})});
    if (!names.empty()) kept_out.push_back(not_in(pod_name, names));
    if (!hashes.empty()) kept_out.push_back(not_in(template_hash, hashes));
    const json spec = isolation_spec(master_.pod, kept_out, ips);
    TRY(kube::guarded_patch(*context_.client(), kube::resource::network_policies, state_.ns, name_,
                            {{"test", "/metadata/uid", kube::json_text(policy_)},
                             {"replace", "/spec/ingress", spec["ingress"].dump()},
                             {"replace", "/spec/egress", spec["egress"].dump()}},
                            Deadline::after(asked_in)));
    return {};
}

void Isolation::cut() {
    std::set<std::string> others;
    std::vector<fleet::Call> calls;
    for (const ProcessState* node : state_.processes()) {
        if (node->pod != master_.pod) others.insert(node->address.host);
        calls.push_back({node, {{"CLIENT", "LIST"}}});
    }
    const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
    std::vector<fleet::Call> ends;
    for (size_t i = 0; i < calls.size(); i++) {
        const auto clients = outcomes[i].replies ? redis::read_client_list(outcomes[i].replies->front())
                                                 : Result<std::vector<redis::ConnectedClient>>();
        if (!clients) continue;
        const bool inside = calls[i].node->pod == master_.pod;
        fleet::Call end{calls[i].node, {}};
        for (const redis::ConnectedClient& client : *clients)
            if (inside ? others.contains(client.host()) : client.host() == master_.address.host)
                end.requests.push_back({"CLIENT", "KILL", "ID", std::to_string(client.id)});
        if (!end.requests.empty()) ends.push_back(std::move(end));
    }
    if (!ends.empty()) (void)context_.ask(ends);
}

Isolation::~Isolation() {
    const interrupt::Patience until_third_signal(3);
    kube::Client& client = *context_.client();
    for (const auto& [resource, uid] :
         {std::pair{&kube::resource::network_policies, &policy_}, std::pair{&kube::helper_jobs, &job_.uid}}) {
        if (uid->empty()) continue;
        const Result<void> gone = kube::delete_object(client, *resource, state_.ns, name_, std::exchange(*uid, {}),
                                                      Deadline::after(asked_in));
        if (!gone && gone.error().code != ErrorCode::not_found)
            context_.messages().error(
                {ErrorCode::conflict,
                 fmt::format("cannot delete {} {}; Kubernetes will delete it within minutes", resource->plural, name_),
                 gone.error().message, Hint::kubectl("delete", resource->plural, name_, "-n", state_.ns), ""});
    }
}

}  // namespace redisctl::drill
