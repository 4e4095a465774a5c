#include "kube/api_error.h"

#include "base/hint.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/objects.h"
#include "kube/throttling.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::kube {

namespace {

// The API says `User "jane" cannot create resource "pods/portforward" in API group "" …`: the verb it missed may be
// another than the request's (from 1.35 a WebSocket port-forward or exec is a get that needs create as well).
std::string missing_verb(std::string_view message, const std::string& asked) {
    constexpr std::string_view before = " cannot ";
    const size_t at = message.find(before);
    if (at == std::string_view::npos) return asked;
    const std::string_view rest = message.substr(at + before.size());
    const size_t end = rest.find(" resource");
    return end == std::string_view::npos ? asked : std::string(rest.substr(0, end));
}

// " in namespace x"; nothing for one object that stands in none.
std::string where(const Access& access) {
    if (!access.ns.empty()) return fmt::format(" in namespace {}", access.ns);
    return access.name.empty() ? " in all namespaces" : "";
}

// What must be permitted together, so that the next try does not stop at the next missing verb.
std::string verbs_with(const Access& access) {
    if (access.resource == "pods/portforward" || access.resource == "pods/exec") return "get, create";
    if (access.resource == "leases") return "get, create, update";
    if (access.resource == "endpointslices" && access.verb == "watch") return "list, watch";
    return access.verb;
}

// A test of a JSON patch that failed, or a path that is not there: "the server rejected our request due to an error in
// our request", 422, Invalid and not a word more (seen with 1.34; apiserver handlers/patch.go applyJSPatch). An object
// that the patch would make invalid is 422 Invalid as well, but says `Service "x" is invalid: …`.
bool patch_did_not_apply(const Status& status) {
    return status.reason == "Invalid" && status.message.find(" is invalid:") == std::string::npos;
}

}  // namespace

std::string rbac_rule(const Access& access) {
    return fmt::format("{{apiGroups: [\"{}\"], resources: [{}], verbs: [{}]}}", access.group, access.resource,
                       verbs_with(access));
}

std::string resource_names_advice(const Access& access) {
    const bool is_write = access.verb == "patch" || access.verb == "delete";
    std::string_view chart_value;
    if (access.resource == "secrets" && access.verb == "get") chart_value = "redisSecrets";
    if (access.resource == "services" && is_write) chart_value = "redisServices";
    if (access.resource == "pods" && is_write) chart_value = "redisPods";
    if (access.name.empty() || chart_value.empty()) return {};
    return fmt::format("\nif the Role has resourceNames, add only {} to them ({} in redisctl's chart)", access.name,
                       chart_value);
}

Error api_error(int http_status, std::string_view body, const Access& access) {
    const std::optional<Status> status = parse_status(body);
    const std::string said = status ? printable(status->message) : std::string();
    const std::string what = access.name.empty() ? access.resource : fmt::format("{} {}", access.resource, access.name);
    const auto error = [&](ErrorCode code, std::string message, std::string reason = {}, std::string hint = {}) {
        // API Priority and Fairness, and the kubelet, answer in plain text.
        return Error{code, std::move(message), status ? said : printable(trim(body.substr(0, 200))), std::move(hint),
                     std::move(reason)};
    };
    if (http_status == 401)
        return {ErrorCode::unauthenticated, "the API server rejected the credentials", said,
                "check whether the token or certificate has expired: " + Hint::kubectl("auth whoami"), "UNAUTHORIZED"};
    if (http_status == 403 && !status)
        return {ErrorCode::forbidden,
                fmt::format("a proxy or gateway in front of the API server denied the request to {} {}{}", access.verb,
                            access.resource, where(access)),
                body.empty() ? "status 403 with an empty body; the API server itself always sends a body"
                             : printable(body.substr(0, 200)),
                "check that the gateway or proxy in front of the API server allows WebSockets", "FORBIDDEN"};
    // RBAC's words are `User "jane" cannot …`; quotas, admission and a namespace on its way say 403 too.
    if (http_status == 403 && said.find(" cannot") == said.npos)
        return error(ErrorCode::forbidden,
                     fmt::format("the cluster denied the request to {} {}{}", access.verb, what, where(access)),
                     "REFUSED");
    if (http_status == 403) {
        Access missing = access;
        missing.verb = missing_verb(said, access.verb);
        return error(ErrorCode::forbidden,
                     fmt::format("not permitted to {} {}{}", missing.verb, access.resource, where(access)), "FORBIDDEN",
                     fmt::format("{}: {}{}",
                                 access.ns.empty() ? "a cluster administrator can add this rule to your ClusterRole"
                                                   : "add this rule to your Role",
                                 rbac_rule(missing), resource_names_advice(missing)));
    }
    // Without a Status nothing of Kubernetes has answered, save the kubelet, whose 404 is plain text.
    if (http_status == 404 && (status || access.resource.starts_with("pods/")))
        return {ErrorCode::not_found, fmt::format("no {}{}", what, where(access)), said, {}, {}};
    if (http_status == 409)
        return {ErrorCode::conflict, fmt::format("{} was changed by another client", what), said, {}, {}};
    if (http_status == 422 && access.verb == "patch" && status && patch_did_not_apply(*status))
        return error(ErrorCode::conflict, fmt::format("{} has changed since it was read", what), reasons::patch_test);
    if (http_status == 429)
        return error(ErrorCode::server, fmt::format("the API server returned 429 for {} {}", access.verb, what),
                     std::string(throttled),
                     "the API server or its gateway limits the rate of requests: try again later");
    if (said.find("Upgrade request required") != said.npos)
        return {ErrorCode::unreachable, "the WebSocket connection to the API server failed",
                "a gateway or proxy in front of the API server removed the Upgrade header: " + said,
                "use --via direct if the pods are reachable from here, or run redisctl inside the cluster", "GATEWAY"};
    // The API server answers in plain text for a group that it does not serve.
    if (!status && http_status == 404 && access.group.find('.') != std::string::npos)
        return {ErrorCode::protocol, fmt::format("the cluster does not serve {}.{}", access.resource, access.group),
                printable(body.substr(0, 80)),
                "check that its CustomResourceDefinition is installed: " + Hint::kubectl("get crd"),
                reasons::not_kubernetes};
    if (!status && http_status < 500)
        return {ErrorCode::protocol,
                fmt::format("the server is not a Kubernetes API server: it returned status {}", http_status),
                printable(body.substr(0, 80)), "check the cluster's server URL in the kubeconfig",
                reasons::not_kubernetes};
    return error(ErrorCode::server, fmt::format("the API server returned {} for {} {}", http_status, access.verb, what),
                 status ? status->reason : "");
}

}  // namespace redisctl::kube
