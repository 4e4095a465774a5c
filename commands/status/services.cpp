#include "base/json_values.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/answer.h"
#include "report/fields.h"
#include "report/node_columns.h"
#include "session/look.h"
#include "topology/service_verdict.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl {

namespace {

using topology::ServicePicture;
using topology::ServiceVerdict;

// Its kind is "other" for a pod that is gone, or an address that is no pod's.
struct ServiceEndpoint {
    std::string name;
    bool ready = false;
    const topology::NodePicture* node = nullptr;
    std::string kind;  // redis | sentinel | proxy | other
};

template <class List>
auto named(const List& list, const std::string& name) {
    const auto found = std::find_if(list.begin(), list.end(), [&](const auto& one) { return one.name == name; });
    return found == list.end() ? nullptr : &*found;
}

std::vector<ServiceEndpoint> endpoints_of(const ServicePicture& service, const topology::Picture& picture) {
    std::vector<ServiceEndpoint> endpoints;
    for (const bool ready : {true, false})
        for (const std::string& name : ready ? service.ready : service.not_ready) {
            if (service.type == "proxy")
                endpoints.push_back({name, ready, nullptr, "proxy"});
            else if (const topology::NodePicture* node = named(picture.nodes, name))
                endpoints.push_back({name, ready, node, "redis"});
            else
                endpoints.push_back({name, ready, nullptr, named(picture.sentinels, name) ? "sentinel" : "other"});
        }
    return endpoints;
}

void endpoint_fields(Fields& out, const ServiceEndpoint& endpoint) {
    const redis::NodeView& view = or_empty(or_empty(endpoint.node).view);
    out.add("name", endpoint.name, "name of the node, or the pod or address if the endpoint is not a node");
    out.one_of("kind", endpoint.kind, {"redis", "sentinel", "proxy", "other"});
    out.add("ready", endpoint.ready, "true if clients are routed to this endpoint");
    out.role(view.role);
    out.link_status(view.link_up);
}

void checked_service_fields(Fields& out, const ServicePicture& service, const topology::Picture& picture) {
    const ServiceVerdict verdict = topology::verdict_of(service, picture);
    out.add("name", service.name);
    out.custom("type", service.type, is::service_type());
    out.texts("selector", service.selector, "key=value");
    out.custom("routesTo", service.routes_to, is::service_routes_to());
    out.custom(
        "verdict", text_or_null(verdict.word),
        {{"enum", {"ok", "warning", "critical", "unknown", nullptr}},
         {"description", "null if the Service is not checked (headless, of type other, or part of a Redis Cluster)"}});
    out.text_or_null("code", verdict.code, "code of the finding that caused the verdict");
    out.list("endpoints", endpoint_fields, endpoints_of(service, picture));
}

void services_fields(Fields& out, const topology::Picture& picture) {
    out.instance(picture.name, picture.ns);
    out.text_or_null("master", picture.master, "null if nodes, Sentinels and Services disagree");
    out.list("services", checked_service_fields, picture.services, picture);
}

output::Cell verdict_cell(const ServiceVerdict& verdict) {
    using output::Tone;
    const bool bad = verdict.word == "critical";
    return {verdict.word, bad ? Tone::bad : verdict.word == "ok" ? Tone::good : Tone::warn};
}

output::Cell endpoint_role(const ServiceEndpoint& endpoint) {
    if (!endpoint.node && endpoint.kind != "other") return endpoint.kind;
    return endpoint.node ? node_column("ROLE").cell(*endpoint.node) : output::Cell("?", output::Tone::warn);
}

output::Table services_table(const topology::Picture& picture) {
    using output::Show;
    return {heading(picture) + (picture.services.empty() ? "\nno Service selects this instance's pods" : ""),
            {{"SERVICE"},
             {"TYPE"},
             {"ENDPOINT"},
             {"READY"},
             {"ROLE"},
             {"LINK"},
             {"VERDICT"},
             {"CODE", Show::wide_only},
             {"SELECTOR", Show::wide_only}},
            {}};
}

// One row an endpoint; a Service without any has one row all the same.
void add_rows(output::Table& table, const ServicePicture& service, const ServiceVerdict& verdict,
              const std::vector<ServiceEndpoint>& endpoints) {
    const std::string selector = fmt::format("{}", fmt::join(service.selector, ","));
    if (endpoints.empty())
        table.rows.push_back(
            {service.name, service.type, "", "", "", "", verdict_cell(verdict), verdict.code, selector});
    for (const ServiceEndpoint& endpoint : endpoints)
        table.rows.push_back(
            {service.name, service.type, endpoint.name,
             endpoint.ready ? output::Cell("yes", output::Tone::good) : output::Cell("no", output::Tone::warn),
             endpoint_role(endpoint), endpoint.node ? node_column("LINK").cell(*endpoint.node) : output::Cell(),
             verdict_cell(verdict), verdict.code, selector});
}

Result<ExitCode> run_services(Context& context) {
    TRY(require_kubernetes(context, "services", "for plain hosts: " + Hint("status"), ErrorCode::not_found));
    TRY_ASSIGN(const Look seen, look(context, LookFor::routes));
    if (seen.found.services_error) return fail(*seen.found.services_error);
    output::Document document = begin_document("Services", context, seen);
    for (const topology::Picture& picture : seen.pictures) {
        output::Table table = services_table(picture);
        for (const ServicePicture& service : picture.services) {
            add_rows(table, service, topology::verdict_of(service, picture), endpoints_of(service, picture));
            document.add_name(service.name);
        }
        document.add_item(fields_of(services_fields, picture).json);
        document.add_table(std::move(table));
    }
    return print_judged(context, document, seen);
}

}  // namespace

void bind_services(Spec& spec) {
    spec.examples = {"redisctl services", "redisctl services -A --fail-on warning",
                     "redisctl services --instance redis -o wide"};
    spec.documents = {{"Services", {schema_of<services_fields>}}};
    spec.run = run_services;
}

}  // namespace redisctl
