#include "base/json_values.h"
#include "commands/command.h"
#include "report/answer.h"
#include "session/look.h"
#include "session/node_container.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <set>

namespace redisctl {

namespace {

int64_t restarts(const kube::Pod& pod) {
    int64_t sum = 0;
    for (const kube::ContainerStatus& status : pod.statuses) sum += status.restarts;
    return sum;
}

// `pods` logs in nowhere, so it cannot know which of several Secrets has the password.
std::string password_sources(const Context& context, const fleet::Node& node) {
    const std::string first = context.password_source(node);
    std::set<std::string> others;
    for (const fleet::SecretRef& ref : node.other_secrets)
        others.insert(ref.key.empty() ? ref.name : ref.name + ":" + ref.key);
    if (others.empty() || first == "flag") return first;
    return fmt::format("{}; fallback if login fails: Secret {}", first, fmt::join(others, ", "));
}

Json node_json(const Context& context, const fleet::Node& node, const kube::Pod* pod) {
    const kube::OwnerReference owner =
        pod && !pod->meta.owners.empty() ? pod->meta.owners.front() : kube::OwnerReference{};
    Json json{{"name", node.name}, {"pod", text_or_null(node.pod)}};
    json["kind"] = node.kind == fleet::NodeKind::sentinel ? "sentinel" : "redis";
    json["phase"] = pod ? text_or_null(pod->phase) : Json(nullptr);
    json["ready"] = pod ? Json(pod->ready) : Json(nullptr);
    json["restarts"] = pod ? Json(restarts(*pod)) : Json(nullptr);
    json["k8sNode"] = text_or_null(node.k8s_node);
    json["address"] = node.address.host.empty() ? Json(nullptr) : Json(net::to_string(node.address));
    json["route"] = context.route();
    json["tls"] = node.tls.enabled;
    json["passwordSource"] = context.password_source(node);
    json["ownerKind"] = text_or_null(owner.kind);
    json["owner"] = text_or_null(owner.name);
    json["error"] = error_or_null(node.not_running, node.name);
    return json;
}

Result<ExitCode> run_pods(Context& context) {
    TRY_ASSIGN(fleet::Found found, context.find());
    (void)add_members(context, found);  // what was named is shown all the same
    output::Document document("PodList", context.kube_context());
    // There can be 10,000 of them: what nobody prints is not kept.
    const bool as_document = output::is_document(context.output().settings().format);
    for (const fleet::Instance& instance : found.inventory.instances) {
        Json item{{"instance", instance.name}, {"namespace", text_or_null(instance.ns)}, {"nodes", Json::array()}};
        output::Table table{instance.full_name(),
                            {{"NODE"},
                             {"KIND"},
                             {"PHASE"},
                             {"READY"},
                             output::numbers("RESTARTS"),
                             {"ADDRESS"},
                             {"ROUTE", output::Show::if_room},
                             {"TLS", output::Show::if_room},
                             {"K8S-NODE", output::Show::wide_only},
                             {"PASSWORD", output::Show::wide_only},
                             {"OWNER", output::Show::wide_only}},
                            {}};
        const auto add = [&](const fleet::Node& node) {
            Json json = node_json(context, node, pod_of(instance, node));
            const auto cell = [&](const char* key) {
                return json.at(key).is_string() ? json.at(key).get<std::string>() : std::string();
            };
            const output::Cell ready = json.at("ready").is_null()     ? output::Cell()
                                       : json.at("ready").get<bool>() ? output::Cell("yes", output::Tone::good)
                                                                      : output::Cell("no", output::Tone::bad);
            const std::string owner =
                cell("owner").empty() ? "" : fmt::format("{}/{}", cell("ownerKind"), cell("owner"));
            table.rows.push_back({node.name, cell("kind"),
                                  node.not_running ? output::Cell(node.not_running->reason, output::Tone::bad)
                                                   : output::Cell(cell("phase")),
                                  ready, json.at("restarts").is_null() ? std::string() : json.at("restarts").dump(),
                                  cell("address"), cell("route"), node.tls.enabled ? "yes" : "no", cell("k8sNode"),
                                  password_sources(context, node), owner});
            document.add_name(node.name);
            if (as_document) item["nodes"].push_back(std::move(json));
        };
        for (const fleet::Node& node : instance.nodes) add(node);
        for (const fleet::Node& node : instance.sentinels) add(node);
        document.add_item(std::move(item));
        document.add_table(std::move(table));
    }
    TRY(context.output().print(document));
    return ExitCode::ok;
}

}  // namespace

void bind_pods(Spec& spec) {
    spec.examples = {"redisctl pods", "redisctl pods -A -o wide",
                     "redisctl pods -l app.kubernetes.io/instance=cache -o name"};
    spec.run = run_pods;
}

}  // namespace redisctl
