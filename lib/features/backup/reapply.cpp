#include "backup/reapply.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

constexpr std::array<const char*, 4> kKeptOfMetadata{"annotations", "labels", "name", "namespace"};
// Controllers write them, and read them as if it had been so.
constexpr std::array<const char*, 9> kAnnotationsOfServer{"redisctl.io/drift",
                                                          "redisctl.io/original-selector",
                                                          "kubectl.kubernetes.io/last-applied-configuration",
                                                          "deployment.kubernetes.io/revision",
                                                          "pv.kubernetes.io/bind-completed",
                                                          "pv.kubernetes.io/bound-by-controller",
                                                          "volume.kubernetes.io/selected-node",
                                                          "volume.kubernetes.io/storage-provisioner",
                                                          "volume.beta.kubernetes.io/storage-provisioner"};

json metadata_of(const json& object) {
    json kept = json::object();
    const json& all = member(object, "metadata");
    for (const char* name : kKeptOfMetadata)
        if (const json& value = member(all, name); !value.is_null()) kept[name] = value;
    if (const auto annotations = kept.find("annotations"); annotations != kept.end() && annotations->is_object()) {
        for (const char* name : kAnnotationsOfServer) annotations->erase(name);
        if (annotations->empty()) kept.erase("annotations");
    }
    return kept;
}

void add_name(const json& object, const char* holder, const char* key, std::set<std::string>& names) {
    if (const std::string name = text_at(member(object, holder), key); !name.empty()) names.insert(name);
}

void replace_all(json& value, const std::string& from, const std::string& to) {
    if (value.is_string()) {
        auto& text = value.get_ref<std::string&>();
        for (size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size()) text.replace(at, from.size(), to);
    }
    if (value.is_structured())
        for (json& one : value) replace_all(one, from, to);
}

}  // namespace

Result<json> reappliable(std::string_view text) {
    TRY_ASSIGN(json object, read_object(text, "", true));
    object["metadata"] = metadata_of(object);
    object.erase("status");
    if (text_at(object, "kind") == "ServiceAccount") object.erase("secrets");  // its tokens, made anew
    const auto spec = object.find("spec");
    if (spec == object.end() || !spec->is_object()) return object;
    const std::string kind = text_at(object, "kind");
    // "None" is chosen, an address is given.
    if (kind == "Service" && text_at(*spec, "clusterIP") != "None") spec->erase("clusterIP");
    if (kind == "Service" && !spec->contains("clusterIP")) spec->erase("clusterIPs");
    if (kind == "PersistentVolumeClaim") spec->erase("volumeName");
    return object;
}

void add_references(const json& object, References& references) {
    if (object.is_object()) {
        for (const char* holder : {"configMap", "configMapRef", "configMapKeyRef"})
            add_name(object, holder, "name", references.config_maps);
        for (const char* holder : {"secretRef", "secretKeyRef"}) add_name(object, holder, "name", references.secrets);
        // The Spotahome operator's spec.auth.
        add_name(object, "auth", "secretPath", references.secrets);
        // A volume's, and the one of a projected volume.
        for (const char* key : {"secretName", "name"}) add_name(object, "secret", key, references.secrets);
        for (const json& one : list_at(object, "imagePullSecrets"))
            if (std::string name = text_at(one, "name"); !name.empty()) references.secrets.insert(std::move(name));
        if (std::string name = text_at(object, "serviceAccountName"); !name.empty() && name != "default")
            references.service_accounts.insert(std::move(name));
        if (text_at(member(object, "roleRef"), "kind") == "Role") add_name(object, "roleRef", "name", references.roles);
    }
    if (object.is_structured())
        for (const json& value : object) add_references(value, references);
}

Result<std::vector<json>> role_bindings_of(std::string_view list, const std::string& ns,
                                           const std::set<std::string>& accounts) {
    const auto is_theirs = [&](const json& subject) {
        const std::string its = text_at(subject, "namespace");
        return text_at(subject, "kind") == "ServiceAccount" && (its.empty() || its == ns) &&
               accounts.contains(text_at(subject, "name"));
    };
    std::vector<json> found;
    TRY_ASSIGN(const json all, read_object(list, "RoleBindingList", true));
    for (json item : list_at(all, "items")) {
        if (!std::ranges::any_of(list_at(item, "subjects"), is_theirs)) continue;
        // The items of a list do not say what they are.
        item["apiVersion"] = "rbac.authorization.k8s.io/v1";
        item["kind"] = "RoleBinding";
        TRY_ASSIGN(found.emplace_back(), reappliable(dumped(item)));
    }
    return found;
}

void move_to_namespace(json& object, const std::string& from, const std::string& to) {
    if (object.contains("metadata")) object["metadata"]["namespace"] = to;
    if (const auto subjects = object.find("subjects"); subjects != object.end() && subjects->is_array())
        for (json& subject : *subjects)
            if (text_at(subject, "namespace") == from) subject["namespace"] = to;
    replace_all(object, fmt::format(".{}.svc", from), fmt::format(".{}.svc", to));
}

}  // namespace redisctl::kube
