#include "kube/rules_review.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::kube {

namespace {

bool rule_grants(const nlohmann::json& rule, const Access& access) {
    const auto has = [&](const char* field, const std::string& value) {
        const auto matches = [&](const std::string& word) { return word == value || word == "*"; };
        return std::ranges::any_of(texts_at(rule, field), matches);
    };
    return has("verbs", access.verb) && has("apiGroups", access.group) && has("resources", access.resource);
}

}  // namespace

Result<std::vector<std::string>> permitted_names(Client& client, const Access& access, Deadline deadline) {
    constexpr const char* kind = "SelfSubjectRulesReview";
    const std::string request =
        dumped({{"apiVersion", "authorization.k8s.io/v1"}, {"kind", kind}, {"spec", {{"namespace", access.ns}}}});
    Question question{access_to("create", resource::rules_reviews, "", ""), path_of(resource::rules_reviews, "", ""),
                      "POST", request};
    TRY_ASSIGN(const std::string body, ask(client, std::move(question), deadline));
    TRY_ASSIGN(const nlohmann::json review, read_object(body, kind, true));

    // `incomplete` is ignored: a managed cluster sets it for its webhook, beside the complete rules of RBAC.
    std::set<std::string> names;
    for (const nlohmann::json& rule : list_at(member(review, "status"), "resourceRules")) {
        if (!rule_grants(rule, access)) continue;
        const std::vector<std::string> listed = texts_at(rule, "resourceNames");
        if (listed.empty()) return std::vector<std::string>();
        names.insert(listed.begin(), listed.end());
    }
    return std::vector(names.begin(), names.end());
}

}  // namespace redisctl::kube
