#include "kube/manifests.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/login/kubeconfig_file.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <memory>

namespace redisctl::kube {

namespace {

using nlohmann::json;

struct Document {
    size_t line;  // the document's first line, 1-based
    std::string_view text;
};

// "---" at the start of a line, alone or before a blank, begins the next document (YAML 1.2, 9.1.2).
std::vector<Document> documents_of(std::string_view text) {
    std::vector<Document> found;
    size_t begin = 0, number = 1, begins_at = 1;
    for (size_t at = 0; at < text.size(); number++) {
        const size_t end = std::min(text.find('\n', at), text.size());
        const std::string_view line = text.substr(at, end - at);
        if (line.starts_with("---") && (line.size() == 3 || line[3] == ' ' || line[3] == '\r')) {
            found.push_back({begins_at, text.substr(begin, at - begin)});
            begin = at;
            begins_at = number;
        }
        at = end + 1;
    }
    found.push_back({begins_at, text.substr(std::min(begin, text.size()))});
    return found;
}

void add(const json& object, std::string text, std::vector<Manifest>& into) {
    if (text_at(object, "kind").ends_with("List") && member(object, "items").is_array()) {
        for (const json& item : member(object, "items")) add(item, dumped(item), into);
        return;
    }
    const json& meta = member(object, "metadata");
    into.push_back({text_at(object, "apiVersion"), text_at(object, "kind"), text_at(meta, "namespace"),
                    text_at(meta, "name"), dumped(object), std::move(text)});
}

// The resource that serves a kind, from the discovery document of its API version.
struct Served {
    std::string plural;
    bool namespaced = true;
};
using Kinds = std::map<std::string, Served>;

std::string root_of(const std::string& api_version) {
    return (api_version.find('/') == std::string::npos ? "/api/" : "/apis/") + api_version;
}

Kinds kinds_of(const std::string& body) {
    Kinds kinds;
    const json answer = parse_json<json>(body);
    for (const json& one : list_at(answer, "resources"))
        if (const std::string plural = text_at(one, "name"); plural.find('/') == std::string::npos)
            kinds[text_at(one, "kind")] = {plural, flag_at(one, "namespaced")};
    return kinds;
}

// Whether a CRD among the manifests defines the kind of `wanted`.
bool is_brought(const std::vector<Manifest>& manifests, const Manifest& wanted) {
    return std::ranges::any_of(manifests, [&](const Manifest& one) {
        if (one.kind != "CustomResourceDefinition") return false;
        const json object = parse_json<json>(one.json);
        return text_at(member(member(object, "spec"), "names"), "kind") == wanted.kind;
    });
}

Error unknown_kind(const Manifest& manifest) {
    return {ErrorCode::not_found,
            fmt::format("the cluster does not recognize kind {} in API version {}", printable(manifest.kind),
                        printable(manifest.api_version)),
            "its CustomResourceDefinition is not installed, or this version of Kubernetes no longer serves it",
            Hint::kubectl("api-resources"),
            {}};
}

// Whether the live object has every value of the manifest. Fields that the API server added are ignored.
bool holds(const json& live, const json& wanted) {
    if (wanted.is_object())
        return std::ranges::all_of(wanted.items(), [&](const auto& one) {
            return one.value().is_null() || holds(member(live, one.key().c_str()), one.value());
        });
    if (!wanted.is_array()) return live == wanted;
    return live.is_array() && std::equal(live.begin(), live.end(), wanted.begin(), wanted.end(), holds);
}

}  // namespace

Result<std::vector<Manifest>> read_manifests(std::string_view text, const std::string& file) {
    std::vector<Manifest> manifests;
    for (const Document& document : documents_of(text)) {
        const auto read = json_of_yaml(document.text);
        const json object = read ? parse_json<json>(*read) : json(json::value_t::discarded);
        if (object.is_null()) continue;
        if (!object.is_object() || text_at(object, "kind").empty() || text_at(object, "apiVersion").empty())
            return fail(ErrorCode::usage,
                        fmt::format("{} has an invalid manifest at line {}", printable(file), document.line),
                        object.is_object() ? "it is missing kind or apiVersion" : "it is not valid YAML",
                        Hint::kubectl("apply", "--dry-run=client", "-f", file));
        add(object, std::string(document.text), manifests);
    }
    if (manifests.empty())
        return fail(ErrorCode::usage, fmt::format("{} has no manifests", printable(file)), "it is empty",
                    "helm template RELEASE CHART | " + Hint("upgrade manifests", "-"));
    return manifests;
}

Result<std::vector<std::optional<Error>>> try_manifests(Client& client, const std::vector<Manifest>& manifests,
                                                        const std::string& ns, Deadline deadline) {
    std::map<std::string, std::unique_ptr<Request>> discoveries;
    for (const Manifest& one : manifests)
        if (auto& request = discoveries[one.api_version]; !request)
            request = std::make_unique<Request>(
                client, Question{{"get", "", "apis", "", one.api_version}, root_of(one.api_version)}, deadline);
    const auto all_known = [&] {
        return std::ranges::all_of(discoveries, [](const auto& one) { return one.second->done(); });
    };
    TRY(client.loop().run(all_known, deadline));
    std::map<std::string, Kinds> served;
    for (const auto& [version, request] : discoveries) {
        if (request->result()) served[version] = kinds_of(request->body());
        // An API group that is not served returns a plain 404; the core group always exists.
        else if (request->status() != 404 || version == "v1")
            return fail(request->result().error());
    }
    std::vector<std::optional<Error>> answers(manifests.size());
    std::vector<std::unique_ptr<Request>> requests(manifests.size());
    for (size_t i = 0; i < manifests.size(); i++) {
        const Manifest& one = manifests[i];
        const Kinds& kinds = served[one.api_version];
        const auto kind = kinds.find(one.kind);
        if (kind == kinds.end()) {
            if (!is_brought(manifests, one)) answers[i] = unknown_kind(one);
            continue;
        }
        const size_t slash = one.api_version.find('/');
        const std::string group = slash == std::string::npos ? "" : one.api_version.substr(0, slash);
        const std::string version = one.api_version.substr(slash == std::string::npos ? 0 : slash + 1);
        const Resource resource{group, version, kind->second.plural, kind->second.namespaced};
        const std::string where = one.ns.empty() ? ns : one.ns;
        // force=true takes over the fields of other field managers, as Helm and a plain kubectl apply do.
        Question question{access_to("patch", resource, where, one.name),
                          path_of(resource, where, one.name) + "?dryRun=All&force=true&fieldManager=redisctl", "PATCH",
                          one.text, "application/apply-patch+yaml"};
        requests[i] = std::make_unique<Request>(client, std::move(question), deadline);
    }
    const auto answered = [](const auto& request) { return !request || request->done(); };
    TRY(client.loop().run([&] { return std::ranges::all_of(requests, answered); }, deadline));
    for (size_t i = 0; i < requests.size(); i++)
        if (requests[i] && !requests[i]->result()) answers[i] = requests[i]->result().error();
    return answers;
}

std::string changed_for_ever(Client& client, const Manifest& manifest, const std::string& ns, Deadline deadline) {
    const std::string& where = manifest.ns.empty() ? ns : manifest.ns;
    const auto answer = ask(client, get_question(resource::stateful_sets, where, manifest.name), deadline);
    if (!answer) return {};
    const json live = parse_json<json>(*answer), wanted = parse_json<json>(manifest.json);
    std::vector<std::string> changed;
    for (const char* field : {"serviceName", "podManagementPolicy", "selector", "volumeClaimTemplates"}) {
        const json &before = member(member(live, "spec"), field), &after = member(member(wanted, "spec"), field);
        if (after.is_null() || holds(before, after)) continue;
        changed.push_back(after.is_string()
                              ? fmt::format("{} ({} → {})", field,
                                            printable(before.is_string() ? before.get<std::string>() : ""),
                                            printable(after.get<std::string>()))
                              : field);
    }
    return fmt::format("{}", fmt::join(changed, ", "));
}

}  // namespace redisctl::kube
