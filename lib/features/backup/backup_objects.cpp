#include "backup/backup_objects.h"

#include "backup/reapply.h"
#include "backup/redact_objects.h"
#include "base/file_patch.h"
#include "base/json_parse.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "kube/json_fields.h"
#include "kube/ownership.h"
#include "kube/request.h"
#include "kube/resource.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/routes.h"
#include "model/services.h"
#include "observe/operators.h"
#include "redis/sensitive.h"
#include "rules/initial_master.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

using kube::Resource;
using nlohmann::json;

constexpr std::string_view part_kind = "k8s";
constexpr Millis read_in{15'000};

PasswordsInUse passwords_in_use(Context& context, const InstanceState& state) {
    std::vector<fleet::Call> calls;
    for (const ProcessState* node : state.processes())
        calls.push_back({node, {{"ACL", "LIST"}, {"CONFIG", "GET", "*"}}});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    PasswordsInUse in_use{.complete = !state.nodes.empty()};
    for (size_t i = 0; i < calls.size(); i++) {
        if (const auto login = context.login(*calls[i].node); login && *login)
            in_use.values.push_back((*login)->password);
        const auto& replies = outcomes[i].replies;
        // Sentinels have no CONFIG.
        const bool has_answered =
            replies && !replies->front().is_error() && (i >= state.nodes.size() || !replies->back().is_error());
        in_use.complete = in_use.complete && has_answered;
        if (!replies) continue;
        for (const redis::Value& user : replies->front().elements)
            for (const std::string_view rule : split(user.text, ' '))
                if (rule.starts_with('#')) in_use.hashes.emplace(rule.substr(1));
        const std::vector<redis::Value>& settings = replies->back().elements;
        for (size_t k = 0; k + 1 < settings.size(); k += 2)
            if (redis::is_secret_parameter(settings[k].text)) in_use.values.emplace_back(settings[k + 1].text);
    }
    return in_use;
}

class Adding {
  public:
    Adding(Context& context, const Observation& seen, redis::Passwords passwords, backup::BackupWriter& into)
        : context_(context),
          client_(*context.client()),
          seen_(seen),
          state_(seen.state()),
          passwords_(passwords),
          into_(into) {}

    Result<void> run() {
        const auto budgets = kube::list_disruption_budgets(client_, state_.ns);
        if (seen_.found.services_error) TRY(miss(kube::resource::services, "", *seen_.found.services_error));
        for (const kube::Service& service : state_.services) want(kube::resource::services, service.meta.name);
        for (const kube::Pod* pod : state_.pods) want_of(*pod);
        for (const kube::Pod* pod : state_.helpers) want_of(*pod);
        want_idle_deployments();
        if (const std::string name = observe::failover_name(state_); !name.empty())
            want(kube::resource::redis_failovers, name);
        TRY(read_wanted());
        while (!owners_.empty()) {
            for (const kube::OwnerReference& owner : std::exchange(owners_, {})) TRY(want_owner(owner));
            TRY(read_wanted());
        }
        if (auto listed = kube::await(client_, *budgets, deadline_)) {
            // A guard's own budget would block drains where no guard runs.
            std::erase_if(*listed, [](const kube::DisruptionBudget& budget) {
                return kube::label(budget.meta, "app.kubernetes.io/managed-by") == "redisctl";
            });
            for (const kube::DisruptionBudget& budget : *listed)
                if (std::ranges::any_of(
                        state_.pods, [&](const kube::Pod* pod) { return budget.selector.selects(pod->meta.labels); }))
                    want(kube::resource::disruption_budgets, budget.meta.name);
        } else {
            TRY(miss(kube::resource::disruption_budgets, "", listed.error()));
        }
        // The objects that the running pods reference, and those that new pods would reference.
        for (const std::string& name : references_.config_maps) want(kube::resource::config_maps, name);
        for (const std::string& name : references_.service_accounts) want(kube::resource::service_accounts, name);
        TRY(read_wanted());
        for (const std::string& name : references_.secrets) want(kube::resource::secrets, name);
        TRY(read_wanted());
        if (!references_.service_accounts.empty()) TRY(add_rights());
        TRY(add_network_policies());
        if (!lists_.empty()) return write();
        if (first_) return fail(*first_);
        return fail(ErrorCode::not_found, fmt::format("{} has no objects to save", state_.full_name()),
                    "its pods do not belong to a workload, and no Service routes to them");
    }

  private:
    struct Wanted {
        const Resource* resource;
        std::string name;
        std::unique_ptr<kube::Request> request;
    };

    void want(const Resource& resource, const std::string& name) {
        if (!known_.emplace(resource.plural, name).second) return;
        kube::Question question = kube::get_question(resource, state_.ns, name);
        wanted_.push_back({&resource, name, std::make_unique<kube::Request>(client_, std::move(question), deadline_)});
    }

    // A proxy that is scaled to zero has no pod that names it. Users who may not list Deployments get none.
    void want_idle_deployments() {
        const Resource& deployments = kube::resource::deployments;
        const auto listed = kube::ask(client_, kube::list_question(deployments, state_.ns), deadline_);
        const json document = parse_json<json>(listed.value_or(""));
        for (const json& deployment : kube::list_at(document, "items")) {
            const json& spec = kube::member(deployment, "spec");
            const kube::Labels labels = kube::meta_of(kube::member(spec, "template")).labels;
            const auto selects_it = [&](const kube::Service& one) { return fleet::selects(one.selector, labels); };
            if (kube::member(spec, "replicas") == 0 && std::ranges::any_of(state_.services, selects_it))
                want(deployments, kube::meta_of(deployment).name);
        }
    }

    // Adds the RoleBindings and Roles of the pods' ServiceAccounts, which a sidecar may need to label the master.
    Result<void> add_rights() {
        const kube::Resource& bindings = kube::resource::role_bindings;
        const Result<std::string> listed = kube::ask(client_, kube::list_question(bindings, state_.ns), deadline_);
        Result<std::vector<json>> theirs =
            listed ? kube::role_bindings_of(*listed, state_.ns, references_.service_accounts) : fail(listed.error());
        if (!theirs) return miss(bindings, "", theirs.error());
        for (json& binding : *theirs) keep(bindings, std::move(binding));
        for (const std::string& role : references_.roles) want(kube::resource::roles, role);
        return read_wanted();
    }

    // Those that apply to the instance's pods, except the temporary ones of a drill.
    Result<void> add_network_policies() {
        const Resource& policies = kube::resource::network_policies;
        const Result<std::string> listed = kube::ask(client_, kube::list_question(policies, state_.ns), deadline_);
        if (!listed) return miss(policies, "", listed.error());
        const json document = parse_json<json>(*listed);
        for (json policy : kube::list_at(document, "items")) {
            const kube::LabelSelector selector =
                kube::label_selector(kube::member(kube::member(policy, "spec"), "podSelector"));
            const auto is_selected = [&](const kube::Pod* pod) { return selector.selects(pod->meta.labels); };
            if (std::ranges::none_of(state_.pods, is_selected) && std::ranges::none_of(state_.helpers, is_selected))
                continue;
            if (kube::meta_of(policy).labels["app.kubernetes.io/managed-by"] == "redisctl") continue;
            policy["apiVersion"] = "networking.k8s.io/v1";
            policy["kind"] = "NetworkPolicy";
            TRY_ASSIGN(json object, kube::reappliable(kube::dumped(policy)));
            keep(policies, std::move(object));
        }
        return {};
    }

    // A restored instance starts with its chart's master, so a selector that a failover has moved would be wrong.
    void return_selector_home(json& service) const {
        const auto live = std::ranges::find(state_.services, kube::meta_of(service).name,
                                            [](const kube::Service& one) { return one.meta.name; });
        if (live == state_.services.end()) return;
        if (model::pinned_pod(*live).empty() || model::is_per_pod(*live, state_)) return;
        kube::Labels selector = fleet::original_selector(*live);
        const std::string home = model::initial_master_pod(state_, seen_.state().system);
        if (selector.empty() && !home.empty()) {
            // The initial master's pod may be away.
            fleet::Node absent;
            absent.pod = home;
            absent.labels = live->selector;
            const auto node = std::ranges::find(state_.nodes, home, &fleet::Node::pod);
            selector = model::selector_for(
                state_, *live, node == state_.nodes.end() ? absent : static_cast<const fleet::Node&>(*node));
        }
        if (!selector.empty()) service["spec"]["selector"] = selector;
    }

    // For the same reason, scripts are saved without the line that a failover has added.
    static void remove_script_patches(json& config_map) {
        const auto files = config_map.find("data");
        if (files == config_map.end()) return;
        for (json& text : *files)
            if (text.is_string()) text = without_added_line(text.get_ref<const std::string&>());
    }

    // Likewise, no pod is isolated or held back.
    static void remove_protection(json& object) {
        const json::json_pointer selector("/spec/selector"), strategy("/spec/updateStrategy");
        if (object.contains(selector) && object[selector].is_object()) object[selector].erase(model::admission_label);
        if (!kube::meta_of(object).annotations.contains(rules::held_back_annotation)) return;
        object["metadata"]["annotations"].erase(rules::held_back_annotation);
        object[strategy].erase("rollingUpdate");
    }

    // An ownerReference names only the kind. The API's discovery document has the resource that goes with it.
    Result<void> want_owner(const kube::OwnerReference& owner) {
        if (kube::is_built_in(owner) || owner.kind == "RedisFailover") return {};
        if (!owners_seen_.insert(owner.kind + "/" + owner.name).second) return {};
        const std::string_view api = names_.emplace_back(owner.api_version);
        Resource resource{api.substr(0, api.find('/')), api.substr(api.find('/') + 1),
                          names_.emplace_back(lower(owner.kind))};
        const Result<std::string> found =
            kube::ask(client_,
                      {kube::access_to("get", resource, state_.ns, owner.name),
                       fmt::format("/apis/{}/{}", url_escaped(resource.group), url_escaped(resource.version))},
                      deadline_);
        if (!found) return miss(resource, owner.name, found.error());
        const json document = parse_json<json>(*found);
        for (const json& entry : kube::list_at(document, "resources")) {
            if (text_at(entry, "kind") != owner.kind || text_at(entry, "name").find('/') != std::string::npos) continue;
            resource.plural = names_.emplace_back(text_at(entry, "name"));
            resource.namespaced = kube::flag_at(entry, "namespaced");
            want(custom_resources_.emplace_back(resource), owner.name);
        }
        return {};
    }

    void want_of(const kube::Pod& pod) {
        const kube::OwnerReference workload = kube::workload_of(pod);
        if (!kube::is_built_in(workload))
            owners_.push_back(workload);
        else if (workload.kind == "StatefulSet")
            want(kube::resource::stateful_sets, workload.name);
        else if (workload.kind == "Deployment")
            want(kube::resource::deployments, workload.name);
        for (const kube::Volume& volume : pod.volumes) {
            if (!volume.pvc.empty()) want(kube::resource::volume_claims, volume.pvc);
            if (!volume.config_map.empty()) references_.config_maps.insert(volume.config_map);
            if (!volume.secret_name.empty()) references_.secrets.insert(volume.secret_name);
        }
        for (const std::vector<kube::Container>* containers : {&pod.init_containers, &pod.containers})
            for (const kube::Container& container : *containers) {
                for (const kube::EnvVar& variable : container.env)
                    if (!variable.secret_name.empty()) references_.secrets.insert(variable.secret_name);
                for (const kube::EnvSource& source : container.env_sources) references_.secrets.insert(source.secret);
            }
    }

    Result<void> read_wanted() {
        const auto done = [](const Wanted& one) { return one.request->done(); };
        Result<void> waited = client_.loop().run([&] { return std::ranges::all_of(wanted_, done); }, deadline_);
        if (!waited && waited.error().code == ErrorCode::interrupted) return waited;
        for (const Wanted& one : wanted_) TRY(take(one));
        wanted_.clear();
        return {};
    }

    Result<void> take(const Wanted& one) {
        if (!one.request->done())
            return miss(*one.resource, one.name,
                        {ErrorCode::timeout, "the API server did not respond in time", {}, {}, {}});
        const Result<void>& answered = one.request->result();
        if (!answered && answered.error().code == ErrorCode::not_found) return {};
        Result<json> object = answered ? kube::reappliable(one.request->body()) : fail(answered.error());
        if (!object) return miss(*one.resource, one.name, object.error());
        // Workloads and custom resources bring their owners along.
        if (const Result<kube::Meta> meta = kube::parse_meta(one.request->body()); meta && !one.resource->group.empty())
            owners_.insert(owners_.end(), meta->owners.begin(), meta->owners.end());
        if (one.resource == &kube::resource::services) return_selector_home(*object);
        if (one.resource == &kube::resource::config_maps) remove_script_patches(*object);
        remove_protection(*object);
        keep(*one.resource, std::move(*object));
        return {};
    }

    void keep(const Resource& resource, json object) {
        kube::add_references(object, references_);
        lists_[std::string(resource.plural)].push_back(std::move(object));
    }

    Result<void> miss(const Resource& resource, const std::string& name, const Error& error) {
        if (error.code == ErrorCode::interrupted) return fail(error);
        // Missing read permission for ServiceAccounts, RBAC objects or NetworkPolicies is only a note, so that
        // permissions that were sufficient for a backup remain so.
        const bool is_policy = &resource == &kube::resource::network_policies;
        const bool of_the_account =
            &resource == &kube::resource::service_accounts || resource.group == "rbac.authorization.k8s.io";
        if ((of_the_account || is_policy) && error.code == ErrorCode::forbidden) {
            const char* effect = is_policy ? "a restored instance will be open to all pods"
                                           : "pods that depend on them will not start without them";
            const std::string message =
                fmt::format("{} were not saved ({}): {}", resource.plural, effect, error.message);
            context_.messages().warn({error.code, message, "", error.hint, "OBJECTS_NOT_SAVED"});
            return {};
        }
        if (!first_) first_ = error;
        into_.miss(part_kind, name.empty() ? std::string(resource.plural) : fmt::format("{}/{}", resource.plural, name),
                   error);
        return {};
    }

    void redact() {
        std::vector<json*> objects;
        for (auto& [plural, items] : lists_)
            for (json& object : items) objects.push_back(&object);
        PasswordsInUse in_use = passwords_in_use(context_, state_);
        const auto warn = [this](const std::string& message) {
            context_.messages().warn({ErrorCode::conflict, message, "", "", "PASSWORD_NOT_HIDDEN"});
        };
        if (!in_use.complete)
            warn("not every server reported its passwords, so a password in an unusual place may not be hidden");
        for (const std::string& object : hide_passwords(objects, std::move(in_use)))
            warn(fmt::format(
                "{} contains a password that no server uses; it was treated as a placeholder and saved unchanged",
                printable(object)));
    }

    Result<void> write() {
        if (passwords_ == redis::Passwords::left_out) redact();
        for (auto& [plural, items] : lists_) {
            const json list{{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(items)}};
            TRY(into_.add(part_kind, plural, backup::objects_ending,
                          list.dump(2, ' ', true, json::error_handler_t::replace) + "\n"));
        }
        return {};
    }

    Context& context_;
    kube::Client& client_;
    const Observation& seen_;
    const InstanceState& state_;
    redis::Passwords passwords_;
    backup::BackupWriter& into_;
    const Deadline deadline_ = Deadline::after(read_in);
    std::set<std::pair<std::string_view, std::string>> known_;
    std::vector<Wanted> wanted_;
    std::vector<kube::OwnerReference> owners_;  // still to be read
    std::set<std::string> owners_seen_;
    std::deque<Resource> custom_resources_;
    std::deque<std::string> names_;  // what their string_views point to
    kube::References references_;
    std::map<std::string, std::vector<json>> lists_;  // by plural
    std::optional<Error> first_;
};

}  // namespace

Result<void> add_objects(Context& context, const Observation& seen, redis::Passwords passwords,
                         backup::BackupWriter& into) {
    return Adding(context, seen, passwords, into).run();
}

}  // namespace redisctl
