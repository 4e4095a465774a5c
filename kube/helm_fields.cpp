#include "kube/helm_fields.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/objects.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>

namespace redisctl::kube {

namespace {

bool is_entry_of_redisctl(const nlohmann::json& entry) {
    return text_at(entry, "manager") == "redisctl" && text_at(entry, "subresource").empty();
}

// A release of Helm 3 counts too, because Helm 4 may apply it server-side later.
bool is_entry_of_helm(const nlohmann::json& entry) {
    return text_at(entry, "manager") == "helm";
}

// Helm takes such a Service back when the hardening is removed, and may apply it server-side by then.
bool is_hardened_for_helm(const nlohmann::json& metadata) {
    return text_at(member(metadata, "annotations"), hardening_annotation) == "helm";
}

bool is_shared_with_helm(const nlohmann::json& object) {
    const nlohmann::json& metadata = member(object, "metadata");
    const nlohmann::json& entries = list_at(metadata, "managedFields");
    return (std::ranges::any_of(entries, is_entry_of_helm) || is_hardened_for_helm(metadata)) &&
           std::ranges::any_of(entries, is_entry_of_redisctl);
}

// Without any entry, the API server would assign all fields to the manager before-first-apply at the next apply.
nlohmann::json entry_for_own_annotation(const nlohmann::json& entries) {
    nlohmann::json entry = *std::ranges::find_if(entries, is_entry_of_redisctl);
    entry["fieldsV1"] = nlohmann::json::object();
    entry["fieldsV1"]["f:metadata"]["f:annotations"][std::string("f:") + hardening_annotation] =
        nlohmann::json::object();
    return entry;
}

Result<void> try_to_give_up_fields(Client& client, const std::string& path, const Access& access,
                                   const std::function<bool(const nlohmann::json&)>& must_keep, Deadline deadline) {
    Question read{access, path};
    read.access.verb = "get";
    TRY_ASSIGN(const std::string body, ask(client, read, deadline));
    TRY_ASSIGN(const nlohmann::json object, read_object(body, "", true));
    if (!is_shared_with_helm(object) || must_keep(object)) return {};

    const nlohmann::json& metadata = member(object, "metadata");
    nlohmann::json others = nlohmann::json::array();
    std::ranges::remove_copy_if(list_at(metadata, "managedFields"), std::back_inserter(others), is_entry_of_redisctl);
    if (others.empty()) others.push_back(entry_for_own_annotation(list_at(metadata, "managedFields")));
    const nlohmann::json patch{
        {"metadata", {{"resourceVersion", text_at(metadata, "resourceVersion")}, {"managedFields", others}}}};
    TRY(ask(client,
            {access, path + "?fieldManager=redisctl", "PATCH", dumped(patch), "application/merge-patch+json", false},
            deadline));
    return {};
}

}  // namespace

void note_patched_object(Client& client, const Question& patch, std::string_view object) {
    const bool is_subresource = patch.access.resource.find('/') != std::string::npos;
    const auto mentions = [&](std::string_view text) { return object.find(text) != std::string_view::npos; };
    if (is_subresource || (!mentions("\"helm\"") && !mentions(hardening_annotation))) return;
    const Result<nlohmann::json> parsed = read_object(object, "", true);
    if (parsed && is_shared_with_helm(*parsed))
        client.shared_with_helm[patch.path.substr(0, patch.path.find('?'))] = patch.access;
}

Result<void> give_up_fields(Client& client, const std::string& path, const Access& access,
                            const std::function<bool(const nlohmann::json&)>& must_keep, Deadline deadline) {
    // A controller may write the object's status between the two requests.
    constexpr int most_attempts = 5;
    for (int attempt = 1;; attempt++) {
        Result<void> done = try_to_give_up_fields(client, path, access, must_keep, deadline);
        if (done || done.error().code != ErrorCode::conflict || attempt == most_attempts) return done;
    }
}

}  // namespace redisctl::kube
